#include "real/member/frame_kind.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

namespace holdfast::real {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;

// Each frame between members begins with a checksum of this size, followed by the encoded message.
constexpr std::size_t kChecksumBytes = 8;

// These are the fields of wire.proto's Envelope that hold messages.
constexpr std::array<std::pair<std::size_t, std::string_view>, 19> kNames{{
    {11, "write_request"},    {12, "write_reply"},     {13, "learned"},       {14, "chosen_notice"},
    {16, "promise_request"},  {17, "promise_reply"},   {20, "fetch_request"}, {21, "fetch_reply"},
    {22, "recover_request"},  {23, "recover_reply"},   {24, "close_request"}, {32, "heartbeat"},
    {33, "heartbeat_reply"},  {34, "canvass_request"}, {35, "canvass_reply"}, {36, "hand_over"},
    {40, "watermark_notice"}, {41, "recall_request"},  {42, "recall_reply"},
}};

const auto* find(std::size_t kind) {
  const auto* const found = std::ranges::find(kNames, kind, &decltype(kNames)::value_type::first);
  return found == kNames.end() ? nullptr : found;
}

}  // namespace

std::size_t frame_kind(std::string_view frame) {
  if (frame.size() <= kChecksumBytes) return 0;
  frame.remove_prefix(kChecksumBytes);
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(frame.data()),
                      static_cast<int>(frame.size()));
  while (const std::uint32_t tag = in.ReadTag()) {
    const auto field = static_cast<std::size_t>(WireFormatLite::GetTagFieldNumber(tag));
    if (find(field) != nullptr) return field;
    if (!WireFormatLite::SkipField(&in, tag)) return 0;
  }
  return 0;
}

std::string_view frame_kind_name(std::size_t kind) {
  const auto* const found = find(kind);
  return found == nullptr ? "unknown" : found->second;
}

}  // namespace holdfast::real

#include "real/member/frame_kind.h"

#include <set>
#include <string>
#include <utility>
#include <variant>

#include <gtest/gtest.h>

#include "protocol/codec/codec.h"

namespace holdfast::real {
namespace {

template <std::size_t index>
Message message() {
  std::variant_alternative_t<index, Message> made{};
  // An `action` field holds the record of one log position.  To be valid in these messages, the
  // record must be marked as learned (known to be chosen).
  if constexpr (requires { made.action; }) {
    made.action = {.learned = true, .value = Value::nop()};
  }
  if constexpr (requires { made.action, made.answer; }) {
    made.answer = Answer::kAccept;
    made.position = Position{};
  }
  return made;
}

template <std::size_t... index>
std::set<std::string_view> names_of_all(std::index_sequence<index...>) {
  Codec codec;
  const auto name = [&codec](Message body) {
    const FrameLabel label = label_of(body);
    const Frame frame = codec.encode({.sender = {1},
                                      .boot = {7},
                                      .request = {8},
                                      .chosen = {{3}, {4}},
                                      .body = std::move(body)});
    EXPECT_EQ(label.kind, frame_kind(*frame));
    return frame_kind_name(frame_kind(*frame));
  };
  return {name(message<index>())...};
}

TEST(FrameKind, EveryMessageHasItsName) {
  const auto names = names_of_all(std::make_index_sequence<std::variant_size_v<Message>>());
  EXPECT_EQ(names.size(), std::variant_size_v<Message>);
  EXPECT_FALSE(names.contains("unknown"));
  EXPECT_TRUE(names.contains("heartbeat"));
}

TEST(FrameKind, NoiseHasNone) {
  EXPECT_EQ(frame_kind(""), 0u);
  EXPECT_EQ(frame_kind("checksum"), 0u);
  EXPECT_EQ(frame_kind(std::string(8, 'x') + std::string(20, '\xff')), 0u);
  EXPECT_EQ(frame_kind_name(0), "unknown");
}

}  // namespace
}  // namespace holdfast::real

#include "real/wire/framing.h"

#include <algorithm>
#include <limits>

#include "protocol/env/check.h"

namespace holdfast::real {

std::array<char, kFrameHeaderBytes> frame_header(std::size_t bytes) {
  HOLDFAST_REQUIRE(bytes <= std::numeric_limits<std::uint32_t>::max(), bytes);
  std::array<char, kFrameHeaderBytes> header{};
  for (std::size_t i = 0; i < header.size(); ++i) {
    header[i] = static_cast<char>(bytes >> (8 * i) & 0xff);
  }
  return header;
}

Frame FrameDecoder::next(std::string_view& bytes) {
  if (refused_) return nullptr;
  while (header_bytes_ < kFrameHeaderBytes) {
    if (bytes.empty()) return nullptr;
    header_[header_bytes_++] = bytes.front();
    bytes.remove_prefix(1);
    if (header_bytes_ < kFrameHeaderBytes) continue;
    length_ = 0;
    for (std::size_t i = 0; i < kFrameHeaderBytes; ++i) {
      length_ |= std::size_t{static_cast<unsigned char>(header_[i])} << (8 * i);
    }
    if (length_ > frame_bytes_max_) {
      refused_ = true;
      return nullptr;
    }
    body_ = std::make_shared<std::string>();
    // At most 32 KiB are reserved in advance, so that a peer cannot use up memory by announcing a
    // long frame that it never sends.
    body_->reserve(std::min<std::size_t>(length_, 32 << 10));
  }
  const std::size_t taken = std::min(bytes.size(), length_ - body_->size());
  // The buffer grows to eight times what has arrived, because with the usual doubling a long frame
  // would be copied more often.
  if (const std::size_t size = body_->size() + taken; size > body_->capacity())
    body_->reserve(std::min(length_, 8 * size));
  body_->append(bytes.substr(0, taken));
  bytes.remove_prefix(taken);
  if (body_->size() < length_) return nullptr;
  header_bytes_ = 0;
  return std::move(body_);
}

}  // namespace holdfast::real

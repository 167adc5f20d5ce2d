#pragma once

// Frames on a byte stream.  Each frame is a four-byte little-endian length followed by that many
// bytes.

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/env/network.h"

namespace holdfast::real {

inline constexpr std::size_t kFrameHeaderBytes = 4;

// Returns the length prefix for a frame of `bytes` bytes.  Requires: bytes < 4 GiB.
std::array<char, kFrameHeaderBytes> frame_header(std::size_t bytes);

// Splits a byte stream into frames.  Its memory grows only with the bytes that have arrived, so a
// large length prefix alone costs nothing.
class FrameDecoder {
 public:
  explicit FrameDecoder(std::size_t frame_bytes_max) : frame_bytes_max_(frame_bytes_max) {}

  // Changes the size limit for all frames whose length prefix has not arrived yet.
  void set_frame_bytes_max(std::size_t bytes) { frame_bytes_max_ = bytes; }

  // Consumes bytes from the front of `bytes` until a frame is complete, and returns that frame.
  // Returns null if more bytes are needed, or if refused() is true.
  Frame next(std::string_view& bytes);

  // Returns true if a frame has begun to arrive, and is not complete.
  bool has_part() const { return header_bytes_ > 0; }

  // Returns true once a frame has exceeded the size limit.  The rest of the stream cannot be
  // decoded then.
  bool refused() const { return refused_; }

  // Returns the length of the frame that exceeded the limit.
  std::size_t refused_bytes() const { return length_; }

 private:
  std::size_t frame_bytes_max_;
  std::array<char, kFrameHeaderBytes> header_{};
  std::size_t header_bytes_ = 0;
  std::size_t length_ = 0;
  bool refused_ = false;
  std::shared_ptr<std::string> body_;
};

}  // namespace holdfast::real

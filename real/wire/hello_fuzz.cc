// Fuzzes the first bytes from an unknown caller: the framing of a stream that arrives in any
// pieces, the hello, and the answer to it.

#include <cstdint>
#include <string_view>
#include <vector>

#include "protocol/env/check.h"

#include "protocol/link/hello.h"

#include "real/wire/framing.h"

namespace holdfast::real {
namespace {

constexpr std::size_t kFrameBytesMax = 300;

void check_hello(std::string_view bytes) {
  if (const auto hello = decode_hello(bytes)) {
    const auto again = decode_hello(encode(*hello));
    HOLDFAST_CHECK(again.has_value());
    HOLDFAST_CHECK(encode(*again) == encode(*hello));
  }
  if (const auto welcome = decode_welcome(bytes)) {
    const auto again = decode_welcome(encode(*welcome));
    HOLDFAST_CHECK(again.has_value());
    HOLDFAST_CHECK(encode(*again) == encode(*welcome));
  }
  if (const auto challenge = decode_proof(bytes)) HOLDFAST_CHECK(encode_proof(*challenge) == bytes);
}

// Returns the frames that the decoder yields when `stream` arrives in pieces of `piece` bytes.
std::vector<std::string> frames_of(std::string_view stream, std::size_t piece) {
  FrameDecoder decoder(kFrameBytesMax);
  std::vector<std::string> frames;
  while (!stream.empty() && !decoder.refused()) {
    std::string_view arrived = stream.substr(0, piece);
    stream.remove_prefix(arrived.size());
    while (const Frame frame = decoder.next(arrived)) {
      HOLDFAST_CHECK(frame->size() <= kFrameBytesMax, frame->size());
      frames.push_back(*frame);
    }
  }
  return frames;
}

}  // namespace
}  // namespace holdfast::real

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::real;
  // Inputs longer than three frames of the maximum size are skipped (-1), because they test nothing
  // new, and are slow to feed to the decoder byte by byte.
  if (size > 3 * kFrameBytesMax) return -1;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  check_hello(bytes);
  const auto frames = frames_of(bytes, SIZE_MAX);
  HOLDFAST_CHECK(frames == frames_of(bytes, 1));
  HOLDFAST_CHECK(frames == frames_of(bytes, 7));
  for (const std::string& frame : frames)
    check_hello(frame);
  return 0;
}

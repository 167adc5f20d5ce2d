#pragma once

// The names of the files of line_file.h, and the lines that holdfast's own code writes there.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace holdfast::posix {

enum class LineSource : std::uint8_t {
  // The assertions of any program, in the format of the Antithesis SDK.
  kAssertions,
  // The output of a client that chooses its own calls.
  kCalls,
  // The machine's first process, which starts the executables.
  kLauncher,
};

constexpr const char* path_of(LineSource source) {
  constexpr std::array kPaths{"/dev/sdk.jsonl", "/dev/calls.jsonl", "/dev/launcher"};
  return kPaths[static_cast<std::size_t>(source)];
}

inline constexpr std::size_t kLineBytesMax = 16 << 20;

// The lines of kLauncher.  The last one goes on with what is wrong with a client's output.
inline constexpr std::string_view kDiskIsFilled = "filled";
inline constexpr std::string_view kNodeIsReady = "ready";
inline constexpr std::string_view kClientStarts = "client";
inline constexpr std::string_view kBadLine = "bad line: ";

}  // namespace holdfast::posix

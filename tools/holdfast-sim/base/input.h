#pragma once

// The files that the simulator's commands read, and their limits (docs/test/simulator.md,
// "Limits").

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace holdfast::tools {

// Decision files, and the files of a sweep.
constexpr std::uint64_t kPlanBytesMax = std::uint64_t{64} << 20;
// Schedules, scripts, the quarantine, the ledger and the list of changed files.
constexpr std::uint64_t kListBytesMax = std::uint64_t{8} << 20;
// What --save-events writes.
constexpr std::uint64_t kEventsBytesMax = std::uint64_t{1} << 30;
// A line of a file that is read line by line.
constexpr std::size_t kLineBytesMax = 64 << 10;
constexpr int kJsonDepthMax = 32;

// As read_file(), without a leading byte order mark.
tl::expected<std::string, std::string> read_text(const std::string& path, std::uint64_t bytes_max);

// Reads only the beginning of the file.  False if it cannot be read.
bool has_first_line(const std::string& path, std::string_view line);

// Whether arrays and objects are nested deeper than kJsonDepthMax.  Ask before parsing: copying and
// printing JSON recurse.
bool is_nested_too_deep(std::string_view json);

}  // namespace holdfast::tools

#pragma once

// Reads the input files of the simulator's commands, and defines their size limits.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace holdfast::tools {

// The maximum size of a plan file, which stores the settings, faults and operations of one run.  It
// also applies to each file of the command `sweep` (tools/holdfast-sim/farm/shard.h).
constexpr std::uint64_t kPlanBytesMax = std::uint64_t{64} << 20;
// The maximum size of the other text files: an order of events that the model checker saved, a test
// script, a list of tolerated failures (--quarantine), the file in which the command `soak` lists
// the seeds that it has run, or a list of changed source files.
constexpr std::uint64_t kListBytesMax = std::uint64_t{8} << 20;
// The maximum size of a file of events that --save-events wrote.
constexpr std::uint64_t kEventsBytesMax = std::uint64_t{1} << 30;
// The maximum length of a line in a file that is read line by line.
constexpr std::size_t kLineBytesMax = 64 << 10;
constexpr int kJsonDepthMax = 32;

// Reads a file like read_file() in real/program/files.h, but removes a leading byte order mark.
tl::expected<std::string, std::string> read_text(const std::string& path, std::uint64_t bytes_max);

// Returns true if the first line of the file is `line`, and false if it differs or the file cannot
// be read.  Reads only the beginning of the file.
bool has_first_line(const std::string& path, std::string_view line);

// Returns true if arrays and objects are nested deeper than kJsonDepthMax.  Call this before
// parsing, because copying and printing JSON are recursive and could overflow the stack.
bool is_nested_too_deep(std::string_view json);

}  // namespace holdfast::tools

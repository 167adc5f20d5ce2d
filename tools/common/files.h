#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace holdfast::tools {

// Opens /dev/null in the place of standard files that are closed: the next file that is opened
// would be written to as one of them.  To write to these remains an error.
void open_standard_files();

constexpr std::uint64_t kFileBytesMax = std::uint64_t{256} << 20;

// The whole content.  A larger file is refused unread, and a pipe when it passes the limit.  An
// error names the file and says what is wrong.
tl::expected<std::string, std::string> read_file(const std::string& path,
                                                 std::uint64_t bytes_max = kFileBytesMax);

// Makes the folder if it is missing.  The file is replaced in one step, and is on the disk before
// it has its name: nobody ever sees a half of it, on this machine or, where the folder is shared,
// on another.  A link stays one, and a device or a pipe is written to.  Returns what is wrong and
// what to do, or nothing.
std::string write_file(const std::string& name, std::string_view content);

// Adds to the end of a file in one write, and makes it if it is missing.  Returns as write_file().
std::string append_file(const std::string& path, std::string_view content);

}  // namespace holdfast::tools

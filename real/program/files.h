#pragma once

// File helpers for the command-line programs, with error messages for their users.

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace holdfast::tools {

// Opens /dev/null in place of each of stdin, stdout and stderr that is closed.  Otherwise the next
// file that the program opens would get that descriptor, and receive the program's output.
// /dev/null is opened read-only, so writing to a closed stream still fails.
void open_standard_files();

constexpr std::uint64_t kFileBytesMax = std::uint64_t{256} << 20;

// Returns the whole contents of a file.  A file larger than `bytes_max` is refused without being
// read, and a pipe is refused when it exceeds that limit.  The error names the file and says what
// is wrong.
tl::expected<std::string, std::string> read_file(const std::string& path,
                                                 std::uint64_t bytes_max = kFileBytesMax);

// Replaces the file `name` atomically, and creates its folder if that is missing.  The contents are
// synced before the file gets its name, so no reader ever sees a partial file, even from another
// machine on a shared folder.  A symbolic link is followed, and a device or a pipe is written to
// directly.  Returns an empty string on success, or else a message that says what is wrong and what
// to do.
std::string write_file(const std::string& name, std::string_view content);

// Appends `content` to a file in a single write, and creates the file if it is missing.  The result
// is an empty string or an error message, as for write_file().
std::string append_file(const std::string& path, std::string_view content);

}  // namespace holdfast::tools

#pragma once

// Reads a file into memory, up to a size limit.  The functions are inline so that the simulator's
// programs can use them without linking this folder's library, which needs TLS.

#include <array>
#include <cerrno>
#include <cstdint>
#include <string>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <tl/expected.hpp>
#include <unistd.h>

#include "protocol/text/units.h"

#include "real/wire/descriptor.h"

namespace holdfast::real {

// Reads the rest of an open file or pipe.  The error is an errno value.  It is EFBIG if there are
// more than `bytes_max` bytes; a regular file is then not read at all, and a pipe only up to the
// limit.
inline tl::expected<std::string, int> read_to_end(int file, std::uint64_t bytes_max) {
  std::string content;
  struct stat status = {};
  if (::fstat(file, &status) == 0 && S_ISREG(status.st_mode)) {
    const off_t rest = status.st_size - ::lseek(file, 0, SEEK_CUR);
    if (rest > 0 && static_cast<std::uint64_t>(rest) > bytes_max) return tl::unexpected(EFBIG);
    if (rest > 0) content.reserve(static_cast<std::size_t>(rest));
  }
  std::array<char, 16 << 10> block;
  while (true) {
    const ssize_t got = ::read(file, block.data(), block.size());
    if (got == 0) return content;
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return tl::unexpected(errno);
    const auto size = static_cast<std::size_t>(got);
    if (content.size() + size > bytes_max) return tl::unexpected(EFBIG);
    content.append(block.data(), size);
  }
}

// Returns a message for an error of read_to_end(), without the name of the file.
inline std::string read_problem(int error, std::uint64_t bytes_max) {
  if (error != EFBIG) return std::generic_category().message(error);
  return "it is larger than the limit of " + size_text(bytes_max) +
         "; check that it is the right file";
}

// Reads the whole file at `path`.  The error is the message from read_problem().
inline tl::expected<std::string, std::string> read_whole_file(const std::string& path,
                                                              std::uint64_t bytes_max) {
  const Descriptor file = open_descriptor(path, O_RDONLY);
  if (!file.is_open()) return tl::unexpected(read_problem(errno, bytes_max));
  auto content = read_to_end(file.get(), bytes_max);
  if (!content) return tl::unexpected(read_problem(content.error(), bytes_max));
  return std::move(*content);
}

}  // namespace holdfast::real

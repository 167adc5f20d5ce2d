#pragma once

// Reads the lines that `holdfast append` appends, from a file or from standard input.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "real/wire/descriptor.h"

namespace holdfast::tools {

// The highest value that a cluster's configuration may give to its limit on the size of an entry
// (tunables.entry_bytes_max).  No cluster accepts a larger entry.
constexpr std::uint64_t kEntryBytesMax = std::uint64_t{64} << 20;

class LineReader {
 public:
  using Warn = std::function<void(const std::string& text)>;

  // Opens `path`, where "-" means standard input.  `warn` is called at most once for each of these:
  // a byte order mark, and carriage returns.  Those bytes are not removed from the lines.  Input in
  // UTF-16 is an error.
  LineReader(const std::string& path, Warn warn);

  LineReader(const LineReader&) = delete;
  LineReader& operator=(const LineReader&) = delete;

  enum class Wait : std::uint8_t { kNo, kYes };

  // Returns the next line without its newline.  Returns nullopt if the input has ended or failed
  // or, with Wait::kNo, if no whole line has arrived yet.
  std::optional<std::string> next(Wait wait);

  // Returns a message that names the input and says why it could not be read to its end.  Empty if
  // there was no error.
  const std::string& problem() const { return problem_; }

  // Returns true if the error is a line of more than kEntryBytesMax bytes.
  bool met_long_line() const { return met_long_line_; }

 private:
  std::optional<std::string> take(std::size_t end, std::size_t separator);
  void fill();
  void warn_of_encoding(const std::string& line);

  const std::string name_;
  const Warn warn_;
  // `file_` is the standard input, or else the descriptor in `opened_`.
  real::Descriptor opened_;
  int file_ = -1;
  std::string buffer_;
  // The next line starts at the offset `begin_` in `buffer_`, and has no newline before the offset
  // `searched_`.
  std::size_t begin_ = 0;
  std::size_t searched_ = 0;
  std::size_t lines_ = 0;
  bool has_ended_ = false;
  bool met_long_line_ = false;
  bool met_carriage_return_ = false;
  std::string problem_;
};

}  // namespace holdfast::tools

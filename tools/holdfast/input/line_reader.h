#pragma once

// The lines that `holdfast append` reads from a file or from its standard input.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace holdfast::tools {

// No cluster accepts a larger entry: it is the highest value of tunables.entry_bytes_max.
constexpr std::uint64_t kEntryBytesMax = std::uint64_t{64} << 20;

class LineReader {
 public:
  using Warn = std::function<void(const std::string& text)>;

  // `path` "-" is the standard input.  `warn` is told once each of a byte order mark, UTF-16 and
  // carriage returns; the lines keep those bytes.
  LineReader(const std::string& path, Warn warn);
  ~LineReader();

  LineReader(const LineReader&) = delete;
  LineReader& operator=(const LineReader&) = delete;

  enum class Wait : std::uint8_t { kNo, kYes };

  // Without its newline.  None: the input has ended or failed, or with kNo, no whole line has come
  // yet.
  std::optional<std::string> next(Wait wait);

  // Why the input was not read to its end, naming it; empty: nothing is wrong.
  const std::string& problem() const { return problem_; }

  // The problem is a line of more than kEntryBytesMax bytes.
  bool met_long_line() const { return met_long_line_; }

 private:
  std::string take(std::size_t end, std::size_t separator);
  void fill();
  void warn_of_encoding(const std::string& line);

  const std::string name_;
  const Warn warn_;
  int file_ = -1;
  std::string buffer_;
  // Of the next line; it has no end before `searched_`.
  std::size_t begin_ = 0;
  std::size_t searched_ = 0;
  std::size_t lines_ = 0;
  bool has_ended_ = false;
  bool met_long_line_ = false;
  bool met_carriage_return_ = false;
  std::string problem_;
};

}  // namespace holdfast::tools

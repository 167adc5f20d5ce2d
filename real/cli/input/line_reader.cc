#include "real/cli/input/line_reader.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "protocol/text/units.h"

#include "real/wire/system_text.h"

namespace holdfast::tools {
namespace {

// Recognises UTF-16 by its byte order mark, or by the zero byte beside each ASCII character.
bool looks_like_utf16(std::string_view line) {
  if (line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff")) return true;
  if (line.size() < 4) return false;
  const bool is_little_endian = line[0] != '\0';
  for (std::size_t i = 0; i + 1 < line.size(); i += 2) {
    const char letter = line[is_little_endian ? i : i + 1];
    const char zero = line[is_little_endian ? i + 1 : i];
    if (letter == '\0' || zero != '\0') return false;
  }
  return true;
}

}  // namespace

LineReader::LineReader(const std::string& path, Warn warn)
    : name_(path == "-" ? "standard input" : "--lines: " + path),
      warn_(std::move(warn)) {
  if (path != "-") opened_ = real::open_descriptor(path, O_RDONLY);
  file_ = path == "-" ? STDIN_FILENO : opened_.get();
  if (file_ < 0) problem_ = name_ + " cannot be read: " + real::system_text(errno);
}

std::optional<std::string> LineReader::next(Wait wait) {
  while (problem_.empty()) {
    searched_ = std::min(buffer_.find('\n', searched_), buffer_.size());
    if (searched_ - begin_ > kEntryBytesMax) {
      met_long_line_ = true;
      problem_ = fmt::format(
          "{}: line {} is longer than {}, the limit for an entry; the lines before it are in the "
          "log: split it, and append from there on",
          name_,
          lines_ + 1,
          real::size_text(kEntryBytesMax));
      break;
    }
    if (searched_ < buffer_.size()) return take(searched_, 1);
    if (has_ended_) return begin_ == searched_ ? std::nullopt : take(searched_, 0);
    pollfd input{.fd = file_, .events = POLLIN, .revents = 0};
    if (::poll(&input, 1, wait == Wait::kYes ? -1 : 0) == 0) break;
    fill();
  }
  return std::nullopt;
}

std::optional<std::string> LineReader::take(std::size_t end, std::size_t separator) {
  std::string line = buffer_.substr(begin_, end - begin_);
  if (lines_ == 0 && looks_like_utf16(line)) {
    problem_ =
        name_ +
        " looks like UTF-16, whose characters a split into lines would cut apart; nothing was "
        "written: pass it through `iconv -f UTF-16 -t UTF-8`, or use --file for one entry";
    return std::nullopt;
  }
  begin_ = searched_ = end + separator;
  ++lines_;
  warn_of_encoding(line);
  return line;
}

void LineReader::fill() {
  buffer_.erase(0, begin_);
  searched_ -= std::exchange(begin_, 0);
  std::array<char, 1 << 16> bytes;
  const ssize_t got = ::read(file_, bytes.data(), bytes.size());
  if (got > 0) buffer_.append(bytes.data(), static_cast<std::size_t>(got));
  if (got < 0 && errno != EINTR && errno != EAGAIN)
    problem_ = name_ + " cannot be read to its end: " + real::system_text(errno);
  has_ended_ = got == 0;
}

void LineReader::warn_of_encoding(const std::string& line) {
  if (lines_ == 1 && line.starts_with("\xef\xbb\xbf")) {
    warn_(name_ +
          " begins with a byte order mark, which stays in the first entry; to drop it, pass the "
          "input through `tail -c +4`");
  }
  if (line.ends_with('\r') && !std::exchange(met_carriage_return_, true)) {
    warn_(fmt::format(
        "{}: line {} ends with a carriage return (CRLF), which stays in the entry; to drop these, "
        R"(pass the input through `sed 's/\r$//'`)",
        name_,
        lines_));
  }
}

}  // namespace holdfast::tools

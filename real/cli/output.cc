#include "real/cli/output.h"

#include <algorithm>
#include <utility>

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "protocol/text/terminal_text.h"

#include "real/config/exit_code.h"
#include "real/program/files.h"
#include "real/wire/descriptor.h"
#include "real/wire/system_text.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;

constexpr std::size_t kBufferBytes = 64 << 10;

bool reader_is_gone() {
  struct pollfd output = {.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return ::poll(&output, 1, 0) == 1 && (output.revents & POLLERR) != 0;
}

// Returns the offset of the last character if it may be an incomplete UTF-8 sequence, and otherwise
// the size of `text`.
std::size_t before_last_character(std::string_view text) {
  for (std::size_t back = 1; back <= std::min<std::size_t>(3, text.size()); ++back) {
    const auto byte = static_cast<unsigned char>(text[text.size() - back]);
    if (byte >= 0xc0) return text.size() - back;
    if (byte < 0x80) break;
  }
  return text.size();
}

ExitCode code_of(int error) {
  const bool full = error == ENOSPC || error == EDQUOT || error == EFBIG;
  return full ? ExitCode::kDiskFull : ExitCode::kStorage;
}

}  // namespace

// stdout is replaced with a stream of our own, because stdio loses the cause of a write that fails
// in the middle of a call.
Output::Output() : inherited_(stdout) {
  open_standard_files();
  stdout = ::fopencookie(
      this, "w", {.read = nullptr, .write = &Output::write, .seek = nullptr, .close = nullptr});
  HOLDFAST_CHECK(stdout != nullptr);
  is_terminal_ = ::isatty(STDOUT_FILENO) != 0;
  const int mode = is_terminal_ ? _IOLBF : _IOFBF;
  HOLDFAST_CHECK(std::setvbuf(stdout, nullptr, mode, kBufferBytes) == 0);
}

Output::~Output() {
  std::fclose(stdout);
  stdout = inherited_;
}

ssize_t Output::write(void* output, const char* bytes, std::size_t size) {
  Output& self = *static_cast<Output*>(output);
  if (self.is_terminal_) {
    const std::string text = self.unfinished_ + std::string(bytes, size);
    const std::size_t whole = before_last_character(text);
    self.unfinished_ = text.substr(whole);
    self.send(real::terminal_lines(std::string_view(text).substr(0, whole)));
  } else {
    self.send({bytes, size});
  }
  return self.error_ == 0 ? static_cast<ssize_t>(size) : 0;
}

void Output::send(std::string_view bytes) {
  if (error_ == 0) error_ = real::write_all(STDOUT_FILENO, bytes);
}

void Output::print_line(std::string_view bytes) const {
  std::string escaped;
  if (!is_raw_ && !real::is_printable(bytes)) bytes = escaped = real::terminal_text(bytes);
  ::fwrite_unlocked(bytes.data(), 1, bytes.size(), stdout);
  ::fputc_unlocked('\n', stdout);
}

void Output::print_unescaped(std::string_view text) {
  std::fflush(stdout);
  send(real::terminal_lines(std::exchange(unfinished_, {})));
  send(text);
}

bool Output::flush() {
  std::fflush(stdout);
  // This checks whether the reader has closed the output pipe, because a command that currently
  // prints nothing would otherwise not notice.
  if (error_ == 0 && reader_is_gone()) error_ = EPIPE;
  return error_ == 0;
}

int Output::end(int code) {
  print_unescaped("");
  if (error_ == 0) return code;
  if (error_ != EPIPE) {
    std::fprintf(stderr,
                 "holdfast: standard output: %s; the output is incomplete: free space, or write it "
                 "elsewhere\n",
                 real::system_text(error_).c_str());
  }
  if (code != 0) return code;
  return error_ == EPIPE ? kReaderGone : static_cast<int>(code_of(error_));
}

}  // namespace holdfast::tools

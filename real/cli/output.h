#pragma once

// Wraps the standard output of `holdfast` so that no write error goes unnoticed, such as a full
// disk or a pipe whose reader has exited.  On a terminal it also escapes control characters other
// than newlines and tabs, for all commands.

#include <cstdio>
#include <string>
#include <string_view>

#include <sys/types.h>

namespace holdfast::tools {

class Output {
 public:
  // While this object exists, everything printed to `stdout` goes through it.  A process may have
  // only one.
  Output();
  ~Output();

  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  // Flushes the output.  Returns false if a write has failed, in which case all later output is
  // lost too, and a command that would keep printing should stop.
  bool flush();

  bool is_terminal() const { return is_terminal_; }

  // Prints an entry or an answer, and a newline.  Control characters and bytes that are not UTF-8
  // are escaped, so that it cannot pass for several, unless print_bytes_raw() was called.
  void print_line(std::string_view bytes) const;

  void print_bytes_raw() { is_raw_ = true; }

  // Prints `text` without escaping it, for text that contains our own colour codes.  Requires: all
  // parts of `text` that come from users or other machines are already escaped.
  void print_unescaped(std::string_view text);

  // Flushes the output and returns the program's exit code.  That is the command's exit code
  // `code`, unless `code` is 0 and a write has failed.  A write error is reported on stderr, except
  // for a closed pipe, which silently yields kReaderGone as in other Unix programs.
  int end(int code);

  // The exit code that a shell shows for a program killed by SIGPIPE.
  static constexpr int kReaderGone = 128 + 13;

 private:
  static ssize_t write(void* output, const char* bytes, std::size_t size);
  void send(std::string_view bytes);

  std::FILE* const inherited_;
  bool is_terminal_ = false;
  bool is_raw_ = false;
  // The last bytes written, held back because they may begin a UTF-8 character whose remaining
  // bytes are still in stdio's buffer.
  std::string unfinished_;
  // The errno value of the first failed write, or 0.
  int error_ = 0;
};

}  // namespace holdfast::tools

#pragma once

// Standard output of `holdfast`, of which nothing is lost unnoticed: the disk that it goes to may
// be full, and its reader may have gone.  On a terminal, control characters other than
// newlines and tabs are escaped, whichever command prints them.

#include <cstdio>
#include <string>
#include <string_view>

#include <sys/types.h>

namespace holdfast::tools {

class Output {
 public:
  // All that is printed to `stdout` goes through it while it lives.  One in a process.
  Output();
  ~Output();

  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  // Hands over what was printed so far.  False: it got lost, and so does what is printed later; a
  // command that goes on printing ends.
  bool flush();

  bool is_terminal() const { return is_terminal_; }

  // For text with colours of our own.  Requires: all foreign text in it is escaped.
  void print_unescaped(std::string_view text);

  // How the program ends whose command ended with `code`.  Says what is wrong, but for a reader who
  // went away: that ends with kReaderGone, and without a word, as it does elsewhere.
  int end(int code);

  // As a shell shows a program that SIGPIPE ended.
  static constexpr int kReaderGone = 128 + 13;

 private:
  static ssize_t write(void* output, const char* bytes, std::size_t size);
  void send(std::string_view bytes);

  std::FILE* const inherited_;
  bool is_terminal_ = false;
  // What may be the first bytes of a character whose other bytes stdio still has.
  std::string unfinished_;
  // The first error; 0: none.
  int error_ = 0;
};

}  // namespace holdfast::tools

#pragma once

// A line on the terminal that shows the progress of a slow command.  It is erased when the
// ProgressLine is destroyed.

#include <chrono>
#include <cstdio>
#include <string>

#include <unistd.h>

#include "protocol/text/terminal_text.h"

namespace holdfast::tools {

class ProgressLine {
 public:
  ProgressLine() = default;

  ~ProgressLine() {
    if (shown_) std::fputs("\r\033[K", stderr);
  }

  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  bool is_on_terminal() const { return on_terminal_; }

  // Returns true if stderr is a terminal and it is time to call show(): first after two seconds,
  // and then every half second.
  bool is_due() const { return on_terminal_ && Time::now() >= next_; }

  void show(const std::string& text) {
    next_ = Time::now() + std::chrono::milliseconds(500);
    shown_ = true;
    std::fprintf(stderr, "\r\033[K%s", protocol_text::terminal_text(text).c_str());
  }

 private:
  using Time = std::chrono::steady_clock;

  const bool on_terminal_ = ::isatty(STDERR_FILENO) == 1;
  Time::time_point next_ = Time::now() + std::chrono::seconds(2);
  bool shown_ = false;
};

}  // namespace holdfast::tools

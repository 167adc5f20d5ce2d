#pragma once

// Shows that a command is still at work.  On a terminal that is one line which keeps changing.
// Runs of a user's programs are so slow that a log or a pipe also gets a line now and then.

#include <algorithm>
#include <chrono>
#include <string>

#include "real/program/progress_line.h"

#include "scenarios/plan/subject.h"
#include "tools/holdfast-sim/base/print.h"

namespace holdfast::tools {

class RunProgress {
 public:
  explicit RunProgress(const scenarios::Subject& subject)
      : logs_(!line_.is_on_terminal() && subject.kind() == scenarios::Subject::Kind::kProgram) {}

  bool is_due() const { return logs_ ? Time::now() >= last_ + pause_ : line_.is_due(); }

  void show(const std::string& text) {
    if (!logs_) return line_.show(text);
    print_error("still at work: {}\n", text);
    last_ = Time::now();
    // The pauses grow, so that a run of hours does not flood its log.
    pause_ = std::min(pause_ + std::chrono::seconds(5), std::chrono::seconds(300));
  }

 private:
  using Time = std::chrono::steady_clock;

  ProgressLine line_;
  const bool logs_;
  Time::time_point last_ = Time::now();
  std::chrono::seconds pause_{10};
};

}  // namespace holdfast::tools

#pragma once

// Shows the progress of a model checker's search, and stops the search when it reaches a limit of
// time or memory or when the user interrupts it.

#include <cstdint>
#include <string>

#include "real/program/progress_line.h"
#include "sim/explore/search.h"

namespace holdfast::tools {

class ExploreWatch {
 public:
  // The limits of real time, memory and processor time.  0 means no limit.
  struct Limits {
    std::int64_t real_ns = 0;
    std::uint64_t bytes = 0;
    std::int64_t processor_ns = 0;
  };

  explicit ExploreWatch(std::string name) : ExploreWatch(std::move(name), Limits{}) {}

  ExploreWatch(std::string name, Limits limits);

  // Shows the progress on standard error: in one line of a terminal, and otherwise in a new line
  // after two seconds and then every ten.  Returns false if the search must stop.
  bool go_on(const explore::Progress& progress);

  // Returns why the search was stopped: "interrupted", "the time is up" or "the memory is used up".
  // Empty if it was not stopped.
  const std::string& stopped_by() const { return stopped_by_; }

  std::int64_t real_ns() const;

 private:
  std::string text_of(const explore::Progress& progress, std::int64_t now) const;

  std::string name_;
  Limits limits_;
  ProgressLine line_;
  std::int64_t began_ns_;
  std::int64_t processor_began_ns_;
  std::int64_t next_line_ns_;
  std::string stopped_by_;
};

}  // namespace holdfast::tools

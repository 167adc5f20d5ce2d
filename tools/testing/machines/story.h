#pragma once

// A run as the user of a state machine sees it: calls and faults, a line each.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "sim/observer.h"

#include "tools/testing/definition/history.h"

namespace holdfast::testing {

// "append a <3>"
std::string question_of(const Call& call);

// "ok", "ok \"<1><2>\"", "failed", "unknown"
std::string answer_of(const Call& call);

// Users' text as part of one line: in quotes, escaped, and cut in the middle if it is long.
std::string in_quotes(std::string_view text, std::size_t bytes_max = 60);

class Story {
 public:
  // Returns the line's number.
  std::size_t add(Instant at, std::string text);

  // The same for an attempt of a call.  One of the last calls is told only if it shows something.
  std::size_t add_call(Instant at, std::uint64_t call, bool is_last, std::string text);

  void extend(std::size_t line, const std::string& text) { lines_[line].text += text; }

  // A member has stopped by itself; told once, however often it happens.
  void add_stop(Instant at, NodeId member, std::string_view reason);

  void on_fault(const sim::FaultNote& note);
  void on_life(const sim::LifeNote& note);

  // What happened until then.  `shown` are the calls that show what is wrong.
  std::string tell(Instant until, const std::set<std::uint64_t>& shown) const;

 private:
  struct Line {
    Instant at;
    std::string text;
    // 0: it is no call.
    std::uint64_t call = 0;
    bool is_last = false;
  };

  // A crash may wait for a step of its victim.
  struct Crash {
    NodeId member;
    std::string text;
  };

  std::vector<Line> lines_;
  std::vector<Crash> crashes_;
  std::set<std::string> stops_;
};

}  // namespace holdfast::testing

#pragma once

// The timeline that is printed when a user's state machine fails a test.  It has one line for each
// call and each fault.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "sim/observer.h"

#include "scenarios/plan/timeline.h"
#include "scenarios/subjects/definition/history.h"

namespace holdfast::testing {

// Formats the request of a call: its name, key and input.
std::string question_of(const Call& call);

// Formats the result of a call: "ok", followed by the output if there is one, or "failed" or
// "unknown".
std::string answer_of(const Call& call);

// Formats a user's text for use within one line: quotes and escapes the text, and omits its middle
// if it is longer than `bytes_max`.  A text with double quotes, such as JSON, gets single quotes
// around it, and is shown whole up to 240 bytes.
std::string in_quotes(std::string_view text, std::size_t bytes_max = 60);

class Story {
 public:
  // Adds a line and returns its index.
  std::size_t add(Instant at, std::string text);

  // Adds a line for an attempt of a call, and returns its index.  `is_last` marks one of the final
  // calls that check liveness; such a call is left out if other calls demonstrate the failure.  If
  // a call with a `client` demonstrates it, a shortened timeline keeps that client's earlier calls.
  std::size_t add_call(
      Instant at, std::uint64_t call, bool is_last, std::string text, std::uint64_t client = 0);

  void extend(std::size_t line, const std::string& text) { lines_[line].text += text; }

  // Adds a line saying that a member stopped itself.  The same member and reason are listed only
  // once.
  void add_stop(Instant at, NodeId member, std::string_view reason);

  void on_fault(const sim::FaultNote& note);
  void on_life(const sim::LifeNote& note);

  // Returns the timeline up to the time `until`.  `shown` holds the numbers of the calls that
  // demonstrate the failure, which are marked with '*'.
  scenarios::Timeline tell(Instant until, const std::set<std::uint64_t>& shown) const;

 private:
  struct Line {
    Instant at;
    std::string text;
    // The number of the call, or 0 if the line is not about a call.
    std::uint64_t call = 0;
    bool is_last = false;
    std::uint64_t client = 0;
  };

  // A crash that has been scheduled but has not happened yet.  Its line is added when the crash
  // happens.
  struct Crash {
    NodeId member;
    std::string text;
  };

  std::vector<Line> lines_;
  std::vector<Crash> crashes_;
  std::set<std::string> stops_;
};

}  // namespace holdfast::testing

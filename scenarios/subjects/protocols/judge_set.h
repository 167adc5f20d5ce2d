#pragma once

// Runs the judges of a user's protocol, and stores their memory.  A judge (Protocol::judges in
// protocol.h) checks one property by examining the observations, which are the events that the
// nodes and the test report.  Its memory is a set of named numbers that it keeps between events.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "scenarios/subjects/protocols/protocol.h"

namespace holdfast::testing::user {

// The name of the property that is violated when a node's process or a judge throws an exception.
inline constexpr std::string_view kNoException = "no_exception";
// The property that each kind of call succeeds again after the faults have ended.
inline constexpr std::string_view kCallsSucceed = "calls_succeed";
// Fails a run that reaches its limit on events while virtual time stands still.
inline constexpr std::string_view kTimePasses = "time_passes";

// Returns true if `text` is not empty and has only letters, digits, '-' and '_'.
bool is_word(std::string_view text);

// to_text() formats an observation, for example as "acknowledged 3 7", and observation_of() parses
// such a text.  Requires: `text` was returned by to_text().
std::string to_text(const Observation& observation);
Observation observation_of(NodeId node, std::string_view text);

struct Violation {
  // The name of the violated property: that of a judge or a check, or a built-in one.
  std::string judge;
  std::string text;
  // The number and the time of the event that shows the violation.
  std::uint64_t event = 0;
  Instant at = {};
  // The node of that event; 0 if it has none.
  NodeId node = {};
  // True if the violation was reported for the event `ended`, at the end of the run.
  bool at_end = false;
  // True if a process threw a ProcessFailure.
  bool is_crash = false;
  // The calls that demonstrate the violation of a check.
  std::vector<std::uint64_t> calls = {};
};

class JudgeSet {
 public:
  // `memory` is empty or a result of memory().  `protocol` must outlive this object.
  explicit JudgeSet(const Protocol& protocol, std::string_view memory = {});

  // Passes an event to the judges, and returns the first violation, if any.  `event` is the event's
  // number, counted from 1, or 0 if events are not numbered.
  std::optional<Violation> hear(const Observation& observation, std::uint64_t event);

  // Serialises the judges' memory.  Equal memories give equal bytes.
  std::string memory() const;

 private:
  class Memory;

  struct Entry {
    std::int64_t value = 0;
    std::uint64_t event = 0;
  };

  const Protocol& protocol_;
  // The numbers that the judges have stored, keyed by the judge's name, a space and the number's
  // name.  Numbers that are 0 are not stored.
  std::map<std::string, Entry> entries_;
};

}  // namespace holdfast::testing::user

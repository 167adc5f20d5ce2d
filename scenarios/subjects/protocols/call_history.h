#pragma once

// The history of the calls to a user's protocol, in a simulated run or in one execution of the
// model checker.

#include <cstdint>
#include <optional>
#include <string>

#include "scenarios/subjects/protocols/judge_set.h"

namespace holdfast::testing::user {

Call make_call(const ProtocolCall& kind,
               std::uint64_t number,
               const std::string& key,
               std::uint64_t seed);

class CallHistory {
 public:
  explicit CallHistory(History history = {});

  // If the call is new, adds it and returns true.  Otherwise stores its outcome, unless it already
  // has one, and returns false.  `now` is raised if necessary, so that no two times are equal.
  bool update(const Call& call, Instant now);

  // Returns the first violation of the protocol's checks.  The caller must fill in the violation's
  // event, time and node.  If a check cannot decide, the reason is stored in `undecided`.
  std::optional<Violation> check(const Protocol& protocol, std::string& undecided) const;

  const History& history() const { return history_; }

 private:
  History history_;
  Instant latest_;
};

}  // namespace holdfast::testing::user

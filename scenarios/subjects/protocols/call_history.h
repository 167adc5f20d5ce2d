#pragma once

// The history of the calls to a user's protocol, in a simulated run or a schedule.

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

  // Adds a new call and returns true, or else stores the first outcome of a known call.  Times are
  // raised so that no two are equal.
  bool update(const Call& call, Instant now);

  // Returns the first violation of the protocol's checks, without its event.  A check that cannot
  // decide sets `undecided`.
  std::optional<Violation> check(const Protocol& protocol, std::string& undecided) const;

  const History& history() const { return history_; }

 private:
  History history_;
  Instant latest_;
};

}  // namespace holdfast::testing::user

#pragma once

// The history of a test run: the calls that clients made to a user's state machine, and the results
// that they received.  This header also defines the type of the checks that examine a history.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/hash.h"
#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "protocol/model/action.h"
#include "protocol/model/events.h"

namespace holdfast::testing {

// Says whether a call is a write or a read.  The ready-made checks (checks.h) ignore kOther calls.
enum class Role : std::uint8_t { kWrite, kRead, kOther };

// One request of a client.  If the client retries the request, all attempts belong to the same
// Call.
struct Call {
  // --- Inputs for the function that performs the call (its body).

  // The number of the call within its run, starting at 1.
  std::uint64_t number = 0;
  std::string name = {};
  Role role = Role::kOther;
  // The key that the call reads or writes, out of those set with Simulation::keys().  Empty for
  // Role::kOther.
  std::string key = {};
  // For a write: a unique text, such as "<12>", that is not a substring of any other call's input.
  // The body of a state machine's call may replace it; a Protocol or a Program must not.
  std::string input = {};

  // Returns an idempotency key that is the same for all attempts of this call, and differs from
  // that of every other call.  Several writes can have the same `client` in their keys.  Such a
  // client counts `sequence` up from 1, and makes its next write only after the previous one was
  // acknowledged.  But a copy of an earlier write may still arrive late.  To make further keys for
  // one call, use `number`.
  IdempotencyKey id() const {
    return given_id == IdempotencyKey{} ? IdempotencyKey{number, 1} : given_id;
  }

  // Returns a pseudo-random number below `bound`.  The sequence is the same in every attempt and in
  // every replay.
  std::uint64_t draw(std::uint64_t bound) { return mix(seed, ++draws) % bound; }

  // --- Set by the body.

  // The result of the call.  Set kFailed only if the call had no effect and never will have one.
  Outcome outcome = Outcome::kUnknown;
  std::string output = {};

  // Sets `outcome` and `output` for a read.  An `answer` of nullopt means that the read failed.
  void returns(const std::optional<std::string>& answer) {
    outcome = answer ? Outcome::kOk : Outcome::kFailed;
    output = answer.value_or("");
  }

  // --- Set by the test framework.

  // The member that received the last attempt.
  NodeId member = {};
  // The start of the first attempt, and the time of the last answer.  Checks use only the order of
  // these times, and no two calls have an equal time.  `returned` is Instant::never() while the
  // outcome is kUnknown.
  Instant called = {};
  Instant returned = Instant::never();

  std::uint64_t seed = 0;
  std::uint64_t draws = 0;
  IdempotencyKey given_id = {};
  // True if the model checker has started this attempt as a `retry`.
  bool is_retry = false;
  // The words with which a message names `member`.  A program's call runs on a client's machine.
  const char* member_words = "at member";
};

// The calls of a run, sorted by number.
using History = std::vector<Call>;

// A violation that a check has found, or the reason why the check cannot decide.
struct Objection {
  // A sentence that describes the violation, including the values involved.
  std::string text;
  // The numbers of the calls that demonstrate the violation.
  std::vector<std::uint64_t> calls = {};
  // True if the check cannot tell whether the property holds.  Such a run neither passes nor fails,
  // and a test fails only if many of its runs are undecided.
  bool is_undecided = false;

  static Objection undecided(std::string why) {
    return {.text = std::move(why), .is_undecided = true};
  }
};

// The source location at which a test declares a check.
struct Site {
  const char* file = "";
  unsigned line = 0;

  // When used as a default argument, returns the location of the caller.
  static constexpr Site here(const char* file = __builtin_FILE(),
                             unsigned line = __builtin_LINE()) {
    return {file, line};
  }
};

// A property that every history must satisfy.  `find` returns a violation, or nullopt if there is
// none.  It is also called with the histories of unfinished runs.
struct Check {
  // The name of the check, as a single word such as "linearizable".
  std::string name;
  // The property, stated in one sentence.
  std::string statement;
  std::function<std::optional<Objection>(const History&)> find;
  Site site = {};
  // The check cannot object unless the test has a call of each of these roles.
  std::vector<Role> needs = {};
};

}  // namespace holdfast::testing

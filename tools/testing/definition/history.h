#pragma once

// What the clients of a state machine asked, and what they were told.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "protocol/env/hash.h"
#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "protocol/model/action.h"
#include "protocol/model/events.h"

namespace holdfast::testing {

// What a call means to the ready checks, which pass over kOther.
enum class Role : std::uint8_t { kWrite, kRead, kOther };

// One request of a client.  If it is repeated, all attempts are one call.
struct Call {
  // --- Given to the body of the call.

  // Counts the calls of a run, from 1.
  std::uint64_t number = 0;
  std::string name = {};
  Role role = Role::kOther;
  // One of the simulation's keys; empty for Role::kOther.
  std::string key = {};
  // For a write, a text that no other call has and that is no part of another: "<12>".  The body
  // may put something else here.
  std::string input = {};

  // The same in all attempts, and in no other call.
  IdempotencyKey id() const { return {.client = number, .sequence = 1}; }

  // A number below `bound`; the same sequence in every attempt and every replay.
  std::uint64_t draw(std::uint64_t bound) { return mix(seed, ++draws) % bound; }

  // --- Set by the body.

  // kFailed promises that the call had no effect and never will.
  Outcome outcome = Outcome::kUnknown;
  std::string output = {};

  // Sets both; an empty `answer` means kFailed.  For reads.
  void returns(const std::optional<std::string>& answer) {
    outcome = answer ? Outcome::kOk : Outcome::kFailed;
    output = answer.value_or("");
  }

  // --- Set by the test.

  // Of the last attempt.
  NodeId member = {};
  // Of the first attempt, and of the last answer.  Checks compare only the order of these, which
  // are equal for no two calls; `returned` is never while the outcome is kUnknown.
  Instant called = {};
  Instant returned = Instant::never();

  std::uint64_t seed = 0;
  std::uint64_t draws = 0;
};

// In the order of their numbers.
using History = std::vector<Call>;

// What a check finds wrong.
struct Objection {
  // A sentence with all operands.
  std::string text;
  // The numbers of the calls that show it.
  std::vector<std::uint64_t> calls = {};
};

// Where in a test a promise is made.
struct Site {
  const char* file = "";
  unsigned line = 0;

  // As a default argument: of the caller.
  static constexpr Site here(const char* file = __builtin_FILE(),
                             unsigned line = __builtin_LINE()) {
    return {file, line};
  }
};

// A promise about histories.  It is also asked about histories that are not finished.
struct Check {
  // One word, such as "linearizable".
  std::string name;
  // What it promises, in one sentence.
  std::string statement;
  std::function<std::optional<Objection>(const History&)> find;
  Site site = {};
};

}  // namespace holdfast::testing

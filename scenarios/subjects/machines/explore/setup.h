#pragma once

// The configuration of a model checker's search of a user's state machine: the members, the calls,
// and the budget, which limits how often each kind of event may happen.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/explore/bounds.h"

#include "scenarios/subjects/definition/definition.h"

namespace holdfast::testing::checker {

// The kinds of operations that the checker can perform on a member.  kElect starts an election, and
// kFirstCall + i stands for Setup::calls[i].  The kinds after these resume clients
// (Setup::resumes).
constexpr std::uint8_t kElect = 0;
// Retries a write.  The n-th retry repeats the n-th write, wrapping around after the last write.
// The retry may reach a member before the original attempt does.
constexpr std::uint8_t kRetry = 1;
// Completes the oldest bulk job (a kind of disk operation, see Setup::slow_files) of the member.
// The budget does not limit this operation.
constexpr std::uint8_t kJob = 2;
constexpr std::uint8_t kFirstCall = 3;

constexpr std::size_t kCallKindsMax = explore::kOperationKinds - kFirstCall;

// One of the user's calls, combined with one key.
struct KeyedCall {
  // The index of the call in Definition::calls.
  std::size_t index = 0;
  // The key; empty for a call with Role::kOther.
  std::string key;
  // The name of this call in the flag --budget and in saved sequences of events.  For a call
  // `append`, it is "append" for the first key, and "append:b" for another key "b".
  std::string name;
};

struct Setup {
  // The definition must outlive this struct.
  const testing::Definition* definition = nullptr;
  std::uint8_t members = 3;
  std::vector<KeyedCall> calls = {};
  // The calls that lead to the initial state of the search.  First all members boot and member 1 is
  // elected.  Then member 1 receives these calls, each after all activity from the previous one has
  // ended.
  std::vector<std::uint8_t> script = {};
  // The budget of operations and faults for the search, not counting the calls in `script`.
  explore::Bounds bounds = {.budget = {}, .links = explore::Links::kConnections, .where = {}};
  // If true, the completion of each bulk job is a separate event.  Bulk jobs are the asynchronous
  // disk operations on the state machine's files, and the reads and deletions of the log.  If
  // false, a bulk job completes within the event that submits it, as the log's writes always do.
  bool slow_files = true;
  // If true, the clients of a service pause between two requests (CallKind::client).
  bool slow_clients = false;
  // Changes the serial number of an operation, from which the number of its call follows.  Normally
  // the calls of one kind begin in the order of their numbers; this allows other orders.
  std::function<explore::Operation(explore::Operation)> renumbered = std::identity();
  // The number of offsets at which a power failure may cut a write short.
  std::size_t tears = 1;
  // Simulation::digest() is the user's function that returns the state of the state machine.  If
  // this field is true, the checker assumes that equal results of that function also mean equal
  // local variables in the state machine's fibers (scenarios/subjects/machines/explore/trails.h).
  bool trusts_digest = false;
  // The seed for Call::draw(), which gives random numbers to the user's calls.  Without a seed, a
  // call that uses draw() is reported as behaviour that the checker cannot model.
  std::optional<std::uint64_t> seed = {};
  // If true, the checker verifies that two sequences of events which lead to the same state hash
  // really lead to the same behaviour.
  bool audit = false;

  // If clients pause (`slow_clients`), returns the kinds of operations that resume them.  These are
  // the kinds that `calls` leaves unused.  The i-th kind resumes the i-th of the clients that have
  // paused at a member, in the order of the clients' numbers.
  std::vector<std::uint8_t> resumes() const;

  // Returns `bounds` plus the budget for the first election and the script, and an unlimited budget
  // for kJob and resumes().
  explore::Bounds whole_bounds() const;

  // Returns the number of the call that `operation` performs.  All calls that the budget allows are
  // numbered in advance, from 1: first those of the kind calls[0], then those of calls[1], and so
  // on.  So a number does not depend on how the kinds are interleaved.  Requires: the operation is
  // a call, or it is kRetry and the budget has a write.
  std::uint64_t number_of(explore::Operation operation) const;

  // For the call with this number, place_of() returns its index in `calls`, and call_of() returns
  // the Call that the user's function receives.
  std::size_t place_of(std::uint64_t number) const;
  testing::Call call_of(std::uint64_t number) const;

  const testing::CallKind& kind_of(std::size_t place) const {
    return definition->calls[calls[place].index];
  }

  // Returns the call numbers of all writes.
  std::vector<std::uint64_t> writes() const;

  // Returns the name of a kind of operation, such as "elect" or "append:b".
  std::string name_of(std::uint8_t kind) const;
};

}  // namespace holdfast::testing::checker

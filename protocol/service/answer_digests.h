#pragma once

// Keeps digests of the commands that one machine has applied and of its answers, so that machines
// can compare them (ADR 0030).  They compare at two kinds of log entries (records.h): at a *check*,
// and at a *mark*, which begins a snapshot.  All positions are those that the service sees
// (Command::position).

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "protocol/env/amount.h"
#include "protocol/env/hash.h"

#include "protocol/model/interval_set.h"
#include "protocol/service/records.h"
#include "protocol/service/sessions.h"

namespace holdfast::protocol_service {

// A machine's digests at the position of a check or a mark.  Machines agree if their votes are
// equal.
struct ServiceVote {
  Position at = {};
  // The digests of the positions of all commands, and of their answers.
  std::uint64_t history = 0;
  std::uint64_t answers = 0;
  // For a mark: a hash of the values that save() wrote, or 0.
  std::uint64_t state = 0;

  bool operator==(const ServiceVote&) const = default;
};

// A command with its result.
struct GivenAnswer {
  Position position;
  Payload entry;
  CommandResult result;

  // Covers the answer and the events.
  std::uint64_t hash() const;

  // Returns one line for people.  It is equal on machines that give the same answer and events.
  std::string line() const;
};

class Answers {
 public:
  // Resets the digests to those of a restored snapshot.  `end` is that snapshot's end record.
  void restore(const ServiceRecord& end);

  // Call it for each command that is not skipped, and for each record of kind kIdentity or kResume.
  void add_position(Position position) { history_ = mix(history_, position.value); }

  // Call it for each command after the log's first kIdentity record.  `hash` is given.hash().
  void add_answer(GivenAnswer given, std::uint64_t hash);

  // Handles the check at `position`, which records the digests on which a quorum agreed at the
  // previous check.  If this machine gave other answers to the same commands, returns the positions
  // between which the first difference lies.  If the check covers other commands than this machine
  // has applied, as after a rescue, that counts as a difference only if this machine `has_skipped`
  // a command.
  std::optional<Interval> pass_check(const ServiceRecord& check,
                                     Position position,
                                     bool has_skipped);

  // Handles the mark at `position`, and returns this machine's digests there.  From now on check()
  // reports no earlier check, because a machine that restores this snapshot could not vote on one.
  // A check record that was already being appended can still refer to the earlier check.
  ServiceVote pass_mark(Position position);

  // Continues as if this machine had given the answers that the snapshot's `end` record sums up.
  // `own` is the result of pass_mark() for that snapshot.
  void adopt(const ServiceRecord& end, const ServiceVote& own);

  // The digests at the last check after the last mark.  Its position is 0 if there is none.
  ServiceVote check() const { return check_.at > mark_ ? check_ : ServiceVote{}; }

  // The positions up to `last` whose answers are not yet known to agree with the other machines.
  Interval unagreed_upto(Position last) const { return {agreed_, last}; }

  bool has_unrecorded() const { return last_command_ > agreed_; }

  bool has_history() const { return history_ != 0; }

  std::uint64_t history() const { return history_; }

  // Returns one line of text for each command whose answer is not yet known to agree with the other
  // machines.  Commands beyond a limit on memory are missing.
  std::string trail() const;

  void check_state() const;

 private:
  static constexpr std::size_t kTrailBytesMax = 16 << 20;

  void agree_upto(Position position);

  std::uint64_t history_ = 0;
  // The digest of all answers.  It is a sum of hashes, so that adopt() can replace the share of the
  // answers before a snapshot and keep that of the later ones.
  std::uint64_t answers_ = 0;
  ServiceVote check_;
  Position mark_;
  Position agreed_;
  Position last_command_;
  std::deque<GivenAnswer> trail_;
  Amount trail_bytes_{Limit::kTrailBytes, kTrailBytesMax};
};

// Returns a command or an answer as a quoted text of limited length.
std::string quoted_bytes(std::string_view bytes);

}  // namespace holdfast::protocol_service

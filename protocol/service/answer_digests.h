#pragma once

// One machine's digests of the commands that it has applied, which the checks in the log judge
// (ADR 0030).  All positions are those that the service sees (Command::position).

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "protocol/env/hash.h"

#include "protocol/model/interval_set.h"
#include "protocol/service/records.h"
#include "protocol/service/sessions.h"

namespace holdfast::protocol_service {

// What a machine has at the position of a check or a mark.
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

  std::uint64_t hash() const;

  // Returns one line for people.  It is equal on machines that give the same answer.
  std::string line() const;
};

class Answers {
 public:
  // Starts after the snapshot with this end.
  void restore(const ServiceRecord& end);

  // Call it for each command that is not skipped, and for each identity and resume.
  void add_position(Position position) { history_ = mix(history_, position.value); }

  // Call it for each command after the first identity.  `hash` is given.hash().
  void add_answer(GivenAnswer given, std::uint64_t hash);

  // Takes the check at `position`.  If it records other answers for the same commands, returns the
  // positions between which the first difference lies.  A check of other commands, as after a
  // rescue, counts only if `has_skipped`.
  std::optional<Interval> pass_check(const ServiceRecord& check,
                                     Position position,
                                     bool has_skipped);

  // Takes the mark at `position`.  Machines that restore its snapshot know no earlier check, so no
  // machine votes on one afterwards.  A check that was on its way may still record it.
  ServiceVote pass_mark(Position position);

  // Goes on as if this machine had given the answers that `end` records.  `own` is from its mark.
  void adopt(const ServiceRecord& end, const ServiceVote& own);

  // The digests at the last check after the last mark.  Its position is 0 if there is none.
  ServiceVote check() const { return check_.at > mark_ ? check_ : ServiceVote{}; }

  // The positions from the last agreement up to `last`.
  Interval unagreed_upto(Position last) const { return {agreed_, last}; }

  bool has_unrecorded() const { return last_command_ > agreed_; }

  bool has_history() const { return history_ != 0; }

  std::uint64_t history() const { return history_; }

  // Returns a line for each command since the last agreement, as far as they are kept.
  std::string trail() const;

 private:
  void agree_upto(Position position);

  std::uint64_t history_ = 0;
  // A sum, so that adopt() can replace its first part.
  std::uint64_t answers_ = 0;
  ServiceVote check_;
  Position mark_;
  Position agreed_;
  Position last_command_;
  std::deque<GivenAnswer> trail_;
  std::size_t trail_bytes_ = 0;
};

// Returns a command or an answer as a quoted text of limited length.
std::string quoted_bytes(std::string_view bytes);

}  // namespace holdfast::protocol_service

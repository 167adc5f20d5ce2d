#pragma once

// Decides whether this machine's service may answer clients (ADR 0030).  The service is *suspended*
// if its answers differ from those of the others, or if it has skipped a command.  Both can be true
// at once, and each lasts until there is a snapshot above it.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/service/answer_digests.h"
#include "protocol/service/command_results.h"
#include "protocol/service/log_cursor.h"

namespace holdfast::protocol_service {

class AnswerComparison {
 public:
  AnswerComparison(const ServiceSetup& setup,
                   const ServiceIdentity& identity,
                   CommandResults& results)
      : setup_(setup),
        identity_(identity),
        results_(results) {}

  const Answers& answers() const { return answers_; }

  // The positions between which this machine's answers first differ from the others'.
  const std::optional<Interval>& differs() const { return differs_; }

  // The last command that this machine has skipped.
  const std::optional<Position>& skipped() const { return skipped_; }

  bool is_suspended() const { return skipped_ || differs_; }

  // True if the members disagree so much that no digests have a quorum.
  bool is_split() const { return votes_ == ServiceReports::Result::kSplit; }

  // True if this machine's vote at a mark includes a hash of its state.
  bool hashes_state() const { return skipped_ || identity_.is_known(); }

  ServiceReport::Standing standing() const;

  // Returns the error for a client, or nullopt unless the service is suspended.
  std::optional<Failed> refusal() const;

  // Returns the position from which on other members may have given other answers than this one.
  Position first_unagreed(Position applied) const;

  // These three pass a record of the log on to the functions of Answers with the same names.
  void add_position(Position origin) { answers_.add_position(origin); }

  ServiceVote pass_mark(Position origin) { return answers_.pass_mark(origin); }

  std::optional<Interval> pass_check(const ServiceRecord& check, Position origin) {
    return answers_.pass_check(check, origin, skipped_.has_value());
  }

  // Adds an answer to the digests, and keeps it for its client unless the service is suspended.
  void add_answer(GivenAnswer given, std::uint64_t hash);

  // Returns true, and suspends the service, if a flag --skip names `command`.  Such a flag also
  // covers later commands with the same bytes.  It has no effect once there is a snapshot above the
  // position that it names; `snapshot` is the origin of the latest snapshot's mark.
  bool skips(const ServiceRecord& command, Position origin, Position snapshot);

  // Call adopt() if the snapshot that `end` completes agrees with this machine's vote `own`, and
  // restore() if this machine has restored it.
  void adopt(const ServiceRecord& end, const ServiceVote& own);
  void restore(const ServiceRecord& end);

  // Suspends the service, because it differs from `from`.  Waits while answers.txt is written.
  void note_difference(Interval positions, std::string_view from);

  // Takes the members' votes on the last check, and warns when they become split.
  void note_votes(ServiceReports::Result votes);

  // If `report` has other digests than this member for the same check, saves this member's recent
  // answers for the file answers.txt.  Every member does so, so that an operator can compare their
  // files.  The answers are copied at once, because the next report replaces the differing digests,
  // and the next check drops the answers.
  void note_dispute(const ServiceReport& report);

  // Writes the saved answers to answers.txt.  The file only helps an operator to find out why
  // members differ, so an error is ignored.
  void write_trail();

  std::string trouble() const;

  void check_state() const;

 private:
  const ServiceSetup& setup_;
  const ServiceIdentity& identity_;
  CommandResults& results_;
  Answers answers_;
  std::optional<Interval> differs_;
  std::optional<Position> skipped_;
  ServiceReports::Result votes_ = ServiceReports::Result::kOpen;
  // The position of the last check at which another member's digests differed from this machine's.
  Position disputed_;
  // The answers that wait to be written to answers.txt.
  std::string unwritten_trail_;
};

}  // namespace holdfast::protocol_service

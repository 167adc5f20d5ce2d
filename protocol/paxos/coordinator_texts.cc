// The texts for the results of elections and writes.
#include <string>
#include <string_view>

#include "protocol/paxos/coordinator.h"

namespace holdfast {

std::string_view failure_text(Failure failure) {
  switch (failure) {
    case Failure::kNone:
      return "no failure";
    case Failure::kRejected:
      return "a member promised a coordinator with a higher ballot";
    case Failure::kHigherPromise:
      return "this member promised another coordinator";
    case Failure::kTooFewVoters:
      return "fewer than a quorum of members vote";
    case Failure::kDeadline:
      return "no quorum answered in time";
    case Failure::kBusy:
      return "this member is already running an election";
    case Failure::kNotVoting:
      return "this member does not vote: it is not initialised, or not recovered yet";
    case Failure::kNotElected:
      return "not elected: start the writer";
    case Failure::kTooLarge:
      return "the entry is larger than entry_bytes_max";
    case Failure::kBadTruncate:
      return "truncate position must satisfy begin <= to <= last acknowledged position + 1";
    case Failure::kHigherPair:
      return "a coordinator with a higher ballot is at work";
    case Failure::kTruncated:
      return "another coordinator truncated the log past this one's position";
    case Failure::kLearned:
      return "another coordinator decided a position that this one was writing";
    case Failure::kRestarted:
      return "the writer was started again";
    case Failure::kUnreachable:
      return "this coordinator no longer reaches a quorum of members";
    case Failure::kHandedOver:
      return "this coordinator handed over to another member; send requests there";
    case Failure::kForgone:
      return "another coordinator appeared before this member's election began";
    case Failure::kNewMembers:
      return "the members of the log changed";
    case Failure::kRemoved:
      return "this member was removed from the log";
    case Failure::kBadMembers:
      return "these cannot be the members of a log";
    case Failure::kKeyInUse:
      return "the key belongs to an entry with other bytes; use a new key for a new entry";
    case Failure::kTooOld:
      return "an entry with this key was appended and is truncated; nothing was appended again";
  }
  HOLDFAST_UNREACHABLE("failure");
}

std::string ElectResult::text() const {
  if (ok()) return "elected, the log ends at " + std::to_string(end.value);
  return "not elected: " + std::string(failure_text(failure));
}

std::string WriteResult::text() const {
  switch (outcome) {
    case Outcome::kOk:
      return "ok at position " + std::to_string(position.value);
    case Outcome::kFailed:
      if (ended_by == Failure::kNone) return "failed: " + std::string(failure_text(failure));
      return "failed: the writer lost its election (" + std::string(failure_text(ended_by)) +
             "); start it again";
    case Outcome::kUnknown:
      if (failure == Failure::kTooOld) return "unknown: " + std::string(failure_text(failure));
      return "unknown: " + std::string(failure_text(failure)) +
             "; start the writer again, then append again with the same key";
  }
  HOLDFAST_UNREACHABLE("outcome");
}

}  // namespace holdfast

#pragma once

// The trace events that a member with a user's state machine records under the model checker, in
// addition to the events of the log.  The property checks (oracle.h) and the printed description of
// a failure use these events.  Each line below gives the kind of event, its numeric arguments
// (words) in braces, and its text:
//
//   kAsked     {call number, attempt}: a client's call has started
//   kAnswered  {call number, attempt, outcome}, the call's output
//   kMoment    {0}, the name of a crash point, which the state machine marks with Host::moment()
//   kNoted     {a value of Report, further words as listed below}

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/model/events.h"

#include "sim/explore/life.h"

namespace holdfast::testing::checker {

enum class Report : std::uint8_t {
  kNote,  // The text is a note from Host::note().
  // {call number}: the user's function for this call has replaced the call's input, and the text is
  // the new input.
  kInput,
  kFiles,  // The text says what a disk job (an asynchronous disk operation) did to the files.
  kFound,  // The text says what the files contain at a boot.
  // kBusy is recorded when a step (one run of an event handler) submits its first disk job, and
  // kIdle when all its jobs have completed.  A step with kBusy but without kIdle ended in a crash.
  kBusy,
  kIdle,
  // {the first log position that the state machine has not applied}, with the state machine's state
  // as the text.  Recorded when the position or the state changes.
  kApplied,
  // {two words that form a hash of this member's state machine object}.  Recorded at the end of a
  // step in which the hash changed.
  kInstance,
  kWrong,  // The text describes a violation.
};

inline bool is_report(const explore::Seen& seen, Report report) {
  return seen.kind == EventKind::kNoted && seen.words[0] == static_cast<std::uint64_t>(report);
}

// The prefix of a violation's text if the violation is not a bug in the state machine, but an
// action that the checker does not model.
constexpr std::string_view kUnmodelled = "unmodelled: ";

// Returns `bytes` in double quotes, escaped, and shortened if they are long.
std::string shown(std::string_view bytes);

}  // namespace holdfast::testing::checker

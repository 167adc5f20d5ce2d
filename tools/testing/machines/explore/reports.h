#pragma once

// The trace events that a member with a user's state machine records under the model checker, in
// addition to the events of the log.  The oracle and the timeline of a failure are built from them.
// Each line below gives the kind of event, its numeric words in braces, and its text:
//
//   kAsked     {call number, attempt}
//   kAnswered  {call number, attempt, outcome}, the call's output
//   kMoment    {0}, the name of the crash point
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
  kFiles,  // The text says what a disk job did to the files.
  kFound,  // The text says what the files contain at a boot.
  // kBusy is recorded when a step submits its first disk job, and kIdle when all its jobs have
  // completed.  A step with kBusy but without kIdle ended in a crash.
  kBusy,
  kIdle,
  kApplied,  // {Applied::next}, with Applied::state as the text.  Recorded when either changes.
  // {two words of the instance's hash}.  Recorded at the end of a step in which the hash changed.
  kInstance,
  kWrong,  // The text describes a violation.
};

inline bool is_report(const explore::Seen& seen, Report report) {
  return seen.kind == EventKind::kNoted && seen.words[0] == static_cast<std::uint64_t>(report);
}

// The prefix of a violation that is not a bug in the state machine, but an action that the checker
// does not model.
constexpr std::string_view kUnmodelled = "unmodelled: ";

// Returns `bytes` in double quotes, escaped, and shortened if they are long.
std::string shown(std::string_view bytes);

}  // namespace holdfast::testing::checker

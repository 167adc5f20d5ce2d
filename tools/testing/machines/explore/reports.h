#pragma once

// What a member with a state machine records for the oracle and for stories, besides the events
// of the log:
//
//   kAsked     {number, attempt}
//   kAnswered  {number, attempt, outcome}, the output
//   kMoment    {0}, the name
//   kNoted     {report, ...}

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/model/events.h"

#include "sim/explore/life.h"

namespace holdfast::scenarios::guest {

enum class Report : std::uint8_t {
  kNote,   // Host::note()
  kInput,  // {number}: the body of the call has set this input
  kFiles,  // what a job did to the files
  kFound,  // what the files hold at a boot
  // The step has jobs; they have all ended.  A step that ends between the two ended in a crash.
  kBusy,
  kIdle,
  kApplied,   // {Applied::next}, Applied::state: when they have changed
  kInstance,  // {two words that name it}: at the end of a step, when they have changed
  kWrong,     // a violation
};

inline bool is_report(const explore::Seen& seen, Report report) {
  return seen.kind == EventKind::kNoted && seen.words[0] == static_cast<std::uint64_t>(report);
}

// Begins a violation that is no fault of the machine: it does what the checker has no model of.
constexpr std::string_view kUnmodelled = "unmodelled: ";

// In double quotes, with escapes, and cut off if it is long.
std::string shown(std::string_view bytes);

}  // namespace holdfast::scenarios::guest

#pragma once

// Confirms a schedule of the model checker by replaying it under the simulator's conditions: the
// members use real LevelDB on simulated files, and the simulator's judges check the events.
//
// The search itself uses neither.  Its disk is a map of records, and it checks events with an
// oracle whose memory must be small, because that memory is part of every state.  A counterexample
// is therefore more convincing if the judges report a violation too.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "scenarios/explore/exploration.h"

namespace holdfast::scenarios {

struct ReplayVerdict {
  // The number of events that were played.  If the schedule has more, its next event was not
  // possible in the replay.
  std::size_t events = 0;
  // The violations that the judges reported, in the order found, such as "voting: member 1 ...".
  // If the budget allows more lost disks than the log survives, only the judges whose properties
  // still hold are active.
  std::vector<std::string> violations;
  // The number of events after which the violations were found.  Meaningless if `violations` is
  // empty.
  std::size_t wrong_after = 0;
  // The number of power failures after which LevelDB was reopened.
  std::uint64_t reopened = 0;
  // If not empty, describes a difference between LevelDB and the checker's disk model, which is a
  // bug in one of them.
  std::string problem;

  // Returns true if the replay matched the search: all `of` events of the schedule were possible,
  // and LevelDB agreed with the disk model.
  bool agrees(std::size_t of) const { return events == of && problem.empty(); }
};

// Replays `events` within the configuration's budget.  The configuration's script is not played.
ReplayVerdict try_events(const Configuration& configuration,
                         const ExploreOptions& options,
                         const std::vector<explore::SystemEvent>& events);

// Returns the names of the properties that try_events() checks.  It omits `progress` and `steady`,
// which apply only to a cluster without faults.
std::vector<std::string> tried_properties();

}  // namespace holdfast::scenarios

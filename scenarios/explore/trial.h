#pragma once

// Confirms a schedule (a sequence of events that the model checker found) by replaying it under the
// simulator's conditions.  The members use real LevelDB on simulated files, and the events are
// checked by the simulator's judges, each of which checks one property of the log.
//
// The search itself uses neither LevelDB nor the judges.  Its disk is a map of records, and it
// checks events with simpler code (log_oracle.h) that must remember little, because what it
// remembers is part of every state.  A counterexample is therefore more convincing if the judges
// report a violation too.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "scenarios/explore/exploration.h"

namespace holdfast::scenarios {

struct ReplayVerdict {
  // The number of events that were replayed.  If the schedule has more, its next event was not
  // possible in the replay.
  std::size_t events = 0;
  // The violations that the judges reported, in the order found, such as "voting: member 1 ...".
  // If the configuration allows more lost disks than the log promises to survive, only the
  // properties that are still promised are checked.
  std::vector<std::string> violations;
  // The number of events after which the violations were found.  Meaningless if `violations` is
  // empty.
  std::size_t wrong_after = 0;
  // The number of power failures after which LevelDB was reopened.
  std::uint64_t reopened = 0;
  // If not empty, describes a difference between LevelDB and the checker's disk model, which is a
  // bug in one of them.
  std::string problem;

  // Returns true if the replay matched the search: every event of the schedule was possible, and
  // LevelDB agreed with the disk model.  `of` is the number of events in the schedule.
  bool agrees(std::size_t of) const { return events == of && problem.empty(); }
};

// Replays `events` within the configuration's limits on operations and faults.  The replay starts
// with all members down, so the setup commands in Configuration::script are not run.
ReplayVerdict try_events(const Configuration& configuration,
                         const ExploreOptions& options,
                         const std::vector<explore::SystemEvent>& events);

// Returns the names of the properties that try_events() checks.  It omits the liveness properties
// `progress` and `steady`, which apply only to a cluster without faults.
std::vector<std::string> tried_properties();

}  // namespace holdfast::scenarios

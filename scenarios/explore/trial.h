#pragma once

// A schedule of the checker tried with what the simulator has: members on real LevelDB and
// simulated files, judged by all properties.
//
// The checker's search has neither: a disk there is a map of records, and who judges is an oracle
// whose memory must be small, since it is part of every state.  What it finds is worth showing if
// these say so as well.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "scenarios/explore/exploration.h"

namespace holdfast::scenarios {

struct Tried {
  // Of the schedule; fewer than there are: the next is not possible there.
  std::size_t events = 0;
  // What the judges say who sit where so many disks may be lost, first things first: "voting:
  // member 1 ..."; empty: nothing.
  std::vector<std::string> violations;
  // After so many events.  Nothing is wrong: of no meaning.
  std::size_t wrong_after = 0;
  // Power losses after which LevelDB was opened again.
  std::uint64_t reopened = 0;
  // Where LevelDB and the checker's idea of a disk differ, which is a bug of one of them.
  std::string problem;

  // What happened there is what happened to the checker, in so many events.
  bool agrees(std::size_t of) const { return events == of && problem.empty(); }
};

// The configuration's script aside; what happens stays within its bounds.
Tried try_events(const Configuration& configuration,
                 const ExploreOptions& options,
                 const std::vector<explore::SystemEvent>& events);

// Who judges: the properties but those that say what a healed cluster does.
std::vector<std::string> tried_properties();

}  // namespace holdfast::scenarios

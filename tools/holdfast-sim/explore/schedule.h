#pragma once

// Schedules of the model checker as files: the settings of a model, then a line for each event.
//
//   holdfast-schedule 1
//   configuration mesos_g3   or the name of a release, a simulation or a protocol
//   links any                the model's settings, named like the flags of `explore`
//   dead-frames dropped      or kept
//   budget elect=2,append=3  for the log, this includes the events of the script
//   boot 1
//   elect 1                  an operation of the model, and the member
//   do job 1                 the same, for an operation whose name has another meaning here
//   deliver 1.9.0            a frame: its sender, the sender's step, its place among what that sent
//   duplicate 1.9.0          the same, and it stays on its way
//   alarm 1
//   job 1 commit             slow disks: a job ends; also bulk
//   crash 1 0                and which of the disks that it may leave
//   crash-in deliver 1.9.0 0 in the step of an event, and which of those that are possible
//   wipe 1
//   error 1 undone           the next change of the disk fails; also done
//   cut 1 2 1                the connection of 1 to 2, of 1's first life
//
// What follows a '#' is for people.  Events are named by what they are, never by a place in a list,
// so that lines can be taken out and put in.
//
// The reader also takes the two other forms that release 0.2.0 writes: `holdfast-own-schedule 1`
// for state machines, and `holdfast-plan 1` with the line `scenario schedule` for protocols.

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

struct LoadedSchedule {
  std::unique_ptr<ExploreModel> model;
  std::vector<explore::SystemEvent> events;
  // The line of each event in the file, from 1.
  std::vector<std::size_t> lines;
};

// An error names the file, and the line if there is one.
tl::expected<LoadedSchedule, std::string> load_schedule(const Explorables& subjects,
                                                        const std::string& path);

// The file for the counterexample of a report.
std::string schedule_of(const ExploreReport& report);

// "deliver 1.9.0"
std::string event_line(const ExploreModel& model, const explore::SystemEvent& event);

}  // namespace holdfast::tools

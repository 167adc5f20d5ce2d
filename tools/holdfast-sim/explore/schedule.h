#pragma once

// Reads and writes schedule files.  A schedule is a sequence of the model checker's events.  Its
// file has the settings of a model, followed by one line for each event.  Most settings are named
// after flags of the command `explore`.  Below, a frame is a network message, a step is one run of
// an event handler, and a job is an asynchronous disk operation.
//
//   holdfast-schedule 1
//   configuration mesos_g3    what to explore: a named setup of the replicated log, an earlier
//                             release, or a user's state machine or protocol
//   links any                 frames arrive in `any` order, or in order over `connections`
//   dead-frames dropped       whether frames that can have no effect are `dropped` or `kept`
//   marks on                  whether the log's members keep marks; `off` without this line
//   budget elect=2,append=3   how often each kind of event may happen; for the log, this
//                             includes the fixed events that lead to the search's initial state
//   liveness                  after the last event, checks that the cluster works again
//   boot 1                    member 1 boots
//   elect 1                   member 1 performs the model's operation `elect`
//   do job 1                  member 1 performs the model's operation `job`; `do` is needed if
//                             the operation's name is also a keyword of this format
//   deliver 1.9.0             delivers frame number 0 of those that member 1 sent in its step 9
//   duplicate 1.9.0           delivers that frame, and a copy of it stays in flight
//   alarm 1                   the timer of member 1 fires
//   job 1 commit              if disk jobs are separate events: a job of member 1 completes, in
//                             the queue `commit` (the log's writes) or `bulk` (other jobs)
//   crash 1 0                 member 1 loses power; 0 selects one of the possible disk contents
//   crash-in deliver 1.9.0 0  the power fails during that event; 0 selects a possible outcome
//   wipe 1                    member 1 loses its disk
//   error 1 undone            the next disk write of member 1 fails and has no effect; with
//                             `done` instead of `undone`, it fails but takes effect
//   cut 1 2 3                 breaks the connection that member 1 has to member 2; 3 says in
//                             which boot of member 1 the connection was opened
//
// A '#' begins a comment.  Events are identified by their contents and never by an index into a
// list, so lines can be removed and inserted by hand.
//
// The parser also accepts two older file formats, because users keep such files.  In those formats,
// schedules of users' state machines begin with `holdfast-own-schedule 1`.  Those of users'
// protocols begin with `holdfast-plan 1` and have the line `scenario schedule`.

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
  // For each event, the number of its line in the file, counted from 1.
  std::vector<std::size_t> lines;
  // True if the file has the line `liveness`.
  bool checks_liveness = false;
};

// Reads a schedule file and builds its model.  An error message names the file and, where possible,
// the line.
tl::expected<LoadedSchedule, std::string> load_schedule(const Explorables& subjects,
                                                        const std::string& path);

// Returns the text of a schedule file for the report's counterexample.
std::string schedule_of(const ExploreReport& report);

// Formats an event as a line of a schedule file, such as "deliver 1.9.0".
std::string event_line(const ExploreModel& model, const explore::SystemEvent& event);

}  // namespace holdfast::tools

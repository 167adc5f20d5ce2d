#pragma once

// Commands for the trace files that members of a real cluster write (real/trace/trace_file.h).  One
// prints a trace, and the other checks traces with the judges, which are the property checkers of
// simulated runs.

#include <string>
#include <vector>

namespace holdfast::tools {

// The arguments of the command `flight`, which prints the last events in a trace file.  Each trace
// file covers one process of a member, from its start to its end.
struct FlightCommand {
  std::string file;
  // The number of events to print.  0 prints all of them.
  unsigned last = 100;
};

// Returns the exit code: 0 if the events were printed, 2 if the file cannot be read.
int flight_command(const FlightCommand& command);

// The arguments of the command `judge`.  It merges, by time, the events of members and clients that
// ran on one machine, and checks them with the judges.
//
// Each file in `traces` covers one process of a member.  The files in `notes` are text, sorted by
// time, and say what clients saw and what was done to members.  Each line has one of these forms:
//
//   TIME NODE EVENT WORD...   a client saw an event of protocol/model/events.h, such as
//                             append_called; NODE is a number that no member has
//   TIME NODE crash           the member's process ended
//   TIME NODE wipe            the member's data directory was lost
//   TIME NODE disk            the member's data directory no longer holds what the member wrote
//
// TIME is CLOCK_MONOTONIC in nanoseconds.
struct JudgeCommand {
  std::vector<std::string> traces;
  std::vector<std::string> notes;
  // The number of members.  Their ids are 1 to `members`.
  unsigned members = 3;
  // The inputs that the user leaves out on purpose.  Each item is either "clients", for the
  // clients' notes, or the id of a member, for that member's trace.
  std::vector<std::string> without;
  bool json = false;
};

// Returns the exit code: 2 if a file cannot be read, or the code that a simulated run with the same
// violation gives.  Without a violation it is 14 if judges are off for lack of an input that
// `without` does not name, and otherwise 0.
int judge_command(const JudgeCommand& command);

}  // namespace holdfast::tools

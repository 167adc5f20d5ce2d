#pragma once

// Schedules of a user's state machine as files.
//
//   holdfast-own-schedule 1
//   simulation kv
//   arguments --budget append=2,crash=1
//   boot 1
//   do append 1              a call, elect, retry or job, and the member
//   deliver 1.9.0            a frame: its sender, the sender's step, its place among what that sent
//   crash 1 0                and which of the disks that it may leave
//   crash-in 2 do append 1   which of the crashes that are possible in the step of that event
//
// The other faults are written as in tools/holdfast-sim/explore/schedule.h.  What follows a '#' is
// for people.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "tools/testing/machines/explore/search.h"

namespace holdfast::tools {

inline constexpr std::string_view kOwnScheduleHeader = "holdfast-own-schedule 1";

struct OwnSchedule {
  scenarios::guest::Setup setup;
  std::vector<explore::SystemEvent> events;
  // Of each event, from 1.
  std::vector<std::size_t> lines;
};

std::string own_schedule_text(const scenarios::guest::Setup& setup,
                              const scenarios::guest::Played& played);

// Empty: it names none.
std::string simulation_named_in(std::string_view text);

// The definition outlives the result.  An error names the line and says what is wrong.
tl::expected<OwnSchedule, std::string> parse_own_schedule(const testing::Definition& definition,
                                                          std::string_view text);

}  // namespace holdfast::tools

#pragma once

// A run or a schedule of a user's protocol as a file.  Both are plans (sim/plan/plan.h):
//
//   scenario protocol NAME
//   scenario with SWITCH...
//   operation write at=1500ms node=1      a run: a request
//
//   scenario schedule                     a schedule: no options and no faults, and its events
//   operation boot 1                      also alarm, saved, wipe
//   operation request 1 write
//   operation crash 1 WAY                 1: the save in flight reached the disk, if that differs
//   operation disk_error 1 WAY            the next save fails; 1: after it reached the disk
//   operation deliver SENDER STEP OUTPUT  also duplicate; STEP counts the sender's steps from 1

#include <set>
#include <string>
#include <string_view>
#include <variant>

#include <tl/expected.hpp>

#include "scenarios/plan/run_plan.h"
#include "tools/testing/protocols/schedules.h"

namespace holdfast::testing::own {

struct Case {
  Variant variant;
  std::variant<scenarios::RunPlan, Schedule> what;
};

// `comment` is one line.
std::string save_case(const Case& saved, std::string_view comment);

// An error names the line, and what to do.
tl::expected<Case, std::string> parse_case(const Protocol& protocol, std::string_view text);

// Turns the switch on.  Returns what is wrong, or nothing.
std::string turn_on(Variant& variant, const std::string& name);

// "write at=1500ms node=1"
std::string request_text(const scenarios::Operation& operation);

}  // namespace holdfast::testing::own

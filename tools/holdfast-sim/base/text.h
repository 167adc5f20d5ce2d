#pragma once

// Helper functions that format the simulator's text output.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "real/program/build.h"

#include "scenarios/plan/run_plan.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// Formats nanoseconds as seconds, for example "14.318221s".
std::string seconds_text(std::int64_t ns);

// Formats nanoseconds for a person, for example "91 seconds" or "3.6 hours".  `adjective` is put
// before the unit, and must be empty or end with a space.
std::string rounded_time_text(std::uint64_t ns, std::string_view adjective = "");

// Returns amount / real_ns, or 0 if no time has passed.
double ratio_of(double amount, std::int64_t real_ns);

// Formats a number with thousands separators, for example "1,234,567".
std::string grouped(std::uint64_t value);

// Formats a number with its noun, for example "1 seed" or "1,000 seeds".
std::string count_text(std::uint64_t count, std::string_view noun);

// Returns how many nodes of a plan are machines of the log; they have the lowest ids.  The machine
// of the clients is not one of them, and a user's protocol or program has none.
int member_count(const scenarios::RunPlan& plan);

// Returns "member 3" if `id` is at most `members`, and otherwise "node 3".
std::string machine_text(int id, int members);

// Returns the size of a plan, such as "3 members", or for a user's code "1 node and 2 clients".
std::string machines_text(const scenarios::RunPlan& plan);

// Formats `text` as one shell argument.  It is quoted only if necessary, and written as $'...' if
// it has unprintable characters.
std::string shell_word(std::string_view text);

// Formats each argument with shell_word(), and joins them with spaces.
std::string shell_line(const std::vector<std::string>& words);

// `holdfast-sim exec FILE` starts another program, and passes FILE in this variable.
inline constexpr const char* kExecFileVariable = "HOLDFAST_EXEC_FILE";

// Returns what a user types before a command such as `replay`.  `program` is the first word.
std::string simulator_command(const std::string& program = simulator_name());

// Describes a plan, which is the input of one simulated run: its settings with their units, and the
// number of faults and operations of each kind.
std::string describe_plan(const scenarios::RunPlan& plan);

std::vector<std::string> split_lines(const std::string& text);

// Returns one line for each fault and operation of the plan, sorted by time, such as "operation
// append at=...".
std::vector<std::string> item_lines(const scenarios::RunPlan& plan);

// Returns the property violation that a report of the failed run shows first: the earliest one of
// the most serious kind.  Returns null if there is no violation, as when the run failed only the
// check for determinism.
const ViolationRecord* worst_of(const SeedRecord& record);

// Describes a failed run: which properties it violated, at which events and in which checks.
std::string account_of(const SeedRecord& record, int exit_code);

// Prints `problem`, unless it is empty, as an error of `command`.  Returns `code`, or kExitUsage if
// there is a problem and `code` is kExitPassed.
int complain(std::string_view command, const std::string& problem, int code = kExitPassed);

}  // namespace holdfast::tools

#pragma once

// The reports people read.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/plan/run_plan.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// "14.318221s"
std::string seconds_text(std::int64_t ns);

// amount / real_ns; 0 before any time has passed.
double ratio_of(double amount, std::int64_t real_ns);

// "1234567" as "1,234,567".
std::string grouped(std::uint64_t value);

// An argument as a shell takes it: quoted if it must be, and as $'...' if it is not printable.
std::string shell_word(std::string_view text);

// Arguments, each as shell_word(), with spaces between them.
std::string shell_line(const std::vector<std::string>& words);

// Everything that was drawn: settings with units, and how many faults and operations of each kind.
std::string describe_plan(const scenarios::RunPlan& plan);

std::vector<std::string> split_lines(const std::string& text);

// "fault      crash_lost at=...", "operation  append at=...": one line each, by time.
std::vector<std::string> item_lines(const scenarios::RunPlan& plan);

// The violation that names a failed run: the first of the heaviest kind.  None: it only differed
// from its repetition.
const ViolationRecord* worst_of(const SeedRecord& record);

// What a failed run broke and where.
std::string account_of(const SeedRecord& record, int exit_code);

// Prints what is wrong, if anything is, as a message of `command`.  Returns the exit code, which
// was to be `code`.
int complain(std::string_view command, const std::string& problem, int code = kExitPassed);

}  // namespace holdfast::tools

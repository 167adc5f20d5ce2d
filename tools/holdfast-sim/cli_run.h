#pragma once

// Adds the subcommand `run`, which simulates a range of seeds, to the command-line parser.  The
// other functions add groups of flags that the subcommands `soak`, `sweep` and `merge` share with
// `run`.

#include <string>

#include "tools/holdfast-sim/flags.h"
#include "tools/holdfast-sim/run/run.h"

namespace holdfast::tools {

void add_run(CommandLine& line, RunCommand& command);

// Adds the flag or argument `name`, which selects the scenario (a simulated setup of machines,
// clients and faults), and the flags --jobs, --budget, --profile and --no-double-runs.  Their
// values are stored in `campaign`, which says which seeds to run and how.
void add_campaign(CLI::App& app, const std::string& name, Campaign& campaign, CommandLine& line);

// Adds --failures (after how many failed seeds to stop) and --out (the folder for failed runs).
void add_failures(CLI::App& app, Campaign& campaign);

// Adds a flag for each format of the report, and sets the default of --annotate, which prints
// annotations for GitHub.
void add_reports(CLI::App& app, ReportFiles& files);

// Adds --seed, --commit and --seeds.  `first` and `count` are the texts with which the help
// describes the default first seed and the default number of seeds.
void add_seeds(CLI::App& app, Seeds& seeds, const std::string& first, const std::string& count);

// Throws the command-line parser's error if the range of seeds extends beyond the largest possible
// seed.
void check_range(const Seeds& seeds);

}  // namespace holdfast::tools

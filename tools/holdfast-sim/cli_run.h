#pragma once

// Adds the subcommand `run` to the command-line parser.  The other functions add groups of flags
// that `soak`, `sweep` and `merge` share with `run`.

#include <string>

#include "tools/holdfast-sim/flags.h"
#include "tools/holdfast-sim/run/run.h"

namespace holdfast::tools {

void add_run(CommandLine& line, RunCommand& command);

// Adds the flag or argument `name`, which selects the scenario, and the flags --jobs, --budget,
// --profile and --no-double-runs.
void add_campaign(CLI::App& app, const std::string& name, Campaign& campaign, CommandLine& line);

// Adds --failures and --out.
void add_failures(CLI::App& app, Campaign& campaign);

// Adds a flag for each format of the report, and sets the default of --annotate.
void add_reports(CLI::App& app, ReportFiles& files);

// Adds --seed, --commit and --seeds.  `first` and `count` are the texts with which the help
// describes the default first seed and the default number of seeds.
void add_seeds(CLI::App& app, Seeds& seeds, const std::string& first, const std::string& count);

// Throws the command-line parser's error if the range of seeds extends beyond the largest possible
// seed.
void check_range(const Seeds& seeds);

}  // namespace holdfast::tools

#pragma once

// The flags of the command run, and those that soak, sweep and merge share with it.

#include <string>

#include "tools/holdfast-sim/flags.h"
#include "tools/holdfast-sim/run/run.h"

namespace holdfast::tools {

void add_run(CommandLine& line, RunCommand& command);

// Adds the scenario, as the flag or argument `name`, and --jobs, --budget, --profile and
// --no-double-runs.
void add_campaign(CLI::App& app, const std::string& name, Campaign& campaign, CommandLine& line);

// Adds --failures and --out.
void add_failures(CLI::App& app, Campaign& campaign);

// Adds a flag for each format of the report, and sets the default of --annotate.
void add_reports(CLI::App& app, ReportFiles& files);

// Adds --seed, --commit and --seeds.  `first` and `count` describe their defaults in the help.
void add_seeds(CLI::App& app, Seeds& seeds, const std::string& first, const std::string& count);

// Refuses a range that goes beyond the last seed.
void check_range(const Seeds& seeds);

}  // namespace holdfast::tools

#pragma once

// The command `run`, which plays a range of seeds (runs one simulation for each) and reports the
// results.

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tools/holdfast-sim/run/campaign.h"
#include "tools/holdfast-sim/run/past.h"
#include "tools/holdfast-sim/run/report.h"

namespace holdfast::tools {

struct RunCommand {
  Campaign campaign;
  // Optional.  A folder of plan files that are played before the seeds.  A plan file stores the
  // settings, faults and operations of one run.
  std::string first;
  // Optional.  The path of a file that lists known failures (quarantine.h).
  std::string quarantine;
  // If true, the first failure of each kind is shrunk (reduced to a minimal failing run).
  bool shrinks = true;
  // The total real time that may be spent on shrinking.
  Duration shrink_budget = Duration::seconds(5);
  // If true, the command fails when a coverage point (a marked path of the code) that is not tagged
  // as rare was never reached.
  bool gate_points = false;
  // If true, the command fails when some kind of fault was never injected
  // (tools/holdfast-sim/run/fault_coverage.h).
  bool gate_faults = false;
  // If true, the command fails when a public call or a pair of features never occurred
  // (tools/holdfast-sim/run/feature_coverage.h).
  bool gate_features = false;
  bool gate_refusals = false;
  // Names of coverage points and source files.  The command prefers seeds that are likely to reach
  // them, which is called steering (guide.h).
  std::vector<std::string> toward;
  // Optional.  The path of a file that lists changed source files.  A fifth of the runs are steered
  // toward the coverage points in those files.
  std::string changed;
  Detail detail = Detail::kShort;
  ReportFiles files;
  // Optional.  The path for an HTML page that shows the first failure
  // (tools/holdfast-sim/picture/picture.h).
  std::string html;
  // If true, every event of the first failure is printed.
  bool trace = false;
};

// Implements the command `run`: plays the seeds and prints the summary.  Returns the exit code.
//
// If a program has several simulations and none is named, plays them in turn until one does not
// pass.  The JSON and JUnit files then describe that one, or else the first.
int run_command(const RunCommand& command);

// The result of the command `run`.
struct RunResult {
  const RunCommand& command;
  const CampaignResult& seeds;
  std::span<const PastRun> past;
  // One message for each entry of the list of known failures that should be removed.
  std::vector<std::string> stale;
  // The guide that steered the choice of seeds, or null if there was no steering.
  const Guide* guide = nullptr;
  int exit_code = 0;
};

// Builds the report for the machine-readable formats.  Its JSON has the schema "holdfast-sim/run/1"
// (docs/test/simulator.md).
Report report_of(const RunResult& result);

}  // namespace holdfast::tools

#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tools/holdfast-sim/run/campaign.h"
#include "tools/holdfast-sim/run/past.h"
#include "tools/holdfast-sim/run/report.h"

namespace holdfast::tools {

enum class ShrinkWish : std::uint8_t { kOnTerminal, kYes, kNo };

struct RunCommand {
  Campaign campaign;
  // A folder of decision files that are played before the seeds; empty: none.
  std::string first;
  // A file of known failures (quarantine.h); empty: none.
  std::string quarantine;
  // Whether failures are made small, one of each kind.
  ShrinkWish shrink = ShrinkWish::kOnTerminal;
  // Real time for all of them together.
  Duration shrink_budget = Duration::seconds(60);
  // Points that are not rare and were not reached fail the run.
  bool gate_points = false;
  // So do sorts of faults that never struck (strikes.h).
  bool gate_faults = false;
  // Points and files that the seeds are steered to (guide.h).
  std::vector<std::string> toward;
  // A file that lists the files of a change, which get a fifth of the seeds; empty: none.
  std::string changed;
  Detail detail = Detail::kShort;
  ReportFiles files;
  // The picture of the first failure (tools/holdfast-sim/picture/picture.h); empty: none.
  std::string html;
  // Prints every event of the first failure.
  bool trace = false;
};

// Plays the seeds and prints the account.  Returns the exit code.
int run_command(const RunCommand& command);

// What came out of a command.
struct RunResult {
  const RunCommand& command;
  const CampaignResult& seeds;
  std::span<const PastRun> past;
  // Entries of the quarantine that should go.
  std::vector<std::string> stale;
  // Null: no seed was to be steered.
  const Guide* guide = nullptr;
  int exit_code = 0;
};

// For programs: schema "holdfast-sim/run/1" (docs/test/simulator.md).
Report report_of(const RunResult& result);

}  // namespace holdfast::tools

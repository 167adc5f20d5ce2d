#pragma once

// A campaign plays many seeds (runs one simulation for each) in worker processes and adds up the
// results in the order of the seeds.  The commands `run`, `soak` and `sweep` each play a campaign.
// They differ in which seeds they choose and in where they write the summary.

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/play.h"
#include "tools/holdfast-sim/explain/shrink.h"
#include "tools/holdfast-sim/run/seeds.h"
#include "tools/holdfast-sim/run/summary.h"

namespace holdfast::tools {

class Guide;
class FaultCoverage;
class FeatureCoverage;
struct CampaignResult;

struct Campaign {
  // What happens to the runs in progress when the user presses Ctrl-C.
  enum class OnInterrupt : std::uint8_t {
    kDropRuns,
    // Lets the runs finish, so that the seeds that were played form a range without gaps.
    kFinishRuns,
  };

  Choice choice;
  Seeds seeds;
  // The number of worker processes.
  unsigned jobs = 1;
  Repeats repeats = Repeats::kSome;
  // The campaign ends after this number of failed seeds, not counting failures that `excuse`
  // tolerates.
  std::uint64_t failures_max = 10;
  // The maximum number of failures of one class (FailureClass) that are printed and saved.  Further
  // failures of that class are only counted.
  std::uint64_t examples_max = std::numeric_limits<std::uint64_t>::max();
  // Returns the reason why a failure is quarantined (known and tolerated), or an empty string if
  // the failure counts.  If this function is null, all failures count.
  std::function<std::string(const SeedRecord&)> excuse;
  // Optional.  Returns the text to print for a failed seed, instead of failure_text() in report.h.
  std::function<std::string(const FailedSeed&)> describe_failure;
  // If true, a line is printed for each seed that is undecided (neither passed nor failed).
  bool names_undecided = false;
  // If true, the campaign ends early if its first few seeds are all undecided.  Such seeds are slow
  // to run, and the campaign would almost certainly fail anyway for having too many of them.
  bool gives_up_if_undecided = false;
  OnInterrupt on_interrupt = OnInterrupt::kDropRuns;
  // Optional.  Called at intervals of `keep_every` with the result so far, so that the caller can
  // save it.  If it returns false, no further seed is started.
  std::function<bool(const CampaignResult&)> keep;
  Duration keep_every = Duration::seconds(30);
  // Optional.  The guide (guide.h) receives the result of every run, and may skip seeds in favour
  // of those that are likely to reach given coverage points (markers on rare paths of the code).
  // With a guide, `seeds.count` is the number of runs rather than the length of the range of seeds.
  Guide* guide = nullptr;
  // Optional.  Records which kinds of faults were injected.
  FaultCoverage* strikes = nullptr;
  // Optional.  Records which calls and which pairs of features occurred.
  FeatureCoverage* features = nullptr;
  // The folder into which the plan files of failures are written.  A plan file stores the settings,
  // faults and operations of one run, so that the run can be replayed.
  std::string out = "holdfast-failures";
  // The name under which this program was started, quoted for the shell.
  std::string program = "holdfast-sim";
};

struct CampaignResult {
  enum class End : std::uint8_t {
    kAll,
    kBudget,
    kFailures,
    kUndecided,
    kStopped,
    kInterrupted,
    kInvalid
  };

  End end = End::kAll;
  Summary totals;
  // After End::kInvalid, says what is wrong with Campaign::choice.  Otherwise says why a plan file
  // could not be written, or is empty if there was no problem.
  std::string problem;

  int exit_code() const;
};

// Plays the campaign.  Prints failures to standard output and, on a terminal, progress to standard
// error.  The results are added to `before`, the summary of the `seeds.done` seeds that were played
// earlier.
CampaignResult play(const Campaign& campaign, Summary before = {});

// Returns one campaign for each simulation of the program if the user has named none, and otherwise
// only `campaign`.  Each plays all the seeds, and they share the budget of time equally.
std::vector<Campaign> campaigns_of(const Campaign& campaign);

// Prints the opening lines, which identify the build and say what will be played.
void print_banner(const Campaign& campaign, std::string_view seeds);

// Returns the name of the plan file for a seed, such as "swarm-17.plan" for seed 17 of the scenario
// (simulated setup) named `swarm`.
std::string plan_file_name(const Choice& choice, std::uint64_t seed);

// Shrinks (minimises) a failure that has a plan file, and writes the shrunk plan file beside the
// original.  An error message says why no shrunk plan file was written.
tl::expected<Shrunk, std::string> shrink_failure(FailedSeed& failed,
                                                 const Choice& choice,
                                                 const ShrinkOptions& options);

}  // namespace holdfast::tools

#pragma once

// Seeds, played by workers and added up in order.  `run`, `soak` and `sweep` are all this: they
// differ in which seeds they choose and in where the account goes.

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/play.h"
#include "tools/holdfast-sim/explain/shrink.h"
#include "tools/holdfast-sim/run/seeds.h"
#include "tools/holdfast-sim/run/summary.h"

namespace holdfast::tools {

class Guide;
class Strikes;
struct CampaignResult;

struct Campaign {
  // What Ctrl-C does to the runs that are under way.
  enum class OnInterrupt : std::uint8_t {
    kDropRuns,
    // The seeds played then have no gap.
    kFinishRuns,
  };

  Choice choice;
  Seeds seeds;
  // Worker processes.
  unsigned jobs = 1;
  Repeats repeats = Repeats::kSome;
  // Ends after so many failed seeds that are not quarantined.
  std::uint64_t failures_max = 10;
  // Of a class of failures so many are told and written down; the others are only counted.
  std::uint64_t examples_max = std::numeric_limits<std::uint64_t>::max();
  // Why a failure is quarantined; empty: it counts.  Null: all count.
  std::function<std::string(const SeedRecord&)> excuse;
  OnInterrupt on_interrupt = OnInterrupt::kDropRuns;
  // Sees every so often what came out so far, to keep it.  False: no further seed begins.  May be
  // null.
  std::function<bool(const CampaignResult&)> keep;
  Duration keep_every = Duration::seconds(30);
  // Hears of every run, and may have seeds skipped: `seeds.count` is then the number of runs.  May
  // be null.
  Guide* guide = nullptr;
  // Is told which faults have struck.  May be null.
  Strikes* strikes = nullptr;
  // Where decision files go.
  std::string out = "holdfast-failures";
  // As this program was called, quoted for the shell.
  std::string program = "holdfast-sim";
};

struct CampaignResult {
  enum class End : std::uint8_t { kAll, kBudget, kFailures, kStopped, kInterrupted, kInvalid };

  End end = End::kAll;
  Summary account;
  // What is wrong with the choice, after End::kInvalid; else why a decision file could not be
  // written; empty: nothing.
  std::string problem;

  int exit_code() const;
};

// Prints failures to standard output and, on a terminal, progress to standard error.  The account
// goes on after `before`, which has `seeds.done` seeds.
CampaignResult play(const Campaign& campaign, Summary before = {});

// The lines that say who plays what.
void print_banner(const Campaign& campaign, std::string_view seeds);

// "swarm-17.plan": the name of the decision file of a seed.
std::string decision_file_name(const Choice& choice, std::uint64_t seed);

// Shrinks a failure that has a decision file, and writes the small one beside it.  An error says
// why there is none.
tl::expected<Shrunk, std::string> shrink_failure(FailedSeed& failed,
                                                 const Choice& choice,
                                                 const ShrinkOptions& options);

}  // namespace holdfast::tools

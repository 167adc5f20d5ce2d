#pragma once

// The combined results of the simulated runs of many seeds.  The command `run` prints such a
// summary, and `soak` adds it to its file of results (ledger.h).  `sweep` saves one for each shard
// (part of a range of seeds), and `merge` adds up the shards' summaries.

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "scenarios/plan/run_plan.h"
#include "tools/holdfast-sim/base/failure.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// Named counters, in the order in which reports list them.
using Counts = std::vector<std::pair<std::string, std::uint64_t>>;

std::uint64_t number_of(const Counts& counts, std::string_view name, std::uint64_t absent = 0);

void add(Counts& sums, const Counts& more);

// Groups failures that probably have the same cause, as far as that can be told without shrinking
// (minimising) the runs: by the first property violation, and by the kind of event at which it was
// detected.
struct FailureClass {
  FailureName name;
  // Empty if the failure was not detected at an event.
  std::string event_kind;

  auto operator<=>(const FailureClass&) const = default;
};

// Returns the class of the run's failure.  Requires: the run failed.
FailureClass class_of(const SeedRecord& record);

// Formats the class, for example as "agreement (safety), check properties/safety/agreement.cc:32,
// on accepted".  Here "accepted" is the kind of event.
std::string to_string(const FailureClass& failure);

// Returns the sorted names of the kinds of faults in the plan (the settings, faults and operations
// of one run), without duplicates.  For a shrunk plan these are the faults that the failure needs,
// which helps to tell apart two bugs of the same class.
std::vector<std::string> fault_set(const scenarios::RunPlan& plan);

struct FailedSeed {
  std::uint64_t seed = 0;
  FailureClass what;
  // The event number and the text of the first violation, and the kinds of faults in the plan.
  // They describe the shrunk run, if there is one.
  std::uint64_t event = 0;
  std::string text;
  std::vector<std::string> faults;
  // The paths of the run's plan file and of the shrunk plan file.  A plan file stores a plan for
  // replay.  Each path is empty if that file was not written.
  std::string file;
  std::string small_file;
  // A readable timeline of the shrunk run.  If the run was not shrunk, this lists the run's calls
  // to a user's state machine, and is empty if no such state machine is tested.
  std::string story;

  // The remaining fields are not saved in a shard's file, so only the process that ran the seed has
  // them.
  SeedRecord record;
  std::optional<PlanSize> small;
  // If not empty, the failure is quarantined (known and tolerated), and this text gives the reason
  // (quarantine.h).
  std::string quarantined;

  const std::string& smallest_file() const { return small_file.empty() ? file : small_file; }
};

struct ClassCount {
  int exit_code = 0;
  std::uint64_t seeds = 0;
};

struct Summary {
  std::uint64_t seeds = 0;
  std::uint64_t passed = 0;
  std::uint64_t failed = 0;
  // The number of failed seeds that are quarantined, and so do not affect the exit code.
  std::uint64_t quarantined = 0;
  std::uint64_t undecided = 0;
  std::uint64_t events = 0;
  std::uint64_t messages_sent = 0;
  std::uint64_t messages_delivered = 0;
  std::uint64_t operations = 0;
  std::uint64_t boots = 0;
  std::uint64_t crashes = 0;
  std::uint64_t played_twice = 0;
  std::uint64_t played_afresh = 0;
  std::uint64_t simulated_ns = 0;
  // The elapsed real time, summed over all processes that contributed a summary.
  std::uint64_t real_ns = 0;
  // The sum, over all runs, of a hash of the run's seed and its fingerprint.  A fingerprint is the
  // hash of all events of a run.  The sum does not depend on the order of the runs or on how they
  // were divided among machines.
  std::uint64_t digest = 0;
  // The fingerprint of the run if there was only one, otherwise a hash of all runs' fingerprints in
  // order.  It is not kept when summaries are saved or added up.
  std::uint64_t fingerprint = 0;
  Counts undecided_reasons;
  // The counts of injected faults, and of planned faults that were skipped because too many faults
  // were already active or because no node matched their target.  The counts of skipped faults are
  // not saved by to_json().
  Counts faults;
  Counts faults_over_budget;
  Counts faults_without_target;
  Counts points;
  // The calls to a user's code, by kind.
  std::vector<scenarios::CallCount> calls;
  // Sorted by name.
  std::vector<scenarios::ObservationCount> observations;
  // The number of failures in each class, without the quarantined ones.
  std::map<FailureClass, ClassCount> classes;
  // The failures that are reported in detail: the first ones of each class, and a few quarantined
  // ones.
  std::vector<FailedSeed> failures;

  Summary& operator+=(const Summary& other);

  // Adds the counters of runs, such as events, messages and faults.  Does not change the counts of
  // passed and failed seeds.
  void add(const RunFigures& sums);

  void add(const std::vector<scenarios::CallCount>& more);
  void add(const std::vector<scenarios::ObservationCount>& more);

  // Returns the exit code of the most serious failure that is not quarantined, or 0 if there is
  // none.
  int exit_code() const;
};

// The reasons why seeds have tested too little to pass, although none of them has failed.
struct Shortfall {
  // kExitUnfinished if no seed was played or too many are undecided, kExitPoints if a kind of call
  // never succeeded or a required observation never occurred, and otherwise kExitPassed.
  int exit_code = kExitPassed;
  // One message for each reason.  If only one seed was played, the calls that never succeeded are
  // listed but do not affect `exit_code`, because one run cannot be expected to make every call.
  std::vector<std::string> lines = {};
};

// Decides whether the runs have tested enough.  Every command and library function that plays many
// runs uses this function, so that they all reach the same verdict.
Shortfall shortfall_of(const Summary& totals, sim::Profile profile);

// Convert a summary to and from JSON, without `classes` and `failures`.  from_json() throws
// nlohmann::json's exceptions if a field is missing or has the wrong type.
void to_json(nlohmann::ordered_json& json, const Summary& totals);
void from_json(const nlohmann::ordered_json& json, Summary& totals);

nlohmann::ordered_json counts_json(const Counts& counts);

// Parses a 64-bit number from a JSON string.  Such numbers are stored as strings because many JSON
// readers keep only 53 bits of a number.
std::uint64_t number_from(const nlohmann::ordered_json& json, int base);

}  // namespace holdfast::tools

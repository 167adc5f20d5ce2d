#pragma once

// What seeds came to: reported by `run`, noted in the ledger of `soak`, written down by `sweep`,
// and added up by `merge`.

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

// Numbers by name, in the order in which reports have them.
using Counts = std::vector<std::pair<std::string, std::uint64_t>>;

std::uint64_t number_of(const Counts& counts, std::string_view name, std::uint64_t absent = 0);

void add(Counts& sums, const Counts& more);

// What makes two failures one, as far as a run alone can tell: what it broke first, and the kind of
// event that showed it.
struct FailureClass {
  FailureName name;
  // Empty: no event did.
  std::string event_kind;

  auto operator<=>(const FailureClass&) const = default;
};

// Requires: it failed.
FailureClass class_of(const SeedRecord& record);

// "agreement (safety), check properties/safety/agreement.cc:32, on accepted"
std::string to_string(const FailureClass& failure);

// The kinds of faults of a plan by name, sorted, each once: of a shrunk plan those that the failure
// needs, which tells apart two bugs of one class.
std::vector<std::string> fault_set(const scenarios::RunPlan& plan);

struct FailedSeed {
  std::uint64_t seed = 0;
  FailureClass what;
  // What broke first, and the kinds of faults: of the shrunk run, if there is one.
  std::uint64_t event = 0;
  std::string text;
  std::vector<std::string> faults;
  // Its decision file, and the one of the shrunk run; empty: there is none.
  std::string file;
  std::string small_file;
  // For people: what happens in the shrunk run, or else the calls of a user's state machine.
  std::string story;

  // The rest is known to the process that played it, and not written down.
  SeedRecord record;
  std::optional<PlanSize> small;
  // Not empty: known, and why it does not count (quarantine.h).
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
  // Of the failed ones: known, and not counted against the run.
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
  // Of all processes that played them, together.
  std::uint64_t real_ns = 0;
  // The same for any order of the runs and any division among machines: a sum over all of them.
  std::uint64_t digest = 0;
  // Of the run if there was one, else of all runs in order; known of what one process played.
  std::uint64_t fingerprint = 0;
  Counts undecided_reasons;
  // Injected; and those that the world planned and left out, which are not written down.
  Counts faults;
  Counts faults_over_budget;
  Counts faults_without_target;
  Counts points;
  // All failures that count.
  std::map<FailureClass, ClassCount> classes;
  // Those that are told: the first ones of each class, and some that are quarantined.
  std::vector<FailedSeed> failures;

  Summary& operator+=(const Summary& other);

  // What runs did; not what came out of them.
  void add(const RunFigures& sums);

  // The heaviest of all failures that count, or 0.
  int exit_code() const;
};

// Both directions, without the failures; from_json throws what nlohmann::json throws when a field
// is missing or of another type.
void to_json(nlohmann::ordered_json& json, const Summary& account);
void from_json(const nlohmann::ordered_json& json, Summary& account);

nlohmann::ordered_json counts_json(const Counts& counts);

// 64 bits as text, because readers of JSON keep 53.
std::uint64_t number_from(const nlohmann::ordered_json& json, int base);

}  // namespace holdfast::tools

#pragma once

// The command-line options that select what to simulate: the scenario (a simulated setup of
// machines, clients and faults), the fault profile (how many faults may be active at once) and
// overridden settings.  A Choice and a seed together determine the plan, which lists the settings,
// faults and operations of one run.

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/time.h"

#include "scenarios/catalog/catalog.h"
#include "scenarios/log_subject.h"
#include "scenarios/plan/run_plan.h"

namespace holdfast::tools {

struct Choice {
  // Never null.  The scenario must stay valid for the rest of the program.
  const scenarios::Scenario* scenario = nullptr;
  sim::Profile profile = sim::Profile::kDefault;
  // If set, the length of the simulated period in which faults may begin and clients perform
  // operations.  It replaces the length that the seed would give.
  std::optional<Duration> sim_time;
  // Names and values of settings that override the values generated from the seed.
  std::vector<std::pair<std::string, std::string>> settings;
  // When a user's own protocol is tested: the names of its on/off options that the flag --with has
  // turned on.
  std::set<std::string> switches = {};
  // The subject (the system under test) to which `scenario` belongs; never null.
  const scenarios::Subject* subject = &scenarios::log_subject();
  // All subjects of the program.  A plan file, which stores a plan, may belong to any of them.
  scenarios::Subjects subjects = {};
  // True if the program has several simulations of state machines, and `scenario` is the first one
  // only because the user named none.
  bool is_first_of_several = false;
};

// Returns the default scenario of a program with these subjects.
Choice default_choice(scenarios::Subjects subjects);

// Generates the plan for `seed`.  If a setting of the simulated world (sim::WorldOptions) is
// overridden, the faults and operations that depend on it are generated again.  The plan is then
// transformed (scenarios/plan/transform.h), unless the setting `transform` is `none`.  An error
// message names the invalid setting and says how to fix it.
tl::expected<scenarios::RunPlan, std::string> plan_of(const Choice& choice, std::uint64_t seed);

// Returns the arguments that make the command `replay` use the same choice, such as "--scenario",
// "duel", "--set", ...
std::vector<std::string> arguments_of(const Choice& choice);

// Returns arguments_of(choice) as one line, quoted for a shell.
std::string line_of(const Choice& choice);

std::string_view name_of(sim::Profile profile);

}  // namespace holdfast::tools

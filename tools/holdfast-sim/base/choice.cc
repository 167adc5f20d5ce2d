#include "tools/holdfast-sim/base/choice.h"

#include <algorithm>
#include <array>
#include <functional>

#include "sim/plan/knobs.h"
#include "sim/plan/text.h"

#include "scenarios/catalog/overrides.h"
#include "scenarios/plan/transform.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

using scenarios::RunPlan;
using scenarios::Transforms;
using Error = tl::unexpected<std::string>;

bool is_set(const Choice& choice, std::string_view name) {
  return std::any_of(choice.settings.begin(), choice.settings.end(), [&](const auto& setting) {
    return setting.first == name;
  });
}

// Applies one --set flag to `plan`.  Returns an error message, or an empty string.
std::string apply(RunPlan& plan, const std::string& name, const std::string& value) {
  if (name == "seed") return "the seed decides every random choice; use --seed instead";
  if (name == "profile") return "the profile decides which faults are drawn; use --profile instead";
  return scenarios::set_option(plan.world, plan.cluster, name, value);
}

// Writes the settings of `choice` into `plan`.  Returns an error message, or an empty string.
std::string apply_all(const Choice& choice, RunPlan& plan) {
  for (const auto& [name, value] : choice.settings) {
    const std::string problem = apply(plan, name, value);
    if (!problem.empty()) return "--set " + name + "=" + value + ": " + problem;
  }
  if (choice.sim_time) plan.world.length = *choice.sim_time;
  if (is_set(choice, "nodes") && !is_set(choice, "quorum")) {
    plan.world.quorum = plan.world.nodes / 2 + 1;
  }
  const std::string problem = sim::validate(plan.world);
  return problem.empty() ? "" : "the settings are not valid: " + problem;
}

bool suits(const Choice& choice, const RunPlan& drawn) {
  // With --sim-time, a generated plan is rejected unless it has simulated clients, because only
  // then can its faults and operations be generated again for another length of the run.
  if (choice.sim_time && drawn.cluster.clients.on == 0) return false;
  RunPlan plan = drawn;
  for (const auto& [name, value] : choice.settings)
    if (!scenarios::suits_every_run(name, value)) apply(plan, name, value);
  if (plan != drawn) return false;
  // A plan (a run's settings, faults and operations) is also rejected if the --set flags make it
  // invalid.  If no generated plan is valid with them, plan_of() reports the error.
  return apply_all(choice, plan).empty() && validate(plan.cluster).empty();
}

RunPlan draw(const Choice& choice, std::uint64_t seed) {
  RunPlan usual = choice.subject->draw(*choice.scenario, seed, choice.profile);
  if (choice.scenario->draw != scenarios::draw_swarm ||
      (choice.settings.empty() && !choice.sim_time))
    return usual;
  if (RunPlan changed = usual; usual.cluster.clients.has_class != 0 && suits(choice, usual) &&
                               apply_all(choice, changed).empty() && validate(changed).empty())
    return usual;
  const auto apply_if_valid = [&](RunPlan& plan) {
    if (RunPlan changed = plan; apply_all(choice, changed).empty()) plan = std::move(changed);
  };
  return scenarios::draw_swarm_with(
      seed, choice.profile, {apply_if_valid, std::bind_front(suits, std::cref(choice))});
}

tl::expected<RunPlan, std::string> untransformed_plan(const Choice& choice, std::uint64_t seed) {
  RunPlan plan = draw(choice, seed);
  plan.subject = choice.subject;
  plan.switches.assign(choice.switches.begin(), choice.switches.end());
  if (!choice.subject->has_user_code() && choice.settings.empty() && !choice.sim_time) return plan;
  const RunPlan drawn = plan;
  if (const std::string problem = apply_all(choice, plan); !problem.empty()) return Error(problem);
  const bool has_clients = plan.cluster.clients.on != 0;
  std::int64_t& newcomers = plan.cluster.newcomers;
  // `newcomers` counts the machines that start as listeners (copies of the log that do not vote).
  // It is lowered if needed, to leave three machines for members and one for the clients.
  if (has_clients && !is_set(choice, "log.newcomers"))
    newcomers = std::clamp<std::int64_t>(plan.world.nodes - 4, 0, newcomers);
  if (!(plan.world == drawn.world) || (has_clients && newcomers != drawn.cluster.newcomers))
    choice.subject->redraw(drawn, plan);
  if (const std::string problem = validate(plan); !problem.empty()) {
    if (choice.settings.empty() && !choice.sim_time) return Error(problem);
    return Error("seed " + std::to_string(seed) + " of " + plan.scenario +
                 " cannot be combined with these settings: " + problem);
  }
  return plan;
}

// Removes the setting `transform` from `choice`, and returns its value.  It says how a seed becomes
// a plan, so no plan stores it.
tl::expected<Transforms, std::string> take_transforms(Choice& choice) {
  constexpr std::array<std::string_view, 3> kValues{"none", "some", "all"};
  auto which = scenarios::is_exact(*choice.scenario) ? Transforms::kNone : Transforms::kSome;
  for (const auto& [name, value] : choice.settings) {
    if (name != "transform") continue;
    const auto* const found = std::ranges::find(kValues, value);
    if (found == kValues.end())
      return Error("--set transform=" + value + ": use one of none some all");
    which = static_cast<Transforms>(found - kValues.begin());
  }
  std::erase_if(choice.settings, [](const auto& setting) { return setting.first == "transform"; });
  return which;
}

}  // namespace

Choice default_choice(scenarios::Subjects subjects) {
  const scenarios::Subject* const first = subjects.front();
  return {.scenario = &first->scenarios().front(),
          .subject = first,
          .subjects = subjects,
          .is_first_of_several = subjects.size() > 1 && first->has_user_code()};
}

tl::expected<RunPlan, std::string> plan_of(const Choice& choice, std::uint64_t seed) {
  Choice rest = choice;
  const auto which = take_transforms(rest);
  if (!which) return Error(which.error());
  auto plan = untransformed_plan(rest, seed);
  if (!plan) return plan;
  std::set<std::string> fixed;
  for (const auto& setting : rest.settings)
    fixed.insert(setting.first);
  if (choice.sim_time) fixed.insert("length");
  scenarios::transform(*plan, choice.subject->leeway(*plan), *which, fixed);
  return plan;
}

std::vector<std::string> arguments_of(const Choice& choice) {
  std::vector<std::string> arguments{"--scenario", std::string(choice.scenario->name)};
  if (choice.profile != sim::Profile::kDefault) {
    arguments.insert(arguments.end(), {"--profile", std::string(name_of(choice.profile))});
  }
  if (choice.sim_time) {
    arguments.insert(arguments.end(), {"--sim-time", sim::format_duration(*choice.sim_time)});
  }
  for (const auto& [name, value] : choice.settings)
    arguments.insert(arguments.end(), {"--set", name + "=" + value});
  for (const std::string& name : choice.switches)
    arguments.insert(arguments.end(), {"--with", name});
  return arguments;
}

std::string line_of(const Choice& choice) {
  return shell_line(arguments_of(choice));
}

std::string_view name_of(sim::Profile profile) {
  return sim::kProfileNames[static_cast<std::size_t>(profile)];
}

}  // namespace holdfast::tools

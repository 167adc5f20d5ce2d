#include "scenarios/log_subject.h"

#include <algorithm>

#include "sim/plan/schedule.h"

#include "properties/catalog.h"
#include "properties/impacts.h"
#include "scenarios/catalog/catalog.h"
#include "scenarios/catalog/client_scenarios.h"
#include "scenarios/catalog/restore_scenarios.h"
#include "scenarios/restore_run.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

bool has_clients(const RunPlan& plan) {
  return plan.cluster.clients.on != 0 && plan.world.nodes > 1;
}

std::vector<sim::Fault> drawn_faults(const RunPlan& plan) {
  return has_clients(plan) ? draw_client_faults(plan) : sim::draw_faults(plan.world);
}

std::vector<Operation> drawn_operations(const RunPlan& plan) {
  if (has_clients(plan)) return draw_client_operations(plan);
  const sim::WorldOptions& world = plan.world;
  return draw_operations(world, draw_workload(world.seed, world.length));
}

// A gap should outlast the constant times of production, which seeds do not lower.  But it is
// shortened if the cluster's timers are so fast that it would take most of the run's events.
Duration longest_gap(const ClusterOptions& cluster) {
  constexpr std::int64_t kPeriodsMax = 750;
  Duration period = cluster.chosen_interval;
  if (cluster.elections == Elections::kByElector)
    period = std::min(period, cluster.heartbeat_interval);
  if (cluster.steady_load != Duration()) period = std::min(period, cluster.steady_load);
  return std::min(Duration::seconds(30), period * kPeriodsMax);
}

}  // namespace

std::span<const Scenario> LogSubject::scenarios() const {
  return holdfast::scenarios::scenarios();
}

std::vector<const properties::PropertyInfo*> LogSubject::properties() const {
  std::vector<const properties::PropertyInfo*> all;
  for (const properties::CatalogEntry& entry : properties::catalog())
    all.push_back(entry.info);
  return all;
}

std::string_view LogSubject::impact_of(std::string_view property) const {
  return properties::impact_of(property);
}

RunPlan LogSubject::draw(const Scenario& scenario, std::uint64_t seed, sim::Profile profile) const {
  if (scenario.draw != draw_swarm || !swarm_has_restores(seed, profile))
    return scenario.draw(seed, profile);
  RunPlan plan = draw_restores(seed, profile);
  plan.scenario = scenario.name;
  return plan;
}

// Faults and operations that a scenario lists by hand are kept; only drawn ones are drawn again.
void LogSubject::redraw(const RunPlan& drawn, RunPlan& plan) const {
  if (drawn.cluster.clients.restores != 0) return;
  if (plan.faults == drawn_faults(drawn)) plan.faults = drawn_faults(plan);
  if (plan.operations == drawn_operations(drawn)) plan.operations = drawn_operations(plan);
}

Leeway LogSubject::leeway(const RunPlan& plan) const {
  const ClusterOptions& cluster = plan.cluster;
  if (cluster.clients.restores != 0) return leeway_of_restores(longest_gap(cluster));
  const bool finds_copies = cluster.witness_deadline != Duration();
  const bool repairs = cluster.repairs != 0;
  return {.nodes = plan.world.nodes,
          .gap_max = longest_gap(cluster),
          .admits = [finds_copies, repairs](const sim::Fault& fault) {
            if (fault.kind == sim::FaultKind::kStaleCopy) return finds_copies;
            return repairs || !is_damage(fault.kind);
          }};
}

std::string LogSubject::validate(const RunPlan& plan) const {
  return validate_for_log(plan);
}

RunResult LogSubject::run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) const {
  if (plan.cluster.clients.restores != 0) return run_restores(plan, stacks, hooks);
  return run_cluster(plan, stacks, hooks, {});
}

const Subject& log_subject() {
  static const LogSubject log;
  return log;
}

const Subject& subject_of(const RunPlan& plan) {
  return plan.subject == nullptr ? log_subject() : *plan.subject;
}

std::vector<const properties::PropertyInfo*> all_properties(Subjects subjects) {
  std::vector<const properties::PropertyInfo*> all;
  for (const Subject* const subject : subjects) {
    for (const properties::PropertyInfo* const info : subject->properties())
      if (std::ranges::count(all, info->name, &properties::PropertyInfo::name) == 0)
        all.push_back(info);
  }
  const auto of_log = log_subject().properties();
  std::stable_partition(
      all.begin(), all.end(), [&](auto* info) { return std::ranges::count(of_log, info) == 0; });
  return all;
}

}  // namespace holdfast::scenarios

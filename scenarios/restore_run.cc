#include "scenarios/restore_run.h"

#include <algorithm>
#include <string>

#include "properties/liveness/progress.h"
#include "scenarios/restores/restore_operator.h"

namespace holdfast::scenarios {
namespace {

// Runs the world until the operator is done.  Returns why the run is undecided, or "".
std::string play_restores(RestoreSite& site, const RestoreOperator& admin, const RunHooks& hooks) {
  constexpr std::uint64_t kEventsAtOnce = 20'000;
  const RunPlan& plan = site.plan();
  sim::World& world = site.world();
  std::uint64_t limit = plan.events_max;
  bool is_healed = false;
  world.schedule(plan.faults);
  world.at(Instant() + plan.world.length, [&] {
    world.heal(sim::NodeSet::first(static_cast<int>(plan.world.nodes)));
    is_healed = true;
    limit = world.events() + plan.liveness_events_max;
  });
  const auto is_over = [&] {
    return admin.is_done() || !site.verdict().clean() || site.has_lost_clients();
  };
  while (!is_over() && world.events() < limit) {
    std::uint64_t events = std::min(limit - world.events(), kEventsAtOnce);
    if (hooks.until_event != 0) {
      if (world.events() >= hooks.until_event) return "stopped at the event asked for";
      events = std::min(events, hooks.until_event - world.events());
    }
    if (world.run_until(is_over, events) == sim::RunEnd::kQuiet) break;
    if (hooks.interrupted && hooks.interrupted()) return "interrupted";
  }
  if (site.has_lost_clients()) return "a fault has ended the clients";
  if (is_over()) return "";
  if (!is_healed) return "the run reached the limit on events in its first phase";
  site.object("no fault is left, but the operator waits for " + admin.step(),
              properties::kProgress);
  return "";
}

}  // namespace

RunResult run_restores(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) {
  RestoreSite site(plan, stacks, hooks.watcher);
  site.world().set_event_sink(hooks.events);
  RestoreClients clients(site);
  RestoreOperator admin(site, clients);
  RunResult result;
  result.note = play_restores(site, admin, hooks);
  result.fingerprint = site.world().fingerprint();
  result.simulated = site.world().now() - Instant();
  result.counters = site.world().counters();
  result.points = site.points();
  result.operations = clients.appends();
  // These counts would only clutter the summary of the default run.
  for (const auto& [way, times] : admin.ways())
    if (plan.scenario != "swarm") result.observations.push_back({way, times, 1});
  result.violations = site.verdict().violations();
  result.exit_code = site.verdict().exit_code();
  if (!result.note.empty()) result.outcome = RunOutcome::kUndecided;
  if (result.violations.empty()) return result;
  result.outcome = RunOutcome::kViolated;
  if (hooks.at_violation) hooks.at_violation(result.violations);
  return result;
}

}  // namespace holdfast::scenarios

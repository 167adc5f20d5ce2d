#include "scenarios/subjects/services/simulated_service.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/link/mesh.h"

#include "sim/plan/keyed_random.h"

#include "scenarios/subjects/services/client_session.h"
#include "scenarios/subjects/services/service_operator.h"
#include "scenarios/subjects/services/service_properties.h"
#include "scenarios/subjects/services/service_run.h"

namespace holdfast::testing {
namespace {

// These are the operator's commands that a run may simulate, each with the percentage of runs that
// include it.
constexpr std::pair<scenarios::OperationKind, std::int64_t> kOperatorCommands[] = {
    {scenarios::OperationKind::kMemberAdd, 40},
    {scenarios::OperationKind::kMemberReplace, 60},
    {scenarios::OperationKind::kMemberRemove, 30},
    {scenarios::OperationKind::kHandOver, 25},
    {scenarios::OperationKind::kStop, 25},
    {scenarios::OperationKind::kHold, 20},
    {scenarios::OperationKind::kRelease, 20},
    {scenarios::OperationKind::kCallTruncate, 50},
    {scenarios::OperationKind::kBackup, 30},
};

void draw_operator(scenarios::RunPlan& plan) {
  using Kind = scenarios::OperationKind;
  const std::int64_t machines = members_in(plan.world, plan.cluster);
  const std::int64_t founders = machines - plan.cluster.newcomers;
  for (const auto& [kind, percent] : kOperatorCommands) {
    const auto key =
        sim::KeyedRandom(plan.world.seed).at("operator").at(static_cast<std::uint64_t>(kind));
    const bool joins = kind == Kind::kMemberAdd || kind == Kind::kMemberReplace;
    if (founders == machines && (joins || kind == Kind::kMemberRemove)) continue;
    if (!sim::chance(key.draw(0), percent * 10'000)) continue;
    for (std::int64_t i = joins ? 1 : sim::uniform(key.draw(1), 1, 3); i > 0; --i) {
      const sim::KeyedRandom one = key.at(static_cast<std::uint64_t>(i));
      const std::int64_t node = sim::uniform(one.draw(0), joins ? founders + 1 : 1, machines);
      const std::int64_t arg =
          kind == Kind::kMemberAdd ? 1 : sim::uniform(one.draw(1), 1, founders);
      plan.operations.push_back(
          {.at = sim::uniform(one.draw(2), plan.world.length / 8, plan.world.length * 7 / 8),
           .node = NodeId{static_cast<std::uint8_t>(node)},
           .kind = kind,
           .arg = static_cast<std::uint32_t>(arg)});
    }
  }
}

// The percentage of runs that have each of these calls once.
constexpr std::pair<std::string_view, std::int64_t> kSingleCalls[] = {{kSnapshotNowCall, 25},
                                                                      {kFlawCall, 25},
                                                                      {kPoisonCall, 15},
                                                                      {kStrangerCall, 10},
                                                                      {kPlainCall, 15},
                                                                      {kWatchCall, 30},
                                                                      {kConsumeCall, 100},
                                                                      {kLastWatchCall, 10},
                                                                      {kSlowQueryCall, 4},
                                                                      {kTightDiskCall, 4}};

// Adds the calls of kSingleCalls, and an upgrade of one machine after the other.  In some runs a
// few machines are first upgraded and then go back to the earlier release.  Up to three attempts to
// finish the upgrade are added too.
void draw_releases(scenarios::RunPlan& plan) {
  const sim::KeyedRandom key = sim::KeyedRandom(plan.world.seed).at("releases");
  const Duration length = plan.world.length;
  const auto machines = static_cast<unsigned>(members_in(plan.world, plan.cluster));
  const auto add = [&](std::string_view call, Duration at, std::uint64_t draw) {
    plan.operations.push_back({.at = at,
                               .node = sim::node_at(static_cast<unsigned>(draw % machines)),
                               .kind = scenarios::OperationKind::kAsk,
                               .arg = static_cast<std::uint32_t>(draw / machines % 1000),
                               .call = std::string(call)});
  };
  for (const auto& [call, percent] : kSingleCalls) {
    if (sim::chance(key.at(call).draw(0), percent * 10'000))
      add(call,
          sim::uniform(key.at(call).draw(1), length / 10, length * 9 / 10),
          key.at(call).draw(2));
  }
  const auto back =
      static_cast<unsigned>(sim::below(key.draw(0), 2) * sim::below(key.draw(1), machines + 1));
  const std::uint64_t first = sim::below(key.draw(2), machines);
  const Duration begin = sim::uniform(key.draw(3), length / 6, length / 3);
  const Duration end = sim::uniform(key.draw(4), begin, length * 2 / 3);
  const unsigned steps = plan.cluster.clients.upgrades != 0 ? 2 * back + machines : 0;
  for (unsigned i = 0; i < steps; ++i) {
    const bool goes_back = i >= back && i < 2 * back;
    add(goes_back ? kGoBackCall : kUpgradeCall,
        begin + (end - begin) * i / steps,
        first + (i < 2 * back ? i % back : i));
  }
  if (steps == 0 && plan.cluster.first_format == kNewestFormat) return;
  for (std::uint64_t i = sim::below(key.draw(5), 4); i > 0; --i)
    add(kFinishCall, sim::uniform(key.at(i).draw(), i == 3 ? begin : end, length * 5 / 6), 0);
}

std::string problem_of_releases(const ServiceDefinition& service) {
  const ServiceInfo& later = service.type.info;
  const bool is_declined = std::ranges::count(service.without, Faults::kUpgrades) != 0;
  if (!service.earlier) {
    if (later.oldest == later.newest || is_declined) return "";
    return fmt::format(
        "the class supports the versions {0} to {1}, but only {1} would be tested; name the "
        "earlier class in upgrades_from(), or say without(Faults::kUpgrades)",
        later.oldest,
        later.newest);
  }
  if (is_declined) return "it has upgrades_from() and without(Faults::kUpgrades); remove one";
  const ServiceInfo earlier = type_of(service, CheckedService::Release::kEarlier).info;
  if (earlier.name != later.name) {
    return fmt::format(
        "the earlier class is the service {}, and the later one {}; give both one info.name",
        in_quotes(earlier.name),
        in_quotes(later.name));
  }
  if (later.oldest <= earlier.newest && earlier.newest <= later.newest) return "";
  return fmt::format(
      "the log of the earlier class has version {}, but the later class supports {} to {}; correct "
      "its info",
      earlier.newest,
      later.oldest,
      later.newest);
}

}  // namespace

std::string validate_service(const Definition& definition) {
  const ServiceDefinition& service = *definition.service;
  const std::string prefix = "simulation " + in_quotes(definition.name) + ": ";
  if (service.clients.empty()) return prefix + "it has no clients; add one with client()";
  if (const std::string problem = problem_of_releases(service); !problem.empty())
    return prefix + problem;
  // The user's names must not clash with the built-in calls and checks, since reports list them
  // together.  So the built-in names are added to a copy, in which validate() finds any duplicate.
  Definition named{.name = definition.name, .calls = definition.calls};
  for (const char* const counted : {"submit", "query", "stale_query", "restore"})
    named.calls.push_back({counted});
  for (const properties::PropertyInfo& info : properties_of(service)) {
    if (info.name != kRecovers && info.name != kKeepsRunning && info.name != "standbys_agree")
      named.checks.push_back({std::string(info.name)});
  }
  return testing::validate(named);
}

SimulatedService::SimulatedService(const Definition& definition,
                                   MakeDeterminismGuard make_determinism_guard,
                                   std::uint64_t code_digest,
                                   bool rehearses)
    : Simulated(definition, std::move(make_determinism_guard), code_digest),
      rehearses_(rehearses) {
  properties_ = properties_of(*definition.service);
}

std::vector<std::string> SimulatedService::left_out() const {
  std::vector<std::string> all = Simulated::left_out();
  if (definition().service->may_read_environment)
    all.emplace_back("the ban on reading files and the environment");
  return all;
}

scenarios::RunPlan SimulatedService::quiet_plan() const {
  scenarios::RunPlan plan = Simulated::quiet_plan();
  plan.world.nodes = 4;
  plan.world.quorum = 3;
  plan.cluster.clients.on = 1;
  // The queues get the limit of production, because members drop most frames if a queue cannot hold
  // a command.
  plan.cluster.clients.queue_bytes_max =
      static_cast<std::int64_t>(protocol_link::NetworkOptions().limits.queue_bytes_max);
  plan.cluster.chosen_interval = plan.cluster.recovery_pause = Duration::milliseconds(100);
  return plan;
}

scenarios::RunPlan SimulatedService::draw(const scenarios::Scenario& scenario,
                                          std::uint64_t seed,
                                          sim::Profile profile) const {
  scenarios::RunPlan plan = Simulated::draw(scenario, seed, profile);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("service");
  const auto sometimes =
      [&](std::string_view name, std::int64_t percent, std::int64_t from, std::int64_t to) {
        const bool is_set = sim::chance(key.at(name).draw(0), percent * 10'000);
        return is_set ? sim::log_uniform(key.at(name).draw(1), from, to) : 0;
      };
  plan.cluster.newcomers = sometimes("newcomers", 50, 1, 2);
  plan.world.broken_disks_max = plan.world.nodes + plan.cluster.newcomers;
  plan.world.nodes += plan.cluster.newcomers + 1;
  plan.world.quorum = plan.world.nodes / 2 + 1;
  scenarios::ClientSettings& settings = plan.cluster.clients;
  settings.snapshot_after_bytes = sometimes("snapshots", 60, 16, 1024);
  settings.piece_bytes = sometimes("pieces", 70, 128, 4096);
  settings.spool_memory_bytes = sometimes("spool", 60, 1, 2048);
  settings.sessions = sometimes("sessions", 30, 1, 8);
  settings.backlog_max = sometimes("backlog", 20, 2, 32);
  settings.check_ms = sometimes("checks", 85, 20, 400);
  settings.outage_ms = sometimes("outages", 50, 250, 600);
  const ServiceDefinition& service = *definition().service;
  settings.upgrades = service.earlier ? sometimes("upgrades", 70, 1, 1) : 0;
  scenarios::draw_first_formats(seed, plan.cluster);
  settings.restored_entries = sometimes("restored", 12, 1, 1);
  redraw(plan, plan);
  return plan;
}

void SimulatedService::redraw(const scenarios::RunPlan& drawn, scenarios::RunPlan& plan) const {
  using scenarios::Operation;
  Simulated::redraw(drawn, plan);
  std::erase_if(plan.operations, [&](const Operation& operation) {
    return operation.kind == scenarios::OperationKind::kAsk && operation.call == kTickCall;
  });
  const auto machines = static_cast<unsigned>(members_in(plan.world, plan.cluster));
  for (Operation& operation : plan.operations) {
    operation.node = sim::node_at(sim::index_of(operation.node) % machines);
    operation.key.clear();
    operation.client = 0;
  }
  draw_operator(plan);
  draw_releases(plan);
  std::ranges::stable_sort(plan.operations, {}, &Operation::at);
}

std::string SimulatedService::validate(const scenarios::RunPlan& plan) const {
  using scenarios::OperationKind;
  const scenarios::ClusterOptions& cluster = plan.cluster;
  if (cluster.clients.on == 0 || cluster.first_position != 0 ||
      plan.world.profile != sim::Profile::kDefault) {
    return "a service needs service.on 1, a log from position 0 and the default profile";
  }
  for (const scenarios::Operation& operation : plan.operations) {
    const bool is_known =
        operation.kind == OperationKind::kAsk
            ? std::ranges::count(definition().calls, operation.call, &CallKind::name) != 0 ||
                  std::ranges::count(kOperatorCalls, operation.call) != 0
            : operation.kind == OperationKind::kStrike ||
                  std::ranges::any_of(kOperatorCommands, [&](const auto& known) {
                    return known.first == operation.kind;
                  });
    if (!is_known) {
      return to_string(operation) +
             ": with a service, use ask with the name of a client or with call=snapshot, strike, "
             "or a command that its seeds have";
    }
  }
  return validate_faults(plan);
}

scenarios::RunResult SimulatedService::run(const scenarios::RunPlan& plan,
                                           StackPool& stacks,
                                           const scenarios::RunHooks& hooks) const {
  return run_service(
      {*definition().service, properties_, [this] { return make_guard(); }, rehearses_},
      plan,
      stacks,
      hooks);
}

}  // namespace holdfast::testing

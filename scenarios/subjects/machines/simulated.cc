#include "scenarios/subjects/machines/simulated.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"

#include "scenarios/run.h"
#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {
namespace {

using scenarios::Operation;
using scenarios::OperationKind;
using scenarios::RunPlan;
using sim::KeyedRandom;

constexpr Duration ms(std::int64_t n) {
  return Duration::milliseconds(n);
}

// Calls begin at this time, when the first election is usually over.
constexpr Duration kFirstCall = ms(300);

bool is_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  });
}

// Adds `name` to `taken`.  Returns an error message if the name is invalid or already taken.
std::string take(std::set<std::string_view>& taken, std::string_view what, std::string_view name) {
  if (!is_name(name)) {
    return fmt::format(
        "{} is not a name for a {}; use 1 to 64 letters, digits and _", in_quotes(name), what);
  }
  if (taken.insert(name).second) return "";
  return fmt::format("there is a {} named \"{}\" already; choose another name", what, name);
}

std::string first_problem(const Definition& definition) {
  std::set<std::string_view> simulations;
  std::set<std::string_view> calls;
  std::set<std::string_view> keys;
  std::set<std::string_view> promises;
  std::vector<std::string> problems{take(simulations, "simulation", definition.name)};
  for (const CallKind& call : definition.calls)
    problems.push_back(take(calls, "call", call.name));
  for (const std::string& key : definition.keys)
    problems.push_back(take(keys, "key", key));
  for (const properties::PropertyInfo& info : properties_of(definition))
    problems.push_back(take(promises, "check", info.name));
  if (calls.empty())
    problems.emplace_back("it has no calls; add one with write(), read() or call()");
  if (keys.empty()) problems.emplace_back("it has no keys; give keys() at least one");
  if (definition.checks.empty() && definition.invariants.empty() && !definition.applied &&
      definition.end_conditions.empty()) {
    problems.emplace_back(
        "it promises nothing; add check(), always(), eventually() or standbys_agree()");
  }
  std::erase(problems, "");
  return problems.empty() ? "" : problems.front();
}

// The cluster has the limits of production, but short timeouts, so that much happens in a few
// seconds.
scenarios::ClusterOptions usual_cluster() {
  scenarios::ClusterOptions cluster;
  cluster.store = scenarios::StoreKind::kMemory;
  cluster.elections = Elections::kByElector;
  cluster.entry_bytes_max = NodeOptions().entry_bytes_max;
  cluster.election_timeout = cluster.resend_max = ms(150);
  cluster.heartbeat_interval = cluster.resend_min = ms(30);
  cluster.election_deadline = cluster.write_deadline = cluster.recovery_deadline = ms(500);
  return cluster;
}

std::string_view words_for(Faults faults) {
  switch (faults) {
    case Faults::kNetwork:
      return "faults of the network";
    case Faults::kCrashes:
      return "crashes";
    case Faults::kPauses:
      return "pauses";
    case Faults::kClocks:
      return "faults of clocks";
    case Faults::kDiskErrors:
      return "errors of disks";
    case Faults::kWipes:
      return "lost disks";
    case Faults::kBadRequests:
      return "damaged commands and questions";
    case Faults::kUpgrades:
      return "older versions of the service";
  }
  HOLDFAST_UNREACHABLE("category of faults");
}

// Returns nullopt for the faults that a user's test never has.
std::optional<Faults> category_of(sim::FaultKind kind) {
  using enum sim::FaultClass;
  switch (info(kind).fault_class) {
    case kCuts:
    case kFreezes:
    case kClogs:
    case kBursts:
      return Faults::kNetwork;
    case kCrashes:
      return Faults::kCrashes;
    case kPauses:
      return Faults::kPauses;
    case kClocks:
      return Faults::kClocks;
    case kDisks:
      return Faults::kDiskErrors;
    case kWipes:
      return Faults::kWipes;
    case kPhases:
    case kBeyond:
      return std::nullopt;
  }
  HOLDFAST_UNREACHABLE("class of faults");
}

NodeId any_member(const sim::WorldOptions& world, std::uint64_t draw) {
  return NodeId{static_cast<std::uint8_t>(sim::uniform(draw, 1, world.nodes))};
}

}  // namespace

std::string validate(const Definition& definition) {
  const std::string problem = first_problem(definition);
  return problem.empty() ? "" : "simulation " + in_quotes(definition.name) + ": " + problem;
}

Simulated::Simulated(const Definition& definition,
                     MakeDeterminismGuard make_determinism_guard,
                     std::uint64_t code_digest)
    : properties_(properties_of(definition)),
      definition_(definition),
      make_determinism_guard_(std::move(make_determinism_guard)),
      code_digest_(code_digest),
      summary_("calls:") {
  for (const CallKind& call : definition.calls)
    summary_ += " " + call.name;
  scenario_ = {.name = definition.name, .summary = summary_};
}

std::vector<const properties::PropertyInfo*> Simulated::properties() const {
  std::vector<const properties::PropertyInfo*> all;
  for (const properties::PropertyInfo& info : properties_)
    all.push_back(&info);
  for (const properties::PropertyInfo* const info : LogSubject::properties())
    all.push_back(info);
  return all;
}

std::vector<std::string> Simulated::left_out() const {
  std::vector<std::string> all;
  all.reserve(definition_.without.size() + 1);
  for (const Faults faults : definition_.without)
    all.emplace_back(words_for(faults));
  if (definition_.may_read_real_clock) all.emplace_back("the ban on the real clock");
  return all;
}

bool Simulated::survives(Faults faults) const {
  return std::ranges::find(definition_.without, faults) == definition_.without.end();
}

RunPlan Simulated::quiet_plan() const {
  RunPlan plan;
  plan.scenario = definition_.name;
  plan.subject = this;
  plan.cluster = usual_cluster();
  plan.world.length = ms(1000);
  plan.world.restart_max = ms(300);
  return plan;
}

// Each run has only a few kinds of faults, but many faults of each kind.
void Simulated::draw_schedule(sim::WorldOptions& world) const {
  const KeyedRandom key = KeyedRandom(world.seed).at("guest faults");
  const auto every = [&](std::string_view name, Faults faults, std::int64_t percent) {
    if (!survives(faults) || !sim::chance(key.at(name).draw(0), percent * 10'000))
      return Duration();
    return sim::log_uniform(key.at(name).draw(1), world.length / 12, world.length);
  };
  sim::ScheduleOptions& schedule = world.schedule;
  schedule.cuts_every = every("cuts", Faults::kNetwork, 45);
  schedule.freezes_every = every("freezes", Faults::kNetwork, 20);
  schedule.clogs_every = every("clogs", Faults::kNetwork, 15);
  schedule.bursts_every = every("bursts", Faults::kNetwork, 15);
  schedule.crashes_every = every("crashes", Faults::kCrashes, 70);
  schedule.pauses_every = every("pauses", Faults::kPauses, 25);
  schedule.clocks_every = every("clocks", Faults::kClocks, 10);
  schedule.disks_every = every("disks", Faults::kDiskErrors, 25);
  schedule.wipes_every = every("wipes", Faults::kWipes, 35);
  schedule.fault_length_min = ms(5);
  schedule.fault_length_max = ms(800);
}

RunPlan Simulated::draw(const scenarios::Scenario&,
                        std::uint64_t seed,
                        sim::Profile profile) const {
  const KeyedRandom key = KeyedRandom(seed).at("guest");
  const auto sometimes = [&](std::string_view name, std::int64_t percent) {
    return sim::chance(key.at(name).draw(), percent * 10'000);
  };
  const auto delay = [&](std::string_view name) {
    return sim::log_uniform(key.at(name).draw(), Duration::microseconds(50), ms(4));
  };
  RunPlan plan = quiet_plan();
  sim::WorldOptions& world = plan.world;
  world.seed = seed;
  world.profile = profile;
  world.nodes = sometimes("five", 15) ? 5 : 3;
  world.quorum = world.nodes / 2 + 1;
  world.length = sim::uniform(key.at("length").draw(), ms(1500), ms(4000));
  world.network.delay_base = delay("delay");
  world.network.delay_spread = delay("spread");
  if (survives(Faults::kNetwork) && sometimes("lossy", 25))
    world.network.loss_ppm = world.network.duplicate_ppm = 10'000;
  if (sometimes("strict", 70)) world.disk.directories = sim::DirectoryModel::kStrictPosix;
  if (sometimes("leveldb", 10)) plan.cluster.store = scenarios::StoreKind::kLevelDb;
  if (sometimes("window", 30)) plan.cluster.window = 1 + sim::below(key.at("writes").draw(), 4);
  if (sometimes("fetch", 30))
    plan.cluster.fetch_positions_max = 1 + sim::below(key.at("fetched").draw(), 4);
  draw_schedule(world);
  draw_items(plan);
  return plan;
}

void Simulated::redraw(const RunPlan&, RunPlan& plan) const {
  draw_items(plan);
}

scenarios::Leeway Simulated::leeway(const RunPlan& plan) const {
  scenarios::Leeway leeway = LogSubject::leeway(plan);
  leeway.admits = [this, repairs = plan.cluster.repairs != 0](const sim::Fault& fault) {
    const std::optional<Faults> category = category_of(fault.kind);
    return category ? survives(*category) : repairs && is_damage(fault.kind);
  };
  return leeway;
}

void Simulated::draw_items(RunPlan& plan) const {
  plan.faults = sim::draw_faults(plan.world);
  plan.operations.clear();
  draw_calls(plan);
  if (survives(Faults::kCrashes)) draw_strikes(plan);
  std::ranges::stable_sort(plan.operations, {}, &Operation::at);
}

// Calls come in bursts, so that they overlap.  Each run has its own mix of kinds of calls.
void Simulated::draw_calls(RunPlan& plan) const {
  const sim::WorldOptions& world = plan.world;
  const KeyedRandom key = KeyedRandom(world.seed).at("guest calls");
  std::vector<std::uint32_t> weights;
  for (const CallKind& kind : definition_.calls) {
    const std::int64_t most = kind.role == Role::kOther ? 6 : 16;
    weights.push_back(
        static_cast<std::uint32_t>(sim::log_uniform(key.at(kind.name).draw(), most / 4, most)));
  }
  const Duration first = std::min(kFirstCall, world.length / 4);
  const Duration apart = ms(sim::log_uniform(key.draw(0), 25, 150));
  const std::int64_t writers = sim::uniform(key.draw(1), 1, 3);
  Duration at = first;
  for (std::uint64_t i = 1; at < world.length; ++i) {
    const KeyedRandom one = key.at(i);
    const CallKind& kind = definition_.calls[sim::weighted(one.draw(0), weights)];
    auto arg = static_cast<std::uint32_t>(sim::below(one.draw(1), 1'000'000));
    if (!survives(Faults::kNetwork) || sim::chance(one.draw(2), 400'000)) arg |= 1;
    const std::string& which = definition_.keys[sim::below(one.draw(3), definition_.keys.size())];
    const auto client = static_cast<std::uint32_t>(sim::uniform(one.draw(7), 1, writers));
    plan.operations.push_back({.at = at,
                               .node = any_member(world, one.draw(4)),
                               .kind = OperationKind::kAsk,
                               .arg = arg,
                               .call = kind.name,
                               .key = kind.role == Role::kOther ? "" : which,
                               .client = kind.role == Role::kWrite ? client : 0});
    const Duration gap = sim::chance(one.draw(5), 450'000) ? ms(8) : apart * 2;
    at = at + sim::uniform(one.draw(6), Duration::microseconds(1), gap);
  }
}

void Simulated::draw_strikes(RunPlan& plan) const {
  const KeyedRandom key = KeyedRandom(plan.world.seed).at("guest strikes");
  if (!sim::chance(key.draw(0), 500'000)) return;
  for (std::int64_t i = sim::uniform(key.draw(1), 1, 6); i > 0; --i) {
    const KeyedRandom one = key.at(static_cast<std::uint64_t>(i));
    plan.operations.push_back(
        {.at = sim::uniform(one.draw(0), Duration(), plan.world.length - Duration::nanoseconds(1)),
         .node = any_member(plan.world, one.draw(1)),
         .kind = OperationKind::kStrike,
         .arg = static_cast<std::uint32_t>(sim::uniform(one.draw(2), 1, 64))});
  }
}

std::string Simulated::validate(const Operation& operation) const {
  if (operation.kind == OperationKind::kStrike) return "";
  if (operation.kind != OperationKind::kAsk) return "with a state machine, use ask or strike";
  const auto kind = std::ranges::find(definition_.calls, operation.call, &CallKind::name);
  if (kind == definition_.calls.end()) return "there is no such call; use one of the " + summary_;
  if (kind->role == Role::kOther) return operation.key.empty() ? "" : "this call takes no key=";
  return is_name(operation.key) ? "" : "this call needs key=, in letters, digits and _";
}

std::string Simulated::validate(const RunPlan& plan) const {
  const scenarios::ClusterOptions& cluster = plan.cluster;
  if (cluster.elections != Elections::kByElector || cluster.newcomers != 0 ||
      cluster.clients.on != 0 || plan.world.profile != sim::Profile::kDefault) {
    return "a state machine needs log.elector 1, log.newcomers 0, service.on 0 and the default "
           "profile";
  }
  for (const Operation& operation : plan.operations) {
    if (const std::string problem = validate(operation); !problem.empty())
      return to_string(operation) + ": " + problem;
  }
  return validate_faults(plan);
}

std::string Simulated::validate_faults(const RunPlan& plan) const {
  for (const sim::Fault& fault : plan.faults) {
    if (fault.kind == sim::FaultKind::kPhase)
      return "a phase would append to the state machine's log; use freeze, or another style";
  }
  return "";
}

scenarios::RunResult Simulated::run(const RunPlan& plan,
                                    StackPool& stacks,
                                    const scenarios::RunHooks& hooks) const {
  auto owned_guard = make_guard();
  DeterminismGuard& guard = *owned_guard;
  const auto state_machines = make_state_machines(definition_, properties_, std::move(owned_guard));
  scenarios::RunResult result;
  guard.watch(
      [&] { result = run_cluster(plan, stacks, hooks, {.state_machines = state_machines.get()}); });
  return result;
}

}  // namespace holdfast::testing

#include "scenarios/catalog/swarm.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"
#include "sim/plan/text.h"

#include "scenarios/catalog/catalog.h"
#include "scenarios/catalog/client_scenarios.h"
#include "scenarios/catalog/close_calls.h"
#include "scenarios/catalog/damage.h"
#include "scenarios/catalog/durations.h"
#include "scenarios/catalog/link_scenarios.h"
#include "scenarios/catalog/member_scenarios.h"
#include "scenarios/catalog/overrides.h"
#include "scenarios/catalog/rare_scenarios.h"
#include "scenarios/catalog/shares.h"
#include "scenarios/catalog/wipes.h"

namespace holdfast::scenarios {
namespace {

using sim::Fault;
using sim::FaultKind;

sim::KeyedRandom swarm_key(std::uint64_t seed, std::string_view name) {
  return sim::KeyedRandom(seed).at("scenario").at(name);
}

// The first phase is stretched by `factor`, unless the user has set its length.
RunPlan draw_ordinary(std::uint64_t seed,
                      sim::Profile profile,
                      const Overrides& overrides,
                      std::int64_t factor) {
  RunPlan plan;
  plan.scenario = "swarm";
  plan.world = sim::draw_world_options(seed, profile);
  plan.cluster = draw_cluster_options(seed);
  if (const auto key = swarm_key(seed, "copies"); sim::chance(key.draw(0), 300'000)) {
    const Duration length = plan.world.length;
    plan.cluster.witness_deadline = sim::log_uniform(key.draw(1), ms(200), ms(2000));
    plan.world.schedule.copies_every = sim::log_uniform(key.draw(2), length / 20, length / 2);
  }
  const Duration stretched = plan.world.length * factor;
  plan.world.length = stretched;
  overrides.apply(plan);
  plan.faults = sim::draw_faults(plan.world);
  WorkloadOptions workload =
      draw_workload(seed, plan.world.length / (plan.world.length == stretched ? factor : 1));
  if (plan.cluster.elections == Elections::kByElector) {
    // With a timeout shorter than a round trip, a member would never get an answer in time.
    const sim::NetworkOptions& network = plan.world.network;
    const Duration answer = (network.delay_base + network.delay_spread + network.link_bias_max) * 2;
    plan.cluster.election_timeout = std::max(plan.cluster.election_timeout, answer * 2);
    // In this run the members elect a coordinator automatically, so the workload forces an election
    // rarely or never, as an operator would.  Runs without automatic elections may force many.
    const bool never = sim::chance(swarm_key(seed, "elector").draw(), 500'000);
    workload.elections_every = never ? Duration() : plan.world.length;
  }
  plan.operations = draw_operations(plan.world, workload);
  const bool changes = sim::chance(swarm_key(seed, "members").draw(), 200'000);
  // In a larger world, only the first seven machines take part in changes of the members.
  const std::int64_t nodes = plan.world.nodes;
  plan.world.nodes = std::min<std::int64_t>(nodes, 7);
  if (changes && nodes > 1) let_members_change(plan, 6);
  plan.world.nodes = nodes;
  return plan;
}

constexpr Share kSwarmShares[] = {{OperationKind::kAppendKeyless, 30, 8, 1},
                                  {OperationKind::kFollow, 30, 4, 32},
                                  {OperationKind::kCopyAtOnce, 30, 4, 1},
                                  {OperationKind::kRescue, 40, 4, 1000}};

// Adds a load under which the log grows to hundreds of entries, and goes on growing while a member
// that has missed most of them catches up.
void add_steady_load(RunPlan& plan, const sim::KeyedRandom& key) {
  const Duration length = plan.world.length;
  plan.cluster.steady_load = std::max(ms(2), length / sim::uniform(key.draw(1), 100, 500));
  // A machine that catches up gets one batch of entries per round trip.  It must itself raise the
  // batch size until it keeps up with the load.
  plan.cluster.catch_up_bytes = 4 << 20;
  const auto nodes = static_cast<std::uint64_t>(plan.world.nodes);
  plan.faults.push_back(
      {.kind = FaultKind::kIsolate,
       .at = length / 10,
       .duration = length,
       .target = sim::node_at(static_cast<unsigned>(sim::below(key.draw(2), nodes)))});
  std::ranges::stable_sort(plan.faults, {}, &Fault::at);
}

// How often the swarm picks each special kind of run, in parts per million.  If you change these
// numbers, measure how long it then takes to find the mutants (./dev mutants --cost).
constexpr std::int64_t kServicePpm = 100'000;
constexpr std::int64_t kLinksPpm = 60'000;
constexpr std::int64_t kClientsPpm = 250'000;
constexpr std::int64_t kWipesPpm = 150'000;

// Scenarios for situations that random faults hardly ever produce.  Their runs are short.
struct Scripted {
  std::string_view name;
  std::int64_t ppm;
  RunPlan (*draw)(std::uint64_t seed, sim::Profile profile);
};

constexpr Scripted kScripted[] = {{"recent", 20'000, draw_recent_copy},
                                  {"stand_in", 20'000, draw_stand_in},
                                  {"late_run", 10'000, draw_late_run},
                                  {"truncated_run", 10'000, draw_truncated_run},
                                  {"run_over_votes", 15'000, draw_run_over_votes},
                                  {"starts", 25'000, draw_interrupted_starts},
                                  {"repeat", 20'000, draw_repeat_after_failover},
                                  {"replaced", 20'000, draw_members_replaced},
                                  {"differing_votes", 10'000, draw_differing_votes},
                                  {"last_witness", 35'000, draw_last_witness},
                                  {"late_fill", 15'000, draw_late_fill},
                                  {"first_start", 12'000, draw_first_start_lost_disk}};

std::optional<RunPlan> draw_with_clients_or_scripted(std::uint64_t seed, sim::Profile profile) {
  if (sim::chance(swarm_key(seed, "clients").draw(), kClientsPpm))
    return draw_clients(seed, profile);
  if (profile != sim::Profile::kDefault) return std::nullopt;
  for (const Scripted& scripted : kScripted) {
    if (sim::chance(swarm_key(seed, scripted.name).draw(), scripted.ppm))
      return scripted.draw(seed, profile);
  }
  return std::nullopt;
}

RunPlan draw_swarm_without_clients(std::uint64_t seed,
                                   sim::Profile profile,
                                   const Overrides& overrides) {
  bool loses_disks = sim::chance(swarm_key(seed, "wipes").draw(), kWipesPpm);
  RunPlan plan = loses_disks ? draw_wipes(seed, profile) : RunPlan();
  loses_disks = loses_disks && overrides.suit(plan);
  if (!loses_disks) plan = draw_ordinary(seed, profile, overrides, length_factor(seed));
  if (sim::chance(swarm_key(seed, "copies_run").draw(), 250'000)) plan.cluster.copies_run = 1;
  add_shares(plan.operations, kSwarmShares, plan, swarm_key(seed, "shares"));
  std::ranges::stable_sort(plan.operations, {}, &Operation::at);
  const auto key = swarm_key(seed, "load");
  if (loses_disks || !sim::chance(key.draw(0), 80'000)) return plan;
  // add_steady_load() sets how many entries a machine may fetch at once, and relies on those
  // limits.  The load is therefore left out if the user's overrides change what it has set.
  RunPlan loaded = plan;
  overrides.apply(loaded);
  add_steady_load(loaded, key);
  RunPlan overridden = loaded;
  overrides.apply(overridden);
  return overridden == loaded ? loaded : plan;
}

RunPlan draw_with_sound_files(std::uint64_t seed,
                              sim::Profile profile,
                              const Overrides& overrides) {
  if (profile == sim::Profile::kDefault &&
      sim::chance(swarm_key(seed, "links").draw(), kLinksPpm)) {
    // The limits on time and traffic in such a run hold only for its own settings, so the run is
    // used only if the user's overrides change nothing in it.
    RunPlan links = sim::chance(swarm_key(seed, "commands").draw(), 80'000)
                        ? draw_distant_commands(seed, profile)
                        : draw_slow_links(seed, profile);
    links.scenario = "swarm";
    RunPlan overridden = links;
    overrides.apply(overridden);
    if (overridden == links && overrides.suit(links)) return links;
  }
  const std::optional<RunPlan> special = draw_with_clients_or_scripted(seed, profile);
  RunPlan plan = special && overrides.suit(*special)
                     ? *special
                     : draw_swarm_without_clients(seed, profile, overrides);
  draw_long_log_options(seed, plan.cluster);
  // A steady load relies on the limits of catch-up that add_steady_load() has set.
  if (plan.cluster.steady_load == Duration() &&
      sim::chance(swarm_key(seed, "vary").draw(), 300'000))
    plan.cluster.settings_vary = 1;
  if (plan.cluster.witness_deadline != Duration() &&
      sim::chance(swarm_key(seed, "boots").draw(), 300'000))
    plan.cluster.boots_continue = 1;
  plan.scenario = "swarm";
  return plan;
}

}  // namespace

bool swarm_has_service(std::uint64_t seed, sim::Profile profile) {
  return profile == sim::Profile::kDefault &&
         sim::chance(swarm_key(seed, "service").draw(), kServicePpm);
}

RunPlan draw_swarm(std::uint64_t seed, sim::Profile profile) {
  return draw_swarm_with(seed, profile, {});
}

bool suits_every_run(std::string_view name, std::string_view value) {
  constexpr std::string_view kFree[] = {"store",
                                        "canary",
                                        "compat.",
                                        "disk.directories",
                                        "log.",
                                        "transform",
                                        "judge.recovery_percent"};
  constexpr std::string_view kTied[] = {"log.newcomers",
                                        "log.auto_initialise",
                                        "log.elector",
                                        "log.comparisons",
                                        "log.preferred",
                                        "log.first_position"};
  const auto is_of = [&](std::string_view prefix) { return name.starts_with(prefix); };
  const bool is_time = !sim::parse_integer(value) && sim::parse_duration(value);
  return (is_of("service.") && name != "service.on") ||
         (std::ranges::any_of(kFree, is_of) && std::ranges::none_of(kTied, is_of) && !is_time);
}

RunPlan draw_swarm_with(std::uint64_t seed, sim::Profile profile, const Overrides& overrides) {
  RunPlan plan = draw_with_sound_files(seed, profile, overrides);
  draw_first_formats(seed, plan.cluster);
  if (swarm_has_damage(seed, profile)) add_damage(plan);
  return plan;
}

RunPlan draw_damaged_disks(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = draw_with_sound_files(seed, profile, {});
  draw_first_formats(seed, plan.cluster);
  plan.cluster.store = StoreKind::kLevelDb;
  add_damage(plan);
  plan.scenario = "damaged_disks";
  return plan;
}

RunPlan draw_members_only(std::uint64_t seed, sim::Profile profile) {
  return draw_ordinary(seed, profile, {}, 1);
}

}  // namespace holdfast::scenarios

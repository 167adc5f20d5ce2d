#include "scenarios/catalog/restore_scenarios.h"

#include <string_view>

#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {
namespace {

// Faults strike only the first six machines, because the other two run the clients.
constexpr std::int64_t kRestoredMachines = 6;

}  // namespace

RunPlan draw_restores(std::uint64_t seed, sim::Profile profile) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("restores");
  RunPlan plan;
  plan.scenario = "restores";
  ClusterOptions& o = plan.cluster;
  o.store = StoreKind::kMemory;
  o.elections = Elections::kByElector;
  o.comparisons = Comparisons::kOn;
  o.election_timeout = o.witness_deadline = o.resend_max = ms(200);
  o.heartbeat_interval = o.resend_min = ms(40);
  o.election_deadline = o.write_deadline = o.recovery_deadline = ms(500);
  o.chosen_interval = o.recovery_pause = ms(100);
  o.newcomers = 1;
  o.clients.on = 1;
  o.clients.restores = sim::chance(key.at("twice").draw(), 300'000) ? 2 : 1;

  sim::WorldOptions& world = plan.world;
  world.seed = seed;
  world.length = ms(3000) * o.clients.restores;
  world.restart_max = ms(300);
  world.network.delay_base =
      sim::log_uniform(key.at("delay").draw(), Duration::microseconds(20), ms(2));
  world.network.delay_spread =
      sim::log_uniform(key.at("spread").draw(), Duration::microseconds(20), ms(3));
  const auto every = [&](std::string_view name, std::int64_t percent) {
    if (!sim::chance(key.at(name).draw(0), percent * 10'000)) return Duration();
    return sim::log_uniform(key.at(name).draw(1), ms(500), ms(3000));
  };
  world.schedule.cuts_every = every("cuts", 40);
  world.schedule.freezes_every = every("freezes", 15);
  world.schedule.crashes_every = every("crashes", 30);
  world.schedule.pauses_every = every("pauses", 15);
  world.schedule.fault_length_min = ms(100);
  world.schedule.fault_length_max = ms(2000);
  world.nodes = kRestoredMachines;
  world.quorum = 4;
  plan.faults = sim::draw_faults(world);
  world.nodes = 8;
  world.quorum = 5;
  world.profile = profile;
  return plan;
}

// The machines of these runs keep their stores in memory, and never lose them.
Leeway leeway_of_restores(Duration gap_max) {
  return {.nodes = kRestoredMachines, .gap_max = gap_max, .admits = [](const sim::Fault& fault) {
            const sim::FaultClass fault_class = info(fault.kind).fault_class;
            return fault_class != sim::FaultClass::kWipes &&
                   fault_class != sim::FaultClass::kBeyond;
          }};
}

// The lowest seeds are left out, because tests and pages quote their runs.
bool swarm_has_restores(std::uint64_t seed, sim::Profile profile) {
  return profile == sim::Profile::kDefault && seed > 200 &&
         sim::chance(sim::KeyedRandom(seed).at("swarm restores").draw(), 10'000);
}

}  // namespace holdfast::scenarios

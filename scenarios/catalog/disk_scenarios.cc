#include "scenarios/catalog/disk_scenarios.h"

#include <string_view>

#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"

namespace holdfast::scenarios {

RunPlan draw_broken_disks(std::uint64_t seed, sim::Profile profile) {
  using D = Duration;
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("broken_disks");
  const auto number = [&](std::string_view name, std::int64_t from, std::int64_t to) {
    return sim::log_uniform(key.at(name).draw(), from, to);
  };
  const auto span = [&](std::string_view name, Duration from, Duration to) {
    return sim::log_uniform(key.at(name).draw(), from, to);
  };
  const auto sometimes = [&](std::string_view name, std::int64_t percent) {
    return sim::chance(key.at(name).draw(), percent * 10'000);
  };
  RunPlan plan;
  plan.scenario = "broken_disks";

  sim::WorldOptions& world = plan.world;
  world = sim::draw_world_options(seed, profile, 3);
  world.length = span("length", D::milliseconds(300), D::seconds(3));
  world.restart_max = D::milliseconds(50);
  world.down_max = 1;
  world.network = {};
  world.network.delay_base = span("delay", D::microseconds(10), D::milliseconds(1));
  world.disk.turns_per_million = static_cast<std::uint32_t>(number("turns", 20'000, 500'000));
  const Duration never;
  world.schedule.style = sim::Style::kUniform;
  world.schedule.cuts_every = never;
  world.schedule.freezes_every = never;
  world.schedule.clogs_every = never;
  world.schedule.bursts_every = never;
  world.schedule.pauses_every = never;
  world.schedule.clocks_every = never;
  world.schedule.wipes_every = never;
  world.schedule.disks_every = span("disks", world.length / 30, world.length / 4);
  world.schedule.crashes_every =
      sometimes("crashes", 50) ? span("crashes_every", world.length / 10, world.length) : never;
  world.schedule.fault_length_min = D::milliseconds(1);
  world.schedule.fault_length_max = world.length / 3;

  ClusterOptions& cluster = plan.cluster;
  cluster.store = StoreKind::kLevelDb;
  cluster.write_buffer_bytes = 64 << 10;
  // A write-ahead log file that is reused keeps the size of its largest batch.  So the limit on the
  // size of reused files is lowered along with the write buffer.
  cluster.limits.at(static_cast<std::size_t>(Limit::kSpareLog)) = 256 << 10;
  cluster.compact_after_erased = number("compact_after_erased", 10, 10'000);
  cluster.compact_after_bytes = number("compact_after_bytes", 4 << 10, 256 << 10);
  cluster.entry_bytes_max = number("entry_bytes_max", 64, 32 << 10);
  cluster.window = number("window", 1, 64);
  cluster.erase_records_max = number("erase_records_max", 4, 256);
  cluster.unwritten_bytes_max = number("unwritten_bytes_max", 16 << 10, 1 << 20);
  cluster.elections = Elections::kByElector;
  cluster.election_timeout = D::milliseconds(200);
  cluster.heartbeat_interval = D::milliseconds(40);
  cluster.judges_disks = 1;

  WorkloadOptions workload;
  workload.appends_every = span("appends", D::milliseconds(1), D::milliseconds(20));
  workload.burst_max = static_cast<std::uint32_t>(number("burst", 1, 32));
  workload.elections_every = never;
  workload.truncations_every = span("truncations", D::milliseconds(10), D::milliseconds(500));
  plan.faults = sim::draw_faults(world);
  plan.operations = draw_operations(world, workload);
  return plan;
}

}  // namespace holdfast::scenarios

#include "scenarios/catalog/link_scenarios.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>

#include "sim/network/streams.h"
#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {
namespace {

// The members have elected a coordinator by this time.
constexpr Duration kElectedBy = ms(8000);
constexpr std::int64_t kSlowestKbit = 1000;
constexpr std::int64_t kFastestKbit = 10'000'000;

// Builds the plan of one run.  `at_` is the time by which all that was added so far has ended.
class LinkPlan {
 public:
  LinkPlan(std::string_view name, std::uint64_t seed, sim::Profile profile)
      : key_(sim::KeyedRandom(seed).at("links")) {
    plan_.scenario = std::string(name);
    plan_.world.seed = seed;
    plan_.world.profile = profile;
    plan_.world.nodes = 4;
    plan_.world.broken_disks_max = 3;
    ClusterOptions& cluster = plan_.cluster;
    static_cast<NodeOptions&>(cluster) =
        NodeOptions::Setting::defaults(NodeOptions::Setting::Place::kConfiguration).as_deployed();
    cluster.elections = Elections::kByElector;
    cluster.comparisons = Comparisons::kOn;
    cluster.store = has("store", 50) ? StoreKind::kMemory : StoreKind::kLevelDb;
    cluster.usual_entry_bytes = 64;
    cluster.judges_links = 1;
    cluster.clients = {.on = 1, .requests_max = 8192, .queue_bytes_max = 64 << 20};
    cluster.clients.is_production = 1;
  }

  bool has(std::string_view name, std::int64_t percent) const {
    return sim::chance(key_.at(name).draw(), percent * 10'000);
  }

  template <typename T>
  T draw(std::string_view name, T from, T to) const {
    return sim::log_uniform(key_.at(name).draw(1), from, to);
  }

  void set_links(std::int64_t kbit, Duration round_trip) {
    sim::NetworkOptions& network = plan_.world.network;
    network.bandwidth_kbit = kbit;
    network.delay_base = round_trip / 2;
    network.delay_spread = round_trip / 100;
    network.in_order = 1;
    network.queue_frames = 1'000'000;
    // Linux's default buffer of 4 MiB holds about this much of a connection's bytes.
    network.send_buffer_bytes = has("default_buffers", 50) ? 3 << 20 : 0;
    // The queue holds the windows of a few connections, so that it drops nothing.
    network.queue_bytes =
        8 * static_cast<std::int64_t>(sim::Streams::tuned_to(network).window_bytes);
  }

  void add_kills(std::int64_t count) {
    plan_.cluster.steady_load = ms(50);
    for (std::int64_t i = 0; i < count; ++i) {
      const auto within = sim::uniform(key_.at("kill").draw(static_cast<std::uint64_t>(i)), 0, 200);
      kill(at_ + ms(within));
      at_ = at_ + ms(7000) + trip() * 20;
    }
  }

  // Adds more small entries at once than the largest window holds.
  void add_burst() {
    add(at_, OperationKind::kBurst, 8192);
    if (has("stall", 45)) {
      stall_disks(at_, trip() * 4 + ms(500));
    } else if (has("kill", 70)) {
      kill(at_ + trip() * draw<std::int64_t>("kill_after", 2, 7));
    }
    at_ = at_ + ms(8000) + trip() * 80;
  }

  // The disks of members 2 and 3 stall while member 1 coordinates.  Two large entries exceed their
  // limit on unwritten bytes, so these members drop the later entries.
  void add_overload() {
    plan_.cluster.preferred = 1;
    plan_.cluster.unwritten_bytes_max = 64 << 10;
    at_ = at_ + ms(8000);
    const Duration time = ms(sim::uniform(key_.at("overloaded").draw(), 500, 7000));
    stall_disks(at_, time, {2, 3});
    const Duration gap = draw("gap", ms(1), ms(100));
    const auto kib = static_cast<std::uint32_t>(draw<std::int64_t>("kib", 130, 400));
    for (std::int64_t i = draw<std::int64_t>("count", 3, 7); i > 0; --i)
      add(at_ + gap * i, OperationKind::kAppendLarge, kib);
    at_ = at_ + time + time_for(kib_) * 10 + ms(3000) + trip() * 70;
  }

  void add_transfers() {
    if (has("listener", 35)) add_listener();
    if (has("one_slow", 25)) plan_.world.network.bandwidth_node = draw<std::int64_t>("slow", 1, 3);
    if (has("larger", 15)) plan_.cluster.entry_bytes_max = 4 << 20;
    if (plan_.cluster.newcomers != 0 && has("through_listener", 60)) add_call_through_listener();
    if (has("readers", 35)) add_readers();
    if (has("sudden", trip() < ms(10) ? 60 : 10)) {
      // The bandwidth is unlimited at first, and a large entry makes the link's window grow.  So
      // that window is far too large when the limit suddenly begins.
      add(at_, OperationKind::kAppendLarge, largest_kib());
      at_ = at_ + ms(10) + trip() * 25;
      plan_.world.network.bandwidth_from = at_;
    }
    has("kill", 25) ? add_open_entry() : add_large_entries();
    if (has("backup", 25)) add_backup();
    if (has("wipe", 35)) add_wipe();
  }

  // The run ends with the operator's commands, which must succeed (cluster/last_commands.h).  They
  // cause elections and traffic that the judges of links do not expect.
  void add_commands() {
    plan_.cluster.judges_links = 0;
    // One of the commands fills the log with entries of the largest size, to test a limit of 1 MiB
    // on the log's size.  So that size is kept small.
    plan_.cluster.entry_bytes_max = 16 << 10;
    if (has("listener", 50)) add_listener();
    add(at_, OperationKind::kCall, 2);
    add(at_ + ms(1000), OperationKind::kRetain, 1);
    // A call is allowed to take as long as the run's first phase.  So that phase lasts 10 s, the
    // default of --deadline.
    at_ = ms(10'000);
  }

  RunPlan finish() {
    plan_.world.quorum = plan_.world.nodes / 2 + 1;
    plan_.world.length = at_;
    // The judge `truthful` knows nothing of bandwidth.
    plan_.cluster.clients.bound = at_ * 3;
    std::ranges::stable_sort(plan_.faults, {}, &sim::Fault::at);
    std::ranges::stable_sort(plan_.operations, {}, &Operation::at);
    return plan_;
  }

 private:
  Duration trip() const { return sim::round_trip_of(plan_.world.network); }

  Duration time_for(std::uint32_t kib) const {
    return sim::time_to_carry(plan_.world.network, std::uint64_t{kib} << 10);
  }

  std::uint32_t largest_kib() const {
    return static_cast<std::uint32_t>(plan_.cluster.entry_bytes_max >> 10);
  }

  void add(Duration at, OperationKind kind, std::uint32_t arg, NodeId node = NodeId{1}) {
    plan_.operations.push_back({.at = at, .node = node, .kind = kind, .arg = arg});
    if (kind == OperationKind::kAppendLarge || kind == OperationKind::kCallLarge) kib_ += arg;
  }

  void add_listener() {
    plan_.cluster.newcomers = 1;
    ++plan_.world.nodes;
  }

  void kill(Duration at) {
    plan_.faults.push_back({.kind = sim::FaultKind::kRestart,
                            .at = at,
                            .duration = ms(3000) + trip() * 10,
                            .target = sim::Role::kCoordinator});
  }

  // Unlike a kill, this ends no connection, so a transfer just stands still.
  void lose_power(Duration at) {
    plan_.faults.push_back({.kind = sim::FaultKind::kCrashLost,
                            .at = at,
                            .duration = ms(30'000),
                            .target = sim::Role::kCoordinator});
    at_ = at_ + ms(8000);
  }

  void stall_disks(Duration at,
                   Duration time,
                   std::initializer_list<std::uint8_t> members = {1, 2, 3}) {
    for (const std::uint8_t id : members) {
      plan_.faults.push_back(
          {.kind = sim::FaultKind::kDiskStall, .at = at, .duration = time, .target = NodeId{id}});
    }
  }

  // Adds up to four entries at once.  The first has the largest size, or nearly that.
  void add_large_entries() {
    const std::uint32_t before = kib_;
    const std::int64_t count = largest_kib() > 1024 ? 1 : draw<std::int64_t>("count", 1, 4);
    for (std::int64_t i = 0; i < count; ++i) {
      const sim::KeyedRandom one = key_.at("entry").at(static_cast<std::uint64_t>(i));
      const std::int64_t less =
          sim::chance(one.draw(0), 500'000) ? 0 : sim::below(one.draw(1), 500);
      const std::uint32_t kib = largest_kib() - static_cast<std::uint32_t>(less);
      if (sim::chance(one.draw(2), 500'000)) {
        const auto first = static_cast<unsigned>(sim::below(one.draw(3), plan_.world.nodes - 1));
        add(at_, OperationKind::kCallLarge, kib, sim::node_at(first));
      } else {
        add(at_, OperationKind::kAppendLarge, kib);
      }
    }
    if (has("power", 15)) lose_power(at_ + time_for(largest_kib()) / 2 + trip());
    at_ = at_ + time_for(kib_ - before) * (5 + readers_) + ms(3000) + trip() * 25;
  }

  void add_call_through_listener() {
    constexpr std::uint32_t kKib = 512;
    add(at_, OperationKind::kCallLarge, kKib, NodeId{4});
    at_ = at_ + time_for(kKib) * 5 + ms(3000) + trip() * 25;
  }

  // The first reader polls, and the second waits at its machine.  They start at the log's end.
  void add_readers() {
    readers_ = has("two_readers", 50) ? 2 : 1;
    add(at_, OperationKind::kTail, readers_);
    at_ = at_ + ms(2000) + trip() * 40;
  }

  void add_backup() {
    add(at_, OperationKind::kBackup, 0);
    at_ = at_ + time_for(kib_) * 3 / 2 + ms(3000) + trip() * 90;
  }

  // The coordinator is killed when a large entry has arrived at the others, but no disk has written
  // it.  So the next election must decide that entry.
  void add_open_entry() {
    const Duration arrival = time_for(largest_kib()) * 5 / 4 + trip() * 12 + ms(200);
    add(at_, OperationKind::kAppendLarge, largest_kib());
    stall_disks(at_ + ms(1), arrival);
    kill(at_ + arrival);
    at_ = at_ + arrival + time_for(largest_kib()) * (6 + readers_) + ms(8000) + trip() * 50;
  }

  void add_wipe() {
    const auto member = static_cast<unsigned>(sim::below(key_.at("wiped").draw(), 3));
    plan_.faults.push_back({.kind = sim::FaultKind::kWipe,
                            .at = at_,
                            .duration = ms(500),
                            .target = sim::node_at(member)});
    at_ = at_ + time_for(kib_) * 3 + ms(8000) + trip() * 40;
  }

  const sim::KeyedRandom key_;
  RunPlan plan_;
  Duration at_ = kElectedBy;
  // The size of all large entries so far.
  std::uint32_t kib_ = 0;
  std::uint32_t readers_ = 0;
};

}  // namespace

RunPlan draw_slow_links(std::uint64_t seed, sim::Profile profile) {
  LinkPlan plan("slow_links", seed, profile);
  const Duration distant = plan.draw("trip", ms(30), ms(300));
  const Duration any = plan.has("near", 40) ? plan.draw("trip", ms(1) / 10, ms(30)) : distant;
  if (plan.has("transfers", 55)) {
    const std::int64_t most = plan.has("slowest", 60) ? 4 * kSlowestKbit : kFastestKbit;
    plan.set_links(plan.draw("kbit", kSlowestKbit, most), any);
    plan.add_transfers();
  } else if (plan.has("burst", 35)) {
    plan.set_links(plan.draw("kbit", 100 * kSlowestKbit, kFastestKbit), distant);
    plan.add_burst();
  } else if (plan.has("overload", 25)) {
    plan.set_links(plan.draw("kbit", 20 * kSlowestKbit, kFastestKbit), any);
    plan.add_overload();
  } else {
    plan.set_links(plan.draw("kbit", kSlowestKbit, kFastestKbit), any);
    plan.add_kills(3);
  }
  return plan.finish();
}

RunPlan draw_distant_failover(std::uint64_t seed, sim::Profile profile) {
  LinkPlan plan("distant_failover", seed, profile);
  plan.set_links(1000 * kSlowestKbit, ms(100));
  plan.add_kills(5);
  return plan.finish();
}

RunPlan draw_distant_commands(std::uint64_t seed, sim::Profile profile) {
  LinkPlan plan("distant_commands", seed, profile);
  plan.set_links(100 * kSlowestKbit, plan.draw("trip", ms(50), ms(300)));
  plan.add_commands();
  return plan.finish();
}

}  // namespace holdfast::scenarios

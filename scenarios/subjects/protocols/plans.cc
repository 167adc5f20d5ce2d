#include "scenarios/subjects/protocols/plans.h"

#include <algorithm>
#include <type_traits>

#include "sim/plan/keyed_random.h"
#include "sim/plan/knobs.h"
#include "sim/plan/schedule.h"

namespace holdfast::testing::user {
namespace {

// The random durations of a run (sim/plan) are tuned for a protocol with this timeout.  scaled()
// stretches them in proportion to the actual protocol's timeout.
constexpr Duration kUnscaledTimeout = Duration::milliseconds(100);
// A gap inside a fault lasts at most this number of timeouts.
constexpr std::int64_t kGapTimeouts = 150;

std::int64_t scaled(const Protocol& protocol, std::int64_t ns) {
  return static_cast<std::int64_t>(static_cast<__int128>(ns) * timeout_of(protocol).ns() /
                                   kUnscaledTimeout.ns());
}

bool is_left_out(const Protocol& protocol, sim::FaultKind kind) {
  if (kind == sim::FaultKind::kDuplicate && protocol.links == LinkKind::kOrdered) return true;
  return std::ranges::count(protocol.without, kind) > 0;
}

// Fits a drawn fault to the protocol's roles and timeout.  Returns false if it must be left out.
bool adapt_fault(const Protocol& protocol, sim::Fault& fault) {
  if (is_left_out(protocol, fault.kind)) return false;
  if (auto* role = std::get_if<sim::Role>(&fault.target)) {
    if (protocol.roles.empty()) return false;
    *role = static_cast<sim::Role>(static_cast<std::size_t>(*role) % protocol.roles.size());
  }
  if (const sim::FaultInfo& kind = info(fault.kind); kind.arg == sim::ArgMeaning::kTime)
    fault.arg = std::clamp(scaled(protocol, fault.arg), kind.arg_min, kind.arg_max);
  return true;
}

std::vector<scenarios::Operation> draw_workload(const Protocol& protocol,
                                                const sim::WorldOptions& world) {
  const sim::KeyedRandom random = sim::KeyedRandom(world.seed).at("requests");
  const std::vector<ProtocolRequest> kinds = operations_of(protocol);
  std::vector<scenarios::Operation> operations;
  const std::int64_t count = sim::log_uniform(random.draw(), 10, protocol.calls_max);
  for (std::int64_t i = 0; i < count; ++i) {
    const sim::KeyedRandom key = random.at(static_cast<std::uint64_t>(i));
    const std::size_t kind = sim::below(key.draw(0), kinds.size());
    const std::vector<NodeId> nodes = nodes_of(protocol, kinds[kind].nodes);
    scenarios::Operation operation{.at = sim::uniform(key.draw(1), Duration(), world.length),
                                   .node = nodes[sim::below(key.draw(2), nodes.size())],
                                   .kind = scenarios::OperationKind::kAsk,
                                   .call = kinds[kind].name};
    if (kind >= protocol.requests.size()) {
      operation.key = protocol.keys[sim::below(key.draw(3), protocol.keys.size())];
      operation.arg = static_cast<std::uint32_t>(sim::uniform(key.draw(4), 1, 9999));
      // 30% of the calls are moved to just after the previous operation, because calls that are
      // spread evenly over the run would rarely overlap.
      if (i > 0 && sim::chance(key.draw(5), 300'000)) {
        const Duration gap =
            sim::log_uniform(key.draw(6), Duration::microseconds(1), timeout_of(protocol));
        operation.at = std::min(operations.back().at + gap, world.length);
      }
    }
    operations.push_back(std::move(operation));
  }
  std::ranges::stable_sort(operations, {}, &scenarios::Operation::at);
  return operations;
}

}  // namespace

Duration timeout_of(const Protocol& protocol) {
  return protocol.timeout.value_or(kUnscaledTimeout);
}

Duration settle_of(const Protocol& protocol) {
  if (protocol.settle != Protocol().settle) return protocol.settle;
  return std::max(protocol.settle, timeout_of(protocol) * 100);
}

std::vector<NodeId> nodes_of(const Protocol& protocol, const std::vector<int>& listed) {
  std::vector<NodeId> all;
  for (const int id : listed)
    all.push_back({static_cast<std::uint8_t>(id)});
  for (int id = 1; listed.empty() && id <= protocol.nodes; ++id)
    all.push_back({static_cast<std::uint8_t>(id)});
  return all;
}

std::vector<ProtocolRequest> operations_of(const Protocol& protocol) {
  std::vector<ProtocolRequest> all = protocol.requests;
  for (const ProtocolCall& call : protocol.calls)
    all.push_back({call.name, call.nodes, call.explored});
  return all;
}

scenarios::RunPlan draw_plan(const Protocol& protocol, std::uint64_t seed) {
  scenarios::RunPlan plan;
  plan.scenario = protocol.name;
  sim::WorldOptions& world = plan.world;
  world = sim::draw_world_options(seed, sim::Profile::kDefault, protocol.nodes);
  const sim::ClockOptions clock = std::exchange(world.clock, {});
  sim::visit_knobs(world, [&]<typename Field>(const sim::Knob&, Field& field) {
    if constexpr (std::is_same_v<Field, Duration>)
      field = Duration::nanoseconds(scaled(protocol, field.ns()));
  });
  world.clock = clock;
  // These network and disk delays still apply after the faults have ended.  They are shortened, so
  // that a few round trips fit into one of the protocol's timeouts.
  for (Duration* delay : {&world.network.delay_base,
                          &world.network.delay_spread,
                          &world.disk.commit.base,
                          &world.disk.commit.spread,
                          &world.disk.bulk.base,
                          &world.disk.bulk.spread}) {
    if (protocol.timeout || !protocol.calls.empty()) *delay = *delay / 4;
  }
  // The quorum sizes of a user's protocol are unknown.  So the number of nodes that may be down at
  // once keeps its default, and the disks of all nodes may fail.
  world.down_max = sim::WorldOptions().down_max;
  world.broken_disks_max = protocol.nodes;
  if (protocol.roles.empty()) world.schedule.role_ppm = 0;
  if (protocol.wipes == 0) world.schedule.wipes_every = Duration();
  if (is_left_out(protocol, sim::FaultKind::kCorrupt)) world.network.corrupt_ppm = 0;
  if (is_left_out(protocol, sim::FaultKind::kDuplicate)) world.network.duplicate_ppm = 0;
  if (is_left_out(protocol, sim::FaultKind::kLoss)) world.network.loss_ppm = 0;
  draw_items(protocol, plan);
  return plan;
}

void draw_items(const Protocol& protocol, scenarios::RunPlan& plan) {
  plan.faults.clear();
  for (sim::Fault& fault : sim::draw_faults(plan.world))
    if (adapt_fault(protocol, fault)) plan.faults.push_back(fault);
  plan.operations = draw_workload(protocol, plan.world);
}

scenarios::Leeway leeway_of(const Protocol& protocol) {
  return {.nodes = protocol.nodes,
          .gap_max = timeout_of(protocol) * kGapTimeouts,
          .admits = [&protocol](sim::Fault& fault) {
            if (info(fault.kind).fault_class == sim::FaultClass::kBeyond) return false;
            if (fault.kind == sim::FaultKind::kWipe && protocol.wipes == 0) return false;
            return adapt_fault(protocol, fault);
          }};
}

sim::WorldOptions world_of(const Protocol& protocol, const scenarios::RunPlan& plan) {
  sim::WorldOptions world = plan.world;
  if (protocol.links == LinkKind::kDatagrams) return world;
  world.network.in_order = 1;
  world.network.duplicate_ppm = 0;
  world.network.release_shuffled = 0;
  // A link that a fault has stalled delivers its held messages at once when the fault ends.
  // Otherwise later messages could overtake them.
  world.network.release_spread = Duration();
  return world;
}

}  // namespace holdfast::testing::user

#include "scenarios/catalog/damage.h"

#include <algorithm>
#include <array>

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {
namespace {

constexpr std::int64_t kDamagePpm = 150'000;
// A scrub finds the damage within this time.
constexpr Duration kTimeToFind = ms(1500);

sim::Fault draw_damage_at(Duration at, sim::Target target, const sim::KeyedRandom& key) {
  using enum sim::FaultKind;
  constexpr std::array kKinds{kBitFlip, kBitFlip, kBitFlip, kOverwrite, kCutFile, kBadSector};
  const sim::FaultKind kind = kKinds.at(sim::below(key.draw(0), kKinds.size()));
  return {.kind = kind,
          .at = at,
          .duration =
              kind == kBadSector ? sim::log_uniform(key.draw(1), ms(100), ms(5000)) : Duration(),
          .target = target,
          .group = {.key = key.draw(2)}};
}

sim::Target draw_damaged(int members, const sim::KeyedRandom& key) {
  using enum sim::Role;
  constexpr std::array kRoles{kCoordinator, kCatchingUp, kVoting, kRecovering};
  if (sim::chance(key.draw(3), 400'000)) return kRoles.at(sim::below(key.draw(4), kRoles.size()));
  return sim::node_at(
      static_cast<unsigned>(sim::below(key.draw(4), static_cast<std::uint64_t>(members))));
}

// Damages the files of several members at once.  Each of them restarts first, which moves its
// entries into LevelDB's table files.  Other crashes and disk faults around that time are removed,
// because a damaged member that crashes loses its state, and mostly the quorum would be lost too.
//
// One member may be spared, and is then often cut off.  The others cannot fetch their lost
// positions from it, so those are still lost during elections, rescues and further damage.
void add_damage_at_several(RunPlan& plan, const sim::KeyedRandom& key) {
  using enum sim::FaultKind;
  const Duration length = plan.world.length;
  const Duration at = sim::uniform(key.draw(5), length / 4, length / 2);
  std::erase_if(plan.faults, [&](const sim::Fault& fault) {
    using enum sim::FaultClass;
    const sim::FaultClass group = info(fault.kind).fault_class;
    const bool stops = group == kCrashes || group == kWipes || group == kDisks;
    return stops && fault.at + fault.duration >= at && fault.at <= at + kTimeToFind * 2;
  });
  const auto members = static_cast<unsigned>(std::min(members_in(plan.world, plan.cluster), 5));
  const auto spared = sim::below(key.draw(6), members + 1);
  for (unsigned i = 0; i < members; ++i) {
    const NodeId id = sim::node_at(i);
    const sim::KeyedRandom own = key.at(i);
    if (i == spared) {
      if (sim::chance(own.draw(7), 600'000))
        plan.faults.push_back(
            {.kind = kIsolate, .at = at, .duration = kTimeToFind * 2, .target = id});
      continue;
    }
    plan.faults.push_back(
        {.kind = kRestart, .at = at - at / 16 * (i + 1), .duration = ms(1), .target = id});
    for (const Duration later : {sim::uniform(own.draw(7), Duration(), ms(200)), kTimeToFind}) {
      if (at + later >= length) break;
      plan.faults.push_back(draw_damage_at(at + later, id, own.at(plan.faults.size())));
      plan.faults.back().arg = 1;
    }
  }
}

}  // namespace

bool swarm_has_damage(std::uint64_t seed, sim::Profile profile) {
  return profile == sim::Profile::kDefault &&
         sim::chance(sim::KeyedRandom(seed).at("has damage").draw(), kDamagePpm);
}

void add_damage(RunPlan& plan) {
  ClusterOptions& cluster = plan.cluster;
  const int members = members_in(plan.world, cluster);
  if (cluster.store != StoreKind::kLevelDb || cluster.directory_sync == 0 ||
      cluster.clients.is_production != 0 || cluster.mesos_compat != MesosCompat() ||
      members - cluster.newcomers < 3 || plan.world.length < ms(10)) {
    return;
  }
  const sim::KeyedRandom key = sim::KeyedRandom(plan.world.seed).at("damage");
  cluster.repairs = 1;
  cluster.scrub_interval = sim::log_uniform(key.draw(0), ms(100), ms(1000));
  cluster.scrub_bytes = static_cast<std::size_t>(sim::log_uniform(key.draw(1), 1 << 20, 32 << 20));
  const Duration length = plan.world.length;
  for (std::int64_t n = sim::log_uniform(key.draw(3), 1, 8); n > 0; --n) {
    const sim::KeyedRandom own = key.at("one").at(static_cast<std::uint64_t>(n));
    const Duration at = sim::uniform(own.draw(5), length / 10, length - ms(1));
    const sim::Target target = draw_damaged(members, own);
    plan.faults.push_back(draw_damage_at(at, target, own));
    // The same target is often damaged again soon, so that some damage strikes during a repair.
    const Duration again = at + sim::log_uniform(own.draw(6), ms(50), kTimeToFind);
    if (again < length && sim::chance(own.draw(7), 500'000))
      plan.faults.push_back(draw_damage_at(again, target, own.at("again")));
  }
  if (sim::chance(key.draw(4), 400'000)) add_damage_at_several(plan, key.at("several"));
  std::ranges::stable_sort(plan.faults, {}, &sim::Fault::at);
}

}  // namespace holdfast::scenarios

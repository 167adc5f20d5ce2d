#include "scenarios/plan/transform.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"

namespace holdfast::scenarios {
namespace {

constexpr std::int64_t kMoreFaultsPpm = 300'000;
constexpr std::int64_t kExchangePpm = 250'000;
constexpr std::int64_t kGapPpm = 100'000;

// Kinds of faults that can stand in for each other, and the setting that gives their rate.
struct Family {
  std::string_view rate;
  sim::FaultClass fault_class;
  bool is_damage = false;
};

// Phases are left out, because they are a style of the whole run and drive its workload.
constexpr Family kFamilies[] = {{"schedule.cuts_every", sim::FaultClass::kCuts},
                                {"schedule.freezes_every", sim::FaultClass::kFreezes},
                                {"schedule.clogs_every", sim::FaultClass::kClogs},
                                {"schedule.bursts_every", sim::FaultClass::kBursts},
                                {"schedule.crashes_every", sim::FaultClass::kCrashes},
                                {"schedule.pauses_every", sim::FaultClass::kPauses},
                                {"schedule.clocks_every", sim::FaultClass::kClocks},
                                {"schedule.disks_every", sim::FaultClass::kDisks},
                                {"schedule.wipes_every", sim::FaultClass::kWipes},
                                {"schedule.copies_every", sim::FaultClass::kBeyond},
                                {"schedule.beyond_every", sim::FaultClass::kBeyond, true}};

bool belongs_to(const Family& family, sim::FaultKind kind) {
  return info(kind).fault_class == family.fault_class && is_damage(kind) == family.is_damage;
}

std::vector<sim::FaultKind> kinds_in(const Family& family) {
  std::vector<sim::FaultKind> kinds;
  for (const sim::FaultInfo& each : sim::kFaultCatalogue)
    if (belongs_to(family, each.kind)) kinds.push_back(each.kind);
  return kinds;
}

class Transformation {
 public:
  Transformation(RunPlan& plan, const Leeway& leeway, const std::set<std::string>& fixed)
      : plan_(plan),
        leeway_(leeway),
        fixed_(fixed),
        world_(plan.world) {
    world_.nodes = leeway.nodes;
    // A plan that lists its faults by hand has no lengths of faults that fit its own length.
    if (fixed.contains("schedule.fault_length_min") || fixed.contains("schedule.fault_length_max"))
      return;
    world_.schedule.fault_length_min = std::max(world_.length / 100, Duration::nanoseconds(1));
    world_.schedule.fault_length_max = world_.length;
  }

  void exchange_faults(const sim::KeyedRandom& key) {
    if (plan_.faults.empty()) return;
    for (auto left = sim::below(key.draw(), 3) + 1; left > 0; --left) {
      const sim::KeyedRandom one = key.at(left);
      exchange(plan_.faults[sim::below(one.draw(0), plan_.faults.size())], one);
    }
  }

  void add_faults(const sim::KeyedRandom& key) {
    for (auto left = sim::below(key.draw(), 6) + 1; left > 0; --left) {
      const sim::KeyedRandom one = key.at(left);
      const Family& family = kFamilies[sim::below(one.draw(0), std::size(kFamilies))];
      if (fixed_.contains(std::string(family.rate))) continue;
      const Duration at =
          sim::uniform(one.draw(1), Duration(), world_.length - Duration::nanoseconds(1));
      sim::Fault fault = draw_one_of(kinds_in(family), at, one);
      if (leeway_.admits(fault)) plan_.faults.push_back(fault);
    }
    std::ranges::stable_sort(plan_.faults, {}, &sim::Fault::at);
  }

  void insert_gap(const sim::KeyedRandom& key) {
    if (leeway_.gap_max == Duration() || fixed_.contains("length") ||
        fixed_.contains("schedule.fault_length_max"))
      return;
    std::vector<const sim::Fault*> lasting;
    for (const sim::Fault& fault : plan_.faults)
      if (fault.duration != Duration() && fault.at < world_.length) lasting.push_back(&fault);
    if (lasting.empty()) return;
    const sim::Fault& around = *lasting[sim::below(key.draw(0), lasting.size())];
    const Duration end = std::min(around.at + around.duration, world_.length);
    postpone_after(sim::uniform(key.draw(1), around.at, end - Duration::nanoseconds(1)),
                   sim::uniform(key.draw(2), leeway_.gap_max / 2, leeway_.gap_max));
  }

 private:
  sim::Fault draw_one_of(const std::vector<sim::FaultKind>& kinds,
                         Duration at,
                         const sim::KeyedRandom& key) const {
    const sim::FaultKind kind = kinds[sim::below(key.at("kind").draw(), kinds.size())];
    return sim::draw_fault(world_, kind, at, key.at("fault"));
  }

  // The new fault keeps the time, the length and the target of the old one, as far as it has them.
  void exchange(sim::Fault& old, const sim::KeyedRandom& key) const {
    const Family* const family = std::ranges::find_if(
        kFamilies, [&](const Family& each) { return belongs_to(each, old.kind); });
    if (family == std::end(kFamilies)) return;
    std::vector<sim::FaultKind> others = kinds_in(*family);
    std::erase(others, old.kind);
    if (others.empty()) return;
    sim::Fault fault = draw_one_of(others, old.at, key);
    if (info(fault.kind).lasts && info(old.kind).lasts) fault.duration = old.duration;
    if (info(fault.kind).targeted && info(old.kind).targeted) fault.target = old.target;
    if (leeway_.admits(fault)) old = fault;
  }

  // Everything that the plan has after `moment` happens later by `gap`.
  void postpone_after(Duration moment, Duration gap) {
    const auto postpone = [&](Duration& at) {
      if (at > moment) at = at + gap;
    };
    for (sim::Fault& fault : plan_.faults) {
      Duration end = fault.at + fault.duration;
      postpone(fault.at);
      postpone(end);
      fault.duration = end - fault.at;
    }
    for (Operation& operation : plan_.operations)
      postpone(operation.at);
    if (!fixed_.contains("copies.stand_in_at")) postpone(plan_.cluster.stand_in_at);
    if (!fixed_.contains("service.clocks_wrong_from"))
      postpone(plan_.cluster.clients.clocks_wrong_from);
    postpone(plan_.world.length);
  }

  RunPlan& plan_;
  const Leeway& leeway_;
  const std::set<std::string>& fixed_;
  // New faults are drawn with these settings.  Its `length` is that of the plan without a gap.
  sim::WorldOptions world_;
};

}  // namespace

void transform(RunPlan& plan,
               const Leeway& leeway,
               Transforms which,
               const std::set<std::string>& fixed) {
  if (which == Transforms::kNone) return;
  const sim::KeyedRandom key = sim::KeyedRandom(plan.world.seed).at("transform");
  const auto applies = [&](std::string_view name, std::int64_t ppm) {
    return which == Transforms::kAll || sim::chance(key.at("share").at(name).draw(), ppm);
  };
  const std::vector<sim::Fault> drawn = plan.faults;
  Transformation transformation(plan, leeway, fixed);
  if (applies("exchange", kExchangePpm)) transformation.exchange_faults(key.at("exchange"));
  if (applies("more", kMoreFaultsPpm)) transformation.add_faults(key.at("more"));
  if (applies("gap", kGapPpm)) transformation.insert_gap(key.at("gap"));
  // A script's lower limit on events suits only its own faults.  After a gap, for example, a link
  // can release thousands of frames.
  if (plan.faults != drawn)
    plan.liveness_events_max = std::max(plan.liveness_events_max, RunPlan().liveness_events_max);
}

}  // namespace holdfast::scenarios

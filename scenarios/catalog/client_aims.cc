#include "scenarios/catalog/client_aims.h"

#include <algorithm>
#include <array>

#include "scenarios/catalog/shares.h"

namespace holdfast::scenarios {
namespace {

// The member that is away during a move, or whose disk stalls while the roles change.
constexpr NodeId kBehind{3};

}  // namespace

Aim aim_of(const sim::KeyedRandom& run) {
  using enum Aim;
  // An aim that has several variants is listed twice, so that it is drawn twice as often.
  constexpr std::array kAims{kMinority,
                             kMinority,
                             kRivalCopies,
                             kLowDisks,
                             kRush,
                             kDeposition,
                             kDeposition,
                             kOutage,
                             kOutage,
                             kSlowReads,
                             kHiddenClocks,
                             kSilentMove,
                             kOldRoles,
                             kForgottenKeys};
  constexpr std::array kScripts{
      kRefusedEntry, kDroppedEntry, kUnheardList, kNoRoles, kLoweredLimit, kLostEntries};
  if (const sim::KeyedRandom script = run.at("timetable"); sim::chance(script.draw(0), 150'000))
    return kScripts.at(sim::below(script.draw(1), kScripts.size()));
  const sim::KeyedRandom key = run.at("aim");
  return sim::chance(key.draw(0), 500'000) ? kAims.at(sim::below(key.draw(1), kAims.size()))
                                           : kNone;
}

bool meets(const sim::KeyedRandom& run, Aim aim, std::int64_t percent) {
  if (aim_of(run) != Aim::kNone) return aim_of(run) == aim;
  return sim::chance(run.at("situation").draw(static_cast<std::uint64_t>(aim)), percent * 10'000);
}

void adapt_to_aim(ClusterOptions& options, Aim aim) {
  if (aim == Aim::kRivalCopies) options.copies_run = 1;
  if (aim != Aim::kForgottenKeys) return;
  options.clients.forgets_keys = 0;
  options.clients.even_key_positions = 1;
}

void add_faults_of_aim(std::vector<sim::Fault>& faults, const RunPlan& plan, Aim aim) {
  if (aim != Aim::kSilentMove && aim != Aim::kOldRoles) return;
  faults.push_back(
      {.kind = aim == Aim::kOldRoles ? sim::FaultKind::kDiskStall : sim::FaultKind::kCrashLost,
       .at = plan.world.length / 8,
       .duration = plan.world.length * 7 / 8,
       .target = kBehind});
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

void add_operations_of_aim(std::vector<Operation>& operations,
                           const RunPlan& plan,
                           const sim::KeyedRandom& run) {
  using enum OperationKind;
  const Duration at = plan.world.length / 7;
  const Aim aim = aim_of(run);
  if (aim == Aim::kSilentMove) {
    std::erase_if(operations, [](const Operation& each) { return each.kind == kMemberMove; });
    operations.push_back({.at = at, .node = NodeId{1}, .kind = kRenumber, .arg = 2});
  } else if (aim == Aim::kOldRoles) {
    constexpr Share kRefused[] = {{kBadRequest, 100, 200, 1000}};
    operations.push_back({.at = at, .node = NodeId{1}, .kind = kRevoke});
    add_shares(operations, kRefused, plan, run.at("old roles"));
  } else if (aim == Aim::kForgottenKeys) {
    constexpr Share kRepeats[] = {{kCallAgain, 100, 40, 8}, {kHandOver, 100, 8, 1}};
    add_shares(operations, kRepeats, plan, run.at("forgotten keys"));
  }
}

}  // namespace holdfast::scenarios

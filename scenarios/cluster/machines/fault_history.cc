#include "scenarios/cluster/machines/fault_history.h"

#include <algorithm>
#include <utility>

namespace holdfast::scenarios {
namespace {

bool reaches_into(std::optional<Instant> until, Instant now, Duration span) {
  return until && (*until >= now || now - *until <= span);
}

}  // namespace

void FaultHistory::on_fault(const sim::FaultNote& note) {
  using enum sim::FaultClass;
  const sim::FaultKind kind = note.fault.kind;
  const sim::FaultClass group = info(kind).fault_class;
  // Crashes are not recorded here.  on_life() records them when the machine really goes down.
  const bool is_crash = group == kCrashes || group == kWipes || group == kBeyond ||
                        kind == sim::FaultKind::kStaleCopy;
  if (note.moment != sim::FaultMoment::kBegan || is_crash) return;
  // A fault of the kind kBridge splits the other machines into two sides that both reach
  // `note.node`, but not each other.  So it is recorded for all machines, which the id 0 means.
  add(kind == sim::FaultKind::kBridge ? NodeId{} : note.node, note.at + note.fault.duration);
}

void FaultHistory::on_life(const sim::LifeNote& note) {
  using enum sim::LifeMoment;
  if (note.moment == kBooted && note.life == 1) return;
  const bool runs = note.moment == kBooted || note.moment == kResumed;
  machines_[sim::index_of(note.node)].down_until = runs ? note.at : Instant::never();
}

// World::heal() cancels the planned end of every fault, and repairs only the machines in `healed`
// and the links between them.  So the current faults end at `at` if all machines are healed, and
// otherwise count as lasting forever.
void FaultHistory::on_heal(Instant at, sim::NodeSet healed) {
  const bool are_all_healed = std::cmp_equal(healed.size(), machines_.size());
  for (Machine& machine : machines_)
    if (machine.fault_until >= at) machine.fault_until = are_all_healed ? at : Instant::never();
}

void FaultHistory::add(NodeId machine, Instant until) {
  for (unsigned i = 0; i < machines_.size(); ++i) {
    std::optional<Instant>& known = machines_[i].fault_until;
    if (machine == NodeId{} || machine == sim::node_at(i))
      known = std::max(known, std::optional(until));
  }
}

bool FaultHistory::had_fault(NodeId machine, Instant now, Duration span) const {
  return reaches_into(machines_[sim::index_of(machine)].fault_until, now, span);
}

bool FaultHistory::had_fault_or_crash(NodeId machine, Instant now, Duration span) const {
  return had_fault(machine, now, span) ||
         reaches_into(machines_[sim::index_of(machine)].down_until, now, span);
}

}  // namespace holdfast::scenarios

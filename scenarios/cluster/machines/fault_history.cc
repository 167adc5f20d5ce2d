#include "scenarios/cluster/machines/fault_history.h"

#include <algorithm>
#include <array>
#include <utility>

namespace holdfast::scenarios {
namespace {

bool reaches_into(std::optional<Instant> until, Instant now, Duration span) {
  return until && (*until >= now || now - *until <= span);
}

// Returns true for the faults that make something slow or unreliable, without cutting it off.
bool degrades(sim::FaultKind kind) {
  using enum sim::FaultKind;
  constexpr std::array kKinds{kClog,
                              kLoss,
                              kCorrupt,
                              kSlow,
                              kDrift,
                              kDiskSlow,
                              kOpenError,
                              kReadError,
                              kWriteError,
                              kSyncError,
                              kDirectoryError,
                              kBadSector};
  return std::ranges::count(kKinds, kind) != 0;
}

}  // namespace

// Returns the longest time by which a fault that begins at `now` delays a frame or a step.
Duration FaultHistory::note_delay(const sim::Fault& fault, Instant now) {
  if (fault.kind == sim::FaultKind::kSlow) return Duration::nanoseconds(fault.arg);
  // A job that has begun on a slow disk keeps its duration when the fault ends.
  if (fault.kind == sim::FaultKind::kDiskSlow) return disk_job_ * fault.arg;
  if (fault.kind != sim::FaultKind::kClog) return {};
  if (now > clogs_.until) clogs_ = {now, now, 0};
  clogs_.until = std::max(clogs_.until, now + fault.duration);
  clogs_.percent = std::max(clogs_.percent, fault.arg);
  return (clogs_.until - clogs_.since) / 100 * clogs_.percent;
}

template <typename Change>
void FaultHistory::update(NodeId machine, Change change) {
  for (unsigned i = 0; i < machines_.size(); ++i)
    if (machine == NodeId{} || machine == sim::node_at(i)) change(machines_[i]);
}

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
  const Instant until = note.at + note.fault.duration;
  const Duration delay = note_delay(note.fault, note.at);
  const Instant delays_until = (kind == sim::FaultKind::kClog ? clogs_.until : until) + delay;
  update(kind == sim::FaultKind::kBridge ? NodeId{} : note.node, [&](Machine& machine) {
    machine.fault_until = std::max(machine.fault_until, std::optional(until));
    if (kind == sim::FaultKind::kDiskFull || kind == sim::FaultKind::kDiskStall)
      machine.stuck_until = std::max(machine.stuck_until, until);
    if (!degrades(kind)) return;
    machine.longest_delay = std::max(machine.longest_delay, delay);
    machine.degraded_until = std::max(machine.degraded_until, delays_until);
  });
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
  // A clog holds its frames back in proportion to the time that it has really lasted.
  if (clogs_.until >= at) {
    clogs_.until = are_all_healed ? at : Instant::never();
    const Duration delay = (at - clogs_.since) / 100 * clogs_.percent;
    for (Machine& machine : machines_)
      machine.longest_delay = std::max(machine.longest_delay, delay);
  }
  // A degraded link may lead to any machine that is not healed.
  const bool has_degraded = !degraded(at).empty();
  for (unsigned i = 0; i < machines_.size(); ++i) {
    Machine& machine = machines_[i];
    if (healed.contains(sim::node_at(i))) {
      machine.degraded_until = std::min(machine.degraded_until, at + machine.longest_delay);
      machine.stuck_until = Instant();
    } else {
      if (has_degraded) machine.degraded_until = Instant::never();
      if (machine.stuck_until >= at) machine.stuck_until = Instant::never();
    }
  }
  healed_ = healed;
}

void FaultHistory::add(NodeId machine, Instant until) {
  update(machine, [&](Machine& each) {
    each.fault_until = std::max(each.fault_until, std::optional(until));
    each.unhealable_until = std::max(each.unhealable_until, until);
  });
}

sim::NodeSet FaultHistory::degraded(Instant now) const {
  sim::NodeSet found;
  for (unsigned i = 0; i < machines_.size(); ++i) {
    if (now < std::max(machines_[i].degraded_until, machines_[i].unhealable_until))
      found = found | sim::NodeSet::of(sim::node_at(i));
  }
  return found;
}

sim::NodeSet FaultHistory::with_stuck_disk(Instant now) const {
  sim::NodeSet found;
  for (unsigned i = 0; i < machines_.size(); ++i)
    if (now < machines_[i].stuck_until) found = found | sim::NodeSet::of(sim::node_at(i));
  return found;
}

bool FaultHistory::had_fault(NodeId machine, Instant now, Duration span) const {
  return reaches_into(machines_[sim::index_of(machine)].fault_until, now, span);
}

bool FaultHistory::had_fault_or_crash(NodeId machine, Instant now, Duration span) const {
  return had_fault(machine, now, span) ||
         reaches_into(machines_[sim::index_of(machine)].down_until, now, span);
}

}  // namespace holdfast::scenarios

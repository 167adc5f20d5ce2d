#include "scenarios/cluster/machines/copy_watch.h"

#include <algorithm>

#include "protocol/model/events.h"

#include "properties/rules/copies.h"
#include "properties/safety/voting.h"

namespace holdfast::scenarios {
namespace {

constexpr const char* kUnnoticedCopy =
    "a member restarted from an old disk copy, and no reachable member could detect it";

}  // namespace

void CopyWatch::take(NodeId id, std::uint64_t copy) {
  Machines& machines = context_.machines;
  copies_.take(copy, machines.node(id), machines.image(id), machines.durable(id).metadata());
}

bool CopyWatch::would_be_noticed(NodeId id, std::uint64_t copy) const {
  return context_.options.witness_deadline != Duration() &&
         copies_.would_be_noticed(id, copy, open_members(id));
}

void CopyWatch::put_back(NodeId id, std::uint64_t copy) {
  copies_.put_back(id, copy, open_members(id), context_.machines.image(id));
  watched_[sim::index_of(id)].had_copy = watched_[sim::index_of(id)].is_copy_new = true;
  // Only the default profile promises that the members detect a copy.
  if (!context_.has_default_profile()) copies_.clear(id);
}

std::vector<OlderCopies::Other> CopyWatch::open_members(std::optional<NodeId> linked_to) const {
  Machines& machines = context_.machines;
  std::vector<OlderCopies::Other> found;
  for (const NodeId id : machines.members()) {
    const Node* const member = machines.node(id);
    if (member == nullptr || !member->is_open() || id == linked_to) continue;
    if (linked_to && (context_.world.paused(id) || !context_.world.linked(id, *linked_to)))
      continue;
    found.push_back({member, machines.life(id), machines.durable(id).metadata()});
  }
  return found;
}

std::uint64_t CopyWatch::frames_harmed() const {
  const sim::NetworkCounters network = context_.world.counters().network;
  return network.lost + network.corrupted + network.overflowed + network.tails;
}

void CopyWatch::on_boot(NodeId id) {
  Watched& own = watched_[sim::index_of(id)];
  own.booted_at = context_.world.now();
  own.frames_harmed_at_boot = frames_harmed();
}

void CopyWatch::on_ready(NodeId id) {
  watched_[sim::index_of(id)].is_copy_new = false;
  if (!is_suspect(id)) return;
  HOLDFAST_CHECK(had_copy(id), id);
  if (context_.machines.node(id)->image().metadata().status != Status::kVoting)
    return copies_.clear(id);
  if (copies_.is_excused(id, open_members())) context_.excuse.give(kUnnoticedCopy);
}

void CopyWatch::on_witness_missing(NodeId id) {
  if (context_.machines.node(id) == nullptr) return;
  const Watched& own = watched_[sim::index_of(id)];
  const Instant now = context_.world.now();
  const sim::NetworkOptions& network = context_.world.options().network;
  properties::WitnessWait wait{
      .waited = now - own.booted_at,
      .deadline = context_.machines.node(id)->options().witness_deadline,
      .travel = network.delay_base + network.delay_spread + network.link_bias_max,
      .were_frames_harmed = frames_harmed() != own.frames_harmed_at_boot};
  const Duration span = wait.span_of_faults();
  wait.had_fault = context_.faults.had_fault(id, now, span);
  properties::check_wait(context_.judges, id, wait);
  if (!is_suspect(id)) return;
  wait.had_each_witness_a_fault =
      std::ranges::all_of(copies_.witnesses_of(id), [&](const auto& witness) {
        return context_.faults.had_fault_or_crash(witness.first, now, span);
      });
  if (properties::may_stop_waiting(wait)) copies_.gave_up_waiting(id);
}

void CopyWatch::on_boot_continued(NodeId id) {
  if (is_suspect(id) && watched_[sim::index_of(id)].is_copy_new)
    context_.judges.object(
        properties::kVoting, id, "this member asks no witness about an older copy of its disk");
}

void CopyWatch::on_status(const sim::TraceEvent& status) {
  HOLDFAST_REQUIRE(status.kind == EventKind::kStatus, status.node);
  const NodeId id = status.node;
  const Node* const node = context_.machines.node(id);
  const bool stops_voting = static_cast<Status>(*status.words.begin()) != Status::kVoting &&
                            context_.membership.voting().contains(id);
  if (!stops_voting || node == nullptr || !context_.has_default_profile() ||
      context_.excuse.is_given())
    return;
  properties::check_loss_of_vote(context_.judges,
                                 id,
                                 {.is_listener = node->listener().listens(),
                                  .had_second_directory = had_copy(id) || context_.has_stand_in()});
}

void CopyWatch::on_event(const sim::TraceEvent& event) {
  if (context_.options.witness_deadline == Duration()) return;
  Machines& machines = context_.machines;
  if (const Node* const member = machines.node(event.node)) {
    copies_.heard_votes().on_event(
        event, machines.life(event.node), member->members().count() / 2 + 1);
  }
  if (event.kind == EventKind::kStatus &&
      static_cast<Status>(*event.words.begin()) != Status::kVoting)
    copies_.clear(event.node);
  if (event.kind == EventKind::kRestored)
    copies_.on_restored(event.node, machines.durable(event.node).metadata());
  for (const NodeId id : copies_.impatient()) {
    // Member `id` runs on an older copy of its disk, and has stopped waiting for the others to
    // check it.  They cannot stop it from starting its own ballots, so the run then counts as
    // beyond the faults that the log must survive.
    const bool proposes = event.node == id && properties::starts_own_ballot(judged_event(event));
    const Node* const copy = machines.node(id);
    const bool may_vote =
        copy != nullptr && copy->is_ready() && copy->image().metadata().status == Status::kVoting;
    if (proposes || (may_vote && copies_.is_excused(id, open_members())))
      context_.excuse.give(kUnnoticedCopy);
  }
  if (is_suspect(event.node) && !context_.excuse.is_given() &&
      properties::check_event_of_copy(context_.judges, judged_event(event)))
    copies_.clear(event.node);
}

}  // namespace holdfast::scenarios

// The part of Cluster that puts older copies of disks back, and checks that members detect them.

#include <algorithm>

#include "protocol/model/events.h"

#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/rollout.h"

namespace holdfast::scenarios {
namespace {

constexpr const char* kUnnoticedCopy =
    "a member restarted from an old disk copy, and no reachable member could detect it";
// A member that starts checks with the others that its disk is not an older copy: it asks them, is
// asked in return, and gets back the votes of its own ballots.  That takes six frames in a row.
constexpr std::int64_t kFramesOfARecall = 6;

}  // namespace

bool Cluster::may_put_back(NodeId id, std::uint64_t copy) {
  if (rollout_ != nullptr && rollout_->has_earlier(id)) return false;
  return options_.witness_deadline != Duration() && may_wipe(id) &&
         copies_.would_be_noticed(id, copy, open_members(id));
}

// Replaces the member's disk by an older copy.  The invariant checks treat that as a lost disk.
void Cluster::put_back(NodeId id, std::uint64_t copy) {
  copies_.put_back(id, copy, open_members(id), machine(id).image);
  machine(id).had_copy = true;
  if (machine(id).damage) machine(id).damage->on_put_back();
  machine(id).durable.forget();
  judge_set_.on_wipe(id);
  if (world_->options().profile != sim::Profile::kDefault) return copies_.clear(id);
  lose_disk(id);
}

std::vector<OlderCopies::Other> Cluster::open_members(std::optional<NodeId> linked_to) {
  std::vector<OlderCopies::Other> found;
  for (const NodeId id : ids_of(sim::NodeSet::first(nodes_))) {
    const Node* const member = node(id);
    if (member == nullptr || !member->is_open() || id == linked_to) continue;
    if (linked_to && (world_->paused(id) || !world_->linked(id, *linked_to))) continue;
    found.push_back({member, life(id), machine(id).durable.metadata()});
  }
  return found;
}

void Cluster::on_ready(NodeId id) {
  if (!copies_.is_suspect(id)) return;
  if (node(id)->image().metadata().status != Status::kVoting) return copies_.clear(id);
  if (copies_.is_excused(id, open_members())) beyond_promise_ = kUnnoticedCopy;
}

void Cluster::watch_copies(const sim::TraceEvent& event) {
  if (const Node* const member = node(event.node))
    copies_.heard_votes().on_event(event, life(event.node), member->members().count() / 2 + 1);
  if (event.kind == EventKind::kStatus &&
      static_cast<Status>(*event.words.begin()) != Status::kVoting)
    copies_.clear(event.node);
  if (event.kind == EventKind::kRestored)
    copies_.on_restored(event.node, machine(event.node).durable.metadata());
  for (const NodeId id : copies_.impatient()) {
    // Member `id` runs on an older copy of its disk, and has stopped waiting for the others to
    // check it.  They cannot stop it from starting its own ballots, so the run then counts as
    // beyond the faults that the log must survive.
    const bool proposes =
        event.node == id &&
        (event.kind == EventKind::kElecting ||
         (event.kind == EventKind::kPromised && (event.words.begin()[1] & 0xff) == id.value));
    const Node* const copy = node(id);
    const bool may_vote =
        copy != nullptr && copy->is_ready() && copy->image().metadata().status == Status::kVoting;
    if (proposes || (may_vote && copies_.is_excused(id, open_members())))
      beyond_promise_ = kUnnoticedCopy;
  }
  const bool votes = event.kind == EventKind::kPromised || event.kind == EventKind::kAccepted;
  if (votes && copies_.is_suspect(event.node) && beyond_promise_.empty()) {
    copies_.clear(event.node);
    judge_set_.object(
        properties::kVoting,
        event.node,
        "this member votes with an older copy of its disk, although a witness could tell it");
  }
}

std::uint64_t Cluster::frames_harmed() const {
  const sim::NetworkCounters network = world_->counters().network;
  return network.lost + network.corrupted + network.overflowed + network.tails;
}

// A member that started on an older copy of its disk has stopped waiting for a witness: a member
// that knows of a vote which the copy lacks.  That is allowed only if an injected fault has made
// each witness unreachable, or has affected the member itself.
void Cluster::on_witness_missing(NodeId id) {
  if (!copies_.is_suspect(id)) return;
  const Instant now = world_->now();
  const Duration deadline = options_.witness_deadline;
  const Duration waited = now - machine(id).booted_at;
  // Faults count from one `deadline` before the member's boot, because a fault can affect frames
  // and connections for a while after it has ended.
  const Duration span = waited + deadline;
  const sim::NetworkOptions& network = world_->options().network;
  const Duration travel = network.delay_base + network.delay_spread + network.link_bias_max;
  const bool is_network_poor =
      frames_harmed() != machine(id).frames_harmed_at_boot || travel * kFramesOfARecall > deadline;
  const auto is_hidden = [&](const auto& witness) {
    return is_network_poor || faults_.had_fault_or_crash(witness.first, now, span);
  };
  // A tenth of the deadline may be missing, because the member's clock may be fast by that much.
  const bool has_waited = waited >= deadline - deadline / 10;
  if (faults_.had_fault(id, now, span) ||
      (has_waited && std::ranges::all_of(copies_.witnesses_of(id), is_hidden)))
    copies_.gave_up_waiting(id);
}

// A member may stop being a voter only if the member list leaves it out, or if a second data
// directory with its id exists, such as a copy of its disk.
void Cluster::check_loss_of_vote(const sim::TraceEvent& status) {
  const NodeId id = status.node;
  if (static_cast<Status>(*status.words.begin()) == Status::kVoting || !voting().contains(id) ||
      node(id) == nullptr || node(id)->listener().listens())
    return;
  const bool has_cause = machine(id).had_copy || options_.stand_in_at != Duration() ||
                         world_->options().profile != sim::Profile::kDefault;
  if (!has_cause && beyond_promise_.empty())
    judge_set_.object(properties::kVoting, id, "this member stops voting with a good directory");
}

}  // namespace holdfast::scenarios

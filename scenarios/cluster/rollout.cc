#include "scenarios/cluster/rollout.h"

#include <algorithm>
#include <utility>

#include "protocol/server/follow_members.h"

#include "scenarios/cluster/cluster.h"

namespace holdfast::scenarios {

// Wraps one boot of a member of either release.  It passes a frame on only if the sender and this
// member would have got through the handshake of a real connection.
class Rollout::Life final : public Process, private Network {
 public:
  Life(Rollout& rollout, Cluster& cluster, NodeId id, const Ports& ports, const MakeProcess& make)
      : rollout_(rollout),
        cluster_(cluster),
        id_(id),
        machine_(rollout.machines_[sim::index_of(id)]),
        network_(ports.network),
        ports_{ports.clock, *this, ports.disk, ports.random, ports.tracer, ports.lines},
        process_(make(ports_)) {}

  ~Life() override {
    note_format();
    machine_.member = nullptr;
  }

  void start() override { process_->start(); }

  void on_frame(const Frame& frame) override {
    // The network damages a frame by making a changed copy, which has no recorded sender.  It is
    // dropped, because a real connection would not deliver it.
    const auto found = rollout_.senders_.find(frame);
    if (found == rollout_.senders_.end()) return;
    const Peer sender = found->second;
    if (!rollout_.connects(sender, self())) return;
    const std::uint64_t unreadable = unreadable_frames();
    process_->on_frame(frame);
    // `holdfast upgrade --finish` asks all members to confirm the newer format.  The earlier
    // release is right to refuse that frame, so it is not reported.
    const bool may_be_finish = rollout_.has_newer_format_ && !sender.has_newer_list;
    if (unreadable_frames() == unreadable || may_be_finish) return;
    cluster_.judge_set().object(
        properties::kProgress, id_, "the earlier release is sent a frame that it cannot decode");
  }

  void on_alarm() override { process_->on_alarm(); }

  void on_disconnect(NodeId member) override { process_->on_disconnect(member); }

 private:
  void send(NodeId to, Frame frame) override {
    note_format();
    rollout_.note_sender(frame, self());
    network_.send(to, std::move(frame));
  }

  std::uint64_t unreadable_frames() const {
    return machine_.member == nullptr ? 0 : machine_.member->unreadable_frames();
  }

  Peer self() const {
    const Node* const node = cluster_.node(id_);
    if (node == nullptr) return {.is_earlier = true};
    const EarlierRelease& release = rollout_.release_;
    const MemberListPtr& list = node->members().list();
    return {
        .accepts_earlier = protocol_server::oldest_peer_version(*node) <= release.wire_version(),
        .has_newer_list = list && list->format > release.newest_format()};
  }

  // Notes whether this member has a newer format.  Looking at its memory is enough, because a
  // format is in the memory of some member before it is in a frame or on a disk.
  void note_format() {
    const Node* const node = cluster_.node(id_);
    if (node == nullptr) return;
    if (node->is_open() &&
        node->image().metadata().stored_format() > rollout_.release_.newest_format()) {
      rollout_.expect_newer_format();
    }
    // A member that has just stopped is no longer open, but may have written the format.
    machine_.may_hold_newer_format = rollout_.has_newer_format_;
  }

  Rollout& rollout_;
  Cluster& cluster_;
  const NodeId id_;
  Machine& machine_;
  Network& network_;
  const Ports ports_;
  const std::unique_ptr<Process> process_;
};

Rollout::Rollout(const EarlierRelease& release, const RunPlan& plan)
    : release_(release),
      machines_(static_cast<std::size_t>(plan.world.nodes)) {
  for (const Operation& operation : plan.operations) {
    const bool exists = operation.node.value >= 1 && operation.node.value <= plan.world.nodes;
    if (exists && operation.kind == OperationKind::kUpgrade && operation.at == Duration())
      install(operation.node, operation.kind);
  }
}

void Rollout::install(NodeId id, OperationKind kind) {
  HOLDFAST_REQUIRE(kind == OperationKind::kUpgrade || kind == OperationKind::kDowngrade, kind);
  machines_[sim::index_of(id)].wants_earlier = kind == OperationKind::kDowngrade;
}

std::unique_ptr<Process> Rollout::boot_earlier(Cluster& cluster,
                                               const EarlierRelease::MachineContext& seat,
                                               const Ports& ports) {
  const NodeId id = seat.id;
  const auto make = [&](const Ports& own) {
    auto member = release_.boot(seat, own, [&cluster, id] { cluster.world().end_process(id); });
    machines_[sim::index_of(id)].member = member.get();
    return member;
  };
  return std::make_unique<Life>(*this, cluster, id, ports, make);
}

std::unique_ptr<Process> Rollout::boot_current(Cluster& cluster,
                                               NodeId id,
                                               const Ports& ports,
                                               const MakeProcess& make) {
  return std::make_unique<Life>(*this, cluster, id, ports, make);
}

void Rollout::note_sender(const Frame& frame, Peer sender) {
  if (senders_.size() >= senders_max_) {
    std::erase_if(senders_, [](const auto& each) { return each.first.expired(); });
    senders_max_ = 2 * senders_.size() + 64;
  }
  senders_.insert_or_assign(frame, sender);
}

bool Rollout::connects(Peer a, Peer b) {
  if (a.is_earlier == b.is_earlier) return true;
  const Peer current = a.is_earlier ? b : a;
  if (current.accepts_earlier) {
    ++frames_.delivered;
  } else {
    ++(current.has_newer_list ? frames_.refused_for_newer_list : frames_.refused_for_older_list);
  }
  return current.accepts_earlier;
}

// --- The operator.

void RolloutOperator::install(const Operation& operation) const {
  sim::World& world = cluster_.world();
  const NodeId id = operation.node;
  rollout_.install(id, operation.kind);
  if (operation.arg == 0 || !world.up(id) || world.paused(id)) return;
  world.step(id, [&] { world.end_process(id); });
}

void RolloutOperator::finish(NodeId id, std::uint32_t format) const {
  sim::World& world = cluster_.world();
  if (!cluster_.coordinates(id) || world.paused(id)) return;
  if (EarlierMember* const earlier = rollout_.member(id))
    return world.step(id, [&] { earlier->finish_upgrade(format); });
  if (format <= rollout_.release().newest_format()) return;
  rollout_.expect_newer_format();
  cluster_.with_application(id, [patience = options_.election_deadline](Application& application) {
    Node& member = application.node();
    member.scheduler().spawn([&member, patience] {
      const auto raise = [](MemberList& list) {
        list.format = kNewestFormat;
        return std::string();
      };
      maybe(member.change_settings(raise, member.scheduler().now() + patience).ok());
    });
  });
}

void RolloutOperator::complete(sim::NodeSet healed) const {
  constexpr Duration kLookEvery = Duration::milliseconds(200);
  const EarlierRelease& release = rollout_.release();
  std::vector<NodeId> ids;
  for_each_node(healed & sim::NodeSet::first(cluster_.members()),
                [&](NodeId id) { ids.push_back(id); });
  const auto is_earlier = [&](NodeId id) {
    return rollout_.has_earlier(id) || rollout_.member(id) != nullptr;
  };
  const auto refuses = [&](NodeId id) {
    const Node* const node = cluster_.node(id);
    return node != nullptr && node->is_open() &&
           protocol_server::oldest_peer_version(*node) > release.wire_version();
  };
  if (std::ranges::none_of(ids, is_earlier)) return;
  const bool must_mix = options_.first_format == release.newest_format() &&
                        options_.odd_format == 0 &&
                        options_.auto_initialise == AutoInitialise::kOff;
  if (rollout_.has_newer_format() || (!must_mix && std::ranges::any_of(ids, refuses))) {
    for (const NodeId id : ids) {
      const std::uint32_t restarts = rollout_.member(id) != nullptr ? 1 : 0;
      install({.at = {}, .node = id, .kind = OperationKind::kUpgrade, .arg = restarts});
    }
  }
  sim::World& world = cluster_.world();
  world.at(world.now() + kLookEvery, [*this, healed] { complete(healed); });
}

}  // namespace holdfast::scenarios

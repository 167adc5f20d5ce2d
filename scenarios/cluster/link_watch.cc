#include "scenarios/cluster/link_watch.h"

#include <algorithm>
#include <cstdint>

#include "sim/network/streams.h"

#include "scenarios/cluster/machines/cluster_context.h"

namespace holdfast::scenarios {
namespace {

constexpr Duration kLookInterval = Duration::milliseconds(50);

properties::SimulatedLinks links_of(const LinkWatch::Host& host) {
  sim::World& world = host.world;
  const sim::NetworkOptions& network = world.options().network;
  const int count = members_in(world.options(), host.options);
  std::vector<NodeId> machines;
  for_each_node(sim::NodeSet::first(count), [&](NodeId id) { machines.push_back(id); });
  const auto window_bytes = [node_of = host.node](NodeId id) -> std::size_t {
    const Node* const node = node_of(id);
    return node == nullptr ? 0 : node->window_bytes();
  };
  return {
      .trip = sim::round_trip_of(network),
      .delay_min = network.delay_base,
      .slow_from = network.bandwidth_from,
      .is_one_machine_slow = network.bandwidth_node != 0,
      .queued_bytes = sim::Streams::kQueuedBytes,
      .silence_max = (host.options.election_timeout + host.options.heartbeat_interval) * 2,
      .window_bytes_min = Links::kWindowBytesMin + host.options.entry_bytes_max,
      .end = Instant() + world.options().length,
      .machines = machines,
      .clients = sim::node_at(static_cast<unsigned>(count)),
      .now = [&world] { return world.now(); },
      .time_for = [&network](std::uint64_t bytes) { return sim::time_to_carry(network, bytes); },
      .bytes_sent = [&world](NodeId from, NodeId to) { return world.bytes_sent(from, to); },
      .window_bytes = window_bytes};
}

properties::LinkBounds::FrameKind frame_kind_of(FrameLabel label) {
  using FrameKind = properties::LinkBounds::FrameKind;
  static const std::uint8_t kHeartbeat = label_of(Heartbeat{}).kind;
  static const std::uint8_t kPromise = label_of(PromiseRequest{}).kind;
  static const std::uint8_t kWrite = label_of(WriteRequest{}).kind;
  if (label.kind == kHeartbeat) return FrameKind::kHeartbeat;
  if (label.kind == kPromise) return FrameKind::kPromiseRequest;
  return label.kind == kWrite ? FrameKind::kWriteRequest : FrameKind::kOther;
}

}  // namespace

LinkWatch::LinkWatch(const Host& host)
    : host_(host),
      world_(host.world),
      bounds_(host.judges, links_of(host)) {
  world_.at(Instant() + kLookInterval, [this] { look(); });
}

void LinkWatch::look() {
  if (bounds_.is_over()) return;
  bounds_.look();
  world_.at(world_.now() + kLookInterval, [this] { look(); });
}

void LinkWatch::on_operation(const Operation& operation) {
  const std::uint64_t arg = operation.arg;
  if (operation.kind == OperationKind::kBurst) bounds_.on_burst(arg);
  if (operation.kind == OperationKind::kAppendLarge) bounds_.on_large_append(arg << 10);
  if (operation.kind == OperationKind::kCallLarge) bounds_.on_large_call(arg << 10);
  if (operation.kind == OperationKind::kTail) bounds_.on_new_readers(arg);
  if (operation.kind == OperationKind::kBackup) bounds_.on_backup();
}

void LinkWatch::on_event(const sim::TraceEvent& event) {
  bounds_.on_event(judged_event(event));
  // An election waits for disks, so a stall that takes half of its time explains the end.
  const bool has_had_disks = event.at > stalled_until_ + host_.options.election_deadline / 2;
  if (event.kind == EventKind::kElectionLost && has_had_disks &&
      static_cast<Failure>(event.words.begin()[1]) == Failure::kDeadline)
    bounds_.on_election_timed_out(event.node);
}

void LinkWatch::on_point(NodeId id, Point point) {
  if (point == Point::kDisconnected) bounds_.on_disconnected(id);
}

// The bounds allow for a fault at one of the three members, while all other machines are healthy.
bool LinkWatch::is_only_trouble(NodeId id) const {
  bool is_only = id.value <= 3;
  for_each_node(sim::NodeSet::first(3) - sim::NodeSet::of(id), [&](NodeId other) {
    const Node* const node = host_.node(other);
    is_only = is_only && node != nullptr && node->is_ready() && node->coordinator() &&
              node->image().metadata().status == Status::kVoting;
  });
  return is_only;
}

void LinkWatch::on_life(const sim::LifeNote& note) {
  bounds_.forget_frames();
  if (note.moment == sim::LifeMoment::kWiped) bounds_.on_wiped(note.node);
  if (note.moment != sim::LifeMoment::kKilled && note.moment != sim::LifeMoment::kPowerLost) return;
  if (!is_only_trouble(note.node) || stalled_until_ > note.at + kLookInterval) bounds_.end();
  bounds_.on_killed(note.node);
}

void LinkWatch::on_fault(const sim::FaultNote& note) {
  using enum sim::FaultKind;
  if (note.moment != sim::FaultMoment::kBegan) return;
  const sim::FaultKind kind = note.fault.kind;
  if ((kind != kRestart && kind != kWipe && kind != kDiskStall) || !is_only_trouble(note.node))
    return bounds_.end();
  if (kind != kDiskStall) return;
  stalled_until_ = std::max(stalled_until_, note.at + note.fault.duration);
  // A stall that outlasts the deadline of a write deposes the coordinator, so an election follows.
  const bool deposes = note.fault.duration >= host_.options.write_deadline;
  const Duration election = deposes ? host_.options.election_timeout * 4 : Duration();
  bounds_.on_disk_stalled(note.fault.duration + election);
}

void LinkWatch::on_sent(NodeId from, NodeId to, const Frame& frame, FrameLabel label) {
  bounds_.on_sent(from, to, frame, frame_kind_of(label));
}

}  // namespace holdfast::scenarios

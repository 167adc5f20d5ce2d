#pragma once

// Measures bytes and times for the judges `traffic` and `timely` (properties/liveness/links.h).
// The bounds follow from the world's bandwidth and delays, never from what members have measured.
// They hold for three members whose only faults are kills, lost disks and stalled disks.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "protocol/node.h"

#include "sim/world.h"

#include "properties/judge_set.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/plan/operations.h"

namespace holdfast::scenarios {

class LinkWatch {
 public:
  // The references must outlive this object.
  struct Host {
    sim::World& world;
    const ClusterOptions& options;
    properties::JudgeSet& judges;
    // Returns the node of a member or listener, or null while that machine is down.
    std::function<const Node*(NodeId)> node;
  };

  // Watches until the faults of the run end.
  explicit LinkWatch(Host host);

  LinkWatch(const LinkWatch&) = delete;
  LinkWatch& operator=(const LinkWatch&) = delete;

  void on_operation(const Operation& operation);
  void on_event(const sim::TraceEvent& event);
  void on_point(NodeId id, Point point);
  void on_life(const sim::LifeNote& note);
  void on_fault(const sim::FaultNote& note);

  // Call when a node gives a frame to an established link, and when a node gets a frame.
  void on_sent(NodeId from, NodeId to, const Frame& frame, FrameLabel label);
  void on_delivered(NodeId to, const Frame& frame);

 private:
  struct Call {
    NodeId at;
    Instant since;
  };

  // A failover that has begun with a kill of the coordinator.
  struct Failover {
    Instant since;
    // The time for the entries that were in flight.
    Duration more;
    // The survivors that have noticed the end of their connection.
    sim::NodeSet noticed = {};
  };

  // The frames with writes that a coordinator has sent to one member at one moment.
  struct Writes {
    Instant at;
    std::size_t frames = 0;
    std::size_t bytes = 0;
  };

  // An acknowledged position that the readers have to get.
  struct Awaited {
    Instant since;
    std::uint64_t position = 0;
  };

  Instant now() const { return host_.world.now(); }

  bool is_over() const;
  Duration time_for(std::uint64_t bytes) const;
  void add_load(std::uint64_t bytes);
  void disturb(Duration time);
  void look();
  Instant due_after(Instant since) const;
  void on_client_event(const sim::TraceEvent& event);
  void check_appends();
  void check_readers();
  void check_client_bytes();
  void check_failover();
  void check_canvass(NodeId id);
  Duration urgent_time() const;
  std::uint64_t received_by(NodeId id) const;
  void check_bytes(NodeId id);
  void check_window(NodeId id);
  void object(const properties::PropertyInfo& property,
              NodeId id,
              std::string text,
              properties::CheckSite where = properties::CheckSite::current());

  const Host host_;
  const sim::NetworkOptions& network_;
  // The longest round trip of an empty link.
  const Duration trip_;
  bool has_objected_ = false;

  // The bytes of all entries, and of those since the links were last idle.
  std::uint64_t load_ = 0;
  std::uint64_t recent_load_ = 0;
  // The further bytes that faults explain at each machine.
  std::uint64_t excused_bytes_ = 0;
  std::uint64_t largest_entry_ = 0;
  // The listeners whose upstream has changed since the first large entry.
  sim::NodeSet has_changed_upstream_;
  // The bytes that each machine had received when it last lost its disk.
  std::map<NodeId, std::uint64_t> received_before_wipe_;
  std::uint64_t calls_ = 0;
  // The times by which the links should have carried all entries, and by which the cluster should
  // have got over its last fault.
  Instant busy_until_;
  Instant disturbed_until_;
  std::map<std::uint64_t, Call> open_calls_;
  std::optional<NodeId> coordinator_;
  std::optional<Failover> failover_;
  // When each member's canvass began, during a failover.
  std::map<NodeId, Instant> canvasses_;
  // When each heartbeat that has not arrived yet, and each request for a promise, was sent.  The
  // key is the receiver and the hash of the frame.
  std::map<std::pair<NodeId, std::uint64_t>, Instant> heartbeats_;
  std::map<std::pair<NodeId, std::uint64_t>, Instant> requests_;
  std::map<NodeId, Writes> writes_;
  // The large frames on their way, by receiver and hash.
  std::set<std::pair<NodeId, std::uint64_t>> large_frames_;
  std::optional<Instant> stalled_at_;

  // The bytes of the large entries that clients have appended.
  std::uint64_t client_load_ = 0;
  // The readers that follow the log, and `load_` at their start.
  std::uint64_t readers_ = 0;
  std::uint64_t load_before_readers_ = 0;
  std::deque<Awaited> awaited_;
  // How often clients have read each position.
  std::map<std::uint64_t, std::uint64_t> reads_;
  std::uint64_t backups_ = 0;
  std::optional<Instant> backup_due_;
};

}  // namespace holdfast::scenarios

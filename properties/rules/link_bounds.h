#pragma once

// The bounds of the judges `traffic` and `timely` (properties/liveness/links.h).  They follow from
// the world's bandwidth and delays, never from what members have measured.  They hold for three
// members whose only faults are kills, lost disks and stalled disks.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/network.h"
#include "protocol/env/time.h"

#include "properties/judge_set.h"

namespace holdfast::properties {

// The facts about the links of one run.
struct SimulatedLinks {
  // The longest round trip of an empty link, and the shortest time that a frame takes.
  Duration trip;
  Duration delay_min;
  // When the limit on bandwidth begins, and whether it applies to one machine only.
  Duration slow_from;
  bool is_one_machine_slow = false;
  // The bytes of another connection that a frame may have to wait behind.
  std::uint64_t queued_bytes = 0;
  // The longest time that a member takes to miss a coordinator whose connection does not end.
  Duration silence_max;
  // The window that a coordinator may have on any link, however slow.
  std::size_t window_bytes_min = 0;
  // When the faults of the run end.  Nothing is checked after that.
  Instant end;
  // The members and listeners, and the machine of the clients.
  std::vector<NodeId> machines;
  NodeId clients;

  std::function<Instant()> now;
  std::function<Duration(std::uint64_t bytes)> time_for;
  std::function<std::uint64_t(NodeId from, NodeId to)> bytes_sent;
  // Returns the bytes that a machine may have in flight as a coordinator, or 0 while it is down.
  std::function<std::size_t(NodeId)> window_bytes;
};

// Reports only the first bound that a run exceeds.
class LinkBounds {
 public:
  enum class FrameKind : std::uint8_t { kHeartbeat, kPromiseRequest, kWriteRequest, kOther };

  // `judges` must outlive this object.
  LinkBounds(JudgeSet& judges, SimulatedLinks links);

  bool is_over() const;

  // Call when the world does something that the bounds do not allow for.
  void end() { has_ended_ = true; }

  // The load of the run.  A member's application makes bursts and large appends, and a client makes
  // large calls.
  void on_burst(std::uint64_t entries);
  void on_large_append(std::uint64_t bytes);
  void on_large_call(std::uint64_t bytes);
  void on_new_readers(std::uint64_t count);
  void on_backup();

  void on_event(const Event& event);
  void on_election_timed_out(NodeId id);
  void on_disconnected(NodeId id);

  // The faults of the run.  Call forget_frames() whenever a process starts, ends, pauses or
  // resumes, because the frames in flight may then be lost or held up.
  void forget_frames();
  void on_wiped(NodeId id);
  void on_killed(NodeId id);
  void on_disk_stalled(Duration time);

  // Call when a node gives a frame to an established link, and when a node gets a frame.
  void on_sent(NodeId from, NodeId to, const Frame& frame, FrameKind kind);
  void on_delivered(NodeId to, const Frame& frame);

  // Checks what is overdue, and the bytes so far.  Call it at short intervals.
  void look();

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
    std::set<NodeId> noticed = {};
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

  Instant now() const { return links_.now(); }

  Duration time_for(std::uint64_t bytes) const;
  void add_load(std::uint64_t bytes);
  void disturb(Duration time);
  Instant due_after(Instant since) const;
  void on_client_event(const Event& event);
  void check_appends();
  void check_readers();
  void check_client_bytes();
  void check_failover();
  void check_canvass(NodeId id);
  Duration urgent_time() const;
  std::uint64_t received_by(NodeId id) const;
  void check_bytes(NodeId id);
  void check_window(NodeId id);
  void object(const PropertyInfo& property,
              NodeId id,
              std::string text,
              CheckSite where = CheckSite::current());

  JudgeSet& judges_;
  const SimulatedLinks links_;
  bool has_ended_ = false;

  // The bytes of all entries, and of those since the links were last idle.
  std::uint64_t load_ = 0;
  std::uint64_t recent_load_ = 0;
  // The further bytes that faults explain at each machine.
  std::uint64_t excused_bytes_ = 0;
  std::uint64_t largest_entry_ = 0;
  // The listeners whose upstream has changed since the first large entry.
  std::set<NodeId> has_changed_upstream_;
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

}  // namespace holdfast::properties

#pragma once

// The state of one node, reconstructed from the events that the node emits in a simulated run.  The
// checkers of the log's properties (judge.h) read this state.

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/model/interval_set.h"

#include "properties/facts/event.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

// A set of positions, optimised for growth at its upper end.  It uses one bit per position, and
// tracks the first missing position at or above a lower limit called the floor.
class PositionSet {
 public:
  void add(Position p);
  // Requires: first <= last.
  void add(Position first, Position last);
  bool contains(Position p) const;

  // Returns the lowest position at or above the floor that is not in the set.
  Position frontier() const { return frontier_; }

  // Raises the floor.  The set may forget positions below the floor.
  void raise_floor(Position floor);

  // Returns true if the set contains all of [first, last].  Requires: first <= last.
  bool contains_all(Position first, Position last) const;

 private:
  // A range longer than this is stored as an interval instead of as bits, so that adding it does
  // not take time proportional to its length.
  static constexpr std::uint64_t kBitsMax = std::uint64_t{1} << 22;

  void advance();

  PositionWindow<std::uint64_t> bits_;  // Indexed by position / 64.
  IntervalSet long_;
  Position frontier_;
};

// A client operation that was called on the node and has not returned.
struct OpenOp {
  std::uint64_t op = 0;
  EventKind called{};
  std::uint64_t since = 0;  // The sequence number of the event that reported the call.
};

// The state of one node according to its events.  It does not depend on how the events of different
// nodes are interleaved.
struct ReplicaView {
  // How often the node has booted, and restored its state from disk, during the run.
  std::uint64_t boots = 0;
  std::uint64_t restores = 0;
  // How often the node has lost its disk.
  std::uint64_t disks_lost = 0;

  // The status stored on the node's disk, which says whether the node may vote.  It is nullopt if
  // the node has not reported a status.
  std::optional<Status> status;
  // True if the node lost its disk, but at every boot since then has found a disk with the status
  // VOTING (allowed to vote).  An empty disk would not have that status, so the disk must be an
  // older copy of the lost one.  The node must not vote with such a disk.
  bool may_be_copy = false;
  Incarnation incarnation;
  // The first position of the node's log that is not truncated.  This is the highest such position
  // that the node has reported or restored since its disk was last erased.
  Position begin;
  // The version of the member list stored on the disk.
  std::uint64_t stored_version = 0;

  // True while the node's process runs.  A crash resets this field and the following ones up to
  // `open`, but not the fields above.
  bool live = false;
  // The version of the member list that the node last reported as in force.
  std::uint64_t version = 0;
  // Each member's incarnation as this node has reported it, by member index.  An incarnation is a
  // number that rises when a member loses its disk.  Null if the node knows of no lost disk.
  std::shared_ptr<const std::vector<Incarnation>> known;
  PositionSet learned;
  std::optional<Ballot> electing;
  std::optional<Ballot> elected;
  std::optional<Interval> catching_up;
  std::vector<OpenOp> open;

  // The kind, sequence number and time of the node's last event.
  EventKind last_kind{};
  std::uint64_t last_seq = 0;
  std::int64_t last_time_ns = 0;
  // The time at which the node read its disk at boot.  If the node's first member list is reported
  // at that same time, the list came from the disk.
  std::optional<std::int64_t> restored_at_ns{};

  void boot();
  // Records the end of the process, and clears the state that it held only in memory.
  void crash();
  void wipe();
  void begin_moved(Position to);
  void opened(std::uint64_t op, const Event& e);
  void closed(std::uint64_t op);

  bool truncated_or_learned(Position p) const { return p < begin || learned.contains(p); }
};

}  // namespace holdfast::properties

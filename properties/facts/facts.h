#pragma once

// What is known about a simulated run so far: the members, what each has reported, and which values
// are chosen.  The judges share this information.

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "properties/facts/chosen_log.h"
#include "properties/facts/event.h"
#include "properties/facts/flat_map.h"
#include "properties/facts/replica_view.h"

namespace holdfast::properties {

// Describes the nodes that take part in a run.
struct Members {
  // The ids of all nodes that may ever vote, in ascending order and without duplicates.
  std::vector<NodeId> ids;
  // The quorum size of the initial member list.  It is given rather than computed, so that the
  // judges notice if the nodes use a wrong quorum.
  std::size_t quorum = 0;
  // The initial member list consists of the first `founders` ids; 0 means all ids.
  std::size_t founders = 0;
  // The minimum number of positions for which an idempotency key is remembered.
  std::uint64_t key_positions = 1 << 16;
  // The id of the simulated machine that hosts many independent clients, which read from members
  // over the network; 0 if there is no such machine.
  NodeId clients{};
};

// Information about the run so far that several judges need.  It is updated with each event before
// the judges see that event.
class Facts {
 public:
  explicit Facts(Members members);

  // Updates this object with the event `e`.  If the event caused a value to be chosen, returns that
  // value with its position and ballot.
  std::optional<Decision> apply(const Event& e);

  void on_boot(NodeId node);
  void on_crash(NodeId node);
  void on_wipe(NodeId node);

  const Members& members() const { return members_; }

  const ChosenLog& chosen() const { return chosen_; }

  // Returns the node's state as its events have reported it.  This also works for a node that is
  // not a member, whose state starts empty.
  const ReplicaView& replica(NodeId node) const { return views_[node.value]; }

  // Returns the node's index in Members::ids, or nullopt if it is not listed there.
  std::optional<std::size_t> member(NodeId node) const;

  // Returns the Voter that describes a vote cast by `node` now.  Requires: `node` is a member.
  Voter voter(NodeId node) const;

  // A TRUNCATE is a log record that removes all positions below a target position.  Returns the
  // target of the TRUNCATE with this digest, or nullopt if no client has requested that TRUNCATE
  // and no node has learned that it is chosen.
  std::optional<Position> truncate_target(std::uint64_t digest) const;

  // Returns true if the node has started only once in this run and has not lost its disk.  The
  // contents of its data directory at that start date from before the run, and are accepted without
  // checking.
  bool inherits(NodeId node) const { return inherits(views_[node.value]); }

  // Returns the lowest position that a member, or a read in progress, may still refer to.
  Position needed_from() const;

  void forget_below(Position p) { chosen_.forget_below(p); }

  // Returns the sequence number of the latest event.
  std::uint64_t seq() const { return seq_; }

  std::int64_t time_ns() const { return time_ns_; }

 private:
  struct OpenRead {
    std::uint64_t op = 0;
    NodeId node;
    Position from;
  };

  static constexpr std::uint8_t kNotMember = 255;

  std::optional<Decision> apply_replica(const Event& e, ReplicaView& view);
  void apply_restored(const Event& e, ReplicaView& view);
  void apply_learned(const Learning& learning, ReplicaView& view);
  void apply_proposer(const Event& e, ReplicaView& view);
  std::optional<Decision> apply_vote(const Vote& vote, NodeId node);
  void apply_restored_action(const Event& e, const ReplicaView& view);

  void apply_life(const Event& e, ReplicaView& view);
  void apply_list(const Event& e, ReplicaView& view);

  bool inherits(const ReplicaView& view) const {
    return view.restores == 1 && view.disks_lost == 0;
  }

  Members members_;
  std::array<std::uint8_t, 256> index_{};
  std::array<ReplicaView, 256> views_{};
  ChosenLog chosen_;
  FlatMap<Position> truncates_;  // The target position of each TRUNCATE, by its digest.
  std::vector<OpenRead> reads_;
  std::uint64_t seq_ = 0;
  std::int64_t time_ns_ = 0;
};

}  // namespace holdfast::properties

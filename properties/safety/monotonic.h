#pragma once

// This judge checks that a node never forgets or contradicts its promises and votes.

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/model/incarnations.h"
#include "protocol/model/interval_set.h"

#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kMonotonic{
    .name = "monotonic",
    .modality = Modality::kAlways,
    .order = Order::kPerNode,
    .statement =
        "the promises, votes, learned marks, rounds, incarnations and status that a member has "
        "reported are on its disk at its next boot, as is everything it had to learn before voting "
        "again; no vote is below a promise; a ballot belongs to one proposer and has one value per "
        "position",
    .reference = "docs/internals/proofs.md 5, I1, I2, I4",
};

// Records everything that each node has reported since it last got an empty disk, and compares that
// with the state that the node restores from disk at each start.  This is the first judge to notice
// a reply that was sent before its data was synced.
//
// It cannot detect data lost by a node that never starts again.  A node has *learned* a position
// when it knows the value chosen there.  A crash may erase that knowledge, because the value stays
// chosen anyway.  But once the node has restored that knowledge from disk, the node must never lose
// it.
class Monotonic : public Judge {
 public:
  explicit Monotonic(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_crash(NodeId node) override;
  void on_wipe(NodeId node) override;
  void forget_below(Position p) override;
  void finish() override;

 private:
  // The promise and the vote that one node reported for one position.  Both must be on its disk.
  struct Record {
    Ballot promised;
    Ballot performed;
    std::uint64_t digest = 0;
    std::int64_t promised_ns = 0;
    // The sequence numbers of the events that reported the promise and the vote.
    std::uint64_t promised_seq = 0;
    std::uint64_t performed_seq = 0;
    // The value of NodeDisk::starts at the last start that restored this record.
    std::uint32_t seen = 0;

    bool empty() const { return promised.value == 0; }
  };

  // A member that has lost its disk takes a higher incarnation number.  It first registers that
  // number with the other members.  Later it announces to them that it is about to vote under that
  // number.  The fields are the sequence numbers of two events of one node: its confirmation of the
  // highest number that the member registered, and of the highest number that the member announced.
  struct Vouched {
    std::uint64_t registered = 0;
    std::uint64_t voted = 0;
  };

  struct NodeDisk {
    PositionWindow<Record> records;
    // The promise that covers all positions without a record of their own, and the time it was
    // made.
    Ballot promised;
    std::int64_t promised_ns = 0;
    // The highest round (the counter within a ballot) that the node has used in a message.
    std::uint64_t round = 0;
    // The learned positions that the node has restored from disk.  They must stay on the disk.
    IntervalSet learned;
    // The incarnations that the node has confirmed to registering members.  They must stay on the
    // disk.
    Incarnations vouched;
    bool voted = false;
    // The positions that the node had to learn after losing its disk, before it could vote again.
    std::optional<Interval> missed;

    // The sequence numbers of the events that reported the fields above.
    std::uint64_t promised_seq = 0;
    std::uint64_t round_seq = 0;
    std::uint64_t learned_seq = 0;
    std::map<NodeId, Vouched> vouched_seq;
    std::uint64_t voted_seq = 0;
    std::uint64_t missed_seq = 0;

    // True while a starting node reports the contents of its disk.  The fields below describe the
    // latest start.
    bool restoring = false;
    std::uint32_t starts = 0;
    std::uint64_t start_seq = 0;
    Position begin;
    IntervalSet found_learned;
    Incarnations found_known;
  };

  struct Proposal {
    Ballot ballot;
    std::uint64_t digest = 0;
    NodeId by;
    std::uint64_t seq = 0;
  };

  struct Election {
    NodeId by;
    std::uint64_t seq = 0;
  };

  struct Proposals {
    Proposal first;
    std::vector<Proposal> more;
  };

  // Says whether the vote or the promise of `record` was lost, for the message of a violation.
  // `performed` is the ballot of the vote that was found on the disk.
  static std::string lost_text(const Record& record, Ballot performed);
  static void note_vouched(const Event& e, NodeDisk& d);
  static void note_voted(const Event& e, NodeDisk& d);
  static void note_round(const Event& e, NodeDisk& d, Ballot ballot);

  NodeDisk& disk(NodeId node);
  void restored(const Event& e, NodeDisk& d);
  void restored_action(const Event& e, NodeDisk& d);
  // Runs the checks that are due once a starting node has reported the whole contents of its disk.
  void opened(NodeId node, NodeDisk& d);
  void check_records(NodeId node, NodeDisk& d);
  void check_learned(NodeId node, const NodeDisk& d);
  void promised(const Event& e, NodeDisk& d);
  void promised_position(const Event& e, NodeDisk& d, Position p, Ballot ballot);
  void accepted(const Event& e, NodeDisk& d);
  void proposed(const Event& e, NodeDisk& d);
  void electing(const Event& e, NodeDisk& d);
  void check_vouched(NodeId node, const NodeDisk& d);
  void check_missed(NodeId node, const NodeDisk& d);
  void live(const Event& e, NodeDisk& d);
  void compare(const Event& e, const Proposal& before, const Vote& vote);

  std::array<std::unique_ptr<NodeDisk>, 256> disks_;
  PositionWindow<Proposals> proposals_;
  FlatMap<Election> elections_;  // Indexed by ballot.
};

}  // namespace holdfast::properties

#pragma once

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
        "the promises, votes, learned marks, rounds, incarnations and status that a node has "
        "reported are on its disk at its next boot, as is everything it had to learn before voting "
        "again; no vote is below a promise; a ballot belongs to one proposer and has one value per "
        "position",
    .reference = "docs/internals/proofs.md 5, I1, I2, I4",
};

// Keeps for every node what it has said since its disk was new, and compares with what its
// directory says at every start.
//
// The first judge to notice a reply that left before its sync.
//
// Cannot see: what a node lost that never starts again.  A learned mark that was only reported may
// be missing at the next start (it is true wherever it is stored); one that a disk once held may
// not.
class Monotonic : public Judge {
 public:
  explicit Monotonic(const Bench& bench);

  void on_event(const Event& e) override;
  void on_crash(NodeId node) override;
  void on_wipe(NodeId node) override;
  void forget_below(Position p) override;
  void finish() override;

 private:
  // What was said, and must be on disk, of one position of one node.
  struct Record {
    Ballot promised;
    Ballot performed;
    std::uint64_t digest = 0;
    std::int64_t promised_ns = 0;
    // The events that said so.
    std::uint64_t promised_seq = 0;
    std::uint64_t performed_seq = 0;
    // The start at which the directory last showed the record.
    std::uint32_t seen = 0;

    bool empty() const { return promised.value == 0; }
  };

  // The events that said the highest incarnations of a member.
  struct Vouched {
    std::uint64_t registered = 0;
    std::uint64_t voted = 0;
  };

  struct NodeDisk {
    PositionWindow<Record> records;
    // The implicit promise, and when it was said.
    Ballot promised;
    std::int64_t promised_ns = 0;
    // The highest round that left the node.
    std::uint64_t round = 0;
    // Read from disk once, so there for ever.
    IntervalSet learned;
    // Said to others who register, so there for ever.
    Incarnations vouched;
    bool voted = false;
    // What it had to learn, after its disk was lost, before it voted again.
    std::optional<Interval> missed;

    // The events that said the above.
    std::uint64_t promised_seq = 0;
    std::uint64_t round_seq = 0;
    std::uint64_t learned_seq = 0;
    std::map<NodeId, Vouched> vouched_seq;
    std::uint64_t voted_seq = 0;
    std::uint64_t missed_seq = 0;

    // During a start.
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

  // What a directory that holds `performed` has lost of the record.
  static std::string lost_text(const Record& record, Ballot performed);
  static void note_vouched(const Event& e, NodeDisk& d);
  static void note_voted(const Event& e, NodeDisk& d);
  static void note_round(const Event& e, NodeDisk& d, Ballot ballot);

  NodeDisk& disk(NodeId node);
  void restored(const Event& e, NodeDisk& d);
  void restored_action(const Event& e, NodeDisk& d);
  // The directory has been read to its end.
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
  FlatMap<Election> elections_;  // by ballot
};

}  // namespace holdfast::properties

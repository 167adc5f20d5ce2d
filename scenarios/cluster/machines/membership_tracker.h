#pragma once

// Tracks the members of a simulated cluster by observing their events: which of them may vote in
// Paxos, and which member lists are still in use.  The cluster asks the tracker whether the
// protocol can survive the loss of a disk.

#include <cstdint>
#include <map>
#include <vector>

#include "sim/observer.h"
#include "sim/plan/topology.h"

namespace holdfast::scenarios {

class MembershipTracker {
 public:
  // A member list, and the size of its quorums.
  struct List {
    sim::NodeSet members;
    int quorum = 0;
  };

  // Initially the only member list is `founders`, and no member may vote.
  explicit MembershipTracker(List founders) : lists_{{0, founders}} {}

  const sim::NodeSet& founders() const { return lists_.at(0).members; }

  // The machines that are members, or have been.
  sim::NodeSet ever_listed() const;

  // The members that may vote, because their data directories have the status VOTING.
  sim::NodeSet voting() const { return voting_; }

  // The lists that some member may still be using, newest first.  The result goes back as far as
  // the newest list that a quorum of that list's voting members has stored.
  std::vector<List> lists_in_use() const;

  // Returns the size of the shortest list so far.
  int fewest() const;

  // True if the other members can recover the members `disks` after these lose their disks.  That
  // needs a quorum of other voting members in every list in use that contains one of `disks`.  A
  // change that is under way may still lead to a list without a quorum.
  bool survives_loss_of(sim::NodeSet disks) const;

  // True if the machines in `healed` contain a quorum of every list in use, not counting those that
  // lost a disk and have not voted since.  A member that does not vote for any other reason counts,
  // because it must begin to vote without help from an operator.
  bool has_quorums(sim::NodeSet healed) const;

  void on_began_voting(NodeId id);

  void on_stopped_voting(NodeId id) { voting_ = voting_ - sim::NodeSet::of(id); }

  void on_disk_lost(NodeId id);

  // Takes note of trace events about member lists, and ignores all other events.
  void on_event(const sim::TraceEvent& event);

 private:
  sim::NodeSet voting_;
  // The machines that lost a disk while the log existed, and have not voted since.
  sim::NodeSet lost_;
  // The member lists that Paxos has chosen, by version.
  std::map<std::uint64_t, List> lists_;
  // For each member, the version of the list on its disk.  A missing entry means version 0.
  std::map<NodeId, std::uint64_t> stored_versions_;
  // When each member read its disk.  The first list that it reports at that time is from the disk,
  // although no event may have said that this list is stored.
  std::map<NodeId, Instant> restored_at_;
};

}  // namespace holdfast::scenarios

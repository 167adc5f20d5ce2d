#pragma once

// The elector decides when a member runs for coordinator.  It sends heartbeats, detects a failed
// coordinator, and holds a *canvass* (a pre-vote) before each election.  Read the diagram from the
// bottom:
//
//      elected: sends a heartbeat every interval, and steps down unless a quorum answers
//          ^
//          | elect()
//      canvass: would a quorum support an election?  --- no ---+
//          ^                                                   |
//          | a random wait                                     v
//      election_timeout without a sign of a live coordinator <-+
//
// Safety does not depend on the elector: ballots alone decide what a member may write, and any
// member may call elect() at any time.  The elector only avoids needless elections, and ensures
// that an election happens when one is needed (docs/internals/protocol.md, 10).
//
// The elector measures time by counting heartbeat intervals, at most one each time its timer fires.
// So a clock jump or a pause of the process counts as only one interval.

#include <array>
#include <bitset>
#include <cstdint>
#include <optional>
#include <utility>

#include "protocol/paxos/coordinator.h"

namespace holdfast {

class Elector {
 public:
  Elector(Proposer::Wiring wiring, Coordinator& coordinator);

  // The two background loops; run each in its own fiber.  drive() sends heartbeats and counts the
  // intervals without a coordinator.  run() holds canvasses and elections.  Both return immediately
  // if the application starts elections itself (NodeOptions::elections).
  void drive();
  void run();

  // Returns the member that this member believes to be the coordinator, or nullopt if it knows of
  // none.  Use this only for redirects and status pages, never for a protocol decision.  If the
  // application starts elections itself, this is the last coordinator that this member heard of.
  std::optional<NodeId> coordinator() const;

  // Finishes the writes in flight, steps down, and tells `to` to start an election immediately.
  // Returns false if this member is not the coordinator, or loses its term before it can hand over.
  // Call only from a fiber.
  bool hand_over(NodeId to);

  // Returns true if `other` could take over immediately.  Meaningful only while this member is the
  // coordinator.
  bool is_ready(NodeId other) const {
    return heartbeat_states_[other.value].ready > 0 && heartbeat_states_[other.value].missed <= 1;
  }

  // hears() returns true if `other` has answered this coordinator's heartbeats recently.
  // successor() returns the best such member to hand over to.
  bool hears(NodeId other) const {
    return heartbeat_states_[other.value].answered &&
           heartbeat_states_[other.value].missed < kBeatsToAnswer;
  }

  std::optional<NodeId> successor() const;

  // Returns for how long `other` has not answered this coordinator's heartbeats.
  Duration silence(NodeId other) const {
    return w_.options.heartbeat_interval *
           static_cast<std::int64_t>(heartbeat_states_[other.value].missed);
  }

  // Tells the elector whether this member's disk is nearly full, in which case another member
  // should coordinate.
  void set_short_of_space(bool is_short) { short_of_space_ = is_short; }

  // For a coordinator that should hand over because of its disk: returns true if another member is
  // ready to take over, or if too few heartbeats have been sent to tell whether one is ready.
  bool has_successor() const { return beats_ < kBeatsToAnswer || fittest_other(); }

  // Handlers for incoming messages.  `asker` is always another member.
  void on_heartbeat(const Asker& asker, const Heartbeat& heartbeat);
  void on_canvass(const Asker& asker);
  void on_hand_over(const HandOver& message);
  // Call when a write or a ChosenNotice (a message that says which positions are chosen) has
  // arrived from the elected coordinator of `ballot`.
  void on_coordinator_frame(NodeId from, Ballot ballot);
  void on_implicit_promise(Ballot ballot);

  // Call when any message of `member` has arrived, before its handler.
  void on_message(NodeId member) { absent_[member.value] = false; }

  // Call when a new member list has taken effect.
  void on_members_changed() { heartbeat_.reset(); }

  // Call when the connection to `member` seems to have ended.
  void on_disconnect(NodeId member);

  // Call before the loops run, if this member has started again within its process.
  void on_own_restart();

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  // What the coordinator knows about another member from its replies to heartbeats.
  struct HeartbeatState {
    // `missed` counts the heartbeats since the member's last reply.  `ready` counts the consecutive
    // heartbeats to which it replied that it is ready to take over.
    std::uint64_t missed = 0;
    std::uint64_t ready = 0;
    // True if the member has replied at least once in this term.
    bool answered = false;
  };

  // The coordinator that this member last heard of, and its ballot.
  struct KnownCoordinator {
    // 0 if no coordinator is known, or if the ballot belongs to a candidate that may still lose.
    NodeId node;
    Ballot ballot;
  };

  bool on() const { return w_.options.elections == Elections::kByElector; }

  bool voting() const { return w_.replica.image().metadata().status == Status::kVoting; }

  Ballot promised() const { return w_.replica.image().metadata().promised; }

  const Configuration& configuration() const { return w_.members.now(); }

  // The number of heartbeats within which a live member is expected to reply.
  static constexpr std::uint64_t kBeatsToAnswer = 4;

  // Returns true if this member should not coordinate, because its disk is nearly full or has
  // stalled for a long time.
  bool unfit() const { return short_of_space_ || disk_stalls(); }

  bool disk_stalls() const;
  void watch_disk();
  std::optional<NodeId> fittest_other() const;
  bool supports() const;
  void favour(NodeId candidate);
  bool gives_way_to(NodeId candidate) const;
  bool grant_support(const Asker& asker);
  bool ready() const;
  void heard(const KnownCoordinator& belief);
  bool has_moved(NodeId member) const;
  void listen();
  void beat();
  void on_heartbeat_reply(NodeId from, const HeartbeatReply& reply);
  bool reachable() const;
  void consider_hand_over();
  void hand_over_soon(NodeId to);
  std::size_t rank(NodeId id) const;
  Duration draw_pause();
  bool told_to_run();
  bool wait_for_turn();
  bool canvass();
  Quorum::Verdict count(const std::vector<std::pair<NodeId, CanvassReply>>& replies) const;
  void observe(const CanvassReply& reply);

  Proposer::Wiring w_;
  Coordinator& coordinator_;
  // The number of heartbeat intervals in an election timeout.
  const std::uint64_t patience_;

  KnownCoordinator known_coordinator_;
  // The number of intervals since the last sign of a live coordinator.
  std::uint64_t silent_ = 0;
  // True if the connection to the coordinator has ended since the last sign of a live coordinator,
  // and less than an election timeout ago.
  bool disconnected_ = false;
  // True if the known coordinator has itself asked for support since its last sign of life, which
  // shows that it has stepped down.  Bytes on its link then no longer count as a sign of life.
  bool has_canvassed_ = false;
  // The candidate that this member supports in canvasses, and the number of intervals for which it
  // will support no other.  When that number is 0, it may support any candidate.
  NodeId favourite_;
  std::uint64_t favoured_for_ = 0;
  // The latest canvass of another member that this member has supported.
  std::pair<NodeId, RequestId> supported_;
  // The members, by id, from which a canvass expects no answer: their connection has ended, or they
  // fell silent as coordinator, and no message of theirs has arrived since.
  std::bitset<256> absent_;
  // Notified when the election timeout has expired, when a coordinator or candidate was heard from,
  // and when a HandOver has arrived.
  Event state_changed_;
  // The ballot of the coordinator that has stepped down in favour of this member.
  std::optional<Ballot> told_by_;
  // Coordinators with ballots up to this one have stepped down, so their late messages are not
  // signs of life.
  Ballot over_;
  // Disk monitoring.  `staged_` and `durable_` are the numbers of the latest queued and of the
  // latest durable batch of disk writes, as of one interval ago.  `disk_lags_` is true if a batch
  // is still not durable an interval after it was queued.  `disk_silent_` counts the consecutive
  // intervals in which the disk lagged and finished no batch.
  CommitQueue::Sequence staged_ = 0;
  CommitQueue::Sequence durable_ = 0;
  bool disk_lags_ = false;
  std::uint64_t disk_silent_ = 0;
  bool short_of_space_ = false;

  // The ballot for which this member is sending heartbeats.
  Ballot heartbeat_ballot_;
  // The number of heartbeats since another member was last ready to take over, or since the term
  // began.  It stops at kBeatsToAnswer.
  std::uint64_t beats_ = 0;
  std::optional<OpenRequest> heartbeat_;
  std::array<HeartbeatState, 256> heartbeat_states_{};
  bool handing_over_ = false;
  unsigned handed_over_ = 0;
};

}  // namespace holdfast

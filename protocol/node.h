#pragma once

// One member, wired from ports and a store: the same in the simulator, the checker and production.

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/env/process.h"

#include "protocol/fiber/scheduler.h"
#include "protocol/log.h"
#include "protocol/members/changer.h"
#include "protocol/members/feeds.h"
#include "protocol/members/listener.h"
#include "protocol/model/replica_store.h"
#include "protocol/paxos/elector.h"
#include "protocol/recovery/comparison.h"
#include "protocol/recovery/recovery.h"
#include "protocol/recovery/witness.h"
#include "protocol/replica/members.h"
#include "protocol/replica/options.h"

namespace holdfast {

class StackPool;

class Node final : public Process, private ReplicaListener, private StateWatch {
 public:
  // `ready` runs once, when the directory is open and the others have had their say about it
  // (NodeOptions::witness_deadline); it may spawn fibers on scheduler() that use log().  `stopped`
  // runs at most once, when storage failed or the directory is not this member's; nothing happens
  // on the node after that step.
  //
  // `elected` and `lost` tell of the terms of this member's coordinator, whatever caused the
  // election: at the end of the step in which a term began or ended, in order.  They may spawn
  // fibers; log().current_writer() appends in the term.
  struct Callbacks {
    std::function<void()> ready;
    std::function<void(const StoreError&)> stopped;
    std::function<void(std::uint64_t term)> elected = {};
    std::function<void(std::uint64_t term, Failure reason)> lost = {};
    // Another list of members took effect; at the end of the step.
    std::function<void()> members = {};
    // This newcomer is to join under that id, or has it already and lost its disk: it has to be
    // started again as `self` = id; at the end of the step.
    std::function<void(NodeId id)> invited = {};
    // Before `ready` and before anything is sent: members() is what the directory says.
    std::function<void()> opened = {};
  };

  // Requires: options.invalid() is empty.
  Node(NodeOptions options,
       Ports ports,
       std::shared_ptr<ReplicaStore> store,
       Callbacks callbacks,
       StackPool* stacks = nullptr);
  ~Node() override;

  void start() override;
  void on_frame(const Frame& frame) override;
  void on_alarm() override;
  void on_disconnect(NodeId member) override;
  void on_line(ConnectionId line, const Frame& frame) override;
  void on_line_end(ConnectionId line, std::string_view why) override;

  // One step in which the application on this node does something, such as spawning a fiber.  Does
  // nothing unless is_ready().
  void act(const std::function<void()>& action);

  Scheduler& scheduler() { return scheduler_; }

  Log& log() { return log_; }

  // The end of a job on this disk is a step of the node.
  const Ports& ports() const { return ports_; }

  // Within a step: the node stops at its end, as if its own storage had failed.
  void fail(const StoreError& error) { on_store_failed(error); }

  const NodeOptions& options() const { return options_; }

  // Who votes now.
  const Members& members() const { return members_; }

  // For judges and status pages.
  const LogImage& image() const { return replica_.image(); }

  bool coordinating() const { return coordinator_.elected(); }

  // Whom this member takes for the coordinator, as far as it knows: for redirects and status pages.
  std::optional<NodeId> coordinator() const { return elector_.coordinator(); }

  // What waits in memory behind a write that the disk has not finished.
  std::size_t unwritten_bytes() const { return replica_.unwritten_bytes(); }

  // What it waits for until it votes.
  const RecoveryReport& recovery() const { return recovery_.report(); }

  // For fibers.  Asks the coordinator on this member to step down in favour of `to`, after it has
  // finished what is in flight.  False: it did not coordinate, or lost its term before that.
  bool hand_over(NodeId to) { return elector_.hand_over(to); }

  // For fibers, on the member that coordinates: makes `goal` the members of the log (Changer).
  ChangeResult change_members(std::vector<ListedMember> goal,
                              std::optional<std::uint64_t> version,
                              Duration patience,
                              OpenGoal open = OpenGoal::kStays) {
    return changer_.change(std::move(goal), version, patience, open);
  }

  // For fibers, on the member that coordinates: Changer::change_retention().
  ChangeResult change_retention(const Changer::Edit& edit, Instant deadline) {
    return changer_.change_retention(edit, deadline);
  }

  // What an open change of the members waits for, as far as this member takes its steps.
  const std::string& change_waits_for() const { return changer_.waits_for(); }

  // Machines without a vote that learn from this one.
  const Feeds& feeds() const { return feeds_; }

  std::size_t listeners() const { return feeds_.count(); }

  // For fibers: Feeds::kick(), and Listener::reset().
  bool kick_listener(std::string_view address) { return feeds_.kick(address); }

  void reset_upstreams(std::vector<std::string> upstreams) {
    listener_.reset(std::move(upstreams));
  }

  // How a machine without a vote keeps up with the log.
  const Listener& listener() const { return listener_; }

  // Names this directory in a goal while it is a newcomer's.
  DirectoryId directory() const { return replica_.image().metadata().directory; }

  // This member's disk is about to be full, or is so no longer.  While it is, another one
  // coordinates if it can.
  void set_short_of_space(bool is_short);

  // Asked of a coordinator that is short of space: another member will take over soon.
  bool has_successor() const { return elector_.has_successor(); }

  // While this member coordinates: the other one votes, and has answered lately.
  bool hears(NodeId other) const { return elector_.hears(other); }

  // While this member coordinates: the best of those to hand over to.
  std::optional<NodeId> successor() const { return elector_.successor(); }

  // Of this member's directory, if that votes; and what it remembers of the others'.
  const std::optional<Watermark>& watermark() const { return replica_.watermark(); }

  const Watermarks& watermarks() const { return witness_.remembered(); }

  bool is_ready() const { return state_ == State::kReady; }

  // Its directory is open, and it has not stopped.  It may not be ready yet.
  bool is_open() const { return is_ready() || state_ == State::kAsking; }

  // For the model checker, which compares states; slow.  Before start(): `outside` adds what
  // fibers of the application and jobs of the disk can see besides this node.
  void watch_states(std::function<void(StateHash&)> outside);
  // Before every later step: names what the node is given.
  void begin_watched_step(const StateName& input);
  // Equal names: the same will happen at the same events.  Between steps; requires a watch.
  StateName state_name() const;
  // The frame would change nothing and be answered by nothing, now and at any later time, also in
  // later lives.  Says false when in doubt.
  bool deaf_to(const Frame& frame, Losses losses) const;

 private:
  enum class State : std::uint8_t { kOpening, kReady, kStopped, kAsking };

  // The disk, with every completion made a step of this node.
  class SteppedDisk final : public Disk {
   public:
    SteppedDisk(Disk& disk, std::function<void(const Done&)> run_step)
        : disk_(disk),
          run_step_(std::move(run_step)) {}

    void submit(Lane lane, Job job, Done done) override {
      if (free_.empty()) {
        free_.push_back(waiting_.size());
        waiting_.emplace_back();
      }
      const std::size_t slot = free_.back();
      free_.pop_back();
      waiting_[slot] = std::move(done);
      disk_.submit(lane, std::move(job), [this, slot] { finish(slot); });
    }

   private:
    void finish(std::size_t slot) {
      const Done done = std::exchange(waiting_[slot], nullptr);
      free_.push_back(slot);
      run_step_(done);
    }

    Disk& disk_;
    std::function<void(const Done&)> run_step_;
    // Kept here, so that what is submitted is small enough for std::function to hold in place.
    std::vector<Done> waiting_;
    std::vector<std::size_t> free_;
  };

  void on_opened(StoreResult<Restored> restored);
  void become_ready();
  bool is_too_much(const Message& message) const;
  void dispatch(Envelope& envelope);
  void hear_chosen(const ChosenUpto& chosen);
  void dispatch(ConnectionId line, LineMessage& message);
  void say_standing(ConnectionId line, const StandingRequest& request);
  void say_end(ConnectionId line);
  void look_for_seat();
  bool is_fenced(const Envelope& envelope);
  bool is_by_coordinator(const Envelope& envelope) const;
  void stop(const StoreError& error);
  void on_disk_done(const Disk::Done& done);
  void end_step();
  bool report_term();
  bool report_members();
  void report_invitation();

  void add_surroundings(StateHash& hash) const override;

  void on_own_answer(RequestId request, Message reply) override;
  void on_implicit_promise(Ballot ballot) override;
  void on_learned(const Action& action) override;
  void on_members_changed() override;
  void on_store_failed(const StoreError& error) override;

  NodeOptions options_;
  SteppedDisk disk_;
  Ports ports_;
  std::shared_ptr<ReplicaStore> store_;
  Callbacks callbacks_;
  std::function<void(StateHash&)> outside_;
  State state_ = State::kOpening;
  // Witness::ask() has returned in this step.
  bool has_asked_ = false;
  std::optional<StoreError> failure_;

  Scheduler scheduler_;
  Members members_;
  Peers peers_;
  NonVoterChannel non_voter_channel_;
  Requests requests_;
  Replica replica_;
  Ballots ballots_;
  Proposer::Wiring wiring_;
  Proposer proposer_;
  CatchUp catchup_;
  Comparison comparison_;
  Witness witness_;
  Coordinator coordinator_;
  Elector elector_;
  Listener listener_;
  Feeds feeds_;
  Changer changer_;
  Recovery recovery_;
  MemberBarrier member_barrier_;
  // Of machines without a vote, which this member finds the end of the log for.
  std::size_t barriers_ = 0;
  Log log_;
  // The term that the application was told of; 0: none.
  std::uint64_t reported_term_ = 0;
  bool members_reported_ = true;
  // Not yet reported to the application.
  std::optional<NodeId> invitation_;
  std::deque<std::pair<RequestId, Message>> own_answers_;
};

// What makes an empty directory a VOTING member's: written once, by an operator's explicit command.
// The log starts at `first`: every position below counts as truncated.
WriteBatch initial_batch(const NodeOptions& options, Position first);

}  // namespace holdfast

#pragma once

// Node is one member of a log, assembled from ports (the interfaces to the clock, network, disk and
// so on) and a store.  The same class runs in the simulator, in the model checker and in
// production.
//
// A node runs in steps.  A step is one call into the node, such as the delivery of a frame, and
// lasts until all fibers of the node wait (protocol/env/process.h).  docs/internals/protocol.md
// defines the other terms.

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/env/amount.h"
#include "protocol/env/process.h"

#include "protocol/fiber/scheduler.h"
#include "protocol/log.h"
#include "protocol/members/changer.h"
#include "protocol/members/feeds.h"
#include "protocol/members/list_search.h"
#include "protocol/members/listener.h"
#include "protocol/members/lost_entries.h"
#include "protocol/members/standing_query.h"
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
  // Notifications for the application.
  //
  // `ready` runs once, when the data directory is open and the other members have been asked
  // whether it is an outdated copy (NodeOptions::witness_deadline).  It may spawn fibers on
  // scheduler() that use log().  `stopped` runs at most once, if storage failed or the directory
  // belongs to another member.  The node does nothing after that step.
  //
  // `elected` and `lost` report that a term of this member as coordinator began or ended, whatever
  // caused the election.  They run in order, at the end of the step in which the change happened.
  // They may spawn fibers, which can append in the term through log().current_writer().
  struct Callbacks {
    std::function<void()> ready;
    std::function<void(const StoreError&)> stopped;
    std::function<void(std::uint64_t term)> elected = {};
    std::function<void(std::uint64_t term, Failure reason)> lost = {};
    // Runs after a step in which a new member list took effect, or in which a data directory that
    // has no list stopped being EMPTY.
    std::function<void()> members = {};
    // Runs at the end of a step in which this newcomer (a machine that is not a member yet) learns
    // its id: either it is about to join under `id`, or it was member `id` and lost its disk.  The
    // application must restart the node with NodeOptions::self = id.
    std::function<void(NodeId id)> invited = {};
    // Runs when the data directory is open, before `ready` and before any message is sent.
    // members() then returns the members that the directory records.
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

  // Runs `action` as one step of the node, so that the application can do something such as
  // spawning a fiber.  Does nothing unless is_ready().
  void act(const std::function<void()>& action);

  Scheduler& scheduler() { return scheduler_; }

  Log& log() { return log_; }

  // The node's ports.  The completion callback of a job submitted to this disk port runs as a step
  // of the node.
  const Ports& ports() const { return ports_; }

  // Stops the node at the end of the current step, as if its own storage had failed.  Call only
  // within a step.
  void fail(const StoreError& error) { on_store_failed(error); }

  const NodeOptions& options() const { return options_; }

  // The current voting members.
  const Members& members() const { return members_; }

  // The replica's in-memory view of its log, for invariant checks in tests and for status pages.
  const LogImage& image() const { return replica_.image(); }

  bool coordinating() const { return coordinator_.elected(); }

  // The member that this member believes to be the coordinator, if any.  For redirects and status
  // pages.
  std::optional<NodeId> coordinator() const { return elector_.coordinator(); }

  // The number of bytes that are queued in memory until the disk finishes its current write.
  std::size_t unwritten_bytes() const { return replica_.unwritten_bytes(); }

  // The number of other members' requests that wait for a read of this member's stored records.
  std::size_t reads_in_flight() const { return replica_.reads_in_flight(); }

  // The size of the entries that this coordinator has in flight.
  std::size_t window_bytes() const { return coordinator_.window_bytes(); }

  // See Coordinator::has_key().
  bool has_key(IdempotencyKey key) const { return coordinator_.has_key(key); }

  // See Coordinator::writes_key_between().
  bool writes_key_between(IdempotencyKey key, IdempotencyKey last) const {
    return coordinator_.writes_key_between(key, last);
  }

  // See CatchUp::fetched_bytes().
  std::uint64_t fetched_bytes() const { return catchup_.fetched_bytes(); }

  // The time within which every stored record was either written or verified by the scrub (the
  // background check of the store).  Absent if there is no scrub.
  std::optional<Duration> scrub_age() const { return replica_.scrub_age(); }

  // Reports what this member is waiting for before it can vote.
  const RecoveryReport& recovery() const { return recovery_.report(); }

  // Makes this member, if it is the coordinator, finish its writes in flight and step down in
  // favour of `to`.  Returns false if this member was not the coordinator, or lost its term before
  // it could hand over.  Call only from a fiber.
  bool hand_over(NodeId to) { return elector_.hand_over(to); }

  // Changes the members of the log to `goal`; see Changer::change() in protocol/members/changer.h.
  // Call only from a fiber, on the coordinator.
  ChangeResult change_members(std::vector<ListedMember> goal,
                              std::optional<std::uint64_t> version,
                              Duration patience,
                              OpenGoal open = OpenGoal::kStays) {
    return changer_.change(std::move(goal), version, patience, open);
  }

  // Changes the retention settings, which limit the log's age and size; see
  // Changer::change_retention() in protocol/members/changer.h.  Call only from a fiber, on the
  // coordinator.
  ChangeResult change_retention(const Changer::Edit& edit, Instant deadline) {
    return changer_.change_retention(edit, deadline);
  }

  // Changes any setting in the member list; see Changer::change_settings().
  ChangeResult change_settings(const Changer::ListEdit& edit, Instant deadline) {
    return changer_.change_settings(edit, deadline);
  }

  // See Changer::await_current_list().
  ChangeResult await_current_list(Instant deadline) {
    return changer_.await_current_list(deadline);
  }

  // For a member that has moved to `address`: asks the process there for the history of its data
  // directory, and stores that as the latest state of `member`, so that this node accepts no other
  // directory of that member any more.  Fails with kDeadline if the process does not answer as a
  // voter, and with kBadMembers if its directory is an older copy.  Call only from a fiber.
  ChangeResult mark_moved(NodeId member, const std::string& address, Instant deadline);

  // Says in words what an unfinished membership change is waiting for.  Empty unless this member is
  // carrying out such a change and has to wait.
  const std::string& change_waits_for() const { return changer_.waits_for(); }

  bool is_changing_settings() const { return changer_.is_changing_settings(); }

  // The listeners (machines without a vote) that receive the log from this machine.
  const Feeds& feeds() const { return feeds_; }

  std::size_t listeners() const { return feeds_.count(); }

  // kick_listener() disconnects a listener from this machine (protocol/members/feeds.h).
  // reset_upstreams() sets the addresses from which this machine, as a listener, receives the log
  // (protocol/members/listener.h).  Call both only from a fiber.
  bool kick_listener(std::string_view address) { return feeds_.kick(address); }

  void reset_upstreams(std::vector<std::string> upstreams) {
    listener_.reset(std::move(upstreams));
  }

  // The component that receives the log from another machine while this machine has no vote.
  const Listener& listener() const { return listener_; }

  // Returns true if this data directory is that of a former member.
  bool was_removed() const {
    return members_.list() && listener_.listens() && image().metadata().status != Status::kEmpty;
  }

  // The id of this data directory.  A membership change uses it to identify a newcomer.
  DirectoryId directory() const { return replica_.image().metadata().directory; }

  // Tells the node whether the member is unfit to coordinate, for example because its disk is
  // nearly full or its certificates are about to expire.  An unfit member leaves the role of
  // coordinator to another member if possible, and frees truncated records without delay.
  void set_unfit(bool is_unfit);

  // A server allows this member to pass over lost positions, and a state machine forbids that.
  LostEntries& lost_entries() { return lost_entries_; }

  // For an unfit coordinator: returns true if another member can be expected to take over soon.
  bool has_successor() const { return elector_.has_successor(); }

  // Returns true if `other` is a voting member that has answered this coordinator's heartbeats
  // recently.  Meaningful only while this member is the coordinator.
  bool hears(NodeId other) const { return elector_.hears(other); }

  // Returns for how long `other` has not answered this coordinator's heartbeats.
  Duration silence_of(NodeId other) const { return elector_.silence(other); }

  // Returns the best member to hand over to, among those that answer heartbeats.  Meaningful only
  // while this member is the coordinator.
  std::optional<NodeId> successor() const { return elector_.successor(); }

  // A watermark holds the highest promise and the last position that are durable in a voting
  // member's data directory (protocol/model/watermark.h).  watermark() returns this member's own,
  // or nullopt if it does not vote.  watermarks() returns those that the other members have
  // announced.
  const std::optional<Watermark>& watermark() const { return replica_.watermark(); }

  const Watermarks& watermarks() const { return witness_.remembered(); }

  // Returns true if a received frame is being held back until this member has checked that its
  // sender does not run on an older copy of its data directory (protocol/recovery/witness.h).
  bool holds_frames() const { return witness_.holds_frames(); }

  // Returns NodeOptions::previous_boot for the next node of this process.  Call it when this node
  // takes no more steps.
  std::optional<PreviousBoot> as_previous_boot() const { return witness_.as_previous_boot(); }

  bool is_ready() const { return state_ == State::kReady; }

  // Returns true if the data directory is open and the node has not stopped.  The node may not be
  // ready yet.
  bool is_open() const { return is_ready() || state_ == State::kAsking; }

  // The error that has stopped the node.  It is already set when the tracer is told of the stop.
  const std::optional<StoreError>& failure() const { return failure_; }

  // Turns on state hashing, which is slow and which the model checker needs to compare states.
  // Call before start().  `outside` must hash all state that is outside this node but visible to
  // the application's fibers or to the disk jobs.
  void watch_states(std::function<void(StateHash&)> outside);
  // With state hashing on, call this before every step after start().  `input` is a hash of the
  // event that the node is about to receive.
  void begin_watched_step(const StateName& input);
  // Returns a hash of the node's state.  Two nodes with equal hashes react to the same events in
  // the same way.  Call only between steps, and only after watch_states().
  StateName state_name() const;
  // Returns true if delivering `frame` would change nothing and cause no reply, now or at any later
  // time, even after a restart.  `losses` says whether members may still lose their memory or their
  // disks in this run of the model checker.  Returns false when in doubt.
  bool deaf_to(const Frame& frame, Losses losses) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  enum class State : std::uint8_t { kOpening, kReady, kStopped, kAsking };

  // Wraps the disk port so that the completion callback of every job runs as a step of this node.
  class SteppedDisk final : public Disk {
   public:
    SteppedDisk(Disk& disk, std::function<void(const Done&)> run_step)
        : disk_(disk),
          run_step_(std::move(run_step)) {}

    Lane freeing_lane() const override { return disk_.freeing_lane(); }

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
    // The completion callbacks of unfinished jobs.  Keeping them here makes the callback passed to
    // the real disk small enough for std::function to store without allocating.
    std::vector<Done> waiting_;
    std::vector<std::size_t> free_;
  };

  void on_opened(StoreResult<Restored> restored);
  void become_ready();
  bool must_drop_for_overload(const Message& message) const;
  void receive(const Frame& frame, bool may_hold);
  void dispatch(Envelope& envelope, const Frame& frame);
  void hear_chosen(const ChosenUpto& chosen);
  void dispatch(ConnectionId line, LineMessage& message);
  void reply_with_status(ConnectionId line, std::uint64_t version, const StandingRequest& request);
  void reply_to_barrier(ConnectionId line);
  void find_own_id();
  bool may_have_an_old_list() const;
  bool is_fenced(const Envelope& envelope);
  bool is_by_coordinator(const Envelope& envelope) const;
  void stop(const StoreError& error);
  void on_disk_done(const Disk::Done& done);
  void end_step();
  bool report_term();
  bool report_members();
  void refuse_another_log(ConnectionId line, const LineBody& body);
  void stop_if_of_another_log();
  void report_invitation();

  void add_surroundings(StateHash& hash) const override;

  void on_own_answer(RequestId request, Message reply) override;
  void on_implicit_promise(Ballot ballot) override;
  void on_learned(Position last) override;
  void on_members_changed() override;
  void on_store_failed(const StoreError& error) override;

  NodeOptions options_;
  SteppedDisk disk_;
  Ports ports_;
  std::shared_ptr<ReplicaStore> store_;
  Callbacks callbacks_;
  std::function<void(StateHash&)> outside_;
  State state_ = State::kOpening;
  // True if this member has finished asking the others, during the current step, whether its data
  // directory is an outdated copy (protocol/recovery/witness.h).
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
  Freshness freshness_;
  Listener listener_;
  Feeds feeds_;
  ListSearch list_search_;
  StandingQuery standing_query_;
  LostEntries lost_entries_;
  Changer changer_;
  Recovery recovery_;
  MemberBarrier member_barrier_;
  // The number of BarrierRequests (protocol/model/non_voter_messages.h) that this member is
  // currently serving.  Listeners send them for linearizable reads.
  // More than kBarriersMax would take fibers away from this member's own clients.
  static constexpr std::size_t kBarriersMax = 16;
  Amount barriers_{Limit::kBarriers, kBarriersMax};
  Log log_;
  // The term last reported to the application through Callbacks::elected; 0 if there is none or it
  // has ended.
  std::uint64_t reported_term_ = 0;
  bool members_reported_ = true;
  // Whether the directory was EMPTY and had no list at the end of the last step.
  bool was_blank_ = false;
  // An id for Callbacks::invited that has not been reported to the application yet.
  std::optional<NodeId> invitation_;
  std::deque<std::pair<RequestId, Message>> own_answers_;
};

// Returns the writes that turn an empty data directory into that of a VOTING member.  They are made
// once, on an operator's explicit command.  The log starts at `first`: every position below counts
// as truncated.  `random` tells this log from others with the same configuration
// (protocol/model/founding.h).
WriteBatch initial_batch(const NodeOptions& options,
                         Position first,
                         std::optional<std::uint32_t> random = std::nullopt);

}  // namespace holdfast

#pragma once

// The replica of one member: the Paxos acceptor and learner, together with their store.  It makes
// its state durable before it replies.
//
//   message           rules in      what is durable before the reply
//   promise           acceptor.h    the promise
//   write             acceptor.h    the vote
//   learned, chosen   learner.h     (no reply)
//   fetch             -             nothing, because a learned entry never changes
//   recover           -             all earlier changes, and the incarnation that it registers
//
// A position is *learned* when the replica knows its chosen value.  Changes are first *staged*
// (applied in memory and queued), and then written and synced in batches called *commits*.  A
// learned record may wait for a later commit.  The exception is a record that truncates the log,
// which is synced before the beginning of the log moves.
//
// An *incarnation* numbers the data directories of a member.  After losing its disk, a member
// *registers* a higher incarnation with the other members.
//
// A request is served within the *step* (one run of the node's event handler) that delivered it.
// If it needs a record that is only on the disk, a fiber reads that record first.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/amount.h"
#include "protocol/env/process.h"
#include "protocol/env/state_hash.h"

#include "protocol/fiber/event.h"
#include "protocol/fiber/scheduler.h"
#include "protocol/model/points.h"
#include "protocol/replica/commit_queue.h"
#include "protocol/replica/durable_watermark.h"
#include "protocol/replica/log_image.h"
#include "protocol/replica/options.h"
#include "protocol/replica/peers.h"
#include "protocol/replica/record_eraser.h"
#include "protocol/replica/replica_members.h"
#include "protocol/replica/scrubber.h"

namespace holdfast {

// Receives notifications from the replica for the other parts of the member.  The functions are
// called from inside the replica's own functions, so an implementation must only record the news
// and act on it later.
class ReplicaListener {
 public:
  virtual ~ReplicaListener() = default;

  // Delivers the reply to a request that this member sent to itself.
  virtual void on_own_answer(RequestId request, Message reply) = 0;

  // The replica has promised `ballot` for all positions at once.  The promise is not durable yet.
  virtual void on_implicit_promise(Ballot ballot) = 0;

  // The replica has learned a run of positions that ends at `last`.
  virtual void on_learned(Position last) = 0;

  // A new member list has taken effect.
  virtual void on_members_changed() = 0;

  // The store has failed.  The replica sends no more replies.
  virtual void on_store_failed(const StoreError& error) = 0;
};

// The kinds of loss that may still happen in a run of the model checker.
enum class Losses : std::uint8_t {
  kNone,
  kMemories,  // members may restart, and lose what is only in memory
  kDisks,     // members may also lose disks and return as new incarnations, or have done so
};

class Replica {
 public:
  struct Wiring {
    const NodeOptions& options;
    Ports ports;
    Scheduler& scheduler;
    Members& members;
    Peers& peers;
    std::shared_ptr<ReplicaStore> store;
    ReplicaListener& listener;
  };

  explicit Replica(Wiring wiring);

  // Loads the state that was read from the store.  Returns an error if the directory belongs to
  // another member, cluster or log.
  std::optional<StoreError> restore(Restored restored);

  // Starts writing the staged changes to the disk.  The node calls this at the end of every step.
  void begin_commit();

  // These functions handle requests.  `asker.node` may be this member itself.
  void on_promise(const Asker& asker, const PromiseRequest& request);
  void on_write(const Asker& asker, const WriteRequest& request);
  void on_fetch(const Asker& asker, const FetchRequest& request);
  void on_recover(const Asker& asker, const RecoverRequest& request);

  // on_learned() and on_chosen() handle notices, which get no reply.  The source is kTold if
  // another member sent the entry unasked.  It is kFetched if this member's CatchUp
  // (protocol/paxos/catchup.h) fetched the entry; CatchUp must call end_catch_up() when it has
  // finished.
  enum class Source : std::uint8_t { kTold, kFetched };
  void on_learned(const RecordRun& run, Source source = Source::kTold);
  void on_chosen(const ChosenUpto& chosen);

  // Handles the news that another replica has truncated everything below `begin`.  This replica
  // skips all those positions at once.
  void on_truncated(const Begin& begin);

  // Stores the digest of the log's founding members, which another machine of this log has sent.  A
  // newcomer (a machine that joins an existing log) needs this, because its configuration may not
  // name the founders.
  void hear_founders(std::uint64_t digest) { membership_.hear_founders(digest); }

  // Stores the founders' random numbers that a frame carries (protocol/model/founding.h).  Call
  // this before handling anything else in that frame, so that a disk never has entries of a log
  // without the numbers that identify the log.
  void hear_founding(const Founding& founding) { membership_.hear_founding(founding); }

  // Puts `list` into effect at once, if it is newer than the present list.  No reply that counts
  // towards a quorum is sent before the list is durable.  Requires: the list is chosen.
  void take_over(const MemberListPtr& list);

  // Stores the addresses from which this machine receives the log while it is a listener, a machine
  // without a vote (Metadata::upstreams).
  void keep_upstreams(std::vector<std::string> upstreams);

  // Stores what this member remembers of the others (protocol/recovery/witness.h).
  void keep_witnessed(const Watermarks& watermarks, const VoterMarks& marks);

  // Returns the value for Envelope::count.
  std::optional<std::uint64_t> count() const;

  // The history of this directory.
  Lineage lineage() const {
    return {image_.metadata().incarnation, count_, image_.metadata().boots};
  }

  // Returns lineage() once this process's boot is durable, which count() shows by being above 0.
  // Until then it returns nullopt, because other members must not hear of that boot yet.
  std::optional<Lineage> durable_lineage() const;

  // Blocks the calling fiber until all changes staged so far are durable.
  void wait_until_durable() { commits_.wait(commits_.last_staged()); }

  // The watermark of this replica: the incarnation, the highest promised ballot and the last
  // position that are durable on its disk.  Other members remember it, to detect a disk that was
  // replaced by an older copy.  Empty unless the status on the disk is VOTING.
  const std::optional<Watermark>& watermark() const { return watermark_.value(); }

  Event& watermark_rose() { return watermark_.rose(); }

  // True if this data directory votes under its member id, or may do so after a recovery.  False if
  // the member was removed, or has not joined yet.
  bool has_membership() const { return membership_.has_membership(); }

  // Calls `then` when all changes staged so far are durable.  If the member list changes first,
  // `then` is never called.
  void when_durable(std::function<void()> then);

  const LogImage& image() const { return image_; }

  // True if the position is learned or truncated here.  Unless `losses` is kNone, a learned
  // position counts only once it is durable.  For the model checker.
  bool knows(Position p, Losses losses) const;
  // True if knows() holds for every position up to and including `p`.
  bool knows_all_to(Position p, Losses losses) const;

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // True while a record that moves the beginning of the log is being written.  Until it is durable,
  // the beginning is uncertain.
  bool begin_pending() const { return begin_pending_.has_value(); }

  // Stops the node, because from position `parted` on its log differs from that of the other
  // members (protocol/recovery/comparison.h).
  void give_up(Position parted);

  // Stops the node, because its data directory belongs to another log than the one that the other
  // members have.
  void give_up_for_another_log();

  // True if more than NodeOptions::unwritten_bytes_max bytes are waiting to be written, or if the
  // deletion of truncated records is behind.  The member then ignores those requests from other
  // members that would need further writes.
  bool overloaded() const {
    return unwritten_bytes() > options_.unwritten_bytes_max || eraser_.is_behind();
  }

  void set_short_of_space(bool is_short) { eraser_.set_short_of_space(is_short); }

  // See Scrubber::age().
  std::optional<Duration> scrub_age() const { return scrubber_.age(); }

  std::size_t unwritten_bytes() const { return commits_.waiting_bytes(); }

  std::size_t reads_in_flight() const { return reads_in_flight_.used(); }

  // The sequence numbers of the latest staged batch and of the latest durable batch.  If durable()
  // is still below an earlier value of staged() after some time, the disk is not keeping up.
  CommitQueue::Sequence staged() const { return commits_.last_staged(); }

  CommitQueue::Sequence durable() const { return commits_.durable(); }

  // Notified when a position is learned, and when the beginning of the log moves.
  Event& progress() { return progress_; }

  // The result of read_learned(), which blocks the calling fiber.  `actions` are the learned
  // entries in [from, to] in ascending order, up to about `bytes_max` of payload.  `upto` is the
  // last position that the result covers.  Positions that were truncated during the call may be
  // missing, so check the beginning of the log afterwards.
  struct LearnedRange {
    std::vector<Action> actions;
    Position upto;
  };

  LearnedRange read_learned(Position from, Position to, std::size_t bytes_max);

  // Like read_learned(), but builds the reply to another machine's fetch.  The reply contains no
  // truncated position.
  FetchReply read_for(const FetchRequest& request);

  // Blocks the calling fiber while too many bytes are waiting to be written, so that a catch-up
  // does not collect the whole log in memory.  Returns false if `deadline` passes first.
  bool make_room(Instant deadline);

  // See LogImage::pass_lost().  Does nothing unless this replica votes.
  void pass_lost();

  // Reports that a catch-up is over.  The entries that it fetched are written with the next commit.
  void end_catch_up() { commits_.join(); }

  // Writes the learned entries to the disk now, instead of waiting for the next commit.
  void write_learned() { commits_.hurry(); }

  // Durably marks all ballot rounds (the counters in ballots) up to `round` as used, so that the
  // member cannot use them again after a restart.  Blocks the calling fiber until the mark is on
  // disk.
  void reserve_rounds(std::uint64_t round);

  // The following functions change the replica's status (docs/internals/protocol.md, 9).  Each
  // blocks the calling fiber until the change is durable.
  //
  // These two are the steps of a log's first initialisation: from EMPTY to STARTING, and on to
  // VOTING.
  void become_starting(std::uint32_t founder_number);
  void become_voting();
  // Starts or restarts recovery, with `incarnation` as the directory's incarnation number.
  // Requires: `incarnation` is not below the present one.
  void become_recovering(Incarnation incarnation);
  // Handles the discovery that the directory was replaced by an older copy of itself.  The replica
  // starts to recover, and never votes under its present incarnation again.
  void disown();
  // Gives a VOTING replica that has lost no data a higher incarnation, which this member has
  // already registered with the other members.
  void renumber(Incarnation incarnation);
  // Ends recovery: the status changes from RECOVERING to VOTING, in one batch with everything
  // learned before.  The replica promises the ballot `floor` for all positions.  `known` holds the
  // highest known incarnation of each member, including this one.
  void become_voting_again(Ballot floor, const Incarnations& known);

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  // Returns the state that the acceptor's rules need for position `p`.  Requires: the record at `p`
  // is not only on the disk.
  AcceptorView view(std::optional<Position> p) const;
  void migrate_directory();
  void record_restored();
  bool has_this_boot(const Metadata& metadata) const;
  void stage_boot();
  void end_repair();
  void send(const Asker& asker, Message reply);
  // Sends `reply` when all changes staged so far are durable, and calls `said` just before sending.
  template <typename Said>
  void answer(const Asker& asker, Message reply, Said said);
  void register_incarnation(NodeId member, const RecoverRequest& request);

  // A directory with the status EMPTY stores no entries, unless it belongs to a newcomer.
  bool may_learn() const {
    const Metadata& metadata = image_.metadata();
    return metadata.status != Status::kEmpty || metadata.directory != DirectoryId{};
  }

  void enter(Status status);
  void answer_promise(const Asker& asker, PromiseStep step, const PromiseRequest& request);
  struct Votes;
  void ignore(const Asker& asker, const WriteRequest& request);
  void vote(const Asker& asker, const WriteRequest& request, Votes& votes);
  bool is_decided_whole(Position first, const EncodedRunPtr& run) const;
  void say(const Asker& asker, Votes& votes);
  void answer_write(const Asker& asker, WriteStep step, const WriteRequest& request);
  void with_record(Position p, std::function<void(std::optional<Action>)> serve);
  void serve_waiting_fetches();
  void serve_fetch(const Asker& asker, const FetchRequest& request);
  bool about_to_truncate(Position p) const;
  void learn(const RecordRun& run);
  void stage_begin(const Action& record);
  void begin_is_durable(const Begin& begin);
  void record_learned(const RecordRun& run);
  void note_promise(const PromiseStep& step, const PromiseRequest& request);
  void note_write(const AcceptorView& view, const WriteStep& step, const WriteRequest& request);
  LearnedRange merge_learned(Position from, Position to, std::size_t bytes_max);
  std::vector<Action> read_store(Position from, Position to, std::size_t bytes_max);

  const NodeOptions& options_;
  Ports ports_;
  Scheduler& scheduler_;
  Members& members_;
  Peers& peers_;
  std::shared_ptr<ReplicaStore> store_;
  ReplicaListener& listener_;

  LogImage image_;
  CommitQueue commits_;
  Event progress_;
  std::optional<Position> begin_pending_;
  Amount reads_in_flight_{options_.reads_in_flight_max};
  // The fetches that wait for their turn to read from the disk.  Empty unless `reads_in_flight_max`
  // reads are in flight.
  std::vector<std::pair<Asker, FetchRequest>> waiting_fetches_;
  // The batch that contains the latest reservation of ballot rounds.
  CommitQueue::Sequence rounds_staged_in_ = 0;

  ReplicaMembers membership_;
  RecordEraser eraser_;
  Scrubber scrubber_;
  DurableWatermark watermark_;
  // The directory's durable count of synced batches (protocol/model/lineage.h), or 0 until the
  // present boot is recorded on the disk.
  std::uint64_t count_ = 0;
};

}  // namespace holdfast

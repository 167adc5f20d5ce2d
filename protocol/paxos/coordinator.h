#pragma once

// The coordinator is the multi-Paxos leader of a log.  It is elected once, when a quorum promises
// its ballot for all empty positions (an *implicit promise*).  It then writes each position in one
// round trip.  The writes in flight form its *window*, whose size Links::window()
// limits.  A *term* lasts from an election until the coordinator steps down.  A position is
// *learned* when this member knows its chosen value.  The *writer* is the Log::Writer
// (protocol/log.h) through which the application calls this class.
//
//              elect()                      a quorum promised, and the log is learned
//    kIdle --------------> kElecting ------------------------------------> kElected
//      ^                       |                                              |
//      +---- refused, too few voters, or timed out                            |
//      +---- step_down() -----------------------------------------------------+
//
// The coordinator steps down when a write is refused, times out or hits a truncated position, when
// its own replica promises a higher ballot, when another proposer decides a position in the window,
// when the writer is restarted, when it hands its role over to another member, or when no quorum
// answers it.
//
// Only ballots prevent a deposed coordinator from writing; clocks play no part in that.  The
// coordinator steps down whenever it is in doubt.  The outcome of its writes in flight is then
// reported as unknown, and only the next election decides them.  See the differences D3 and D5 in
// docs/internals/origins.md.

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

#include "protocol/model/events.h"
#include "protocol/paxos/catchup.h"
#include "protocol/paxos/keyed_writes.h"
#include "protocol/paxos/links.h"

namespace holdfast {

// Why an election or a write did not succeed.
enum class Failure : std::uint8_t {
  kNone = 0,
  // Failures of elections and writes.
  kRejected,       // A member refused, because it has promised a higher ballot.
  kHigherPromise,  // This member's own replica has promised another coordinator's ballot.
  kTooFewVoters,   // Fewer than a quorum of the members are voting.
  kDeadline,       // No quorum answered in time.
  // Failures of elections.
  kBusy,       // An election of this member is already in progress.
  kNotVoting,  // This member does not vote.
  // Failures of writes.
  kNotElected,   // The writer has not won an election, or its term has ended.
  kTooLarge,     // The entry exceeds NodeOptions::entry_bytes_max.
  kBadTruncate,  // truncate(): `to` is below the log's start or above acknowledged() + 1.
  // Failures of writes that are also reasons for the end of a term.
  kHigherPair,  // A message showed that there is a coordinator with a higher ballot.
  kTruncated,   // A member has already truncated a position in the window.
  kLearned,     // Another coordinator decided a position in the window.
  kRestarted,   // Log::Writer::start() was called again.
  // Failures that occur when the members elect a coordinator automatically
  // (protocol/paxos/elector.h).
  kUnreachable,  // No quorum answered this coordinator's heartbeats for an election timeout.
  kHandedOver,   // The coordinator stepped down in favour of another member.
  kForgone,      // The candidate heard from a live coordinator before it had sent any request.
  // Failures related to membership changes.
  kNewMembers,  // The members of the log changed.
  kRemoved,     // This member was removed from the log's members.
  kBadMembers,  // The requested member list is not valid.
  // Failures of an append whose key an earlier entry has.  They leave the writer valid.
  kKeyInUse,  // That entry has other bytes.
  kTooOld,    // That entry is truncated, so its bytes cannot be compared.  The outcome is kUnknown.
};

std::string_view failure_text(Failure failure);

struct ElectResult {
  Failure failure = Failure::kNone;
  // Set on success: the term in which to write, and the last position that was written before that
  // term.
  std::uint64_t term = 0;
  Position end;

  bool ok() const { return failure == Failure::kNone; }

  // Returns text such as "elected, the log ends at 7", or the reason for the failure.
  std::string text() const;
};

struct WriteResult {
  // kFailed means that the write did not happen and never will.  kUnknown means that the next
  // election decides whether it happened, unless the failure is kTooOld.
  Outcome outcome = Outcome::kFailed;
  Failure failure = Failure::kNone;
  // For kOk: the position of the entry.  For kKeyInUse and kTooOld: that of the entry with the key.
  Position position;
  // For kNotElected only: why the writer's term ended, or kNone if the writer never won an
  // election.
  Failure ended_by = Failure::kNone;

  bool ok() const { return outcome == Outcome::kOk; }

  // Returns "ok at position 7", "failed: ..." or "unknown: ...", with advice if there is any.
  std::string text() const;
};

// The result of a membership change.
struct ChangeResult {
  Failure failure = Failure::kNone;
  // Says in words what prevents the change.  Empty if `failure` is explanation enough.
  std::string why{};
  // With kDeadline: a machine that is to join or to move has not answered yet.
  bool is_machine_silent = false;
  // With kBusy: another change of the members is under way.
  bool is_other_change = false;

  bool ok() const { return failure == Failure::kNone; }
};

class Coordinator {
 public:
  Coordinator(Proposer::Wiring wiring, Proposer& proposer, CatchUp& catchup);

  // Runs an election for this member.  If the member is already the coordinator, its current term
  // ends first.  Call only from a fiber.
  ElectResult elect();

  // Appends an entry, and waits until it is chosen and all earlier entries are acknowledged.
  // Positions rise in the order of the calls.  If an entry with the same key is in the log or in
  // flight, appends nothing: the result is the position of that entry, or kKeyInUse or kTooOld.
  // `time` is for the entry's Stamp (protocol/model/action.h).  Call only from a fiber.
  WriteResult append(std::uint64_t term, Payload bytes, IdempotencyKey key, EntryTime time = {});

  // Like a call of append() for each entry, all at the same moment.  Nothing is atomic.
  std::vector<WriteResult> append_many(std::uint64_t term,
                                       std::vector<KeyedEntry> entries,
                                       EntryTime time);

  // Returns true if an entry with this key is in flight, or is remembered from the log.
  bool has_key(IdempotencyKey key) const {
    return keyed_.find(key) || w_.replica.image().keys().find(key);
  }

  // Returns true if an entry in flight has a key above `key`, and at most `last`.
  bool writes_key_between(IdempotencyKey key, IdempotencyKey last) const {
    return keyed_.has_between(key, last);
  }

  // Truncates the log, which removes every position below `to`.  Call only from a fiber.
  WriteResult truncate(std::uint64_t term, Position to);

  bool elected() const { return state_ == State::kElected; }

  bool electing() const { return state_ == State::kElecting; }

  // Returns the current term, to pass to append() and truncate().  Requires: elected().
  std::uint64_t term() const { return term_; }

  // Returns the ballot of this member's latest election.
  Ballot ballot() const { return ballot_; }

  // Returns true if a quorum has promised ballot(): this member is either elected, or is still
  // learning the existing log as part of its election.  Once an unfinished election has passed its
  // deadline, returns false, even if the election's fiber is still waiting.
  bool claims() const {
    return elected() || (electing() && promised_ && w_.scheduler.now() < deadline_);
  }

  // Returns the reason why the last term ended.
  Failure stepped_down_for() const { return stepped_down_for_; }

  // Returns true if no append is waiting for room in the window.
  bool quiet() const { return queue_.empty(); }

  // Returns the size of the entries in the window.
  std::size_t window_bytes() const { return window_bytes_; }

  // Postpones the deadline of the election in progress while a long transfer is under way on a
  // link, because the election may have to exchange large entries to decide the open positions.
  // Node calls this at each alarm.
  void prolong_election();

  // Steps down, or makes the election in progress fail, with the given reason.
  void abandon(Failure reason);

  // Abandons the election in progress if it has not sent any request yet.  Such an election has had
  // no effect.
  void forgo();

  // Stops accepting appends, waits until the accepted ones are acknowledged, and steps down.
  // Returns false if this member was not the coordinator, or stepped down for another reason first.
  // Call only from a fiber.
  bool retire();

  // Writes `next` as the new member list, while appends wait.  `next` must differ from the current
  // list by at most one member.  First a quorum, or all members if `next` finishes an upgrade, must
  // confirm that they have everything written so far.  If they do not, the call fails with
  // kDeadline, nothing is written, and this member remains the coordinator.  On success, a quorum
  // of the new members has the list on disk.  Call only from a fiber.
  ChangeResult change_members(MemberList next);

  // Call when another component has just broadcast a message.  Every message tells its receivers
  // which positions are chosen, so the coordinator can postpone its next ChosenNotice (a message
  // sent only for that purpose).
  void note_broadcast() { last_broadcast_ = w_.scheduler.now(); }

  // Returns the last acknowledged position, which initially is the end of the log that the election
  // found.  Requires: elected().
  Position acknowledged() const { return acknowledged_; }

  // Moves waiting writes into the window, and sends them.  Returns false if there were none.  Node
  // calls this after handling each event, so the appends of one step form one run.
  bool send_new();

  // The background loop that resends writes, steps down when a write times out, and tells an idle
  // cluster which positions are chosen.  Run it in its own fiber.
  void drive();

  // Appends NOPs until the log reaches `upto`, because another member must learn every position up
  // to there.  Does nothing unless this member is elected.
  void close(Position upto);

  // Call when this member has stopped being a voting member.
  void on_vote_lost();
  // Call when a new member list has taken effect.
  void on_members_changed();

  // Notifications that this member's replica has given an implicit promise, that it has learned a
  // position, and that a message has reported chosen positions.
  void on_implicit_promise(Ballot ballot);
  void on_learned(Position position);
  void on_chosen_heard(const ChosenUpto& chosen);

  // Returns true if `reply` concerns only writes that are already acknowledged, so that it can have
  // no effect.  For the model checker.
  bool deaf_to(RequestId request, const WriteReply& reply) const;

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Returns true while appends wait for a member list that is not in flight yet.
  bool prepares_list() const { return changing_ && !writes_list(); }

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  enum class State : std::uint8_t { kIdle, kElecting, kElected };

  // A write for whose result clients are waiting: a run of appends, or one other value.
  struct Pending {
    Pending(Scheduler& scheduler, Value&& value, EntryTime its_time = {})
        : run(Action{.position = {}, .value = std::move(value)}),
          bytes(run.size()),
          time(its_time),
          finished(scheduler) {}

    // Until put() gives the write its positions, this has only the first value.
    RecordRun run;
    // The appends that follow the first value, and the size of all.
    std::vector<KeyedEntry> joined;
    std::size_t bytes;
    EntryTime time;
    // The first key of each of its spans in `keyed_`.
    std::vector<IdempotencyKey> key_spans;
    bool done = false;
    // The result for the first value.
    WriteResult result;
    Event finished;

    const Value& value() const { return *run.first.value; }

    std::size_t count() const { return joined.size() + 1; }

    const Payload& bytes_at(std::size_t offset) const {
      return offset == 0 ? value().bytes : joined[offset - 1].bytes;
    }
  };

  using InFlight = KeyedWrites<std::shared_ptr<Pending>>::Place;

  // One write in the window.  Its positions are voted for and chosen together.
  struct Slot {
    Position position;
    std::bitset<256> votes;
    std::bitset<256> ignored;
    // The number of `votes`.
    std::uint16_t vote_count = 0;
    bool chosen = false;
    // The write times out when `waited_` reaches this value.
    Duration deadline;
    Instant sent_at;
    Instant resend_at;
    Duration resend;
    std::shared_ptr<Pending> pending;

    Position last() const { return pending->run.last(); }

    bool awaits(NodeId member) const { return !votes[member.value] && !ignored[member.value]; }

    bool has_been_due() const { return resend_at > sent_at + resend; }
  };

  // When writes were last repeated to a member, and the earliest time for the next repeat.
  struct Repeats {
    Instant last;
    Instant not_before;
    // The request by which probe() asks whether the member has dropped writes.
    RequestId probe;
  };

  // An append whose key an earlier entry has.  That entry is `in_flight`, or else at `position`.
  struct UsedKey {
    Payload bytes;
    Position position{};
    InFlight in_flight{};
  };

  // A write that is under way, its result, or an append whose bytes are still to be compared.
  using Started = std::variant<InFlight, WriteResult, UsedKey>;

  Started start_append(std::uint64_t term, KeyedEntry entry, EntryTime time);
  InFlight enqueue(KeyedEntry entry, EntryTime time);
  bool may_join(const Pending& pending, std::size_t bytes, EntryTime time) const;
  WriteResult await(const Started& started);
  WriteResult await(const InFlight& entry);
  WriteResult compare(const UsedKey& used);
  WriteResult write(std::uint64_t term, Value value);

  Failure campaign(Ballot ballot, Position& end);
  Failure settle(Ballot ballot, Position end);
  void open_request();
  void follow_links();

  // Returns the last position in the window, or the last acknowledged one.
  Position window_end() const { return window_.empty() ? acknowledged_ : window_.back().last(); }

  bool has_room(std::size_t positions) const;
  void fill_window();
  void put(std::shared_ptr<Pending> pending);
  void record(EventKind kind, const Slot& slot);
  void place(Pending& pending, Position first);
  bool drain(std::uint64_t term);
  Failure write_list(MemberList next);
  ChangeResult confirm(const MemberList& next);
  // Returns true if the window contains a new member list.
  bool writes_list() const;
  void send_run();
  WriteRequest run_of(std::size_t from, std::size_t end) const;
  bool may_resend(NodeId member, const Slot& slot, Instant now);
  void resend(NodeId member, const std::vector<std::size_t>& due, Instant now);
  void send_again(NodeId member, const std::vector<std::size_t>& lacking);
  std::vector<std::size_t> unanswered_by(NodeId member, Instant sent_by) const;
  void probe(NodeId member, Instant now);
  void on_probe_reply(NodeId member, Instant sent_by);
  bool is_front_moving() const;
  void on_write_reply(NodeId from, WriteReply& reply);
  void on_ignored(NodeId from, Position first, Position last);
  void on_accept(NodeId from, Position first, Position last);
  void count_vote(NodeId from, Slot& slot);
  void forget_votes(NodeId member);
  Slot* slot_at(Position position);
  void acknowledge();
  void continue_under_list(const MemberListPtr& list);

  // Returns how long drive() sleeps between two checks.
  Duration poll_interval() const {
    return std::min(w_.options.resend_min, w_.options.chosen_interval);
  }

  void resend_overdue(Instant now);
  void step_down(Failure reason);
  void give_up_writes(Failure reason);
  void continue_under_ballot(Ballot winner);
  WriteResult not_elected(std::uint64_t term) const;
  void finish(Pending& pending, Outcome outcome, Failure failure, Position position);

  Proposer::Wiring w_;
  Proposer& proposer_;
  CatchUp& catchup_;

  State state_ = State::kIdle;
  std::uint64_t term_ = 0;
  Ballot ballot_;
  // True if this member's replica has promised a higher ballot since the election began.
  bool superseded_ = false;
  // The progress of the current election: whether it has sent a request, whether a quorum has
  // promised, its deadline, and the reason if it was abandoned.
  bool asked_ = false;
  bool promised_ = false;
  Instant deadline_;
  Failure abandoned_ = Failure::kNone;
  Failure stepped_down_for_ = Failure::kNone;

  // Valid only while elected: the request id that all writes of this term and their replies share.
  RequestId request_;
  // Valid only while elected.  The window holds consecutive positions from acknowledged_ + 1.
  Position acknowledged_;
  std::deque<Slot> window_;
  std::size_t window_bytes_ = 0;
  // The limits of the window, and the delay before a write is first resent.  drive() updates both
  // from the measurements of the links each time it wakes.
  Links::Window limit_;
  Duration resend_delay_;
  // Only members with a paced link (LinkView::is_paced) have an entry.
  std::map<NodeId, Repeats> repeats_;
  // When drive() last found many bytes in the window.  probe() asks only about writes that had been
  // sent by then.
  Instant last_large_;
  // The stamp (time and cumulative size) of the last entry in the window or, if the window has
  // none, in the log.
  Stamp stamp_;
  // The number of slots at the end of the window that have not been sent yet.
  std::size_t unsent_ = 0;
  std::deque<std::shared_ptr<Pending>> queue_;
  // The writes in the window and in the queue that have an idempotency key.
  KeyedWrites<std::shared_ptr<Pending>> keyed_;
  Instant last_broadcast_;
  // The total time that drive() has slept, counted by adding poll_interval() for each sleep,
  // without reading the clock.  This way a clock jump or a paused process does not make writes time
  // out.  A sleep is not counted while a long transfer is under way to a member whose vote the
  // oldest write needs, so a slow link does not make writes time out either.
  Duration waited_;
  bool retiring_ = false;
  // True while a new member list is being prepared or written.  No other write may enter the window
  // then.
  bool changing_ = false;
  // True while this coordinator is switching to a newly chosen member list that it proposed itself.
  bool decided_list_ = false;
  Event work_;
  // Notified when the window has become empty, and when a term has ended.
  Event settled_;
};

}  // namespace holdfast

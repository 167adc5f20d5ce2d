#pragma once

// The application's interface to the log: a Reader of this member's copy, and an exclusive Writer.
// A member has *learned* a position when it knows the value chosen there.  The *coordinator* is the
// member that leads.
//
// Call these functions only from fibers of the member's own scheduler, because they may wait.  A
// Node must outlive its Log, readers and writers.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/barrier_rounds.h"
#include "protocol/members/member_barrier.h"
#include "protocol/model/read_error.h"
#include "protocol/paxos/coordinator.h"

namespace holdfast {

struct Entry {
  Position position;
  Payload bytes;
  IdempotencyKey key;
  Stamp stamp{};
};

template <typename T>
using ReadResult = tl::expected<T, ReadError>;

class Log {
  // State that all readers and writers share: the members, the tracer, which records events, and
  // the functions given to record_calls() and take_time_from().  Either function may be empty.
  struct Calls {
    const Members& members;
    Tracer& tracer;
    std::function<std::uint64_t()> next_number;
    std::function<std::uint64_t()> wall_ms;
  };

 public:
  // Reads this member's copy of the log.  First choose a consistency level, which says how much of
  // the log the read must include.  Each of these calls returns the last position that may then be
  // read:
  //
  //   level             call        includes
  //   local             learned()   what this member has already learned without a gap
  //   read your writes  await(p)    everything up to p, for instance what an append returned
  //   caught up         catchup()   what a quorum of members knows to be chosen
  //   linearizable      barrier()   everything acknowledged to any client before the call
  //
  // Then call read(beginning(), that position).  If the log is truncated meanwhile, the read fails
  // with kTruncated: read again from the new beginning().
  class Reader {
   public:
    // beginning() returns the first position that is not truncated on this member.  ending()
    // returns the last position for which this member has any record, or nullopt if the log is
    // empty.  The value at that last position may not be chosen yet.
    Position beginning() const;
    std::optional<Position> ending() const;

    // Returns the last position up to which this member has learned the log without a gap, or
    // nullopt if it has learned nothing.
    std::optional<Position> learned() const;

    // Returns the position after learned(), or beginning() if nothing is learned.
    Position first_missing() const {
      const auto last = learned();
      return last ? last->next() : beginning();
    }

    // Returns the gaps: the ranges of positions that a restore from a backup has left out.  A read
    // passes over a gap, but fails if it ends in one, or begins in one after the gap's first
    // position.  The reference is valid until the calling fiber next waits.
    const RestoreGaps& gaps() const { return calls_.members.gaps(); }

    // Returns the entries of [from, to], both inclusive, in order.  Positions that hold no client
    // entry are skipped.  The whole read fails if any position is missing on this member, not yet
    // known to be chosen, or truncated.
    ReadResult<std::vector<Entry>> read(Position from, Position to);

    // The result of read_page(): the entries of the positions up to and including `last`.
    struct Page {
      std::vector<Entry> entries;
      Position last;
    };

    // Like read(), but stops after the entry with which the total size reaches `bytes_max`, so that
    // time and memory do not depend on the length of the range.  Requires: bytes_max > 0.
    ReadResult<Page> read_page(Position from, Position to, std::size_t bytes_max);

    // Waits until every position up to `to` is learned or truncated on this member.  Fails with
    // kNotCaughtUp after the timeout `patience`; in that case `to` may not have been chosen at all.
    ReadResult<void> await(Position to, Duration patience);

    // Learns every entry that the answering members know to be chosen, without disturbing the
    // coordinator.  Returns the last position that a read may include, or nullopt if the log is
    // empty.  Entries that were acknowledged a moment ago may be missing.
    ReadResult<std::optional<Position>> catchup(Duration patience);

    // Learns every entry that was acknowledged to any client before the call.  Returns the last
    // position that a read may include, or nullopt if the log is empty.  Waits for writes in
    // flight, and waits for a coordinator if only a coordinator can decide those writes.  Does not
    // rely on clocks, and starts no Paxos ballot.  Concurrent calls share their messages.
    ReadResult<std::optional<Position>> barrier(Duration patience);

    // A copy of the whole log, for example for a standby: all entries from `begin` to `end`.
    struct Copy {
      Position begin;
      // Has no value if the log is empty.
      std::optional<Position> end;
      std::vector<Entry> entries;
    };

    // Calls barrier() and read(), and repeats them if the log is truncated meanwhile.
    ReadResult<Copy> copy(Duration patience);

    // Returns a reader for which positions that the member passes over (LogImage::pass_lost) count
    // as learned.  Its pages end before such a position, and a read that begins at one fails.
    Reader past_lost() const {
      Reader reader = *this;
      reader.passes_lost_ = true;
      return reader;
    }

   private:
    friend class Log;

    // How learn_to() treats positions that none of the answering members has learned.
    enum class Unlearned : std::uint8_t {
      kWaitedFor,
      kClosed,  // Ask the coordinator to get these positions decided.
    };

    explicit Reader(Log& log)
        : w_(log.w_),
          proposer_(log.proposer_),
          catchup_(log.catchup_),
          coordinator_(log.coordinator_),
          member_barrier_(log.member_barrier_),
          quorum_rounds_(log.quorum_rounds_),
          listener_rounds_(log.listener_rounds_),
          calls_(log.calls_) {}

    // The implementations of the public calls above, without the recording that record_calls()
    // enables.  All functions after the first take and return slots (restore_gaps.h).
    ReadResult<Page> read_positions(Position from, Position to, std::size_t bytes_max);
    ReadResult<Page> do_read(Position from, Position to, std::size_t bytes_max);
    ReadResult<std::optional<Position>> do_catchup(Duration patience);
    ReadResult<std::optional<Position>> do_barrier(Duration patience);

    Position first_lacked() const;
    std::optional<Position> last_learned_slot() const;
    std::optional<ReadError> refuse(Position from, Position to) const;
    std::optional<ReadError> learn_to(Position to, Instant deadline, Unlearned unlearned);
    std::optional<ReadError> await_begin(Instant deadline);
    ReadResult<std::optional<Position>> barrier_by_member(Instant deadline);

    Proposer::Wiring w_;
    Proposer& proposer_;
    CatchUp& catchup_;
    Coordinator& coordinator_;
    MemberBarrier& member_barrier_;
    BarrierRounds& quorum_rounds_;
    BarrierRounds& listener_rounds_;
    const Calls& calls_;
    bool passes_lost_ = false;
  };

  // The exclusive right to append.  Only one writer is valid at a time in the whole cluster:
  // start() invalidates all other writers, which notice this at their next write at the latest.
  //
  // If the outcome of a write is kUnknown, the next successful election, at any member, decides
  // whether the write happened.  Every failure except a refused argument (kTooLarge, kBadTruncate,
  // kKeyInUse, kTooOld) invalidates the writer: further calls fail with kNotElected until start()
  // succeeds again.
  //
  // If the fiber of a call is cancelled, treat the outcome as kUnknown: the entry may be written.
  // The writer stays valid.  If start() itself is cancelled, the writer is not started.
  class Writer {
   public:
    // Runs an election to make this member the coordinator.  On success, returns the last position
    // that was written before the election.  This member has then learned every position up to that
    // one, and entries of earlier writers can no longer appear above it.
    ElectResult start();

    // Appends an entry.  Several fibers may append at once.  Positions ascend in the order of the
    // calls, however many writes are in flight.
    //
    // If an entry in the log or in flight has the same idempotency key, nothing is appended.  The
    // result is then kOk with the position of that entry, kKeyInUse if its bytes differ, or kTooOld
    // if it is truncated.  A key may be forgotten when its entry is truncated, or lies more than
    // NodeOptions::key_positions below the end of the log.
    WriteResult append(Payload bytes, IdempotencyKey key = {});

    // Like append(), but the caller gives the entry's Unix time in milliseconds, which append()
    // reads from the machine's clock.
    WriteResult append_at(std::uint64_t time_ms, Payload bytes, IdempotencyKey key = {});

    // Like append_at(), but `time` can be marked as unsure, which means that no quorum of clocks
    // has agreed on it (Stamp::unsure_from).
    WriteResult append_timed(EntryTime time, Payload bytes, IdempotencyKey key = {});

    // Like a call of append_timed() for each entry, all at the same moment, from one fiber.  Each
    // entry has its own result; nothing is atomic.
    std::vector<WriteResult> append_many(EntryTime time, std::vector<KeyedEntry> entries);

    // Removes every position below `to`.  Fails with kBadTruncate if `to` is below the start of the
    // log, above the last acknowledged position + 1, or lost in a restore.
    WriteResult truncate(Position to);

   private:
    friend class Log;

    Writer(Log& log, std::uint64_t term)
        : coordinator_(&log.coordinator_),
          calls_(&log.calls_),
          term_(term) {}

    Coordinator* coordinator_;
    const Calls* calls_;
    // The coordinator term in which this writer writes; 0 if the writer was never started or has
    // lost its term.
    std::uint64_t term_;
  };

  Log(const Proposer::Wiring& wiring,
      Proposer& proposer,
      CatchUp& catchup,
      Coordinator& coordinator,
      MemberBarrier& member_barrier)
      : w_(wiring),
        proposer_(proposer),
        catchup_(catchup),
        coordinator_(coordinator),
        member_barrier_(member_barrier),
        quorum_rounds_(wiring.scheduler),
        listener_rounds_(wiring.scheduler),
        calls_{wiring.members, wiring.ports.tracer, nullptr, nullptr} {}

  Reader reader() { return Reader(*this); }

  Writer writer() { return Writer(*this, 0); }

  // Returns a writer for this member's current term as coordinator, even if the member was elected
  // automatically.  The writer is valid until that term ends.  If this member is not the
  // coordinator, returns a writer that is not started, as writer() does.
  Writer current_writer() {
    return Writer(*this, coordinator_.elected() ? coordinator_.term() : 0);
  }

  // From now on, records each call of read(), barrier(), catchup(), append() and truncate() with
  // its result as trace events (protocol/model/events.h), so that a test can check the results.
  // `next_number` supplies a unique number for each recorded call.
  void record_calls(std::function<std::uint64_t()> next_number) {
    calls_.next_number = std::move(next_number);
  }

  // Sets the clock by which Writer::append() gives entries their Unix time in milliseconds. Without
  // a clock, an entry gets the time of the entry before it.
  void take_time_from(std::function<std::uint64_t()> wall_ms) {
    calls_.wall_ms = std::move(wall_ms);
  }

 private:
  // Follower needs access to the replica, to wait until the replica learns more positions.
  friend class Follower;
  // Node needs access to the two BarrierRounds, to hash them for the model checker.
  friend class Node;

  Proposer::Wiring w_;
  Proposer& proposer_;
  CatchUp& catchup_;
  Coordinator& coordinator_;
  MemberBarrier& member_barrier_;
  // A voting member runs a barrier by asking a quorum, and a listener by asking one member, so each
  // way has its own rounds.
  BarrierRounds quorum_rounds_;
  BarrierRounds listener_rounds_;
  Calls calls_;
};

}  // namespace holdfast

#pragma once

// The log as applications use it: a Reader of this member's copy, and an exclusive Writer.
//
// Call these functions only from fibers of the member's own scheduler; they may wait.  A Node must
// outlive its Log, readers and writers.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/members/member_barrier.h"
#include "protocol/model/read_error.h"
#include "protocol/paxos/coordinator.h"

namespace holdfast {

struct Entry {
  Position position;
  Payload bytes;
  IdempotencyKey key;
  Stamp stamp{};

  // Programs of release 0.1 bind three names to an entry.
  template <std::size_t kField>
  auto& get() & {
    return std::get<kField>(std::tie(position, bytes, key));
  }

  template <std::size_t kField>
  const auto& get() const& {
    return std::get<kField>(std::tie(position, bytes, key));
  }

  template <std::size_t kField>
  auto&& get() && {
    return std::move(get<kField>());
  }
};

template <typename T>
using ReadResult = tl::expected<T, ReadError>;

class Log {
  // What readers and writers share.  Either function may be empty.
  struct Calls {
    Tracer& tracer;
    std::function<std::uint64_t()> next_number;
    std::function<std::uint64_t()> wall_ms;
  };

 public:
  // Reads this member's copy of the log.  First choose how much of the log the read must include;
  // each of these calls returns the last position that may then be read:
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
    // The first position that is not truncated, and the last one with any record (none: the log is
    // empty), on this member.  The last one may still be pending.
    Position beginning() const;
    std::optional<Position> ending() const;

    // The last position up to which this member has learned the log without a gap (none: nothing is
    // learned).
    std::optional<Position> learned() const;

    // The entries of [from, to], both inclusive, in order.  Positions without an entry of a client
    // are skipped.  If a position is missing, pending or truncated, the whole read fails.
    ReadResult<std::vector<Entry>> read(Position from, Position to);

    // The entries of the positions up to `last`.
    struct Page {
      std::vector<Entry> entries;
      Position last;
    };

    // As read(), but it ends with the entry that brings their bytes to `bytes_max`, so its time and
    // memory do not depend on the range.  Requires: bytes_max > 0.
    ReadResult<Page> read_page(Position from, Position to, std::size_t bytes_max);

    // Waits until this member has learned every position up to `to`, or it is truncated.  Fails
    // with kNotCaughtUp after `patience`; `to` may not be chosen at all.
    ReadResult<void> await(Position to, Duration patience);

    // Learns every entry that the answering members know to be chosen, without disturbing the
    // coordinator.  Returns the last position that a read may include (none: the log is empty).
    // Entries that were acknowledged a moment ago may be missing.
    ReadResult<std::optional<Position>> catchup(Duration patience);

    // Learns every entry that was acknowledged to any client before the call.  Returns the last
    // position that a read may include (none: the log is empty).  Waits for writes in flight, and
    // for a coordinator if only that can decide them.  Does not rely on clocks, and uses no ballot.
    ReadResult<std::optional<Position>> barrier(Duration patience);

    // A copy of the whole log, for a standby: all entries from `begin` to `end`.
    struct Copy {
      Position begin;
      // None: the log is empty.
      std::optional<Position> end;
      std::vector<Entry> entries;
    };

    // Calls catchup() and read(), and repeats them if the log is truncated meanwhile.
    ReadResult<Copy> copy(Duration patience);

   private:
    friend class Log;

    // What to do about positions that none of the answering members has learned.
    enum class Unlearned : std::uint8_t {
      kWaitedFor,
      kClosed,  // the coordinator is asked to decide them
    };

    explicit Reader(const Log& log)
        : w_(log.w_),
          proposer_(log.proposer_),
          catchup_(log.catchup_),
          coordinator_(log.coordinator_),
          member_barrier_(log.member_barrier_),
          calls_(log.calls_) {}

    // The calls above, unrecorded.
    ReadResult<Page> do_read(Position from, Position to, std::size_t bytes_max);
    ReadResult<std::optional<Position>> do_catchup(Duration patience);
    ReadResult<std::optional<Position>> do_barrier(Duration patience);

    std::optional<ReadError> refuse(Position from, Position to) const;
    std::optional<ReadError> learn_to(Position to, Instant deadline, Unlearned unlearned);
    std::optional<ReadError> await_begin(Instant deadline);
    ReadResult<std::optional<Position>> barrier_by_member(Instant deadline);

    Proposer::Wiring w_;
    Proposer& proposer_;
    CatchUp& catchup_;
    Coordinator& coordinator_;
    MemberBarrier& member_barrier_;
    const Calls& calls_;
  };

  // The exclusive right to append.  Only one writer is valid at a time in the whole cluster:
  // start() invalidates all others, which notice at their next write at the latest.
  //
  // If the outcome of a write is kUnknown, the next successful election, at any member, decides it.
  // After any outcome except kOk and a refused argument (kTooLarge, kBadTruncate), every further
  // call fails with kNotElected until start() succeeds again.
  //
  // If the fiber of a call is cancelled, treat the outcome as kUnknown: the entry may be written.
  // The writer stays valid.  After a cancelled start() it is not started.
  class Writer {
   public:
    // On success, returns the last position written before.  This member has then learned every
    // position up to it, and entries of earlier writers can no longer appear above it.
    ElectResult start();

    // Positions ascend in the order of the calls, whatever the window; several fibers may append at
    // once.
    //
    // If an entry in the log or in flight has the same key, nothing is appended, and the result is
    // kOk with the position of that entry, even if its bytes differ.  Keys are forgotten when their
    // entry is truncated, or lies more than NodeOptions::key_positions below the end.
    WriteResult append(Payload bytes, IdempotencyKey key = {});

    // The same, with the entry's Unix time in milliseconds given by the caller; append() reads it
    // from the machine's clock.  Entries get times once the log has a list of members (`holdfast
    // upgrade --finish`).
    WriteResult append_at(std::uint64_t time_ms, Payload bytes, IdempotencyKey key = {});

    // Removes every position below `to`.  For valid values of `to` see Failure::kBadTruncate.
    WriteResult truncate(Position to);

   private:
    friend class Log;

    Writer(Log& log, std::uint64_t term)
        : coordinator_(&log.coordinator_),
          calls_(&log.calls_),
          term_(term) {}

    Coordinator* coordinator_;
    const Calls* calls_;
    // 0: never started, or lost.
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
        calls_{wiring.ports.tracer, nullptr, nullptr} {}

  Reader reader() { return Reader(*this); }

  Writer writer() { return Writer(*this, 0); }

  // A writer for the current term of this member, also if the member was elected automatically.  It
  // is valid until that term ends.  If this member does not coordinate, the same as writer().
  Writer current_writer() {
    return Writer(*this, coordinator_.elected() ? coordinator_.term() : 0);
  }

  // For judges.  From now on, reads, barriers, catch-ups, appends and truncations are recorded with
  // their results (protocol/model/events.h); `next_number` names each call.
  void record_calls(std::function<std::uint64_t()> next_number) {
    calls_.next_number = std::move(next_number);
  }

  // Sets the clock by which Writer::append() gives entries their Unix time in milliseconds. Without
  // a clock, an entry gets the time of the entry before it.
  void take_time_from(std::function<std::uint64_t()> wall_ms) {
    calls_.wall_ms = std::move(wall_ms);
  }

 private:
  // Waits for the replica's progress.
  friend class Follower;

  Proposer::Wiring w_;
  Proposer& proposer_;
  CatchUp& catchup_;
  Coordinator& coordinator_;
  MemberBarrier& member_barrier_;
  Calls calls_;
};

}  // namespace holdfast

template <>
struct std::tuple_size<holdfast::Entry> : std::tuple_size<holdfast::EntryFields> {};

template <std::size_t kField>
struct std::tuple_element<kField, holdfast::Entry>
    : std::tuple_element<kField, holdfast::EntryFields> {};

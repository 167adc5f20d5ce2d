#pragma once

// The acceptor's side of Paxos, as pure functions:
//
//     (the acceptor's state, request)  ->  (what to persist, reply)
//
// Nothing here waits, reads a clock, uses randomness or touches a disk, so the replica, the model
// checker and a fuzzer can call the same code.  The caller has two obligations.  It must handle the
// requests for one position one at a time.  And before it sends a reply, all state from which the
// reply was computed must be durable.  Only the replies REJECT and IGNORED (which a replica without
// a vote gives) may be sent earlier.
//
// The names are those of the Apache Mesos replicated log: a promise is phase 1, a write is phase 2,
// and a learned value is one known to be chosen.  An action is the acceptor's record for one
// position.  An implicit promise is a Paxos promise for all positions that have no record yet.  To
// *settle* is the last phase of an election, in which acceptors store the new coordinator's ballot
// and the end of its log (PromiseRequest::settles).  "PMS" is Lamport, "Paxos Made Simple".  The
// differences from Mesos, D1, D4, D6 and D11, are listed in docs/internals/origins.md.

#include <optional>

#include "protocol/model/messages.h"
#include "protocol/replica/mesos_compat.h"

namespace holdfast {

// The part of an acceptor's state that is relevant to one request.
struct AcceptorView {
  Status status = Status::kEmpty;
  // The ballot of the highest implicit promise.
  Ballot promised;
  // The ballot of the latest election that settled at this acceptor.  Lower ballots are rejected at
  // every position.
  Ballot settled;
  Begin begin;
  // The highest position that has a record.  In an empty log it is 0, as if position 0 had a
  // record.
  Position end;
  // The record at the request's position, if the request has a position and that position has a
  // record.
  std::optional<Action> action;
  // For a request to settle: true if a position above the log end in the request is already
  // decided, or is promised to a higher ballot than the request's.
  bool overtaken = false;
  // Before a membership change, a request to settle has PromiseRequest::whole set, and asks whether
  // the acceptor has the whole log.  For such a request: true if every position up to the log end
  // in the request is learned or truncated.
  bool complete = false;
  // For tests: the Mesos rules that this acceptor follows instead of holdfast's.
  MesosCompat mesos;
  // True if the request's position is chosen, and damage has destroyed its record.  The acceptor
  // then ignores the request, because it no longer knows what it has voted for.
  bool is_lost = false;
};

struct PromiseStep {
  PromiseReply reply;
  // The ballot of an implicit promise to persist.
  std::optional<Ballot> promised;
  // The ballot and the log end from a request to settle, to persist.
  std::optional<ChosenUpto> settled;
  // A record to persist.
  std::optional<Action> record;
};

struct WriteStep {
  WriteReply reply;
  std::optional<Action> record;
};

// Paxos phase 1b (PMS 2.2).
//
// An ACCEPT guarantees that no write below request.ballot will be accepted at the position or, for
// an implicit promise, at any position that has no record now.  The exception is a reply that
// carries a learned action: that reply reports the chosen value and is not a promise.  Ballots are
// never reused (D4), so a request with the ballot already promised is a resend, and is answered
// from the current state.
//
// A request to settle is also rejected if `view.overtaken` is set.  After accepting it, the
// acceptor can report the request's ballot and log end in every later reply, and rejects lower
// ballots at every position (docs/internals/protocol.md, 4).  A request with `whole` set is IGNORED
// by an acceptor that lacks an entry.
[[nodiscard]] PromiseStep on_promise(const AcceptorView& view, const PromiseRequest& request);

// Returns true if an acceptor with this status votes on writes.  If not, it answers every write
// with IGNORED, whatever the position.
[[nodiscard]] bool votes_on_writes(Status status);

// Paxos phase 2b (PMS 2.2, P1a).
//
// An ACCEPT without a learned action guarantees that the request's value is this acceptor's vote at
// request.ballot, and that the position's promise is at least that ballot (D1).  A learned action
// is never overwritten.
[[nodiscard]] WriteStep on_write(const AcceptorView& view, const WriteRequest& request);

}  // namespace holdfast

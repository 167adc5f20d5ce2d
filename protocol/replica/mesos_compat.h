#pragma once

// Switches that each replace one of holdfast's rules by the corresponding rule of the Apache Mesos
// replicated log, for tests that show why holdfast differs.  docs/internals/origins.md
// describes the differences (D1 and so on) and the Mesos safety gaps (G1 and so on).
// scenarios/compat/ has a test for each switch that can lose entries.
//
// Never use these in production: most of them make the log lose acknowledged entries.  Only tests
// and scenarios set them, and no configuration file or flag of a program that stores data can.  The
// lint rule mesos-compat of `./dev check` forbids naming this type outside protocol/, scenarios/
// and tests.

#include <cstdint>

namespace holdfast {

struct MesosCompat {
  // D1: accepting a write does not raise the promise of its position (gap G1).
  bool d1 = false;

  // D2: a member that lost its disk votes again as soon as it has copied the log.  It copies up to
  // the last position that a quorum of other voting members report.  It does not register as a new
  // acceptor, so its earlier votes are still counted, and it does not adopt the promises that the
  // others know of (gap G2).
  bool d2 = false;
  // Used only with `d2`.  A ballot normally contains the member's incarnation, a number that rises
  // when the member replaces a lost disk.  With `d2`, ballots contain this number instead.  The
  // test sets it to the number of disks that the member has lost.  So the member never reuses a
  // ballot after a disk loss, and the test shows gap G2 alone.
  std::uint16_t disks_lost = 0;

  // D3: a deposed coordinator notices nothing until a write is refused.  It then stays elected and
  // continues under the winner's ballot (gap G3), and acceptors accept a second value under the
  // same ballot.  Mesos has only one write in flight at a time.
  bool d3 = false;

  // D8: a replica obtains the values of missing positions by running Paxos for one position at a
  // time, lowest first.  It never fetches chosen values from other members, and it skips a
  // truncated prefix one position at a time.  A replica that is not the coordinator catches up only
  // when a reader asks for it.
  bool d8 = false;

  // D14: an election omits its last phase ("settling"), which invalidates the leftover votes of
  // deposed coordinators.  A proposer that finds such a vote then adopts its value.  This loses no
  // acknowledged entry, but an append with an unknown outcome may appear late, or twice.
  //
  // Mesos behaves like all these switches together.  A test of gap G2(a) needs `d14` as well as
  // `d2`.  Otherwise the other members would store the result of settling, and would tell a member
  // that lost its disk about the election that it forgot.
  bool d14 = false;

  bool operator==(const MesosCompat&) const = default;
};

}  // namespace holdfast

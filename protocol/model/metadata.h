#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/model/founding.h"
#include "protocol/model/incarnations.h"
#include "protocol/model/interval_set.h"
#include "protocol/model/lineage.h"
#include "protocol/model/member_list.h"
#include "protocol/model/types.h"
#include "protocol/model/watermark.h"

namespace holdfast {

// The one record in a replica's data directory that does not belong to a log position.  A directory
// written by the Apache Mesos log has only the first two fields, and the others are then zero.
struct Metadata {
  Status status = Status::kEmpty;
  // The ballot of the highest implicit promise.  An implicit promise is a Paxos promise for all
  // positions that have no record yet.
  Ballot promised;

  // These four fields say which cluster, log, initial member list (as a digest) and member the
  // directory belongs to.  They are copied from the configuration at the first start, and checked
  // at every later start.  They are zero until the first start.
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  std::uint64_t config = 0;
  NodeId member;

  // Numbers the data directories of this member: 0 for the first, and higher after each recovery
  // from a lost disk.
  Incarnation incarnation;
  // The highest incarnation that each member has announced to this replica
  // (protocol/model/incarnations.h).  It includes the numbers that this replica copied from other
  // members during its own recovery.
  Incarnations known;

  // The ballot and the log end of the latest election that this replica confirmed in the election's
  // last phase ("settling").  A vote with a lower ballot at a position above that end can never
  // have been chosen.
  ChosenUpto settled;

  // The newest member list that this replica knows to be chosen.  Null if the log has never stored
  // a member list.
  MemberListPtr list{};
  // The random id of a directory that was created for a machine joining an existing log.  The
  // directory keeps the id after it starts to vote.  The id is 0 for the directory of one of the
  // initial members.
  DirectoryId directory;
  // The addresses from which this machine must receive the log while it is a listener (a machine
  // without a vote).  If empty, the machine chooses a source itself.
  std::vector<std::string> upstreams{};
  // The watermark that each other member has announced: the incarnation, the highest implicit
  // promise and the last position on that member's disk (protocol/model/watermark.h).
  Watermarks watermarks{};

  // This replica has never used a ballot with a round above this number.  The round is the counter
  // in the high bits of a Ballot.
  std::uint64_t rounds_reserved = 0;

  // The newest format that this member has told a coordinator it can read, or to which it has
  // migrated the directory.  An older release refuses the directory from then on, even before a
  // member list in that format is stored.
  std::uint32_t confirmed_format = kUnstatedFormat;

  // These three fields serve to detect older copies of directories (protocol/model/lineage.h).
  // `count` is the count of the last batch (WriteBatch::count) at the time when the store was
  // opened.  A running replica does not update it in memory.
  std::uint64_t count = 0;
  std::vector<Lineage::Boot> boots{};
  VoterMarks marks{};

  // Empty if the log began without a member list.
  Founding founding{};
  // While the status is STARTING: the number that this founder will add to the founding.  It is
  // durable before any frame carries it, so that no crash can give the founder a second one.
  std::uint32_t founder_number = 0;

  // The positions that were learned here, but whose records were then destroyed by damage.  A
  // position in this set is no longer lost once it is learned again or truncated
  // (docs/internals/proofs.md, 15).
  IntervalSet lost{};

  bool operator==(const Metadata&) const = default;

  // A directory that was rebuilt after damage, and has lost its state, gets the status EMPTY and
  // this promise.  A really empty directory has no promise, so the two can be told apart.  That
  // matters because a rebuilt directory must not help to found a new log.
  static constexpr Ballot kPromiseOfRebuilt{1};

  // The newest format that the directory may hold.  No older release opens it.
  std::uint32_t stored_format() const {
    return std::max(confirmed_format, list ? list->format : kUnstatedFormat);
  }

  bool is_rebuilt_empty() const { return status == Status::kEmpty && promised != Ballot{}; }
};

}  // namespace holdfast

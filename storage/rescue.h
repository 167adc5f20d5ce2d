#pragma once

// Rescues a log after a majority of its members is permanently lost, by merging the records of the
// surviving data directories into one log (see "A majority is lost" in
// docs/operate/disasters.md).
//
// The merge starts at the highest `begin` (first position that is not truncated) of any directory.
// For each position it takes a value that any directory has learned, that is, knows to be chosen;
// such a value is certain.  Otherwise it ignores the votes (accepted values) that a later election
// has ruled out (Metadata::settled in protocol/model/metadata.h), and takes the remaining vote with
// the highest ballot.  If a value was chosen at that ballot or a lower one, it is the value of this
// vote (docs/internals/proofs.md, section 2).  However, another value may have been chosen at a
// higher ballot, or none at all.  If there is no such vote either, the position is a gap.
//
// The merge also determines whether a chosen value may be missing altogether, as follows.
//
// A value is chosen by the votes of a quorum Q, of size q, from one member list (cluster
// configuration) of size n.  Let D be the surviving directories that belong to voting members of
// that list, or that the list names but that have not begun to vote.  D *suffices* if it has more
// than n - q directories.  Then Q and D share a directory, which holds either the vote or the value
// learned later.  Fewer directories than a quorum suffice only if n is even; a surviving quorum
// should be restarted, not merged.  A recovering member has lost its votes, and a listener (a node
// that copies the log without voting) never cast any, so neither is in D; only their learned values
// count.
//
// Let `top` be the highest version of the member list that any surviving directory has learned or
// voted for.  D must suffice for these lists:
// - Version `top`.  Then no higher version was chosen either, since that needs the votes of a
//   quorum of `top`.  If `top` was only voted for, rival coordinators (leaders) may have proposed
//   several lists with that version, and D must suffice for each.
// - The version before `top`.  Older versions need no check: before a list is written, a quorum of
//   the previous list has learned everything below the new list's position
//   (docs/internals/proofs.md, section 12), and D shares a directory with that quorum.
//
// The version before `top` needs no check if `top` was chosen and the survivors have learned
// everything below its position, because the previous list chose nothing else.  If the check is
// needed but no survivor knows that version, because its record was truncated, the merge cannot
// rule out missing entries.  If the members never changed, the initial list is the only list.
//
// A directory with lost positions (Metadata::lost) is in D, but a chosen value may be missing at
// each of these positions unless another directory has learned it.  A damaged directory whose state
// is unknown counts as recovering.
//
// All of this assumes the most recent directory of each member.  An older copy is not counted in D
// if another directory knows that the member voted with a later incarnation (a number that rises
// when a member loses its disk).  Otherwise an older copy cannot be detected.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/model/interval_set.h"
#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// Describes one surviving data directory.  Its records are read separately, through
// SurvivorRecords.
struct Survivor {
  // The name of the directory in messages.
  std::string name;
  Metadata metadata;
  // The initial members of the log.  Empty if unknown, as in the directory of a member that joined
  // later.
  std::vector<NodeId> founders;
  Begin begin;
  // The highest position with a record.
  std::optional<Position> end;
  // The records that hold member lists, including those below `begin`.
  std::vector<Action> lists;
  // True if the salvage reader has read the directory (repair/damaged_survivor.h).
  bool is_damaged = false;

  bool operator==(const Survivor&) const = default;
};

class SurvivorRecords {
 public:
  virtual ~SurvivorRecords() = default;

  // Returns the directory's next record in ascending order of position, or nullopt at the end.
  virtual StoreResult<std::optional<Action>> next() = 0;
};

// Returns the records of a list, which must outlive this object.
class ListedRecords final : public SurvivorRecords {
 public:
  explicit ListedRecords(const std::vector<Action>& records) : records_(records) {}

  StoreResult<std::optional<Action>> next() override {
    if (next_ == records_.size()) return std::nullopt;
    return records_[next_++];
  }

 private:
  const std::vector<Action>& records_;
  std::size_t next_ = 0;
};

// Checks that all `survivors` belong to the same log and that no directory appears twice.  Returns
// a kForeign error if not, and nullopt if they can be merged.
std::optional<StoreError> refuse_to_merge(const std::vector<Survivor>& survivors);

// Returns the voting members of the latest member list whose directories are among `survivors`,
// undamaged and without lost positions, provided that they form a quorum, in which case nothing is
// lost.  Otherwise returns an empty vector.
std::vector<NodeId> quorum_among(const std::vector<Survivor>& survivors);

// Returns the rules for automatic truncation, which are stored in the member list.  The rules are
// limits on the log's age and size, and holds, by which readers keep positions from being
// truncated.  The result starts from the latest list that is known to be chosen.  A later list that
// the survivors only voted for may have been chosen too, so the rules are relaxed to keep every
// entry that such a list would keep.
Retention retention_among(const std::vector<Survivor>& survivors);

// Returns the newest list that a survivor knows to be chosen, or an empty one.
MemberList newest_list_among(const std::vector<Survivor>& survivors);

enum class Certainty : std::uint8_t {
  kLearned,  // the value is known to be chosen
  kVoted,    // only a vote: this value, another one or none may have been chosen
  kUnknown,  // no directory has a value; if an entry was chosen here, it is lost
};

struct Rescued {
  Position position;
  // Either kLearned or kVoted.
  Certainty certainty = Certainty::kLearned;
  Value value;
};

struct UncertainRange {
  Interval positions;
  // Either kVoted or kUnknown.
  Certainty why = Certainty::kUnknown;

  bool operator==(const UncertainRange&) const = default;
};

struct RescueReport {
  // Every position from the beginning of the log up to this one is learned.  Unset if not even the
  // first position is.
  std::optional<Position> certain_upto;
  // The ranges of positions that are not learned, in ascending order.
  std::vector<UncertainRange> uncertain;
  // Explains why acknowledged entries may be missing, in the uncertain ranges or after the end of
  // the log.  Empty if no acknowledged entry can be missing.
  std::string may_miss;
};

// Performs the merge as a stream, keeping only one record of each directory in memory.
class Rescue {
 public:
  struct Source {
    Survivor survivor;
    // Must outlive the Rescue.
    SurvivorRecords* records = nullptr;
  };

  // Requires: `sources` is not empty, and refuse_to_merge() accepts its survivors.
  explicit Rescue(std::vector<Source> sources);

  // The merged log spans begin() to end().  If all of it was truncated, end() is below begin().
  Position begin() const { return begin_; }

  // Returns nullopt if no directory has any record.
  std::optional<Position> end() const { return end_; }

  // Returns the next position that has a value, in ascending order.  Returns nullopt at the end,
  // after which report() is complete.  Fails with kConflict if two directories have learned
  // different values for one position, and passes on the errors of SurvivorRecords::next().
  StoreResult<std::optional<Rescued>> next();

  const RescueReport& report() const { return report_; }

 private:
  struct Reader {
    Survivor survivor;
    SurvivorRecords* records = nullptr;
    // The directory's next record that has not been merged yet.
    std::optional<Action> action;
  };

  StoreResult<void> advance(Reader& reader);
  StoreResult<void> start();
  StoreResult<std::optional<Rescued>> take(Position position);
  bool is_void(const Action& vote) const;
  void note(Interval positions, Certainty certainty);
  void finish();
  std::string lost_for_good() const;

  std::vector<Reader> readers_;
  Position begin_;
  std::optional<Position> end_;
  // The next position to merge.
  Position next_;
  bool started_ = false;
  RescueReport report_;
};

}  // namespace holdfast::storage

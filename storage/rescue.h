#pragma once

// What is left of a log when a majority of its members is lost for good: the records of the
// directories that survive, merged into one log (docs/operate/maintenance.md, A majority is lost).
//
// At each position from the highest `begin` on it takes the value that anybody has learned, which
// is certain.  Otherwise it takes the vote of the highest ballot that no settled pair makes void:
// if a value was chosen at a ballot up to that one, this is it (docs/internals/proofs.md, 2), but
// another may have been chosen above it, or none at all.  Otherwise there is a gap.
//
// Whether a value that was chosen may be missing altogether:
//
// A value is chosen by the votes of a quorum Q of one list of n members.  Let D be the directories
// here that belong to members of that list and vote, or that it names and that have yet to begin.
// D *suffices* if it has more than n - q of them: then Q and D share a directory, which holds the
// vote, or what was learned later.  Fewer than a quorum suffice only if n is even, and a quorum is
// not to be merged but started.  A member that recovers has lost its votes, and a listener never
// cast any, so neither is in D; only what they learned counts.
//
// D has to suffice for these lists, where `top` is the highest version that anybody here has
// learned or voted for:
//   - `top` itself.  Then no higher version was chosen either, since that takes votes of a quorum
//     of `top`.  If it was only voted for, there may be several, by rivals; each may be the one.
//   - The version before it.  Older ones need not be looked at: before a list is written, a quorum
//     of the list before it has learned everything below its position (docs/internals/proofs.md,
//     12), and D shares a directory with that quorum.
//   - Not the version before, if `top` was chosen and everything below its position is learned
//     here: its predecessor chose nothing else.
// If nobody here knows the version before, because its record is truncated, nothing is promised.
// If the members never changed, the founders are the only list.
//
// All this takes the last directory of each member.  An older copy is not counted if another
// directory knows of a later one that voted; otherwise nothing shows that it is one.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/model/interval_set.h"
#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// One directory, but for its records.
struct Survivor {
  // For messages.
  std::string name;
  Metadata metadata;
  // Who founded the log; empty: a newcomer's directory does not know.
  std::vector<NodeId> founders;
  Begin begin;
  // The highest position with a record.
  std::optional<Position> end;
  // The records that hold lists of members, also below begin.
  std::vector<Action> lists;

  bool operator==(const Survivor&) const = default;
};

class SurvivorRecords {
 public:
  virtual ~SurvivorRecords() = default;

  // Ascending; none: there are no more.
  virtual StoreResult<std::optional<Action>> next() = 0;
};

// Why these are not the directories of one log, each once; none: they are.  kForeign.
std::optional<StoreError> refuse_to_merge(const std::vector<Survivor>& survivors);

// The members of the latest list whose directories are here and vote, if they are a quorum: then
// nothing is lost.  Otherwise empty.
std::vector<NodeId> quorum_among(const std::vector<Survivor>& survivors);

// The limits and holds of the latest list that is known to be chosen.  A later list that was only
// voted for may have been acknowledged too, so whatever such a list keeps is kept as well.
Retention retention_among(const std::vector<Survivor>& survivors);

enum class Certainty : std::uint8_t {
  kLearned,  // chosen
  kVoted,    // perhaps chosen, perhaps never acknowledged, perhaps not what was chosen
  kUnknown,  // nobody has anything: an entry that was chosen here is lost
};

struct Rescued {
  Position position;
  // kLearned or kVoted.
  Certainty certainty = Certainty::kLearned;
  Value value;
};

struct UncertainRange {
  Interval positions;
  // kVoted or kUnknown.
  Certainty why = Certainty::kUnknown;

  bool operator==(const UncertainRange&) const = default;
};

struct RescueReport {
  // Everything from begin to here is learned; none: not even begin is.
  std::optional<Position> certain_upto;
  // Ascending.
  std::vector<UncertainRange> uncertain;
  // Why entries that were acknowledged may be missing, there or behind the end; empty: none is.
  std::string may_miss;
};

// Holds one record of each directory at a time.
class Rescue {
 public:
  struct Source {
    Survivor survivor;
    // Outlives the rescue.
    SurvivorRecords* records = nullptr;
  };

  // Requires: one source or more, which refuse_to_merge() accepts.
  explicit Rescue(std::vector<Source> sources);

  // The range of the merged log.  It is empty, and end below begin, if all was truncated.
  Position begin() const { return begin_; }

  // None: there is no record anywhere.
  std::optional<Position> end() const { return end_; }

  // The next position that has a value, ascending; none: that was all, and report() is complete.
  // kConflict: two directories have learned different values.  Other errors are those of the
  // records.
  StoreResult<std::optional<Rescued>> next();

  const RescueReport& report() const { return report_; }

 private:
  struct Reader {
    Survivor survivor;
    SurvivorRecords* records = nullptr;
    // The next record.
    std::optional<Action> action;
  };

  StoreResult<void> advance(Reader& reader);
  StoreResult<void> start();
  StoreResult<std::optional<Rescued>> take(Position position);
  bool is_void(const Action& vote) const;
  void note(Interval positions, Certainty certainty);
  void finish();

  std::vector<Reader> readers_;
  Position begin_;
  std::optional<Position> end_;
  // The next position to take.
  Position next_;
  bool started_ = false;
  RescueReport report_;
};

}  // namespace holdfast::storage

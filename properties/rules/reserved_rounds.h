#pragma once

// For the judge `restored`: a member never proposes with a ballot that one of its earlier boots has
// reserved.  Using a ballot twice does visible harm only by rare chance, so other judges would
// mostly miss it.

#include <cstdint>
#include <string>

#include "protocol/model/replica_store.h"

#include "properties/judge_set.h"

namespace holdfast::properties {

// Belongs to one machine, and outlasts its processes.
class ReservedRounds {
 public:
  // Call at each start.  `stored` is the metadata on the disk, or null if that is unknown.
  void on_start(const Metadata* stored) {
    reserved_ = stored == nullptr ? 0 : stored->rounds_reserved;
  }

  // Call when member `id`, whose present incarnation is `incarnation`, promises `ballot`.
  void check_promise(JudgeSet& judges, NodeId id, Incarnation incarnation, Ballot ballot) const {
    if (ballot.round() > reserved_ || ballot != Ballot::of(ballot.round(), incarnation.value, id))
      return;
    judges.object(kRestoredState,
                  id,
                  "this member proposes in round " + std::to_string(ballot.round()) +
                      ", which an earlier boot has reserved");
  }

 private:
  // Earlier boots may have used the ballots up to this round.
  std::uint64_t reserved_ = 0;
};

}  // namespace holdfast::properties

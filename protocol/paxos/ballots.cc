#include "protocol/paxos/ballots.h"

#include <algorithm>

namespace holdfast {

Ballot Ballots::next() {
  const Metadata& metadata = replica_.image().metadata();
  if (round_ == 0) round_ = metadata.rounds_reserved;
  round_ = std::max(round_, metadata.promised.round()) + 1;
  HOLDFAST_CHECK(round_ <= Ballot::kRoundMax, round_);
  const std::uint64_t mine = round_;
  replica_.reserve_rounds(mine);
  HOLDFAST_CHECK(mine <= metadata.rounds_reserved, mine, metadata.rounds_reserved);
  return Ballot::of(mine, metadata.incarnation.value, options_.self);
}

void Ballots::observe(Ballot ballot) {
  // `round_` is the counter in this member's ballots, and is 0 after a boot.  It first skips the
  // values that earlier boots may have used, so that no ballot is used twice.
  if (round_ == 0) round_ = replica_.image().metadata().rounds_reserved;
  round_ = std::max(round_, ballot.round());
}

}  // namespace holdfast

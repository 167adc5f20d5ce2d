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
  // Until the first ballot of this boot, `round_` has not yet skipped the rounds that earlier boots
  // reserved.
  if (round_ == 0) round_ = replica_.image().metadata().rounds_reserved;
  round_ = std::max(round_, ballot.round());
}

}  // namespace holdfast

#pragma once

// Describes which seeds a command of the simulator plays.  To play a seed is to execute the
// simulated run that the seed determines.

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/env/time.h"

namespace holdfast::tools {

// The seeds from `first` to `first` + `count` - 1.
struct SeedRange {
  std::uint64_t first = 0;
  std::uint64_t count = 0;

  bool operator==(const SeedRange&) const = default;
};

// Selects the seeds that a command plays: a range, or one shard (part) of a range, without any
// seeds that were already played.
struct Seeds {
  std::uint64_t first = 1;
  std::uint64_t count = 1;
  // The git commit from which `first` was derived.  Empty if `first` was chosen in another way.
  std::string commit;
  // The range is divided into `shards` parts, and the part with the index `shard` (counted from 0)
  // is played.  Requires: shard < shards.
  std::uint64_t shard = 0;
  std::uint64_t shards = 1;
  // The number of seeds at the start of the shard that were played earlier and are skipped.
  std::uint64_t done = 0;
  // If set, no further seed is started after this much real time.
  std::optional<Duration> budget;

  // Returns all seeds of this shard.  The shards are consecutive parts of the range, and their
  // sizes differ by at most one.
  SeedRange all_of_shard() const;
  SeedRange left() const;

  bool operator==(const Seeds&) const = default;
};

}  // namespace holdfast::tools

#pragma once

// The production implementation of the Random interface.

#include "protocol/env/random.h"

namespace holdfast::real {

// Takes every number from the kernel's random generator.  It ignores `stream`, because all draws
// are independent anyway.
class OsRandom final : public Random {
 public:
  std::uint64_t draw(RandomStream stream) override;
};

}  // namespace holdfast::real

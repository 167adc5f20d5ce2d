#pragma once

// A user's protocol in the model checker: every order of frames, saves, requests and faults within
// the protocol's bounds.

#include <cstdint>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "sim/explore/system.h"

#include "tools/testing/protocols/process_adapter.h"
#include "tools/testing/protocols/run_recorder.h"

namespace holdfast::testing::own {

using Schedule = std::vector<explore::SystemEvent>;

struct Exploration {
  enum class End : std::uint8_t { kExhausted, kViolation, kTooMany, kNotDeterministic };

  End end = End::kExhausted;
  std::uint64_t states = 0;
  std::uint64_t transitions = 0;
  // kViolation: a shortest way there.
  Schedule schedule;
  // kNotDeterministic: who did what.
  std::string problem;
};

// Both require: validate() of the protocol found nothing.

// Breadth first, through at most so many states.
Exploration explore_all(const Variant& variant, std::uint64_t states_max);

// An event takes a millisecond of the story.  The protocol's bounds do not apply.  An error names
// the event that is not possible.
tl::expected<RunSummary, std::string> play(const Variant& variant, const Schedule& schedule);

}  // namespace holdfast::testing::own

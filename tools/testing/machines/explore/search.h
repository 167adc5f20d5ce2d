#pragma once

// Every schedule of a user's state machine, breadth first, and what came of it.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/explore/search.h"

#include "scenarios/explore/exploration.h"
#include "tools/testing/machines/explore/oracle.h"
#include "tools/testing/machines/explore/setup.h"

namespace holdfast::scenarios::guest {

// What the reference makes of a list of events.
struct Played {
  // From all members being down on.  They end before the first that is not possible, or with the
  // first that is wrong.
  std::vector<Happened> events;
  // Empty: nothing is wrong.
  std::string violation;
};

struct Searched {
  // Not empty: the script cannot be played, for this reason, and nothing was searched.
  std::string unreachable;
  explore::Result result;
  std::uint64_t locals = 0;
  std::uint64_t reactions = 0;
  std::uint64_t audits = 0;
  Reached reached;
  // The violation is that a member went on in two ways from one state.
  bool not_deterministic = false;
  // With a violation: a shortest way to it, played by new members without any memory of reactions.
  Played confirmed;
};

// Requires: the definition has a digest.  `last_words` is kept up to date, if there are any.
Searched search(const Setup& setup,
                const explore::Limits& limits,
                LastWords* last_words = nullptr,
                Engine engine = Engine::kMemo);

Played play(const Setup& setup, const std::vector<explore::SystemEvent>& events);

}  // namespace holdfast::scenarios::guest

#pragma once

// What a search of a user's state machine has covered, for people and for programs.

#include <cstdint>
#include <string>
#include <vector>

#include "tools/testing/machines/explore/search.h"

namespace holdfast::tools {

struct OwnReport {
  const scenarios::guest::Setup& setup;
  const scenarios::guest::Searched& searched;
  // Empty: no limit has stopped it.
  std::string stopped_by;
  std::int64_t real_ns = 0;
  std::int64_t cpu_ns = 0;

  // Calls of the budget that never succeeded.  A search that is exhausted says little about them.
  std::vector<std::string> calls_in_vain() const;
};

std::string certificate_text(const OwnReport& report);
std::string certificate_json(const OwnReport& report);

// The numbered lines of the story, and the violation if there is one.
std::string story_text(const scenarios::guest::Setup& setup,
                       const scenarios::guest::Played& played);

}  // namespace holdfast::tools

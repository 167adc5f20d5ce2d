#pragma once

// The arguments of a user's `explore`.

#include <span>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/explore/watch.h"
#include "tools/testing/machines/explore/setup.h"

namespace holdfast::tools {

struct OwnSearch {
  scenarios::guest::Setup setup;
  ExploreWatch::Limits limits;
  // Files; the first is empty if it is not asked for.
  std::string json;
  std::string save;
};

// The definition outlives the result.  An error says what is wrong, also with the definition.
tl::expected<OwnSearch, std::string> parse_own_search(const testing::Definition& definition,
                                                      std::span<const std::string> arguments);

// Arguments that give this setup, whatever the defaults are.
std::vector<std::string> arguments_of(const scenarios::guest::Setup& setup);

// "append=2,crash=1"; "crash=1+2", or empty.
std::string budget_text(const scenarios::guest::Setup& setup);
std::string where_text(const scenarios::guest::Setup& setup);

std::string own_search_help(const testing::Definition& definition);

}  // namespace holdfast::tools

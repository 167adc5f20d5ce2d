#pragma once

// What a restored cluster does with the clients of the clusters that it replaces
// (docs/internals/adr/0014-restored-clusters.md).

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/env/namespaces.h"

namespace holdfast::protocol_link {

struct Heritage {
  static constexpr std::size_t kEarlierIdsMax = 16;

  // Clients that name one of these clusters are served.  Machines of these clusters never are.
  std::vector<std::uint64_t> earlier_ids{};
  // True while the restore can still be undone.  Clients that do not name this very cluster are
  // told to try again.
  bool is_on_trial = false;

  bool operator==(const Heritage&) const = default;

  bool includes(std::uint64_t cluster) const {
    return std::ranges::find(earlier_ids, cluster) != earlier_ids.end();
  }
};

}  // namespace holdfast::protocol_link

#pragma once

// Makes the directories that earlier releases have initialised, so that runs can begin with them
// and exercise their migration (docs/internals/upgrades.md).

#include <cstdint>

#include "protocol/model/replica_store.h"

namespace holdfast::scenarios {

// Changes the result of initial_batch() into what `holdfast init` wrote for a log of `format`.  In
// kUnstatedFormat the metadata has neither a member list nor a founding.  In the later formats the
// list of founders names the format.
void make_older(WriteBatch& initial, std::uint32_t format);

}  // namespace holdfast::scenarios

#pragma once

// A process that runs on a copy of a member's disk, beside its original, as after a machine was
// cloned.  The other members call only the listed address, so it can send but hears nothing.

#include <cstdint>
#include <utility>
#include <vector>

#include "protocol/node.h"

#include "storage/memory_store.h"

namespace holdfast::scenarios {

using SentFrames = std::vector<std::pair<NodeId, Frame>>;

// Returns the frames that such a process sends while it starts and tries to get elected.
SentFrames run_copy(const NodeOptions& options,
                    const storage::MemoryImage& disk,
                    std::uint64_t seed,
                    StackPool& stacks);

}  // namespace holdfast::scenarios

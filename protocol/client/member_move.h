#pragma once

// The logic of `holdfast member move --all`.  That command brings a cluster back when so many
// members have new addresses that no quorum is left to change the member list
// (docs/internals/proofs.md, 13).

#include <cstdint>
#include <vector>

#include "protocol/client/member_change.h"

namespace holdfast::protocol_client {

// Whether the operator has confirmed that nothing runs at the old addresses.
enum class OldMachines : std::uint8_t { kMayRun, kAreOff };

// Moves each member that does not answer at its listed addresses, but does at those in `file`.  The
// client must be configured with that file.
//
// Without a coordinator, every other member first checks the new addresses, and is then told to use
// them.  With kMayRun, the call is refused unless all members answer.  After the error kUnknown
// some members may have moved, and the call can be repeated; after any other error nothing was
// changed.
ClientResult<ListOfMembers> move_all(ClusterClient& client,
                                     const std::vector<ListedClient>& file,
                                     OldMachines old_machines,
                                     const ChangeControl& control);

}  // namespace holdfast::protocol_client

#pragma once

// Determines from the cluster's member list how far a requested membership change has progressed.

#include <cstdint>

#include "protocol/client/messages.h"

namespace holdfast::protocol_client {

enum class ChangeProgress : std::uint8_t {
  kDone,      // the list already has the requested state
  kUnderWay,  // the change has begun, and the list will have the requested state when it ends
  kAbsent,    // the change has not begun, or was cancelled or replaced
};

ChangeProgress progress_of(const ChangeMembersRequest& request, const ListOfMembers& list);

// Returns the error to report if a change may have begun, but a member list read afterwards
// (`list`) does not show the change.  The error's kind is kUnknown, because every other kind
// promises that nothing was changed.
Failed overruled(const ListOfMembers& list);

}  // namespace holdfast::protocol_client

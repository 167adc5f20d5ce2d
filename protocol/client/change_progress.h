#pragma once

// Determines from a member list how far a requested change of the members has progressed.

#include <cstdint>

#include "protocol/client/messages.h"

namespace holdfast::protocol_client {

enum class ChangeProgress : std::uint8_t {
  kDone,      // the list already has the requested state
  kUnderWay,  // the list will have the requested state once it reaches ListOfMembers::goal
  kAbsent,    // the change has not begun, or was cancelled or replaced
};

ChangeProgress progress_of(const ChangeMembersRequest& request, const ListOfMembers& list);

// Returns the error for a change that may have begun but is absent from the later list `list`.  The
// error's kind is kUnknown, because every other kind promises that nothing was changed.
Failed overruled(const ListOfMembers& list);

}  // namespace holdfast::protocol_client

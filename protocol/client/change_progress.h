#pragma once

// What a list of members says of a change that was asked for.

#include <cstdint>

#include "protocol/client/messages.h"

namespace holdfast::protocol_client {

enum class ChangeProgress : std::uint8_t {
  kDone,      // what was asked for is true
  kUnderWay,  // it will be, when the list has reached its goal
  kAbsent,    // neither: the change has not begun, or was cancelled or replaced
};

ChangeProgress progress_of(const ChangeMembersRequest& request, const ListOfMembers& list);

// The error for a change that may have begun, and is absent from a later list.  Its kind is
// kUnknown, since every other kind promises that nothing was changed.
Failed overruled(const ListOfMembers& list);

}  // namespace holdfast::protocol_client

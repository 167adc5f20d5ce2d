#pragma once

#include <string>

#include "protocol/client/messages.h"

namespace holdfast::protocol_service {

// Returns the hold (a named position from which retention deletes nothing) that `holdfast restore`
// adds, so that an age limit does not empty an old backup at once.  The hold is removed when an
// operator next sets a limit.
Retention::Hold restored_hold();

// Changes `retention` as `request` asks.  Returns "" on success, and otherwise the reason for
// refusing the request.
std::string apply(const RetentionRequest& request, Retention& retention);

}  // namespace holdfast::protocol_service

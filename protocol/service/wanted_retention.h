#pragma once

#include <string>

#include "protocol/client/messages.h"

namespace holdfast::protocol_service {

// `holdfast restore` adds this hold, so that an age limit does not empty an old backup at once.  It
// ends when a limit is set.
Retention::Hold restored_hold();

// Changes `retention` as `request` asks.  Returns why it does not; empty: it has.
std::string apply(const RetentionRequest& request, Retention& retention);

}  // namespace holdfast::protocol_service

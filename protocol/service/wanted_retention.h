#pragma once

#include <string>

#include "protocol/client/messages.h"

namespace holdfast::real {

// Changes `retention` as `request` asks.  Returns why it does not; empty: it has.
std::string apply(const RetentionRequest& request, Retention& retention);

}  // namespace holdfast::real

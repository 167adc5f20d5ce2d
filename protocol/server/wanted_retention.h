#pragma once

#include <string>

#include "protocol/client/messages.h"

namespace holdfast::protocol_server {

// Returns the hold that the command `holdfast restore` adds to a log that it restores from a
// backup.  A hold has a name and a position, and prevents the automatic deletion of entries at or
// above that position.  Without this hold, an age limit would at once delete all entries of an old
// backup.  The hold is removed when an operator next sets a limit on the log's age or size.
Retention::Hold restored_hold();

// The key in Access::authors which says that the log has taken over the [roles] of the files.
inline constexpr const char* kFirstRoles = "first roles";

// Returns true if the log alone decides about roles, and [roles] in files have no effect.
bool has_first_roles(const Access& access);

// Changes `retention` as `request` asks.  Returns nothing on success, and otherwise the refusal.
std::optional<Failed> apply(const RetentionRequest& request, Retention& retention);

// Like apply(), for all settings of `list`: also its roles and revocations, the owners of its
// holds, and the record of who changed each setting.  `now_ms` is the Unix time.  A request
// kSetRoles with RetentionRequest::now_ms set is a member's proposal to copy the [roles] of its
// configuration file into the log.  Requires: the body of `request` is a RetentionRequest.
std::optional<Failed> apply_settings(const Request& request,
                                     std::uint64_t now_ms,
                                     MemberList& list);

}  // namespace holdfast::protocol_server

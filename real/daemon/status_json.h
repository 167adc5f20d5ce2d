#pragma once

// Converts the status of a member or of the whole cluster to JSON.

#include <nlohmann/json.hpp>

#include "protocol/client/messages.h"
#include "protocol/client/survey.h"

namespace holdfast::real {

// Returns a member's status as JSON: its state, its role, its positions in the log, and so on.
nlohmann::ordered_json status_json(const MemberStatus& status);

// Returns "coordinator" or "follower".
std::string_view role_name(MemberRole role);

// Returns the most that the log takes on the disk of a member, or 0 if no member tells.
std::uint64_t log_disk_bytes_of(const Survey& found);

// Returns the backup that reaches furthest, of those that the members know; of several, the latest.
std::optional<protocol_client::LastBackup> last_backup_of(const Survey& found);

// Returns the JSON that `holdfast status --json` prints.
nlohmann::ordered_json survey_json(const Survey& found, const std::string& cluster);

// Serializes `json` with a final newline, on one line unless `indent` is given.  Invalid UTF-8,
// which another machine may have sent, is replaced.
std::string json_text(const nlohmann::ordered_json& json, int indent = -1);

}  // namespace holdfast::real

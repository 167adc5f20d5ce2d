#pragma once

#include <nlohmann/json.hpp>

#include "protocol/client/messages.h"
#include "protocol/client/survey.h"

namespace holdfast::real {

// What a member says of itself, for programs: status, role, positions, and so on.
nlohmann::ordered_json status_json(const MemberStatus& status);

// "coordinator" or "follower".
std::string_view role_name(MemberRole role);

// What `holdfast status --json` prints.
nlohmann::ordered_json survey_json(const Survey& found, const std::string& cluster);

// With a newline; on one line unless `indent` is given.  What another machine has said need not be
// UTF-8.
std::string json_text(const nlohmann::ordered_json& json, int indent = -1);

}  // namespace holdfast::real

#pragma once

// What operators ask of the members, as the goal of a change.

#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/model/member_list.h"

namespace holdfast::protocol_service {

// The members that are wanted when the present ones are `now`.  `founders`: those of the
// configuration, with their addresses.  The error says what is wrong with the request, and what to
// do.
tl::expected<std::vector<ListedMember>, std::string> wanted_members(
    const MemberList& now,
    const ChangeMembersRequest& request,
    const std::vector<ListedMember>& founders);

std::vector<ListedClient> listed_clients(const std::vector<ListedMember>& members);

}  // namespace holdfast::protocol_service

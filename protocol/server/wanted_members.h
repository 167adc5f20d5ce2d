#pragma once

// Translates an operator's request to add or remove members, or to change their addresses.  The
// result is the member list that the log should have after the change.

#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/model/member_list.h"

namespace holdfast::protocol_server {

// Returns the members that the log should have after `request`, given the present list `now`.
// `waits_for` says what an unfinished change waits for.  The error says what is wrong with the
// request, and what the operator should do.
tl::expected<std::vector<ListedMember>, Failed> wanted_members(const MemberList& now,
                                                               const ChangeMembersRequest& request,
                                                               const std::string& waits_for = {});

std::vector<ListedClient> listed_clients(const std::vector<ListedMember>& members);

}  // namespace holdfast::protocol_server

#pragma once

#include <vector>

#include "protocol/link/mesh.h"
#include "protocol/node.h"

namespace holdfast::protocol_service {

// Of the list that `node` goes by, those with an address.  Empty before the first change.
std::vector<MemberAddress> listed_members(const Node& node);

// Has `mesh` call the members of that list: where it names no address, at the configured one.  For
// the callbacks `opened`, `ready` and `members` of the node.
void follow_members(const Node& node, Mesh& mesh);

}  // namespace holdfast::protocol_service

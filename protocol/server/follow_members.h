#pragma once

#include <map>
#include <vector>

#include "protocol/link/mesh.h"
#include "protocol/node.h"

namespace holdfast::protocol_server {

// Returns the members in the node's present member list that have an address there.  The result is
// empty before the first change of members, because no list is stored until then.
std::vector<MemberAddress> listed_members(const Node& node);

// Makes `mesh`, which manages the connections between members, connect to the members in the node's
// present list.  A member without an address in the list is reached at its configured address.
// Call this from the callbacks `opened`, `ready` and `members` of Node::Callbacks.
void follow_members(const Node& node, Mesh& mesh);

// Returns the state of the connections to the present members.  `mesh` also stays connected to
// machines that were removed, so that they can be told.
std::map<NodeId, LinkState> links_to_members(const Node& node, const Mesh& mesh);

}  // namespace holdfast::protocol_server

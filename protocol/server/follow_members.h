#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "protocol/link/mesh.h"
#include "protocol/node.h"

namespace holdfast::protocol_server {

// Returns the members in the node's present member list that have an address there.  The list with
// which a log begins has none.
std::vector<MemberAddress> listed_members(const Node& node);

// Returns the oldest version of the members' protocol that `node` may speak now.  Release 0.4.0
// cannot read format 5.  In a log that is not migrated yet it keeps no marks, so that an older copy
// of a directory would go unnoticed.  An empty directory has yet to learn which log it is in.
std::uint16_t oldest_peer_version(const Node& node);

// Makes `mesh`, which manages the connections between members, connect to the members in the node's
// present list.  A member without an address in the list is reached at its configured address.
// Call this from the callbacks `opened`, `ready` and `members` of Node::Callbacks.
void follow_members(const Node& node, Mesh& mesh);

// Returns the state of the connections to the present members.  `mesh` also stays connected to
// machines that were removed, so that they can be told.
std::map<NodeId, LinkState> links_to_members(const Node& node, const Mesh& mesh);

}  // namespace holdfast::protocol_server

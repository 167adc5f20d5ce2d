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

// Returns the oldest version of the protocol between members that `node` accepts now.  The version
// of release 0.4.0 is accepted in two cases: the log has format 4, or the node's directory is still
// empty and so the format is unknown.  That release cannot read format 5.  In a log below format 4
// it keeps no marks (Metadata::marks), so an older copy of a member's directory would go unnoticed.
std::uint16_t oldest_peer_version(const Node& node);

// Makes `mesh`, which manages the connections between members, connect to the members in the node's
// present list.  A member without an address in the list is reached at its configured address.
// Call this from the callbacks `opened`, `ready` and `members` of Node::Callbacks.
void follow_members(const Node& node, Mesh& mesh);

// Returns the state of the connections to the present members.  `mesh` also stays connected to
// machines that were removed, so that they can be told.
std::map<NodeId, LinkState> links_to_members(const Node& node, const Mesh& mesh);

}  // namespace holdfast::protocol_server

#include "protocol/server/follow_members.h"

#include <algorithm>

namespace holdfast::protocol_server {

std::vector<MemberAddress> listed_members(const Node& node) {
  std::vector<MemberAddress> all;
  if (!node.members().list()) return all;
  for (const ListedMember& member : node.members().list()->members)
    if (const auto address = Address::parse(member.address)) all.push_back({member.id, *address});
  return all;
}

void follow_members(const Node& node, Mesh& mesh) {
  const MemberListPtr& list = node.members().list();
  if (!list) return;
  if (list->format >= kFormat3) {
    mesh.require_version(list->format >= kFormat5   ? kFormat5Version
                         : list->format >= kFormat4 ? kFormat4Version
                                                    : kFormat3Version);
  }
  std::vector<MemberAddress> all = listed_members(node);
  for (const MemberAddress& configured : mesh.options().members) {
    const ListedMember* const listed = list->find(configured.id);
    if (listed != nullptr && listed->address.empty()) all.push_back(configured);
  }
  // A listener (a machine that copies the log without voting) skips the address with its own id.
  // If it is a removed member, that id may belong to another machine by now.
  if (node.listener().listens()) {
    std::erase_if(all, [&](const MemberAddress& one) { return one.id == node.options().self; });
  }
  mesh.follow(all, node.members().founders());
}

std::map<NodeId, LinkState> links_to_members(const Node& node, const Mesh& mesh) {
  std::map<NodeId, LinkState> links = mesh.links();
  std::erase_if(links, [&](const auto& link) { return !node.members().contains(link.first); });
  return links;
}

}  // namespace holdfast::protocol_server

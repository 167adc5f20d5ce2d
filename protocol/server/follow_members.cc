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

std::uint16_t oldest_peer_version(const Node& node) {
  if (!node.is_open()) return kWireVersion;
  const MemberListPtr& list = node.members().list();
  const bool takes_previous_release =
      list ? list->format == kFormat4 : node.image().metadata().status == Status::kEmpty;
  return takes_previous_release ? kWireVersionMin : kWireVersion;
}

void follow_members(const Node& node, Mesh& mesh) {
  mesh.require_version(oldest_peer_version(node));
  const MemberListPtr& list = node.members().list();
  if (!list) return;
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

#include "protocol/model/member_list.h"

#include <algorithm>

#include "protocol/env/hash.h"

#include "protocol/model/access_codec.h"

namespace holdfast {
namespace {

std::uint64_t mix_in(std::uint64_t digest, const std::vector<ListedMember>& members) {
  digest = mix(digest, members.size());
  for (const ListedMember& member : members) {
    digest = mix(digest, std::uint64_t{member.first_life.value} << 8 | member.id.value);
    digest = mix(digest, member.directory.value);
    digest = mix(digest, hash_bytes(member.address));
    digest = mix(digest, hash_bytes(member.client_address));
    digest = mix(digest, hash_bytes(member.http_address));
    digest = mix(digest, hash_bytes(member.grpc_address));
  }
  return digest;
}

}  // namespace

const Retention::Hold* Retention::lowest_hold() const {
  return holds.empty() ? nullptr : &*std::ranges::min_element(holds, {}, &Hold::from);
}

const ListedMember* MemberList::find(NodeId id) const {
  const auto at = std::ranges::lower_bound(members, id, {}, &ListedMember::id);
  return at != members.end() && at->id == id ? &*at : nullptr;
}

std::uint64_t MemberList::digest() const {
  std::uint64_t digest = mix_in(mix_in(mix(founders, version), members), goal);
  for (const auto& [member, registered, voted] : known.list()) {
    digest = mix(
        digest,
        std::uint64_t{member.value} << 32 | std::uint64_t{registered.value} << 16 | voted.value);
  }
  if (format != kUnstatedFormat) digest = mix(digest, format);
  if (access != Access()) digest = mix(digest, hash_bytes(encode_access(access)));
  for (const std::uint64_t number : gaps.numbers())
    digest = mix(digest, number);
  if (retention_changes == 0) return digest;
  digest = mix(mix(digest, retention_changes), mix(retention.age_ms, retention.bytes));
  for (const Retention::Hold& hold : retention.holds)
    digest = mix(digest, mix(hash_bytes(hold.name), hold.from.value));
  return digest;
}

std::size_t MemberList::size() const {
  std::size_t bytes = sizeof(MemberList) + known.list().size() * sizeof(Incarnations::Entry);
  for (const auto* list : {&members, &goal}) {
    for (const ListedMember& member : *list)
      bytes += sizeof(member) + member.address.size() + member.client_address.size() +
               member.http_address.size() + member.grpc_address.size();
  }
  for (const Retention::Hold& hold : retention.holds)
    bytes += sizeof(hold) + hold.name.size();
  return bytes + gaps.list().size() * sizeof(Interval) + encode_access(access).size();
}

}  // namespace holdfast

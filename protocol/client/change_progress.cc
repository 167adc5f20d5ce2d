#include "protocol/client/change_progress.h"

#include <algorithm>
#include <string>
#include <vector>

namespace holdfast::protocol_client {
namespace {

bool is_true_of(const ChangeMembersRequest& request, const std::vector<ListedClient>& members) {
  const auto has_moved = [&](const ListedClient& moved) {
    return std::ranges::any_of(members, [&](const ListedClient& member) {
      return member.id == moved.id && member.address == moved.address &&
             member.client_address == moved.client_address;
    });
  };
  if (request.moved)
    return has_moved(*request.moved) && std::ranges::all_of(request.also_moved, has_moved);
  const auto has = [&](const auto& what, auto field) {
    return std::ranges::find(members, what, field) != members.end();
  };
  return std::ranges::all_of(
             request.add,
             [&](const std::string& address) { return has(address, &ListedClient::address); }) &&
         std::ranges::none_of(request.remove,
                              [&](NodeId id) { return has(id, &ListedClient::id); });
}

}  // namespace

ChangeProgress progress_of(const ChangeMembersRequest& request, const ListOfMembers& list) {
  using enum ChangeProgress;
  switch (request.purpose) {
    case ChangeMembersRequest::Purpose::kFinishUpgrade:
      return list.version > 0 && list.format >= request.format ? kDone : kAbsent;
    case ChangeMembersRequest::Purpose::kCancel:
      return list.goal.empty() ? kDone : kAbsent;
    case ChangeMembersRequest::Purpose::kChange:
    case ChangeMembersRequest::Purpose::kCheckMove:
    case ChangeMembersRequest::Purpose::kCallMoved:
    case ChangeMembersRequest::Purpose::kMarkMoved:
      break;
  }
  if (list.goal.empty()) return is_true_of(request, list.members) ? kDone : kAbsent;
  return is_true_of(request, list.goal) ? kUnderWay : kAbsent;
}

Failed overruled(const ListOfMembers& list) {
  std::string ids;
  for (const ListedClient& member : list.members)
    ids += (ids.empty() ? "" : ", ") + std::to_string(int{member.id.value});
  return {.kind = ErrorKind::kUnknown,
          .text =
              "the change is not complete: it was cancelled, or another one has taken its "
              "place; the members are " +
              ids + (list.goal.empty() ? "" : ", and are changing") +
              "; run `holdfast member list`, and decide again"};
}

}  // namespace holdfast::protocol_client

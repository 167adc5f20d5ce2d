#include "protocol/server/wanted_members.h"

#include <algorithm>

#include "protocol/link/address.h"
#include "protocol/text/terminal_text.h"

namespace holdfast::protocol_server {
namespace {

using ChangePurpose = ChangeMembersRequest::Purpose;
using Wanted = tl::expected<std::vector<ListedMember>, Failed>;

tl::unexpected<Failed> refuse(std::string why, ErrorCause cause = ErrorCause::kNone) {
  return tl::unexpected(
      Failed{.kind = ErrorKind::kChangeRefused, .text = std::move(why), .cause = cause});
}

std::string ids_of(const std::vector<ListedMember>& members) {
  std::string text;
  for (const ListedMember& member : members)
    text += (text.empty() ? "" : ", ") + std::to_string(member.id.value);
  return text;
}

std::string name_of(const ListedMember& member) {
  return member.id == NodeId{} ? member.address : "member " + std::to_string(member.id.value);
}

// Describes the change that is under way, such as "member 4 joins, member 3 leaves".
std::string change_text(const MemberList& now) {
  std::string text;
  const auto add = [&](const ListedMember& member, const char* what) {
    text += (text.empty() ? "" : ", ") + name_of(member) + what;
  };
  for (const ListedMember& member : now.goal)
    if (now.find(member.id) == nullptr) add(member, " joins");
  for (const ListedMember& member : now.members) {
    if (std::ranges::find(now.goal, member.id, &ListedMember::id) == now.goal.end()) {
      add(member, " leaves");
    }
  }
  return text.empty() ? "addresses change" : text;
}

Wanted with_address(std::vector<ListedMember> goal, const ListedClient& moved) {
  const auto member = std::ranges::find(goal, moved.id, &ListedMember::id);
  if (member == goal.end()) {
    return refuse("there is no member " + std::to_string(moved.id.value) + "; the members are " +
                      ids_of(goal),
                  ErrorCause::kNoSuchMember);
  }
  for (const std::string& address : {moved.address, moved.client_address})
    if (const auto parsed = Address::parse(address); !parsed) return refuse(parsed.error());
  if (moved.address == moved.client_address) {
    return refuse(moved.address + " is named twice: members and clients need a port each",
                  ErrorCause::kOnePortTwice);
  }
  for (const ListedMember& other : goal) {
    for (const std::string& address : {moved.address, moved.client_address}) {
      if (other.id == moved.id) continue;
      if (address != other.address && address != other.client_address) continue;
      return refuse(address + " is an address of member " + std::to_string(other.id.value) +
                    "; name one at which member " + std::to_string(moved.id.value) +
                    " is reached now");
    }
  }
  member->address = moved.address;
  member->client_address = moved.client_address;
  if (Address::parse(moved.http_address)) member->http_address = moved.http_address;
  if (Address::parse(moved.grpc_address)) member->grpc_address = moved.grpc_address;
  return goal;
}

// Returns the members with the new addresses from `request`.  A member is allowed to take an
// address that another one gives up in the same request.
Wanted with_addresses(const MemberList& now, const ChangeMembersRequest& request) {
  Wanted goal = now.members;
  for (ListedMember& member : *goal) {
    if (std::ranges::count(request.also_moved, member.id, &ListedClient::id) != 0)
      member.address = member.client_address = "";
  }
  goal = with_address(*goal, *request.moved);
  for (const ListedClient& moved : request.also_moved)
    if (goal) goal = with_address(*goal, moved);
  return goal;
}

Wanted with_changes(const MemberList& now, const ChangeMembersRequest& request) {
  std::vector<ListedMember> goal = now.members;
  std::vector<std::string> newcomers;
  for (const std::string& address : request.add) {
    if (const auto parsed = Address::parse(address); !parsed) return refuse(parsed.error());
    const auto holder = std::ranges::find(goal, address, &ListedMember::address);
    if (holder == goal.end()) {
      newcomers.push_back(address);
    } else if (std::ranges::count(request.remove, holder->id) != 0) {
      return refuse(address + " is the address of " + name_of(*holder) +
                    ", which needs no change of the members to come back with an empty directory");
    }
  }
  const bool is_repeated = newcomers.empty() && !request.add.empty();
  for (const NodeId id : request.remove) {
    const auto leaver = std::ranges::find(goal, id, &ListedMember::id);
    if (leaver != goal.end()) {
      goal.erase(leaver);
    } else if (!is_repeated || now.known.of(id) == Incarnation{}) {
      return refuse("there is no member " + std::to_string(id.value) + "; the members are " +
                        ids_of(now.members),
                    ErrorCause::kNoSuchMember);
    }
  }
  for (std::string& address : newcomers)
    goal.push_back({.id = {}, .first_life = {}, .directory = {}, .address = std::move(address)});
  return goal;
}

}  // namespace

Wanted wanted_members(const MemberList& now,
                      const ChangeMembersRequest& request,
                      const std::string& waits_for) {
  if (request.version && *request.version != now.members_version()) {
    return refuse(
        "the members have changed since you looked: run `holdfast member list`, and "
        "decide again",
        ErrorCause::kMembersChanged);
  }
  if (request.purpose == ChangePurpose::kFinishUpgrade) {
    if (now.goal.empty()) return now.members;
    return refuse("another change of the members is under way: " + change_text(now) +
                  (waits_for.empty() ? "" : " (" + waits_for + ")") +
                  "; wait for it or cancel it, and then finish the upgrade");
  }
  if (!now.goal.empty() && !request.instead && request.purpose != ChangePurpose::kCancel) {
    return refuse("another change is under way: " + change_text(now) +
                  "; wait for it, cancel it, or repeat the command with --instead");
  }
  if (request.moved) return with_addresses(now, request);
  Wanted goal =
      request.purpose == ChangePurpose::kCancel ? now.members : with_changes(now, request);
  if (!goal) return goal;
  if (goal->empty()) return refuse("a log needs at least one member", ErrorCause::kNoMemberLeft);
  if (goal->size() == 2 && !request.two) {
    return refuse(
        "two members survive no loss, and are no safer than one: add or remove another one as "
        "well, or repeat the command with --two",
        ErrorCause::kTwoMembers);
  }
  return goal;
}

std::vector<ListedClient> listed_clients(const std::vector<ListedMember>& members) {
  std::vector<ListedClient> all;
  // The addresses are escaped, because a stored list may have any bytes as a host, and gRPC's
  // strings have to be UTF-8.
  for (const ListedMember& member : members)
    all.push_back({member.id,
                   terminal_text(member.address),
                   terminal_text(member.client_address),
                   member.http_address,
                   member.grpc_address});
  return all;
}

}  // namespace holdfast::protocol_server

#include "real/daemon/recent_events.h"

#include <algorithm>
#include <utility>

namespace holdfast::real {
namespace {

std::string member_name(NodeId id) {
  return id == NodeId{} ? "this machine" : "member " + std::to_string(int{id.value});
}

bool is_low(const MemberStatus& status) {
  return status.disk && status.disk->wanted_bytes;
}

bool hangs(const MemberStatus& status) {
  return status.disk && status.disk->silent != Duration();
}

}  // namespace

void RecentEvents::note(Moment now) {
  std::optional<Moment> before = std::exchange(now_, std::move(now));
  const MemberStatus& status = now_->status;
  if (!before) {
    add(member_name(status.member) + " started, with version " + status.version);
    // The first status has no predecessor to compare with, so it is compared with an empty one.
    // The resulting events then report only who the coordinator is, and any problems.
    before = now_;
    before->status = {.status = status.status};
  }
  note_links(*before);
  note_list(before->list);
  note_self(before->status);
  for (const NodeId member : now_->connected)
    last_seen_ms_[member] = status.clock_ms;
}

std::optional<std::uint64_t> RecentEvents::last_seen_ms(NodeId member) const {
  const auto found = last_seen_ms_.find(member);
  return found == last_seen_ms_.end() ? std::nullopt : std::optional(found->second);
}

// Requires: `text` begins with a lower-case letter.
void RecentEvents::add(std::string text) {
  text[0] = static_cast<char>(text[0] - 'a' + 'A');
  events_.push_front({now_->status.clock_ms, std::move(text) + "."});
  if (events_.size() > kEventsMax) events_.pop_back();
}

void RecentEvents::note_links(const Moment& before) {
  // Only current members are checked, so a member that has left causes no "connection lost" event.
  for (const ListedClient& member : now_->list.members) {
    const bool is_up = now_->connected.contains(member.id);
    if (is_up == before.connected.contains(member.id)) continue;
    add(is_up ? member_name(member.id) + " is connected"
              : "the connection to " + member_name(member.id) + " was lost");
  }
  for (const std::string& address : before.listeners)
    if (!now_->listeners.contains(address)) add("listener " + address + " no longer learns here");
  for (const std::string& address : now_->listeners)
    if (!before.listeners.contains(address)) add("listener " + address + " began to learn here");
}

void RecentEvents::note_self(const MemberStatus& before) {
  const MemberStatus& status = now_->status;
  const std::string self = member_name(status.member);
  if (status.status != before.status && status.status == Status::kVoting) add(self + " votes");
  if (status.status != before.status && status.status == Status::kRecovering && !now_->listens)
    add(self + " began to recover");
  if (is_low(status) != is_low(before))
    add("the disk of " + self + (is_low(status) ? " is nearly full" : " has space again"));
  if (hangs(status) != hangs(before))
    add("the disk of " + self + (hangs(status) ? " stopped answering" : " answers again"));
  if (status.coordinator != before.coordinator && !now_->listens) {
    add(status.coordinator ? member_name(*status.coordinator) + " became the coordinator"
                           : "no coordinator is known");
  }
  if (status.refuses_appends != before.refuses_appends)
    add(self + (status.refuses_appends ? " refuses appends" : " no longer refuses appends"));
}

void RecentEvents::note_list(const ListOfMembers& before) {
  const ListOfMembers& list = now_->list;
  if (before.goal.empty() && !list.goal.empty()) add("a change of the members began");
  const auto has = [](const ListOfMembers& in, const ListedClient& member) {
    return std::ranges::count(in.members, member.id, &ListedClient::id) != 0;
  };
  for (const ListedClient& member : before.members)
    if (!has(list, member)) add(member_name(member.id) + " left");
  for (const ListedClient& member : list.members)
    if (!has(before, member)) add(member_name(member.id) + " joined");
  if (!before.goal.empty() && list.goal.empty()) add("the change of the members ended");
}

}  // namespace holdfast::real

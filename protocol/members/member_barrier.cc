#include "protocol/members/member_barrier.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "protocol/env/at_scope_end.h"

#include "protocol/fiber/stack_note.h"

namespace holdfast {
namespace {

// A machine without a vote asks a member how far it must read to be up to date.  It asks another
// one after this many times `chosen_interval`, the period of an idle coordinator's announcements.
constexpr std::int64_t kIntervalsSilent = 8;
// Links may be slow, so the wait for each member lasts at least 1 / kParts of the time that is left
// until the deadline.
constexpr std::int64_t kParts = 4;

}  // namespace

std::optional<BarrierReply> MemberBarrier::ask(Instant deadline) {
  const StackNote note(
      w_.scheduler, "member barrier", [&](StateHash& hash) { hash.add(deadline); });
  while (true) {
    std::vector<std::string> members = non_voter_channel_.members();
    while (!members.empty()) {
      std::swap(members.back(),
                members[w_.ports.random.below(RandomStream::kPeerChoice, members.size())]);
      if (const auto reply = ask_one(members.back(), deadline)) return reply;
      if (w_.scheduler.now() >= deadline) return std::nullopt;
      members.pop_back();
    }
    const Duration pause = w_.options.recovery_pause;
    const NotedWait wait(w_.scheduler, "to ask the members again");
    w_.scheduler.sleep_for(std::min(pause, deadline - w_.scheduler.now()));
    if (w_.scheduler.now() >= deadline) return std::nullopt;
  }
}

std::optional<BarrierReply> MemberBarrier::ask_one(const std::string& address, Instant deadline) {
  const ConnectionId line = non_voter_channel_.call(address);
  asked_.try_emplace(line);
  const AtScopeEnd hang_up([&] {
    if (asked_.erase(line) != 0 && !w_.scheduler.is_shut_down()) non_voter_channel_.hang_up(line);
  });
  non_voter_channel_.say(line, BarrierRequest{});
  const Instant now = w_.scheduler.now();
  // A silent member must leave time for another one.
  const Duration patience =
      std::min(std::max(w_.options.chosen_interval * kIntervalsSilent, (deadline - now) / kParts),
               std::max((deadline - now) / 2, w_.options.election_timeout));
  const Instant until = std::min(deadline, now + patience);
  const auto is_over = [&] {
    const auto found = asked_.find(line);
    return found == asked_.end() || found->second;
  };
  {
    const StackNote note(w_.scheduler, "ask a member", [&](StateHash& hash) {
      hash.add(line);
      hash.add(until);
    });
    const NotedWait wait(w_.scheduler, "for the end of the log");
    maybe(news_.await_until(until, is_over));
  }
  const auto found = asked_.find(line);
  if (found == asked_.end()) return std::nullopt;
  const std::optional<BarrierReply> reply = found->second;
  return reply && reply->is_known ? reply : std::nullopt;
}

void MemberBarrier::on_reply(ConnectionId line, const BarrierReply& reply) {
  const auto found = asked_.find(line);
  if (found == asked_.end()) return;
  found->second = reply;
  news_.notify_all();
}

void MemberBarrier::on_line_end(ConnectionId line) {
  if (asked_.erase(line) != 0) news_.notify_all();
}

void MemberBarrier::add_state(StateHash& hash) const {
  hash.add(asked_.size());
  for (const auto& [line, reply] : asked_) {
    hash.add(line);
    hash.add(std::uint64_t{reply.has_value()});
    if (!reply) continue;
    hash.add(std::uint64_t{reply->is_known});
    hash.add(reply->upto.value_or(Position::max()));
  }
}

}  // namespace holdfast

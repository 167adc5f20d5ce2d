#pragma once

// Asks the machine at an address for its id and status (a StandingRequest).  The query connects to
// the members' port as a machine without a vote would.

#include <map>
#include <optional>
#include <string>

#include "protocol/env/at_scope_end.h"

#include "protocol/fiber/event.h"
#include "protocol/fiber/scheduler.h"
#include "protocol/members/non_voter_channel.h"

namespace holdfast {

class StandingQuery {
 public:
  StandingQuery(Scheduler& scheduler, NonVoterChannel& channel)
      : scheduler_(scheduler),
        channel_(channel),
        news_(scheduler) {}

  // Returns nullopt if no reply has come by `deadline`.  Call only from a fiber.
  std::optional<StandingReply> ask(const std::string& address, Instant deadline) {
    const ConnectionId line = channel_.call(address);
    const std::optional<StandingReply>& reply = replies_[line];
    const AtScopeEnd hang_up([&] {
      replies_.erase(line);
      if (!scheduler_.is_shut_down()) channel_.hang_up(line);
    });
    channel_.say(line, StandingRequest{});
    maybe(news_.await_until(deadline, [&] { return reply.has_value(); }));
    return reply;
  }

  void on_reply(ConnectionId line, const StandingReply& reply) {
    if (!replies_.contains(line)) return;
    replies_[line] = reply;
    news_.notify_all();
  }

  // Hashes the state for the model checker.  A reply is consumed in the step in which it arrives,
  // so only the open questions need to be hashed.
  void add_state(StateHash& hash) const {
    for (const auto& [line, reply] : replies_)
      hash.add(line);
  }

 private:
  Scheduler& scheduler_;
  NonVoterChannel& channel_;
  Event news_;
  std::map<ConnectionId, std::optional<StandingReply>> replies_;
};

}  // namespace holdfast

#pragma once

// What listeners learn from this machine, which is a member or a listener itself.  So they form
// trees, whose roots are the members that do not coordinate.
//
// A listener leaves one question at a time: what comes next?  It is answered as soon as there is
// something, and after a while in any case, so that each side knows that the other is there.  The
// next question registers the listener for another while; there are no other messages.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/members/listener.h"
#include "protocol/members/non_voter_channel.h"
#include "protocol/paxos/coordinator.h"

namespace holdfast {

class Feeds {
 public:
  // `listener`: this machine as one.
  Feeds(Proposer::Wiring wiring,
        NonVoterChannel& non_voter_channel,
        const Coordinator& coordinator,
        const Listener& listener)
      : w_(wiring),
        non_voter_channel_(non_voter_channel),
        coordinator_(coordinator),
        listener_(listener) {}

  // A sign of life of the coordinator.
  void heard_coordinator() {
    if (!places_.empty()) heard_ = w_.scheduler.now();
  }

  // `version`: of the listener's member list.
  void on_request(ConnectionId line, std::uint64_t version, const FeedRequest& request);

  void on_line_end(ConnectionId line) { places_.erase(line); }

  // Listeners that have asked lately.
  std::size_t count() const;

  // Where others, clients and browsers reach a listener; empty: nowhere.
  struct Fed {
    std::string address;
    std::string client_address;
    std::string http_address;
  };

  std::vector<Fed> fed() const;

  // Sends a listener away, and lets it not come back for a minute; false: none has that address.
  bool kick(std::string_view address);

  // How long ago a member that heard its coordinator said what this machine knows.
  Duration age() const;

  // All that what it does later depends on (node_state.cc).
  void add_state(StateHash& hash) const;

 private:
  struct Place {
    Instant asked;
    bool is_open = false;
    Fed listener{};
    DirectoryId directory{};
  };

  bool votes() const { return w_.replica.image().metadata().status == Status::kVoting; }

  std::vector<DirectoryId> path() const;
  bool is_free(const Place& place) const;
  void refuse(ConnectionId line, FeedRefusal refusal);
  FeedRefusal judge(ConnectionId line, const FeedRequest& request);
  void answer(ConnectionId line, std::uint64_t version, Position from);

  Proposer::Wiring w_;
  NonVoterChannel& non_voter_channel_;
  const Coordinator& coordinator_;
  const Listener& listener_;
  std::map<ConnectionId, Place> places_;
  // Those sent away, and until when.
  std::map<DirectoryId, Instant> kicked_;
  // Since there are listeners: when the coordinator was last heard, or the first of them came.
  Instant heard_;
};

}  // namespace holdfast

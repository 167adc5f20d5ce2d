#pragma once

// The class Feeds sends the log to listeners, which are machines that keep a copy of the log but do
// not vote.  The sending machine is a member or is itself a listener, so listeners form trees whose
// roots are the members other than the coordinator (the leader).
//
// A listener uses long polling, with one request for the next entries outstanding at a time.  The
// request is answered as soon as there are entries, or after a timeout, so that each side knows
// that the other is alive.  Each request also keeps the listener on the sender's list of listeners.
// There are no other messages.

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
  // `listener` is this machine's own Listener, through which it receives the log if it has no vote.
  Feeds(Proposer::Wiring wiring,
        NonVoterChannel& non_voter_channel,
        const Coordinator& coordinator,
        const Listener& listener,
        Freshness& freshness)
      : w_(wiring),
        non_voter_channel_(non_voter_channel),
        coordinator_(coordinator),
        listener_(listener),
        freshness_(freshness) {}

  // Call when a message from the coordinator has arrived, and when this member's own term ends.
  void heard_coordinator() {
    if (keeps_age()) freshness_.hear(w_.peers.chosen().upto, w_.scheduler.now());
  }

  // Handles a listener's request.  `version` is the version of the listener's member list.
  void on_request(ConnectionId line, std::uint64_t version, const FeedRequest& request);

  void on_line_end(ConnectionId line) { places_.erase(line); }

  // Keeps the places of listeners whose last reply is still moving on their connections, so that
  // they cannot ask again yet.  Call it at each alarm.
  void keep_places();

  // Returns the number of listeners that have sent a request recently.
  std::size_t count() const;

  // The addresses at which other machines, clients and browsers reach a listener.  An address is
  // empty if the listener has none.
  struct Fed {
    std::string address;
    std::string client_address;
    std::string http_address;
    DirectoryId directory;
    // Without the member list, the machine may still turn out to be a member that lost its disk.
    bool lacks_list = false;
  };

  std::vector<Fed> fed() const;

  // Disconnects the listener with this address, and refuses it for one minute.  Returns false if no
  // listener has this address.
  bool kick(std::string_view address);

  // Returns the time since this machine last had every position that a coordinator then called
  // chosen, or since its start (freshness.h).
  Duration age() const;

  // Returns true if the age is so high that readers should use another machine.  Always false where
  // the application elects.
  bool is_out_of_touch() const;

  // Returns false while this machine may have entries that are newer than its member list, and so
  // cannot tell who may read them (docs/internals/proofs.md, Roles and revocations).
  bool knows_settings() const;

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  struct Place {
    Instant asked;
    bool is_open = false;
    Fed listener{};
  };

  bool votes() const { return w_.replica.image().metadata().status == Status::kVoting; }

  bool has_elector() const { return w_.options.elections == Elections::kByElector; }

  // Where the application elects, a log may have no coordinator for long, and only listeners ask
  // for the age.  It then counts from the arrival of the first listener.
  bool keeps_age() const { return has_elector() || !places_.empty(); }

  std::vector<DirectoryId> path() const;
  bool is_free(const Place& place) const;
  void refuse(ConnectionId line, FeedRefusal refusal);
  FeedRefusal judge(ConnectionId line, const FeedRequest& request);
  void answer(ConnectionId line, std::uint64_t version, const FeedRequest& request);

  Proposer::Wiring w_;
  NonVoterChannel& non_voter_channel_;
  const Coordinator& coordinator_;
  const Listener& listener_;
  Freshness& freshness_;
  std::map<ConnectionId, Place> places_;
  // The listeners that kick() has disconnected, each with the time until which it is refused.
  std::map<DirectoryId, Instant> kicked_;
};

}  // namespace holdfast

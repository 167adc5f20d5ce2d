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

  // A listener that sends no request for a while loses its place on this machine's list.  This
  // keeps the places of listeners that cannot ask yet, because their last reply is still being
  // transferred.  Call it at each alarm.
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
    // True if the listener has no member list yet, although this machine has one.  The listener may
    // then still turn out to be a member that has lost its disk.
    bool lacks_list = false;
  };

  std::vector<Fed> fed() const;

  // Disconnects the listener with this address, and refuses it for one minute.  Returns false if no
  // listener has this address.
  bool kick(std::string_view address);

  // Returns this machine's *age*: the time since it last had every position that the coordinator
  // knew to be chosen, or since its start if it never had (freshness.h).
  Duration age() const;

  // Returns true if the age is so high that readers should use another machine.  Always false if
  // the application starts elections itself (NodeOptions::elections).
  bool is_out_of_touch() const;

  // Returns false while this machine might have entries that are newer than its member list.  The
  // list holds the clients' roles, so the machine then cannot tell who is allowed to read those
  // entries (docs/internals/proofs.md, Roles and revocations).
  bool knows_settings() const;

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  struct Place {
    Instant asked;
    bool is_open = false;
    Fed listener{};
  };

  bool votes() const { return w_.replica.image().metadata().status == Status::kVoting; }

  bool has_elector() const { return w_.options.elections == Elections::kByElector; }

  // If the application starts elections itself, a log can be without a coordinator for a long time,
  // and only listeners need the age.  So it is then tracked only while there are listeners, and
  // counts from the arrival of the first one.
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

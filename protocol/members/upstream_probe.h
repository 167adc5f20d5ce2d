#pragma once

// Listeners form trees below the members (listener.h).  UpstreamProbe looks for a machine higher up
// in a tree that will accept this listener.  The listener keeps its present upstream meanwhile, so
// a machine that does not answer delays no entry.

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/members/non_voter_channel.h"
#include "protocol/paxos/proposer.h"

namespace holdfast {

class UpstreamProbe {
 public:
  struct Search {
    // The machines that are asked first.
    std::vector<std::string> addresses;
    // If true, the listeners of a machine that refuses are asked as well.
    bool descends = false;
    // A machine is taken only if the listener's depth below it would be less than this.  A listener
    // directly below a member has depth 1.
    std::size_t depth = 0;
    // The timeout of each question.
    Duration timeout;
  };

  // A machine that has accepted the listener on the connection `line`.
  struct Place {
    std::string address;
    ConnectionId line;
  };

  // After a search, the next one is due in a few times `pause`, plus one `pause` for each machine
  // that was asked.  `request` returns the request to send to each machine.
  UpstreamProbe(Proposer::Wiring wiring,
                NonVoterChannel& channel,
                Duration pause,
                std::function<FeedRequest()> request);

  bool is_due() const { return !is_running_ && w_.scheduler.now() >= due_at_; }

  // Starts a search on its own fiber.  Requires: is_due().
  void begin(Search search);

  // Ends the search, gives up what it has found, and postpones the next one.
  void cancel();

  // Returns the place that was found, if any, and forgets it.  The caller takes over its
  // connection.
  std::optional<Place> take() { return std::exchange(found_, std::nullopt); }

  void on_reply(ConnectionId line, const FeedReply& reply);
  void on_line_end(ConnectionId line);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  void run();
  void hang_up();

  Proposer::Wiring w_;
  NonVoterChannel& channel_;
  const Duration pause_;
  const std::function<FeedRequest()> request_;
  Event answered_;
  Instant due_at_;
  bool is_running_ = false;
  Search search_;
  // For each address of the search, the least depth that a place there can have.
  std::vector<std::size_t> depths_;
  // The index of the address that is being asked, and the connection to it.
  std::size_t index_ = 0;
  ConnectionId line_;
  std::optional<Place> found_;
};

}  // namespace holdfast

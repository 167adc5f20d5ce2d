#pragma once

// Listener keeps the log up to date on a machine that has no vote, such as a machine that has not
// joined yet or a member that was removed.
//
// The listener receives the log by long polling (feeds.h) from one other machine, its *upstream*.
// Listeners thus form trees whose roots are members.
//
// To find an upstream, the listener asks the members in random order.  If a machine refuses, its
// reply lists its own listeners, and those are asked next.  So the trees fill from the top.  The
// coordinator (the leader) normally refuses.  If all machines refuse, the listener asks the members
// again with the flag `last_resort` set in its request, and then the coordinator accepts too.
// A listener below another one, or at its last resort, keeps looking for a better place
// (upstream_probe.h).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/members/freshness.h"
#include "protocol/members/non_voter_channel.h"
#include "protocol/members/upstream_probe.h"
#include "protocol/paxos/catchup.h"

namespace holdfast {

// Returns how long an upstream may hold a listener's request before it replies without entries.
inline Duration feed_hold(const NodeOptions& options) {
  return options.chosen_interval * 2;
}

// Returns the hash by which a listener and its upstream compare an entry without sending it.  It
// travels in FeedRequest::known_hash.
std::uint64_t comparison_hash(const Value& value);

class Listener {
 public:
  // The maximum length of a chain of listeners below a member.
  static constexpr std::size_t kDepthMax = 6;

  Listener(Proposer::Wiring wiring,
           NonVoterChannel& non_voter_channel,
           CatchUp& catchup,
           Freshness& freshness);

  // The background loop that finds an upstream and polls it.  Run it in its own fiber.
  void run();

  void on_reply(ConnectionId line, FeedReply& reply);
  void on_line_end(ConnectionId line, std::string_view why);

  // Call for a reply from another log with the same ids.  Stops the node once such replies have
  // come from as many machines as a quorum has members, or from all machines that this listener is
  // allowed to ask.
  void on_another_log(ConnectionId line);

  // Restricts the listener to these upstream addresses, and stores them in the data directory so
  // that the restriction survives a restart.  With an empty list, NodeOptions::upstreams applies
  // again.
  void reset(std::vector<std::string> upstreams);

  // Returns the upstreams to which the listener is restricted, or none if it may use any.
  const std::vector<std::string>& upstreams() const;

  // Call when the members have changed, because this machine may have gained or lost its vote.
  void on_news() { news_.notify_all(); }

  // Returns the address of the upstream, or nullopt if there is none or it has not answered yet.
  std::optional<std::string> upstream() const;

  // Returns true if this machine has no vote, and therefore receives the log as a listener.
  bool listens() const { return !w_.replica.has_membership(); }

  // Returns true if the listener is connected to an upstream that has accepted it.
  bool is_fed() const { return listens() && line_ != ConnectionId{} && is_fed_; }

  // Returns true if any upstream has accepted this listener since the process started.
  bool was_fed() const { return listens() && was_fed_; }

  // Returns the chain of listeners between a member and this one, as the upstream last reported it.
  const std::vector<DirectoryId>& path() const { return path_; }

  // Returns when the coordinator made the latest announcement that has reached this listener, as
  // estimated from the age that the upstream reports (freshness.h).
  Instant heard() const { return freshness_.heard_at(); }

  // Says in words why the machine that was asked last does not serve this listener.  Empty if there
  // was no refusal.
  const std::string& refused_for() const { return refused_for_; }

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  std::vector<std::string> addresses() const;
  bool find_next();
  void begin_again();
  void move_up();
  FeedRequest request() const;
  void leave(std::string why);
  void note_upstream(DirectoryId upstream, std::uint64_t depth);
  void ask();
  void take(FeedReply& reply);
  void store(FetchReply& learned);

  Proposer::Wiring w_;
  NonVoterChannel& non_voter_channel_;
  CatchUp& catchup_;
  Freshness& freshness_;
  CopyWindow window_;
  UpstreamProbe probe_;
  Event news_;
  // The addresses to try in the current search for an upstream, and the index of the next one.
  std::vector<std::string> round_;
  std::size_t next_ = 0;
  bool last_resort_ = false;
  // The connection to the upstream, or 0 if there is none.
  ConnectionId line_;
  // True if the current upstream has accepted a request.
  bool is_fed_ = false;
  bool was_fed_ = false;
  // A power of two by which the reply timeout is multiplied, to allow for slow networks.
  std::int64_t patience_ = 1;
  // True if, during the current search for an upstream, any machine has replied, and if any
  // request has timed out.
  bool is_answered_ = false;
  bool has_timed_out_ = false;
  // The number of consecutive replies that brought no entries although the requested position is
  // known to be chosen.
  std::uint64_t behind_ = 0;
  std::vector<DirectoryId> path_;
  // The upstream, and the number of hops from a member, that this listener last reported in a trace
  // event (kListening).
  DirectoryId noted_upstream_;
  std::uint64_t noted_depth_ = 0;
  std::optional<FeedReply> reply_;
  // The position and the comparison_hash() of the last large entry that ended a reply, or 0.
  Position large_position_;
  std::uint64_t large_hash_ = 0;
  std::string refused_for_;
  // The addresses that have answered from another log since the last entries came.
  std::set<std::string> of_another_log_;
};

}  // namespace holdfast

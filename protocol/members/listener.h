#pragma once

// Keeps a machine without a vote up with the log: a newcomer, and a member that was removed.
//
// It has one upstream and one open question there (feeds.h).  It asks the members in random order,
// then the listeners that those name, and so on: trees fill from the top.  If all refuse, it asks
// the members once more and says so; then also a coordinator has a place.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/members/non_voter_channel.h"
#include "protocol/paxos/catchup.h"

namespace holdfast {

// How long a listener's question may stay open.
inline Duration feed_hold(const NodeOptions& options) {
  return options.chosen_interval * 2;
}

class Listener {
 public:
  // Listeners between a member and the last one of a branch.
  static constexpr std::size_t kDepthMax = 6;

  Listener(Proposer::Wiring wiring, NonVoterChannel& non_voter_channel, CatchUp& catchup);

  // For a fiber of its own.
  void run();

  void on_reply(ConnectionId line, FeedReply& reply);
  void on_line_end(ConnectionId line, std::string_view why);

  // From now on it learns from these addresses only, and is kept at that by its directory; none: it
  // finds a place itself again.
  void reset(std::vector<std::string> upstreams);

  // The members changed, and perhaps this one is one of them now.
  void on_news() { news_.notify_all(); }

  // The address of the member that it learns from; none: it has none, or has not heard from it.
  std::optional<std::string> upstream() const;

  // This machine has no vote, and learns the log from others.
  bool listens() const { return !w_.replica.has_seat(); }

  // Its upstream has answered its last question.
  bool is_fed() const { return listens() && line_ != ConnectionId{} && is_fed_; }

  // It had one that did.
  bool was_fed() const { return listens() && was_fed_; }

  // As its upstream told (FeedReply).
  const std::vector<DirectoryId>& path() const { return path_; }

  // When a member that heard its coordinator said what this one heard last.
  Instant heard() const { return heard_; }

  // Why the last member that it asked does not feed it; empty: none refused.
  const std::string& refused_for() const { return refused_for_; }

  // All that what it does later depends on (node_state.cc).
  void add_state(StateHash& hash) const;

 private:
  std::vector<std::string> addresses() const;
  bool find_next();
  void leave(std::string why);
  void note_upstream(DirectoryId upstream, std::uint64_t depth);
  void ask();
  void take(FeedReply& reply);
  void store(FetchReply& learned);

  Proposer::Wiring w_;
  NonVoterChannel& non_voter_channel_;
  CatchUp& catchup_;
  Event news_;
  // Those to ask in this round, and the next of them.
  std::vector<std::string> round_;
  std::size_t next_ = 0;
  bool last_resort_ = false;
  // Then it looks for a better upstream.
  Instant stays_until_ = Instant::never();
  // 0: none.
  ConnectionId line_;
  // It has answered.
  bool is_fed_ = false;
  bool was_fed_ = false;
  // A factor for the time it waits, since links may be slow; a power of two.
  std::int64_t patience_ = 1;
  // In this round.
  bool is_answered_ = false;
  // RequestHandler in a row without an entry that was chosen.
  std::uint64_t behind_ = 0;
  std::vector<DirectoryId> path_;
  // As last recorded.
  DirectoryId noted_upstream_;
  std::uint64_t noted_depth_ = 0;
  Instant heard_;
  std::optional<FeedReply> reply_;
  std::string refused_for_;
};

}  // namespace holdfast

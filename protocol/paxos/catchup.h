#pragma once

// CatchUp makes a replica learn (obtain the chosen values of) the positions that it has missed.  It
// first fetches the values that other members have learned, several ranges at a time, which is
// read-only and needs no ballot.  It runs Paxos only for positions that no answering member has
// learned.  It skips a truncated prefix of the log all at once (differences D8 and D11 in
// docs/internals/origins.md).

#include <cstdint>
#include <optional>
#include <set>

#include "protocol/paxos/copy_window.h"
#include "protocol/paxos/proposer.h"

namespace holdfast {

class CatchUp {
 public:
  enum class Means : std::uint8_t {
    kFetch,      // Only fetch learned values from other members.
    kFetchFill,  // Fetch first, then run Paxos for the positions that are still missing.
  };

  explicit CatchUp(Proposer::Wiring wiring, Proposer& proposer);

  // Returns true once every position <= `to` is learned or truncated on this replica, and any new
  // truncation is durable.  Returns false if `patience` runs out first or, with kFetch, if no
  // member could supply a missing position.  Call only from a fiber.
  //
  // Requires: with kFetchFill, all positions up to `to` are known to be chosen.  Only two callers
  // are exempt: an election of this member, and a recovery from a lost disk that finds no
  // coordinator to decide those positions.
  bool complete(Position to, Means means, const RetryLimit& patience);

  // Learns the contents of `reply`, which answers `request`.  Returns false if the reply contained
  // nothing new.
  bool take(const FetchRequest& request, FetchReply& reply);

  // Waits until every truncation that this replica has learned is durable, so that the truncated
  // positions can no longer be read.  Returns false if `deadline` comes first.
  bool await_begin(Instant deadline);

  // The background loop that fetches the missing positions that are known to be chosen.  Run it in
  // its own fiber.
  void follow();

  // The size of the values in all answers to fetches so far, also of those that were not needed.
  std::uint64_t fetched_bytes() const { return fetched_bytes_; }

  // Call when more positions have become known to be chosen.
  void on_chosen_rose() { chosen_rose_.notify_all(); }

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  // The result of a fetch.  kSilence means that nothing was learned and that some of the members
  // asked did not answer in time.
  enum class Fetched : std::uint8_t { kLearned, kNothing, kSilence };

  // A guard that pauses follow() while complete() runs, because both would fetch the same
  // positions.
  class Turn;
  // A guard that counts a round of fetches in `rounds_`.
  class Round;

  bool learn_up_to(Position to, Means means, const RetryLimit& patience);
  // Sends one round of parallel fetch requests for `gaps`, and waits for the results.
  Fetched fetch_round(const std::vector<Interval>& gaps, Means means, Instant deadline);
  Fetched fetch_range(const FetchRequest& request, Means means, Instant deadline);
  void await_other_rounds(Instant deadline);
  Position fetchable_upto(Position to) const;
  void note_size(const FetchReply& reply);
  NodeId choose_source();
  void note_answer_time(std::optional<Duration> last_answer);
  void fill_round(Position to, const RetryLimit& patience, std::size_t fills_max);
  void fill_lowest(Position position, const RetryLimit& patience);

  Proposer::Wiring w_;
  Proposer& proposer_;
  CopyWindow window_;
  // The current timeout of a fetch request.
  Duration answer_time_;
  // The size in bytes of the last reply that contained entries.
  std::size_t answer_bytes_ = 0;
  std::uint64_t fetched_bytes_ = 0;
  // The members that have not answered in this catch-up when they were asked alone.
  std::set<NodeId> silent_;
  // True if a fetch of this catch-up has waited for a silent member, and has learned nothing.
  bool has_waited_in_vain_ = false;
  // The number of calls of complete() in progress.
  std::size_t turns_ = 0;
  // The number of rounds of fetches in progress, and an event for the end of each.
  std::size_t rounds_ = 0;
  Event round_ended_;
  // Notified when more positions are known to be chosen, and when the last call of complete() ends.
  Event chosen_rose_;
};

}  // namespace holdfast

#pragma once

// Freshness tracks when this machine was last up to date, which means that it had every position
// that the coordinator then knew to be chosen.  The time since then is the machine's *age*.  The
// age only helps readers and listeners to choose a source; agreement does not depend on it.  A
// coordinator's announcement of how far the log is chosen is called *news* here.

#include <algorithm>

#include "protocol/env/state_hash.h"
#include "protocol/env/time.h"

#include "protocol/replica/log_image.h"
#include "protocol/replica/options.h"

namespace holdfast {

// Returns the age above which a member is *out of touch*, so that readers should use another.  The
// limit is longer than an election normally takes.
inline Duration age_limit(const NodeOptions& options) {
  return options.election_timeout * 5;
}

class Freshness {
 public:
  // `image` must outlive this object.
  explicit Freshness(const LogImage& image) : image_(image) {}

  // Counts the age from `now`.
  void restart(Instant now) {
    started_ = complete_at_ = now;
    awaited_ = latest_ = {.next = {}, .at = now};
  }

  // Notes that at the time `at` a coordinator announced that all positions up to `upto` are chosen.
  void hear(Position upto, Instant at) {
    complete_at_ = complete_at();
    latest_ = {upto.next(), std::max(at, latest_.at)};
    if (has(awaited_)) awaited_ = latest_;
    if (at >= started_ && image_.end() <= upto) has_heard_of_all_ = true;
  }

  // Returns true once an announcement made after restart() has covered every position that this
  // machine stores.
  bool has_heard_of_all() const { return has_heard_of_all_; }

  Instant complete_at() const {
    if (has(latest_)) return latest_.at;
    return has(awaited_) ? std::max(awaited_.at, complete_at_) : complete_at_;
  }

  // Returns the time of the latest announcement, whether or not this machine has all the positions
  // that it covers.
  Instant heard_at() const { return latest_.at; }

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const {
    hash.add(complete_at());
    for (const News& news : {awaited_, latest_}) {
      if (news.at <= complete_at()) continue;
      hash.add(news.next);
      hash.add(news.at);
    }
  }

 private:
  struct News {
    // The first position that the announcement does not cover.
    Position next;
    Instant at;
  };

  bool has(const News& news) const { return image_.first_needed() >= news.next; }

  const LogImage& image_;
  Instant started_;
  Instant complete_at_;
  bool has_heard_of_all_ = false;
  // Under load, a machine may always be a little behind the latest announcement, `latest_`.  So an
  // older one is kept in `awaited_` until the machine has its positions.  The age may therefore be
  // up to twice the machine's true lag.
  News awaited_;
  News latest_;
};

}  // namespace holdfast

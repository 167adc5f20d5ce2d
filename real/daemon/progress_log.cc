#include "real/daemon/progress_log.h"

#include <string>

namespace holdfast::real {
namespace {

constexpr Duration kFirstLine = Duration::seconds(2);
constexpr Duration kNextLine = Duration::seconds(5);
// While a catch-up makes no progress, its log line is repeated only at this interval.
constexpr Duration kSameLine = Duration::seconds(60);
// After this time without fetching entries from other members, the next fetch counts as the start
// of a new catch-up.
constexpr Duration kLull = Duration::seconds(3);
constexpr Duration kAskAgain = Duration::seconds(60);

}  // namespace

void ProgressLog::note(const Moment& moment) {
  const bool fetches = std::exchange(fetches_, moment.fetches) != moment.fetches;
  if (!said_ && !moment.recovers_to && !(fetches && moment.now >= asks_again_)) {
    if (moment.now - busy_ > kLull) since_.reset();
    return;
  }
  busy_ = moment.now;
  if (!since_) since_ = moment.now;
  if (moment.now - *since_ < kFirstLine) return;
  const std::optional<Position> goal = moment.recovers_to ? moment.recovers_to : ask_();
  if (!goal) return;
  if (moment.next >= *goal) return end(moment);
  if (said_ && moment.now - *said_ < (moment.next == said_at_ ? kSameLine : kNextLine)) return;
  say(moment, *goal);
}

void ProgressLog::say(const Moment& moment, Position goal) {
  said_ = moment.now;
  said_at_ = moment.next;
  const std::uint64_t learned = moment.next.value - moment.begin.value;
  const std::uint64_t all = goal.value - moment.begin.value;
  journal_.say(Level::kInfo,
               "catching_up",
               {{"learned", std::to_string(learned)},
                {"of", std::to_string(all)},
                {"percent", std::to_string(100 * learned / all)},
                {"recovers", moment.recovers_to ? "yes" : "no"}});
}

void ProgressLog::end(const Moment& moment) {
  if (said_) {
    const std::int64_t seconds = (moment.now - *since_).ns() / 1'000'000'000;
    journal_.say(Level::kInfo, "caught_up", {{"took", std::to_string(seconds) + "s"}});
  }
  said_.reset();
  since_.reset();
  // To log the progress of a catch-up, a machine asks the members where the log ends.  A non-voting
  // machine (`listens`) never asks again once it has caught up, because under load it fetches
  // entries all the time, and there may be hundreds of such machines.
  asks_again_ = moment.listens ? Instant::never() : moment.now + kAskAgain;
}

}  // namespace holdfast::real

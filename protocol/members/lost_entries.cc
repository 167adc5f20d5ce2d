#include "protocol/members/lost_entries.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/env/at_scope_end.h"
#include "protocol/env/check.h"

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"
#include "protocol/model/points.h"

namespace holdfast {

LostEntries::LostEntries(Proposer::Wiring wiring,
                         NonVoterChannel& channel,
                         const Feeds& feeds,
                         Proposer& proposer,
                         CatchUp& catchup)
    : w_(wiring),
      channel_(channel),
      feeds_(feeds),
      proposer_(proposer),
      catchup_(catchup),
      answered_(wiring.scheduler) {}

bool LostEntries::has_work() const {
  return !w_.replica.image().lost().empty() && (may_pass() || feeds_.count() > 0);
}

void LostEntries::wake() {
  HOLDFAST_CHECK(!is_running_ || w_.scheduler.fibers_counted_in(&is_running_) == 1);
  if (has_work() && !std::exchange(is_running_, true))
    w_.scheduler.spawn_counted(&is_running_, [this] { run(); });
}

// The catch-up normally has the entries within the first pause.
void LostEntries::run() {
  const LogImage& image = w_.replica.image();
  const Duration pause = w_.options.election_timeout / 2;
  const Instant pass_at = w_.scheduler.now() + pause * 4;
  const StackNote note(w_.scheduler, "lost entries", [&](StateHash& hash) { hash.add(pass_at); });
  while (has_work()) {
    {
      const NotedWait wait(w_.scheduler, "for the catch-up");
      maybe(w_.replica.progress().await_until(w_.scheduler.now() + pause,
                                              [&] { return image.lost().empty(); }));
    }
    for (const Feeds::Fed& listener : feeds_.fed())
      if (!image.lost().empty() && !listener.address.empty()) ask_listener(listener.address);
    for (const Interval& lost : image.lost().list())
      if (image.is_passed(lost.first)) ask_members(lost);
    if (may_pass() && w_.scheduler.now() >= pass_at) w_.replica.pass_lost();
  }
  is_running_ = false;
}

// The catch-up leaves positions alone that are passed over.  A ballot finds an entry that the other
// members have voted for, but have not learned.
void LostEntries::ask_members(Interval lost) {
  const LogImage& image = w_.replica.image();
  for (Position from = lost.first; from <= lost.last; from = image.first_missing(from)) {
    const Instant deadline = w_.scheduler.now() + w_.options.election_timeout;
    const FetchRequest request{from,
                               std::min(lost.last, from + (w_.options.fetch_positions_max - 1))};
    proposer_.fetch(
        request,
        deadline,
        [](NodeId) { return true; },
        [&](FetchReply& reply) { return catchup_.take(request, reply); });
    w_.replica.end_catch_up();
    if (!proposer_.fill(from, {w_.scheduler.now() + w_.options.election_timeout, nullptr})) return;
  }
}

void LostEntries::ask_listener(const std::string& address) {
  const LogImage& image = w_.replica.image();
  line_ = channel_.call(address);
  has_line_ended_ = false;
  const AtScopeEnd hang_up([this] {
    if (!w_.scheduler.is_shut_down()) channel_.hang_up(std::exchange(line_, {}));
  });
  for (const Interval& lost : image.lost().list()) {
    if (!has_same_log(lost)) continue;
    for (Position from = lost.first; from <= lost.last; from = image.first_missing(from)) {
      auto reply = ask_from(from);
      if (!reply) return;
      // Only members say where the log begins.
      reply->begin = {};
      if (!catchup_.take({from, lost.last}, *reply)) break;
      w_.replica.end_catch_up();
      w_.ports.tracer.reach(Point::kLostFromListener);
    }
  }
}

// A listener may be left over from another log with the same id.  So it must have this machine's
// entry just above the lost ones, or else the one just below.
bool LostEntries::has_same_log(Interval lost) {
  const LogImage& image = w_.replica.image();
  const bool has_above = image.learned(lost.last.next());
  if (!has_above && (lost.first == Position{} || !image.learned(lost.first.previous())))
    return false;
  const Position at = has_above ? lost.last.next() : lost.first.previous();
  const auto theirs = ask_from(at);
  if (!theirs || theirs->actions.empty() || theirs->actions.front().position != at) return false;
  const std::vector<Action> own = w_.replica.read_learned(at, at, 1).actions;
  return !own.empty() &&
         comparison_hash(*own.front().value) == comparison_hash(*theirs->actions.front().value);
}

// Asks as a listener would.  Returns nullopt after a refusal, or if no reply comes in time.
std::optional<FetchReply> LostEntries::ask_from(Position from) {
  if (has_line_ended_) return std::nullopt;
  reply_.reset();
  channel_.say(line_, FeedRequest{.directory = {}, .from = from, .last_resort = true});
  const StackNote note(w_.scheduler, "ask a listener", [&](StateHash& hash) { hash.add(from); });
  const NotedWait wait(w_.scheduler, "for the listener");
  const Instant deadline = w_.scheduler.now() + w_.options.recovery_deadline;
  maybe(answered_.await_until(deadline, [this] { return reply_ || has_line_ended_; }));
  // A late reply would be taken for that to the next request.
  has_line_ended_ |= !reply_ || reply_->refusal != FeedRefusal::kNone;
  if (has_line_ended_) return std::nullopt;
  return std::move(std::exchange(reply_, std::nullopt)->learned);
}

bool LostEntries::on_message(ConnectionId line, LineMessage& message) {
  if (line != line_) return false;
  if (auto* const reply = std::get_if<FeedReply>(&message.body)) reply_ = std::move(*reply);
  answered_.notify_all();
  return true;
}

void LostEntries::on_line_end(ConnectionId line) {
  if (line != line_) return;
  has_line_ended_ = true;
  answered_.notify_all();
}

void LostEntries::add_state(StateHash& hash) const {
  if (!is_running_) return;
  hash.add(line_);
  hash.add(std::uint64_t{has_line_ended_});
}

}  // namespace holdfast

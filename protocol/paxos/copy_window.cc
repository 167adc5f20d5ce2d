#include "protocol/paxos/copy_window.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

namespace holdfast {

CopyWindow::Round CopyWindow::plan() const {
  if (bytes_ == 0) return {options_.fetches_in_flight, options_.fetch_positions_max};
  const bool is_sized = options_.catch_up_answer_bytes() != 0;
  const std::size_t answer =
      std::min(bytes_, is_sized ? options_.catch_up_answer_bytes() : options_.fetch_bytes_max);
  const std::size_t each = last_.bytes / last_.positions;
  // A request asks for only 7/8 of the positions that would fit into a reply (`answer` bytes, at
  // `each` bytes per position), because a reply that is cut short leaves a gap.
  std::size_t positions = std::max<std::size_t>((answer - answer / 8) / each, 1);
  if (!is_sized) positions = std::min(positions, options_.fetch_positions_max);
  return {std::clamp<std::size_t>(
              bytes_ / (positions * each), 1, lowered(Limit::kCopyRequests, kRequestsMax)),
          positions,
          is_sized ? answer : 0};
}

void CopyWindow::on_reply(const FetchReply& reply) {
  if (!is_on()) return;
  present_.positions += reply.actions.size();
  for (const Action& action : reply.actions)
    present_.bytes += FetchRequest::bytes_of(action);
}

bool CopyWindow::on_round(Duration taken, bool has_paused) {
  if (present_.positions == 0) return false;
  last_ = std::exchange(present_, {});
  // The time is capped because the timeout of fetches is derived from it, and the whole process may
  // have been paused during the round.  A time that includes a timeout would triple the next one.
  if (!last_.has_timed_out) last_round_ = std::min(taken, options_.recovery_deadline);
  const Duration fastest = std::min(fastest_.value_or(taken), taken);
  const bool is_slow = taken > fastest * 2 + options_.heartbeat_interval / (has_paused ? 200 : 2);
  const std::size_t least = std::min(options_.fetch_bytes_max, options_.catch_up_bytes);
  // If a round of fetches is slow even with the smallest window (bytes requested per round), the
  // window is not the cause, so this round's time becomes the new baseline.
  fastest_ = is_slow && bytes_ == least ? taken : fastest;
  // The window (bytes requested per round of fetches) grows to at most twice the bytes that the
  // last round really brought.
  const std::size_t wanted = is_slow ? bytes_ / 2 : std::max(bytes_, last_.bytes * 2);
  const std::size_t before =
      std::exchange(bytes_, std::clamp(wanted, least, options_.catch_up_bytes));
  return before != 0 && bytes_ > before;
}

void CopyWindow::close() {
  bytes_ = 0;
  last_round_ = {};
  fastest_.reset();
}

Duration CopyWindow::pause(std::uint64_t appended) const {
  if (last_.positions < 2 * appended) return {};
  const auto share = static_cast<std::int64_t>(std::min<std::size_t>(options_.catch_up_share, 100));
  // The pause between two rounds of fetches is proportional to the last round's time.  That time is
  // capped because a long round has probably waited for a silent member, which did not slow the
  // clients down.
  return std::min(last_round_, options_.heartbeat_interval) * (100 - share) / share;
}

void CopyWindow::add_state(StateHash& hash) const {
  if (!is_on()) return;
  for (const std::size_t number :
       {bytes_, present_.positions, present_.bytes, last_.positions, last_.bytes})
    hash.add(number);
  hash.add(std::uint64_t{present_.has_timed_out});
  hash.add(last_round_);
  hash.add(fastest_.value_or(Duration()));
}

void CopyWindow::check_state() const {
  HOLDFAST_CHECK(fastest_.has_value() == (bytes_ != 0), bytes_);
  HOLDFAST_CHECK(bytes_ == 0 ? last_round_ == Duration() : last_.positions > 0, bytes_);
  HOLDFAST_CHECK(present_.positions > 0 || present_.bytes == 0, present_.bytes);
}

}  // namespace holdfast

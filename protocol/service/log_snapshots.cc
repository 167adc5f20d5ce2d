#include "protocol/service/log_snapshots.h"

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "protocol/text/units.h"

namespace holdfast::protocol_service {
namespace {

// An entry takes roughly this many bytes in the log in addition to its contents.
constexpr std::uint64_t kStoredOverheadBytes = 32;

// The longest pause between two attempts at a snapshot that lacks room or votes, in multiples
// of `retry_interval`.
constexpr std::int64_t kPauseIntervalsMax = 60;

}  // namespace

void SnapshotPause::note_failure(Cause cause) {
  ++failures_;
  last_ = std::move(cause);
}

void SnapshotPause::note_success() {
  attempted_at_.reset();
  failures_ = 0;
  last_ = {};
}

bool SnapshotPause::is_pausing() const {
  HOLDFAST_CHECK(failures_ > 0 || (last_.why.empty() && last_.needed_bytes == 0));
  if (!attempted_at_) return false;
  const bool will_fail = setup_.missing_for(last_.needed_bytes) > 0 || last_.is_lasting;
  HOLDFAST_CHECK(!will_fail || failures_ > 0);
  const std::int64_t doublings = will_fail ? std::min<std::int64_t>(failures_ - 1, 32) : 0;
  const std::int64_t intervals = std::min(std::int64_t{1} << doublings, kPauseIntervalsMax);
  return setup_.now() < *attempted_at_ + setup_.settings.retry_interval * intervals;
}

std::string SnapshotPause::trouble() const {
  if (!last_.why.empty()) return "its service could not write a snapshot: " + last_.why;
  const std::uint64_t missing = setup_.missing_for(last_.needed_bytes);
  if (missing == 0) return "";
  return "a snapshot of its service does not fit, so the log grows: free " + size_text(missing) +
         " more on its disk";
}

bool LogSnapshots::completes(const ServiceRecord& record, Position position) {
  using Kind = ServiceRecord::Kind;
  if (record.kind == Kind::kMark) {
    unfinished_ = {position,
                   {},
                   comparison_.pass_mark(record.origin.value_or(position)),
                   command_bytes_,
                   identity_.is_known() ? std::optional(identity_.context()) : std::nullopt};
  }
  if (!unfinished_) return false;
  if (record.kind == Kind::kMark || record.kind == Kind::kPiece) pause_.note_attempt();
  if (record.kind == Kind::kPiece)
    unfinished_->sum.add(record.bytes.size(), hash_bytes(record.bytes));
  return record.kind == Kind::kEnd && record.mark == unfinished_->vote.at &&
         unfinished_->sum == PieceSum{record.size, record.checksum};
}

void LogSnapshots::note_state(std::uint64_t hash) {
  HOLDFAST_REQUIRE(unfinished_.has_value());
  unfinished_->vote.state = hash;
}

void LogSnapshots::note_saved(const LogSnapshot& saved) {
  HOLDFAST_REQUIRE(unfinished_ && unfinished_->mark == saved.mark, saved.mark);
  unfinished_->vote = saved.vote;
}

void LogSnapshots::adopt() {
  HOLDFAST_REQUIRE(unfinished_.has_value());
  latest_ = *std::exchange(unfinished_, std::nullopt);
  pause_.note_success();
}

void LogSnapshots::add_command(const Entry& entry) {
  command_bytes_ += entry.bytes->size() + kStoredOverheadBytes;
}

void LogSnapshots::check_state() const {
  HOLDFAST_CHECK(latest_.command_bytes <= command_bytes_, latest_.command_bytes, command_bytes_);
  HOLDFAST_CHECK(latest_.vote.at <= latest_.mark, latest_.vote.at, latest_.mark);
  // A whole snapshot decides about all commands that were skipped below it.
  if (const auto& skipped = comparison_.skipped())
    HOLDFAST_CHECK(*skipped >= latest_.vote.at, *skipped, latest_.vote.at);
  if (!unfinished_) return;
  HOLDFAST_CHECK(unfinished_->mark >= latest_.mark, unfinished_->mark, latest_.mark);
  HOLDFAST_CHECK(unfinished_->command_bytes <= command_bytes_, unfinished_->command_bytes);
}

bool LogSnapshots::is_new_log() const {
  return !comparison_.answers().has_history() && !comparison_.skipped() &&
         latest_.mark == Position{};
}

}  // namespace holdfast::protocol_service

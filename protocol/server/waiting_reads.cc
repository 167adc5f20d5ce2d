#include "protocol/server/waiting_reads.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "protocol/env/check.h"

namespace holdfast::protocol_server {

WaitingReads::WaitingReads(Loop& loop, std::size_t reads_max, Host host)
    : loop_(loop),
      reads_max_(reads_max),
      host_(std::move(host)),
      timer_(loop, [this] { check(); }) {}

bool WaitingReads::must_wait(const Request& request) const {
  const auto* const read = std::get_if<ReadRequest>(&request.body);
  return read != nullptr && read->await && !host_.is_learned(*read->await);
}

void WaitingReads::add(PendingRequest read) {
  HOLDFAST_REQUIRE(must_wait(read.request));
  if (reads_.size() >= reads_max_) {
    return read.reply({read.request.id,
                       Failed{.kind = ErrorKind::kOverloaded,
                              .text = "too many reads are waiting for new entries; retry",
                              .cause = ErrorCause::kTooManyWaitingReads}});
  }
  const Instant deadline = loop_.now() + read.request.patience;
  reads_.push_back({std::move(read), deadline});
  check_by(deadline);
}

void WaitingReads::check_by(Instant deadline) {
  const Instant due = std::min(deadline, loop_.now() + host_.check_interval);
  if (due < next_deadline_) timer_.set(next_deadline_ = due);
}

// The check of the waiting reads is posted to the event loop, so that one check serves all
// positions that are learned in the same event.
void WaitingReads::on_learned() {
  if (reads_.empty() || std::exchange(is_check_posted_, true)) return;
  loop_.post([this, self = std::weak_ptr<WaitingReads*>(self_), token = posted_checks_.token()] {
    if (self.expired()) return;
    is_check_posted_ = false;
    check();
  });
}

void WaitingReads::check() {
  next_deadline_ = Instant::never();
  Instant earliest = Instant::never();
  const std::optional<Failed> stale = host_.staleness ? host_.staleness() : std::nullopt;
  for (Read& read : std::exchange(reads_, {})) {
    const Request& request = read.pending.request;
    const Position wanted = *std::get<ReadRequest>(request.body).await;
    if (host_.is_learned(wanted)) {
      host_.resume(std::move(read.pending));
    } else if (stale) {
      read.pending.reply({request.id, *stale});
    } else if (read.deadline <= loop_.now()) {
      read.pending.reply(
          {request.id,
           Failed{.kind = ErrorKind::kNotCaughtUp,
                  .text = "position " + std::to_string(wanted.value) + " was not learned in time",
                  .position = wanted,
                  .cause = ErrorCause::kNotLearnedInTime}});
    } else {
      earliest = std::min(earliest, read.deadline);
      reads_.push_back(std::move(read));
    }
  }
  if (earliest != Instant::never()) check_by(earliest);
}

void WaitingReads::check_state() const {
  HOLDFAST_CHECK(!is_check_posted_ || posted_checks_.count() > 0);
  HOLDFAST_CHECK(next_deadline_ == Instant::never() || timer_.is_set());
  HOLDFAST_CHECK(reads_.empty() || timer_.is_set(), reads_.size());
  for (const Read& read : reads_)
    HOLDFAST_CHECK(next_deadline_ <= read.deadline, read.pending.request.id);
}

}  // namespace holdfast::protocol_server

#include "protocol/barrier_rounds.h"

#include <cstdint>
#include <set>
#include <utility>

#include "protocol/env/at_scope_end.h"
#include "protocol/env/check.h"

#include "protocol/fiber/event.h"
#include "protocol/fiber/stack_note.h"

namespace holdfast {
struct BarrierRounds::Round {
  enum class Stage : std::uint8_t { kGathering, kRunning, kOver };

  explicit Round(Scheduler& scheduler) : news(scheduler) {}

  // `began` identifies a running round, because running rounds began at least kGatherMax apart.
  void add_state(StateHash& hash) const {
    hash.add(stage);
    hash.add(began);
    hash.add(std::uint64_t{answer.has_value()});
    if (answer) hash.add(answer->upto.value_or(Position::max()));
  }

  Event news;
  Stage stage = Stage::kGathering;
  // These are the deadlines of the reads that wait for the round to begin.
  std::multiset<Instant> deadlines;
  Instant began;
  Answer answer;
};

BarrierRounds::Answer BarrierRounds::run(Instant deadline, const std::function<Answer()>& ask) {
  // The loop repeats only if the read that ran the round was cancelled.
  while (may_share(deadline)) {
    if (next_ == nullptr) next_ = std::make_shared<Round>(scheduler_);
    const std::shared_ptr<Round> round = next_;
    const StackNote note(scheduler_, "share a round", [&](StateHash& hash) {
      hash.add(deadline);
      round->add_state(hash);
    });
    if (gather(*round, deadline)) return lead(*round, ask);
    const NotedWait wait(scheduler_, "for the round of another read");
    maybe(round->news.await_until(deadline, [&] { return round->stage == Round::Stage::kOver; }));
    if (round->answer || scheduler_.now() >= deadline) return round->answer;
  }
  return ask();
}

// Returns false if the read must run a round of its own.  That is so if its deadline is too near to
// wait for a shared round, or if its timeout differs from those of the waiting reads by more than a
// factor of two.  Timeouts matter because a listener derives from them how long it waits for one
// member.
bool BarrierRounds::may_share(Instant deadline) const {
  const Instant now = scheduler_.now();
  const Duration left = deadline - now;
  if (left <= kGatherMax * 2) return false;
  return next_ == nullptr || (left / 2 <= *next_->deadlines.begin() - now &&
                              (*next_->deadlines.rbegin() - now) / 2 <= left);
}

// Waits until the round may begin, and returns true if this read is to run it.  The read with the
// latest deadline runs the round, so that the round does not give up before any of its reads.
bool BarrierRounds::gather(Round& round, Instant deadline) {
  const auto place = round.deadlines.insert(deadline);
  const AtScopeEnd leave([&] {
    round.deadlines.erase(place);
    if (&round == next_.get() && round.deadlines.empty()) next_ = nullptr;
    if (round.stage == Round::Stage::kGathering) round.news.notify_all();
  });
  while (round.stage == Round::Stage::kGathering) {
    const Instant now = scheduler_.now();
    const Instant due = newest_ == nullptr ? now : newest_->began + kGatherMax;
    if (due <= now && deadline == *round.deadlines.rbegin()) {
      round.stage = Round::Stage::kRunning;
      round.began = now;
      round.news.notify_all();
      newest_ = std::exchange(next_, nullptr);
      return true;
    }
    const NotedWait wait(scheduler_, "for the next round");
    if (due <= now) {
      round.news.wait();
    } else {
      maybe(round.news.wait_until(due));
    }
  }
  return false;
}

BarrierRounds::Answer BarrierRounds::lead(Round& round, const std::function<Answer()>& ask) {
  HOLDFAST_CHECK(&round == newest_.get());
  const AtScopeEnd end([&] {
    round.stage = Round::Stage::kOver;
    round.news.notify_all();
    if (&round != newest_.get()) return;
    newest_ = nullptr;
    if (next_ != nullptr) next_->news.notify_all();
  });
  round.answer = ask();
  return round.answer;
}

void BarrierRounds::add_state(StateHash& hash) const {
  hash.add(newest_ == nullptr ? Instant::never() : newest_->began);
  hash.add(next_ == nullptr ? 0 : next_->deadlines.size());
  if (next_ == nullptr) return;
  for (const Instant deadline : next_->deadlines)
    hash.add(deadline);
}

void BarrierRounds::check_state() const {
  HOLDFAST_CHECK(newest_ == nullptr || newest_->stage == Round::Stage::kRunning);
  HOLDFAST_CHECK(newest_ == nullptr || newest_->deadlines.empty());
  if (next_ == nullptr) return;
  HOLDFAST_CHECK(next_->stage == Round::Stage::kGathering && !next_->deadlines.empty());
}

}  // namespace holdfast

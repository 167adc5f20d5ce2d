#include "storage/learned_mark.h"

#include <algorithm>

#include "protocol/env/check.h"

namespace holdfast::storage {

void LearnedMark::restore(const std::vector<Action>& votes,
                          const std::vector<Action>& whole,
                          std::optional<Position> end,
                          Position below) {
  HOLDFAST_REQUIRE(votes_.empty() && !end_);
  HOLDFAST_REQUIRE(below <= (end ? end->next() : Position{0}), below);
  // `whole` has the votes with their payloads, but lacks the truncated ones, so every vote first
  // gets a placeholder without a value.  Until a truncated vote is erased, the mark (the position
  // below which all stored votes are chosen) cannot pass it.
  for (const Action& vote : votes)
    votes_.set(Action{.position = vote.position});
  for (const Action& action : whole)
    if (votes_.find(action.position) != nullptr) votes_.set(action);
  end_ = end;
  below_ = below;
  durable_below_ = below.value;
}

// Returns true if `run` equals the stored votes at its positions, apart from the flag `learned`.
bool LearnedMark::confirms_vote(const RecordRun& run) {
  const Action& action = run.first;
  HOLDFAST_REQUIRE(action.value.has_value(), action.position);
  if (!run.encoded) votes_.dissolve(action.position, action.position);
  const RecordRun* const stored = votes_.find(action.position);
  if (stored == nullptr || !have_same_entries(stored->encoded, run.encoded)) return false;
  const Action& vote = stored->first;
  return vote.promised == action.promised && vote.performed == action.performed &&
         vote.value == action.value && vote.value->checksum == action.value->checksum &&
         vote.value->begin_at == action.value->begin_at;
}

Position LearnedMark::first_vote_or_end() const {
  if (const RecordRun* const run = votes_.first_from({})) return run->first.position;
  return end_ ? end_->next() : Position{0};
}

const std::vector<LearnedMark::Written>& LearnedMark::plan(const WriteBatch& batch,
                                                           Position first) {
  votes_.erase_below(first);
  written_.clear();
  confirmed_.clear();
  needs_note_ = false;
  const std::optional<Position> end_before = end_;
  for (const RecordRun& run : batch.actions) {
    const Action& action = run.first;
    const bool confirmed = action.learned && confirms_vote(run);
    if (confirmed) {
      confirmed_.push_back(&run);
    } else {
      written_.push_back({&run, {.alone = !action.learned && action.position < below_}});
    }
    if (action.learned) {
      votes_.erase(action.position, run.last());
    } else if (action.position >= below_) {
      votes_.set(run);
    }
    end_ = std::max(end_.value_or(run.last()), run.last());
  }
  below_ = std::max(below_, first_vote_or_end());
  HOLDFAST_CHECK(below_ <= (end_ ? end_->next() : Position{0}), below_);

  bool carries = false;
  std::optional<Position> carrier;
  for (const Written& one : written_)
    carrier = std::max(carrier.value_or(one.run->last()), one.run->last());
  // `confirmed_` has the stored votes that are now known to be chosen.  Those that the mark does
  // not cover are written again.  For the others, a record at or above them carries the mark, or
  // else a note does.
  for (const RecordRun* const run : confirmed_) {
    if (run->last() >= below_) {
      written_.push_back({run, {}});
    } else if (run->last() <= carrier) {
      carries = true;
    } else {
      needs_note_ = true;
    }
  }
  for (Written& one : written_) {
    const Position p = one.run->last();
    const bool replaces = end_before && one.run->first.position <= *end_before;
    if (replaces || (carries && p == *carrier)) one.mark.learned_below = std::min(below_, p.next());
  }
  // A batch with actions must write something: at least one record, or else a note (a small
  // bookkeeping record) that says that the stored votes are chosen.
  HOLDFAST_CHECK(needs_note_ || written_.empty() == batch.actions.empty(), batch.actions.size());
  // `batch.count` numbers the directory's synced batches, so that an older copy can be recognised.
  // Only the highest record stores it.  It cannot get lost, because a batch that replaces or
  // truncates this record has a count that is at least as high.
  const auto highest =
      std::ranges::max_element(written_, {}, [](const Written& one) { return one.run->last(); });
  if (highest != written_.end()) highest->mark.count = batch.count;
  return written_;
}

void LearnedMark::became_durable() {
  HOLDFAST_CHECK(durable_below() <= below_, durable_below(), below_);
  durable_below_.store(below_.value, std::memory_order_release);
}

void LearnedMark::check_state() const {
  votes_.check_state();
  HOLDFAST_CHECK(durable_below() <= below_, durable_below(), below_);
  HOLDFAST_CHECK(!votes_.first_from(end_ ? end_->next() : Position{0}));
}

}  // namespace holdfast::storage

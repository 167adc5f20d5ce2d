#include "storage/learned_mark.h"

#include <algorithm>

#include "protocol/env/check.h"

namespace holdfast::storage {

LearnedMark::Vote::Vote(const Action& action)
    : promised(action.promised),
      performed(action.performed) {
  if (!action.value) return;
  key = action.value->key;
  stamp = action.value->stamp;
  checksum = action.value->checksum;
  if (!checksum) other = std::make_unique<const Value>(*action.value);
}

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
    votes_.emplace(vote.position, Action{.position = vote.position});
  for (const Action& action : whole)
    if (votes_.find(action.position) != nullptr) votes_.emplace(action.position, action);
  end_ = end;
  below_ = below;
  durable_below_ = below.value;
}

// Returns true if `action` equals the stored vote at its position, apart from the flag `learned`.
bool LearnedMark::confirms_vote(const Action& action) const {
  HOLDFAST_REQUIRE(action.value.has_value(), action.position);
  const Vote* const vote = votes_.find(action.position);
  const Value& value = *action.value;
  if (vote == nullptr || vote->promised != action.promised || vote->performed != action.performed ||
      vote->checksum != value.checksum) {
    return false;
  }
  if (value.checksum) return vote->key == value.key && vote->stamp == value.stamp;
  return vote->other && *vote->other == value && vote->other->begin_at == value.begin_at;
}

Position LearnedMark::first_vote_or_end() const {
  if (const auto first = votes_.first_from({})) return *first;
  return end_ ? end_->next() : Position{0};
}

const std::vector<LearnedMark::Written>& LearnedMark::plan(const WriteBatch& batch,
                                                           Position first) {
  votes_.erase_below(first);
  written_.clear();
  confirmed_.clear();
  needs_note_ = false;
  const std::optional<Position> end_before = end_;
  for (const Action& action : batch.actions) {
    const bool confirmed = action.learned && confirms_vote(action);
    if (confirmed) {
      confirmed_.push_back(&action);
    } else {
      written_.push_back({&action, {.alone = !action.learned && action.position < below_}});
    }
    if (action.learned) {
      votes_.erase(action.position);
    } else if (action.position >= below_) {
      votes_.emplace(action.position, action);
    }
    end_ = std::max(end_.value_or(action.position), action.position);
  }
  below_ = std::max(below_, first_vote_or_end());
  HOLDFAST_CHECK(below_ <= (end_ ? end_->next() : Position{0}), below_);

  bool carries = false;
  std::optional<Position> carrier;
  for (const Written& one : written_)
    carrier = std::max(carrier.value_or(one.action->position), one.action->position);
  // `confirmed_` has the stored votes that are now known to be chosen.  Those that the mark does
  // not cover are written again.  For the others, a record at or above them carries the mark, or
  // else a note does.
  for (const Action* const action : confirmed_) {
    if (action->position >= below_) {
      written_.push_back({action, {}});
    } else if (action->position <= carrier) {
      carries = true;
    } else {
      needs_note_ = true;
    }
  }
  for (Written& one : written_) {
    const Position p = one.action->position;
    const bool replaces = end_before && p <= *end_before;
    if (replaces || (carries && p == *carrier)) one.mark.learned_below = std::min(below_, p.next());
  }
  // A batch with actions must write something: at least one record, or else a note (a small
  // bookkeeping record) that says that the stored votes are chosen.
  HOLDFAST_CHECK(needs_note_ || written_.empty() == batch.actions.empty(), batch.actions.size());
  // `batch.count` numbers the directory's synced batches, so that an older copy can be recognised.
  // Only the highest record stores it.  It cannot get lost, because a batch that replaces or
  // truncates this record has a count that is at least as high.
  const auto highest = std::ranges::max_element(
      written_, {}, [](const Written& one) { return one.action->position; });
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

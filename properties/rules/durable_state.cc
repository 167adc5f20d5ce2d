#include "properties/rules/durable_state.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "protocol/model/text.h"

namespace holdfast::properties {
namespace {

// Returns the name of the first field that differs, or "".
std::string_view differing_field(const Metadata& a, const Metadata& b) {
  const std::pair<std::string_view, bool> fields[] = {
      {"status", a.status == b.status},
      {"promised", a.promised == b.promised},
      {"cluster", a.cluster == b.cluster},
      {"log", a.log == b.log},
      {"config", a.config == b.config},
      {"member", a.member == b.member},
      {"incarnation", a.incarnation == b.incarnation},
      {"known", a.known == b.known},
      {"settled", a.settled == b.settled},
      {"list", a.list == b.list},
      {"directory", a.directory == b.directory},
      {"upstreams", a.upstreams == b.upstreams},
      {"watermarks", a.watermarks == b.watermarks},
      {"rounds_reserved", a.rounds_reserved == b.rounds_reserved},
      {"confirmed_format", a.confirmed_format == b.confirmed_format},
      {"count", a.count == b.count},
      {"boots", a.boots == b.boots},
      {"marks", a.marks == b.marks},
      {"founding", a.founding == b.founding},
      {"lost", a.lost == b.lost},
      {"without a name in this check", a == b}};
  for (const auto& [name, is_equal] : fields)
    if (!is_equal) return name;
  return "";
}

std::string_view differing_field(const Action& a, const Action& b) {
  if (a.promised != b.promised) return "promised ballot";
  if (a.performed != b.performed) return "accepted ballot";
  if (!a.value || !b.value) return a.value == b.value ? "" : "value";
  if (a.value->key != b.value->key) return "key";
  if (a.value->stamp != b.value->stamp) return "time or total size";
  if (a.value->checksum != b.value->checksum) return "checksum";
  if (a.value->begin_at != b.value->begin_at) return "position of the truncation";
  return a.value == b.value ? "" : "value";
}

std::map<Position, IdempotencyKey> keys_of(const Restored& restored) {
  std::map<Position, IdempotencyKey> keys;
  for (const auto& [position, key, count] : restored.keys) {
    for (std::uint64_t i = 0; i < count; ++i)
      keys.emplace_hint(keys.end(), position + i, IdempotencyKey{key.client, key.sequence + i});
  }
  return keys;
}

// Returns the lowest position that is in `set` and not in `other`.
std::optional<Position> first_only_in(const IntervalSet& set, const IntervalSet& other) {
  for (const Interval& interval : set.list()) {
    if (const Position p = other.first_absent(interval.first); p <= interval.last) return p;
  }
  return std::nullopt;
}

}  // namespace

class DurableState::Store final : public ReplicaStore {
 public:
  Store(DurableState& state,
        std::shared_ptr<ReplicaStore> store,
        std::size_t key_positions,
        std::function<bool()> is_rebuilt)
      : state_(state),
        store_(std::move(store)),
        key_positions_(key_positions),
        is_rebuilt_(std::move(is_rebuilt)) {}

  StoreResult<Restored> open() override {
    auto restored = store_->open();
    if (restored && is_rebuilt_()) state_.on_rebuilt(*restored);
    if (restored) state_.on_opened(*restored, key_positions_);
    return restored;
  }

  StoreResult<void> write(const WriteBatch& batch) override {
    if (batch.metadata) state_.check_marks(*batch.metadata);
    const IntervalSet lost = state_.contents_->metadata.lost;
    auto written = store_->write(batch);
    written ? state_.contents_->apply(batch) : state_.unsure_.push_back(batch);
    if (!written) return written;
    state_.check_found(lost);
    if (state_.contents_->metadata.stored_format() < kFormat4) state_.has_early_write_ = true;
    return written;
  }

  StoreResult<std::vector<Action>> read(Position from,
                                        Position to,
                                        std::size_t bytes_max) override {
    return store_->read(from, to, bytes_max);
  }

  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override {
    return store_->erase_below(bound, records_max);
  }

  StoreResult<bool> free_below(Position bound,
                               std::size_t records_max,
                               std::size_t bytes_max) override {
    auto is_complete = store_->free_below(bound, records_max, bytes_max);
    ++state_.deletions_.calls;
    if (is_complete && *is_complete) state_.deletions_.complete_below = bound;
    return is_complete;
  }

  StoreResult<Scrubbed> scrub(Position end, std::size_t bytes_max) override {
    return store_->scrub(end, bytes_max);
  }

 private:
  DurableState& state_;
  const std::shared_ptr<ReplicaStore> store_;
  const std::size_t key_positions_;
  const std::function<bool()> is_rebuilt_;
};

std::shared_ptr<ReplicaStore> DurableState::watch(std::shared_ptr<ReplicaStore> store,
                                                  std::size_t key_positions,
                                                  std::function<bool()> is_rebuilt) {
  return std::make_shared<Store>(*this, std::move(store), key_positions, std::move(is_rebuilt));
}

void DurableState::forget() {
  contents_.reset();
  unsure_.clear();
  difference_.clear();
}

std::string DurableState::take_difference() {
  return std::exchange(difference_, {});
}

void DurableState::report(JudgeSet& judges, NodeId id) {
  if (!difference_.empty())
    judges.object(kRestoredState, id, "after its start, " + take_difference());
  if (std::exchange(has_early_write_, false))
    judges.object(kMigrated, id, "this member writes before it has migrated");
}

void DurableState::check_found(const IntervalSet& lost_before) {
  if (!contents_->metadata.lost.empty()) return;
  for (const Interval& lost : lost_before.list()) {
    const Position p = contents_->learned.first_absent(std::max(lost.first, contents_->begin));
    if (p <= lost.last)
      difference_ = fmt::format("position {} is neither learned nor lost on its disk", p.value);
  }
}

// A mark is the latest state of another member's disk that this member has heard of.  Checks that
// the metadata `next` drops no mark, as it would if the member had not loaded its marks at its
// start.
void DurableState::check_marks(const Metadata& next) {
  const Metadata& now = contents_->metadata;
  if (!now.list || !next.list || now.list->version != next.list->version ||
      now.status != Status::kVoting || next.status != Status::kVoting)
    return;
  for (const auto& [member, mark] : now.marks) {
    if (now.list->find(member) != nullptr && !next.marks.contains(member))
      difference_ = "it has dropped its mark of member " + std::to_string(int{member.value});
  }
}

// A member that is no voter after a rebuild of its store may have lost anything.
void DurableState::on_rebuilt(const Restored& restored) {
  may_lose_ = true;
  if (restored.metadata.status == Status::kVoting) return;
  has_lost_state_ = true;
  forget();
}

// The only loss allowed in a repair is that of learned positions which are now listed as lost.
// Positions that were lost before are expected as learned, unless they are still lost.  So the
// judge reports one that is neither.
void DurableState::Contents::lose(const Restored& restored) {
  for (const Interval& before : metadata.lost.list())
    if (before.last >= begin) learned.add(std::max(before.first, begin), before.last);
  metadata.lost = restored.metadata.lost;
  // A copy of an older directory is written in format 4, which is the migration of any start.
  if (metadata.stored_format() < kFormat4 && restored.metadata.confirmed_format == kFormat4)
    metadata.confirmed_format = kFormat4;
  for (const Interval& listed : metadata.lost.list()) {
    for (const Interval& lost : restored.learned.absent(listed.first, listed.last, SIZE_MAX)) {
      learned.remove(lost.first, lost.last);
      keys.erase(keys.lower_bound(lost.first), keys.upper_bound(lost.last));
    }
  }
  if (!restored.learned.contains(last_stamp.position)) last_stamp = restored.last_stamp;
}

void DurableState::on_opened(const Restored& restored, std::size_t key_positions) {
  deletions_ = {};
  const bool may_lose = std::exchange(may_lose_, false) && contents_;
  const auto compare = [&] {
    if (!may_lose) return contents_->difference_from(restored);
    Contents repaired = *contents_;
    repaired.lose(restored);
    return repaired.difference_from(restored);
  };
  std::string difference = contents_ ? compare() : "";
  for (const WriteBatch& batch : std::exchange(unsure_, {})) {
    if (difference.empty()) break;
    contents_->apply(batch);
    const std::string with_batch = compare();
    if (with_batch.empty()) {
      difference.clear();
    } else if (with_batch != difference) {
      difference += "; if an unfinished write is on the disk, " + with_batch;
    }
  }
  const Position keys_from = restored.keys_from.value_or(Position{});
  if (difference.empty() && keys_from > restored.begin.position &&
      keys_from + key_positions > restored.end.value_or(Position{}).next()) {
    difference = fmt::format("it has forgotten keys below position {}, among the last {} positions",
                             keys_from.value,
                             key_positions);
  }
  if (!difference.empty()) difference_ = std::move(difference);
  if (may_lose) contents_->lose(restored);
  // The keys that this start has left out are still on the disk, where a later start may read them.
  auto keys = contents_ ? std::move(contents_->keys) : std::map<Position, IdempotencyKey>();
  contents_ = Contents::of(restored);
  contents_->keys.merge(keys);
}

DurableState::Contents DurableState::Contents::of(const Restored& restored) {
  Contents contents{.metadata = restored.metadata,
                    .begin = restored.begin.position,
                    .learned = restored.learned,
                    .votes = {},
                    .keys = keys_of(restored),
                    .last_stamp = restored.last_stamp};
  for (const Action& action : restored.unlearned)
    contents.votes.emplace(action.position, action);
  return contents;
}

void DurableState::Contents::apply(const WriteBatch& batch) {
  if (batch.metadata) metadata = *batch.metadata;
  if (batch.count != 0) metadata.count = batch.count;
  for (const Action& action : batch.records()) {
    if (!action.learned) {
      votes.insert_or_assign(votes.end(), action.position, action);
      continue;
    }
    votes.erase(action.position);
    learned.add(action.position);
    if (action.value->key != IdempotencyKey{})
      keys.emplace_hint(keys.end(), action.position, action.value->key);
    last_stamp.note(action.position, action.value->stamp);
    begin = std::max(begin, begin_from(action).value_or(begin));
  }
  if (begin == Position{}) return;
  learned.remove({0}, begin.previous());
  votes.erase(votes.begin(), votes.lower_bound(begin));
  keys.erase(keys.begin(), keys.lower_bound(begin));
}

std::string DurableState::Contents::difference_from(const Restored& restored) const {
  if (const auto field = differing_field(metadata, restored.metadata); !field.empty())
    return fmt::format("the metadata's field `{}` is not as it was written", field);
  if (begin != restored.begin.position) {
    return fmt::format(
        "the log begins at position {}, and not at {}", restored.begin.position.value, begin.value);
  }
  if (const auto p = first_only_in(learned, restored.learned))
    return fmt::format("position {} was written as learned, and is not learned now", p->value);
  if (const auto p = first_only_in(restored.learned, learned))
    return fmt::format("position {} is learned, but was never written as learned", p->value);
  if (last_stamp.position >= begin && last_stamp.stamp != restored.last_stamp.stamp) {
    return fmt::format("the last time and total size are not those of position {}",
                       last_stamp.position.value);
  }
  const std::string difference = difference_in_votes(restored);
  return difference.empty() ? difference_in_keys(restored) : difference;
}

std::string DurableState::Contents::difference_in_votes(const Restored& restored) const {
  std::map<Position, Action> lost = votes;
  for (const Action& found : restored.unlearned) {
    const auto written = lost.extract(found.position);
    if (written.empty())
      return fmt::format("position {} has a record that was never written", found.position.value);
    if (const auto field = differing_field(written.mapped(), found); !field.empty()) {
      return fmt::format("the {} of the vote at position {} is not as it was written",
                         field,
                         found.position.value);
    }
  }
  if (lost.empty()) return "";
  return fmt::format("the record of position {}, with the promise {}, is missing",
                     lost.begin()->first.value,
                     ballot_text(lost.begin()->second.promised));
}

// Describes the first idempotency key that a start has not found as it was written, or returns "".
// If a key was written at several positions, only the highest of them must be found.
std::string DurableState::Contents::difference_in_keys(const Restored& restored) const {
  std::map<IdempotencyKey, Position> highest;
  for (const auto& [position, key] : keys_of(restored)) {
    if (const auto written = keys.find(position); written != keys.end() && written->second != key)
      return fmt::format("the key of position {} is not as it was written", position.value);
    highest[key] = position;
  }
  const Position from = restored.keys_from.value_or(Position{});
  for (const auto& [position, key] : keys) {
    if (position < from || highest[key] >= position) continue;
    return fmt::format(
        "the key of position {} is missing, although the store reports all from {} on",
        position.value,
        from.value);
  }
  return "";
}

}  // namespace holdfast::properties

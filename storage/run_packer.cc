#include "storage/run_packer.h"

#include <algorithm>

#include "protocol/env/check.h"

#include "protocol/model/run.h"

#include "storage/key_format.h"

namespace holdfast::storage {
namespace {

// A run is one stored record that holds several consecutive entries.  Each entry adds roughly this
// many bytes to it, besides its payload.
constexpr std::size_t kEntryBytes = 16;

// Returns how many of the first actions in `rest` can be stored together in one record (a run) that
// ends at the position `last` or below.
std::size_t run_length(std::span<const RunPacker::Written> rest,
                       Position last,
                       std::size_t bytes_max) {
  HOLDFAST_REQUIRE(!rest.empty());
  std::size_t bytes = rest.front().action->value ? rest.front().action->value->size() : 0;
  std::size_t count = 1;
  for (; count < rest.size(); ++count) {
    const auto& [action, mark] = rest[count];
    if (action->position > last || mark.alone != rest.front().mark.alone ||
        !continues_run(*rest[count - 1].action, *action)) {
      break;
    }
    bytes += action->value->size() + kEntryBytes;
    if (bytes > bytes_max) break;
  }
  return count;
}

}  // namespace

RunPacker::RunPacker(leveldb::DB& db,
                     const std::string& path,
                     std::size_t run_bytes,
                     leveldb::WriteBatch& out)
    : db_(db),
      path_(path),
      run_bytes_(run_bytes),
      out_(out) {}

void RunPacker::restore(const Restored& restored) {
  HOLDFAST_REQUIRE(stored_.empty());
  stored_ = restored.learned;
  for (const Action& action : restored.unlearned)
    stored_.add(action.position);
  if (restored.begin.position > Position{0}) stored_.add({0}, restored.begin.position.previous());
}

void RunPacker::put_value(Interval positions) {
  HOLDFAST_REQUIRE(positions.first <= positions.last, positions.first, positions.last);
  const RecordKey key(positions.last);
  out_.Put({key.view().data(), key.view().size()}, value_);
  stored_.add(positions.first, positions.last);
}

void RunPacker::put_single(const Written& one) {
  codec_.encode_record(*one.action, value_, one.mark);
  put_value({one.action->position, one.action->position});
}

void RunPacker::put_together(std::span<const Written> run) {
  HOLDFAST_REQUIRE(!run.empty());
  if (run.size() == 1) return put_single(run.front());
  RecordMark all = run.front().mark;
  actions_.clear();
  for (const auto& [action, mark] : run) {
    actions_.push_back(action);
    all.learned_below = std::max(all.learned_below, mark.learned_below);
    all.count = std::max(all.count, mark.count);
  }
  HOLDFAST_CHECK(actions_.front()->position + (run.size() - 1) == actions_.back()->position);
  codec_.encode_run(actions_, value_, all);
  put_value({actions_.front()->position, actions_.back()->position});
}

std::size_t RunPacker::put_new(std::span<const Written> rest) {
  HOLDFAST_REQUIRE(!stored_.contains(rest.front().action->position));
  const std::optional<Position> taken = stored_.first_from(rest.front().action->position);
  const std::size_t count =
      run_length(rest, taken ? taken->previous() : Position::max(), run_bytes_);
  put_together(rest.first(count));
  return count;
}

std::size_t RunPacker::put_over(const StoredRecord& run,
                                std::span<const Written> rest,
                                Position bound) {
  HOLDFAST_REQUIRE(!rest.empty() && run.positions.first <= rest.front().action->position);
  if (run_length(rest, run.positions.last, SIZE_MAX) == run.actions.size()) {
    put_together(rest.first(run.actions.size()));
    return run.actions.size();
  }
  std::size_t count = 0;
  for (const Action& action : run.actions) {
    if (count < rest.size() && rest[count].action->position == action.position) {
      put_single(rest[count++]);
    } else if (action.position >= std::min(bound, run.positions.last)) {
      Written kept{&action, run.mark};
      kept.mark.learned_below = std::min(run.mark.learned_below, action.position.next());
      put_single(kept);
    }
  }
  return count;
}

StoreResult<void> RunPacker::put(std::vector<Written> written, Position bound) {
  const auto position = [](const Written& one) { return one.action->position; };
  if (!std::ranges::is_sorted(written, {}, position)) std::ranges::sort(written, {}, position);
  std::optional<RecordCursor> cursor;
  for (std::span<const Written> rest = written; !rest.empty();) {
    const Position first = position(rest.front());
    if (!stored_.contains(first)) {
      rest = rest.subspan(put_new(rest));
      continue;
    }
    if (!cursor) cursor.emplace(db_, path_, codec_);
    cursor->seek(first);
    const auto found = cursor->next_actions();
    if (!found) return tl::unexpected(found.error());
    const bool is_inside = *found != nullptr && (*found)->positions.first <= first;
    if (!is_inside) put_single(rest.front());
    rest = rest.subspan(is_inside ? put_over(**found, rest, bound) : 1);
  }
  return {};
}

}  // namespace holdfast::storage

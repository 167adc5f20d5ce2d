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

std::size_t bytes_of(const RecordRun& run) {
  return run.size() + run.count() * kEntryBytes;
}

// Returns how many of the first elements of `rest` can be stored together in one record that ends
// at the position `last` or below.
std::size_t run_length(std::span<const RunPacker::Written> rest,
                       Position last,
                       std::size_t bytes_max) {
  HOLDFAST_REQUIRE(!rest.empty());
  std::size_t bytes = bytes_of(*rest.front().run) - kEntryBytes;
  std::size_t count = 1;
  for (; count < rest.size(); ++count) {
    const auto& [run, mark] = rest[count];
    const RecordRun& before = *rest[count - 1].run;
    if (run->last() > last || mark.alone != rest.front().mark.alone ||
        run->first.position != before.last().next() || !may_share_run(before.first, run->first)) {
      break;
    }
    bytes += bytes_of(*run);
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
  const Action& action = one.run->first;
  HOLDFAST_REQUIRE(one.run->count() == 1, action.position);
  codec_.encode_record(action, value_, one.mark);
  put_value({action.position, action.position});
}

void RunPacker::put_together(std::span<const Written> run) {
  HOLDFAST_REQUIRE(!run.empty());
  const Interval positions{run.front().run->first.position, run.back().run->last()};
  if (positions.first == positions.last) return put_single(run.front());
  RecordMark all = run.front().mark;
  runs_.clear();
  for (const auto& [each, mark] : run) {
    runs_.push_back(each);
    all.learned_below = std::max(all.learned_below, mark.learned_below);
    all.count = std::max(all.count, mark.count);
  }
  codec_.encode_run(runs_, value_, all);
  put_value(positions);
}

std::size_t RunPacker::put_new(std::span<const Written> rest) {
  const std::optional<Position> taken = stored_.first_from(rest.front().run->first.position);
  HOLDFAST_REQUIRE(!taken || *taken > rest.front().run->last());
  const std::size_t count =
      run_length(rest, taken ? taken->previous() : Position::max(), run_bytes_);
  put_together(rest.first(count));
  return count;
}

std::size_t RunPacker::put_over(const StoredRecord& run,
                                std::span<const Written> rest,
                                Position bound) {
  HOLDFAST_REQUIRE(!rest.empty() && run.positions.first <= rest.front().run->first.position);
  if (run_length(rest, run.positions.last, SIZE_MAX) == run.actions.size()) {
    put_together(rest.first(run.actions.size()));
    return run.actions.size();
  }
  std::size_t count = 0;
  for (const Action& action : run.actions) {
    if (count < rest.size() && rest[count].run->first.position == action.position) {
      put_single(rest[count++]);
    } else if (action.position >= std::min(bound, run.positions.last)) {
      const RecordRun record(action);
      Written kept{&record, run.mark};
      kept.mark.learned_below = std::min(run.mark.learned_below, action.position.next());
      put_single(kept);
    }
  }
  return count;
}

// Returns `written`, with single records in the place of each run that is too large for one record,
// or has a position that is stored already.  `singles` keeps these records.
std::vector<RunPacker::Written> RunPacker::fitted(const std::vector<Written>& written,
                                                  std::deque<RecordRun>& singles) const {
  std::vector<Written> all;
  all.reserve(written.size());
  for (const auto& [run, mark] : written) {
    const auto taken = run->encoded ? stored_.first_from(run->first.position) : std::nullopt;
    if (!run->encoded || ((!taken || *taken > run->last()) && bytes_of(*run) <= run_bytes_)) {
      all.push_back({run, mark});
      continue;
    }
    for (Action& record : run->records()) {
      RecordMark own = mark;
      own.learned_below = std::min(mark.learned_below, record.position.next());
      if (record.position != run->last()) own.count = 0;
      all.push_back({&singles.emplace_back(std::move(record)), own});
    }
  }
  return all;
}

StoreResult<void> RunPacker::put(const std::vector<Written>& runs, Position bound) {
  std::deque<RecordRun> singles;
  std::vector<Written> written = fitted(runs, singles);
  const auto position = [](const Written& one) { return one.run->first.position; };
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

#include "storage/start_scan.h"

#include <algorithm>
#include <utility>

#include "storage/old_records.h"

namespace holdfast::storage {
namespace {

constexpr RunPart kOutline{.has_payloads = false};

// Adds records until one reaches the position `last`, or else all the rest.  Returns the last
// position that was added.
StoreResult<std::optional<Position>> add_records(RecordCursor& cursor,
                                                 std::optional<Position> last,
                                                 Scanned& scanned) {
  std::optional<Position> reached;
  while (!last || reached < last) {
    const std::uint64_t before = cursor.bytes();
    const auto next = cursor.next(kOutline);
    if (!next) return tl::unexpected(next.error());
    if (*next == nullptr) break;
    const StoredRecord& record = **next;
    scanned.restorer.add(record);
    if (!std::holds_alternative<Metadata>(record.other))
      scanned.lowest = std::min(scanned.lowest, record.positions.first);
    if (!record.has_positions()) continue;
    scanned.bytes += cursor.bytes() - before;
    reached = record.positions.last;
  }
  return reached;
}

StoreResult<Scanned> scan_rest(RecordCursor& cursor, Scanned scanned) {
  if (const auto added = add_records(cursor, std::nullopt, scanned); !added)
    return tl::unexpected(added.error());
  scanned.restored = scanned.restorer.take(scanned.restorer.metadata().value_or(Metadata()));
  scanned.has_read_all = true;
  return scanned;
}

// `summary` is stored at the position `at`, and describes the records that were learned when it was
// written.  Adds all other records to `scanned`, and returns the last position.
StoreResult<std::optional<Position>> add_uncovered(RecordCursor& cursor,
                                                   Position at,
                                                   StoreSummary summary,
                                                   std::size_t key_positions,
                                                   Scanned& scanned) {
  // Truncated votes from `learned_below` on are read too, because that position (below which all
  // stored votes are chosen) cannot advance past them until they are deleted.
  const Position from = std::min({garbage_bound(summary.begin), summary.learned_below, at});
  // The positions that the summary does not list as learned are read.  So is the record at `at`,
  // where the summary is stored, because it may be the last one of the log.
  std::vector<Interval> gaps = summary.learned.absent(from, at, SIZE_MAX);
  gaps.push_back({at, at});
  scanned.restorer = Restorer(key_positions, std::move(summary));
  std::optional<Position> reached;
  for (const Interval& gap : gaps) {
    if (reached >= gap.last) continue;
    if (reached < gap.first) cursor.seek(gap.first);
    const auto added = add_records(cursor, gap.last, scanned);
    if (!added) return added;
    reached = std::max(reached, *added);
  }
  return add_records(cursor, std::nullopt, scanned).map([&](auto last) {
    return std::max(reached, last);
  });
}

void leave_out(const IntervalSet& positions, StoreSummary& summary) {
  for (const Interval& interval : positions.list()) {
    summary.learned.remove(interval.first, interval.last);
    summary.filled.positions.remove(interval.first, interval.last);
  }
  for (const auto& [first, key, count] : std::exchange(summary.keys, {})) {
    for (const Interval& kept : positions.absent(first, first + (count - 1), SIZE_MAX)) {
      KeyedPosition part{kept.first, key, count};
      part.key.sequence += kept.first.value - first.value;
      part.count = static_cast<decltype(part.count)>(kept.last.value - kept.first.value + 1);
      summary.keys.push_back(part);
    }
  }
}

std::vector<KeyedPosition> keys_above(const Restored& restored, Position from) {
  KeyTable table(Restored::kKeyPositionsMax);
  table.restore(restored.keys, {});
  return table.spans(from);
}

const char* difference_of(const Scanned& summarized, const Restorer& all) {
  const Restored& one = summarized.restored;
  const Restored other = all.take(all.metadata().value_or(Metadata()));
  if (one.metadata != other.metadata) return "the metadata";
  // If a truncation to position 0 is lost, only the summary names it, because no position before
  // the beginning can take a tombstone.
  const bool is_lost = one.begin.position == Position{} && other.begin.position == Position{} &&
                       one.begin.made_at && one.metadata.lost.contains(*one.begin.made_at);
  if (one.begin != other.begin && !is_lost) return "the beginning";
  if (one.first != other.first || one.end != other.end) return "the first or the last position";
  if (one.learned != other.learned) return "the learned positions";
  const auto outline = [](const Action& a) {
    return std::tuple(a.position, a.promised, a.performed, a.value.has_value());
  };
  if (!std::ranges::equal(one.unlearned, other.unlearned, {}, outline, outline)) return "the votes";
  if (summarized.restorer.learned_below() != all.learned_below()) return "the mark";
  // A summary keeps the time of an entry that damage has destroyed.
  if (one.last_stamp.stamp != other.last_stamp.stamp &&
      !one.metadata.lost.contains(one.last_stamp.position))
    return "the last time";
  // Only the idempotency keys that both scans must have kept are compared, because the keys that a
  // full KeyTable forgets depend on the order in which it got them.
  const Position from = *std::max(one.keys_from, other.keys_from);
  if (keys_above(one, from) != keys_above(other, from)) return "the keys";
  // `filled` has the positions at which an election may have replaced an append by a NOP.  Whether
  // the NOP that follows a member list is among them depends on the order in which the records are
  // read, so they are compared only in a log without member lists.
  const bool has_lists = summarized.restorer.learned().summary().filled.of_last_list != Ballot{};
  return has_lists || one.filled == other.filled ? nullptr : "the filled positions";
}

tl::unexpected<StoreError> wrong_summary(const std::string& path, const std::string& what) {
  const auto status =
      leveldb::Status::Corruption("the summary and the records disagree on " + what);
  StoreError error = store_error(status, path, "comparing them");
  error.cause = StoreError::Cause::kWrongSummary;
  return tl::unexpected(std::move(error));
}

}  // namespace

StoreResult<Scanned> scan_all(RecordCursor cursor) {
  return scan_rest(cursor, {});
}

StoreResult<Scanned> scan_from_summary(RecordCursor cursor,
                                       const std::string& path,
                                       std::size_t key_positions,
                                       const IntervalSet& changed) {
  Scanned scanned{Restorer(key_positions)};
  if (const auto added = add_records(cursor, Position{}, scanned); !added)
    return tl::unexpected(added.error());
  const Metadata metadata = scanned.restorer.metadata().value_or(Metadata());
  if (!may_have_summaries(metadata)) return scan_rest(cursor, std::move(scanned));
  const std::optional<Position> first = scanned.restorer.take({}).first;
  const auto has_summary = cursor.seek_last_summary();
  if (!has_summary) return tl::unexpected(has_summary.error());
  if (!*has_summary) return scan_rest(cursor, {Restorer(key_positions)});
  const auto record = cursor.next();
  if (!record) return tl::unexpected(record.error());
  auto* const summary = *record == nullptr ? nullptr : std::get_if<StoreSummary>(&(*record)->other);
  if (summary == nullptr) return wrong_summary(path, "its place");
  const Position at = (*record)->positions.last;
  if (!changed.empty()) leave_out(changed, *summary);
  const auto end = add_uncovered(cursor, at, std::move(*summary), key_positions, scanned);
  if (!end) return tl::unexpected(end.error());
  if (*end < at) return wrong_summary(path, "the last position");
  scanned.restored = scanned.restorer.take(metadata);
  scanned.restored.first = first;
  return scanned;
}

StoreResult<void> compare_scans(const Scanned& summarized,
                                const Restorer& all,
                                const std::string& path) {
  const char* const what = difference_of(summarized, all);
  if (what == nullptr) return {};
  return wrong_summary(path, what);
}

// Reads the payloads of the votes that are not known to be chosen.  The scan at the start skips all
// payloads, because nearly every record looks like such a vote until a later record shows that it
// is chosen.  Only the few writes that were in flight remain, and are read again here.
StoreResult<void> read_payloads(RecordCursor cursor, std::vector<Action>& unlearned) {
  const StoredRecord* record = nullptr;
  for (Action& action : unlearned) {
    if (!action.value || action.value->type != ValueType::kAppend) continue;
    if (record == nullptr || record->positions.last < action.position) {
      cursor.seek(action.position);
      const auto next = cursor.next_actions();
      if (!next) return tl::unexpected(next.error());
      record = *next;
    }
    HOLDFAST_CHECK(record != nullptr && record->positions.first <= action.position,
                   action.position);
    action = record->actions[action.position.value - record->positions.first.value];
  }
  return {};
}

}  // namespace holdfast::storage

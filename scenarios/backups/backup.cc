#include "scenarios/backups/backup.h"

#include <algorithm>
#include <limits>
#include <memory>

#include "protocol/server/restore/restore.h"

#include "sim/plan/keyed_random.h"
#include "storage/memory_store.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::ReadEntry;

// Each restored entry's idempotency key has this client number, which no simulated machine uses.
constexpr std::uint64_t kFormerClient = 1000;
// The Unix time of every simulated restore.  Some backups come from a log that was itself restored;
// such a log skips a gap of positions, and continues at kEarlierResume.
constexpr std::uint64_t kRestoredAtSeconds = 1'800'000'000;
constexpr Position kEarlierResume{std::uint64_t{1} << 50};

Position resume_of(const protocol_client::BackupRange& backup) {
  const std::uint64_t ticks = kRestoredAtSeconds * protocol_server::kRestoreTicksPerSecond;
  return protocol_server::resume_position(backup.end, kRestoredAtSeconds - 60, ticks);
}

// Some words of an event about a call are log positions.  Returns the indexes of the first and the
// last such word, or nullopt if events of this kind have none.
std::optional<std::pair<std::size_t, std::size_t>> position_words(EventKind kind) {
  using enum EventKind;
  const auto is_among = [kind](std::initializer_list<EventKind> kinds) {
    return std::ranges::count(kinds, kind) != 0;
  };
  if (is_among({kTruncateCalled, kReadEntry, kAwaitCalled})) return {{1, 1}};
  if (is_among({kAppendReturned,
                kTruncateReturned,
                kElectReturned,
                kCatchupReturned,
                kReadRefused,
                kBarrierReturned,
                kAwaitReturned}))
    return {{2, 2}};
  if (kind == kReadCalled) return {{1, 2}};
  if (kind == kReadReturned) return {{2, 3}};
  return std::nullopt;
}

Retention draw_retention(const sim::KeyedRandom& key, const protocol_client::BackupRange& range) {
  Retention retention{.age_ms = sim::chance(key.draw(0), 400'000) ? 1000u : 0u,
                      .bytes = sim::chance(key.draw(1), 300'000) ? 64u << 20 : 0u};
  const std::uint64_t positions = range.gaps.count(range.begin, range.end.next());
  for (const char* const name : {"billing", "search"}) {
    // A hold keeps the log from being truncated past a reader's position.  That position may lie
    // beyond the end of the log, so it is drawn from the backup's positions and the four after
    // them.
    if (sim::chance(key.at(name).draw(0), 500'000))
      retention.holds.push_back(
          {name, range.gaps.advance(range.begin, sim::below(key.at(name).draw(1), positions + 4))});
  }
  return retention;
}

std::string difference_in_records(const Backup& backup,
                                  const RestoreGaps& gaps,
                                  const std::vector<Action>& records) {
  if (records.size() != gaps.count(backup.range.begin, backup.range.end.next()))
    return "it has " + std::to_string(records.size()) + " positions";
  std::size_t entries = 0;
  for (const Action& record : records) {
    if (!record.learned) return "position " + std::to_string(record.position.value) + " is open";
    const Value& value = *record.value;
    if (value.type == ValueType::kNop) continue;
    ++entries;
    std::string difference = difference_from(
        backup, {gaps.position_of(record.position), value.bytes, value.key, value.stamp.time_ms});
    if (!difference.empty()) return difference;
  }
  return entries == backup.entries.size() ? "" : "it has " + std::to_string(entries) + " entries";
}

}  // namespace

Backup draw_backup(std::uint64_t seed, Position begin, std::int64_t entries, std::uint64_t now_ms) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("backup");
  const std::int64_t without_time = sim::uniform(key.draw(0), 0, entries / 2);
  const std::int64_t after_gap = sim::uniform(key.draw(3), 0, entries * 3);
  Backup backup;
  RestoreGaps gaps;
  // The first entry lies above `begin`, because position 0 never holds an entry.
  Position last = begin;
  for (std::int64_t i = 0; i < entries; ++i) {
    const auto number = static_cast<std::uint64_t>(i);
    const sim::KeyedRandom one = key.at(number);
    if (i == after_gap) {
      gaps.add({last + 1 + sim::below(key.draw(4), 2), kEarlierResume.previous()});
      last = kEarlierResume.previous();
    }
    last = last + (sim::chance(one.draw(0), 200'000) ? 2 : 1);
    const auto age_ms = static_cast<std::uint64_t>(entries - i) * 100;
    backup.entries.push_back(
        {.position = last,
         .bytes = std::make_shared<const std::string>("restored " + std::to_string(i)),
         .key = sim::chance(one.draw(1), 700'000) ? IdempotencyKey{kFormerClient, number + 1}
                                                  : IdempotencyKey{},
         .time_ms = i < without_time ? 0 : now_ms - age_ms});
  }
  backup.range = {.begin = begin, .end = last + sim::below(key.draw(1), 3), .gaps = gaps};
  if (sim::chance(key.draw(2), 850'000))
    backup.range.retention = draw_retention(key.at("retention"), backup.range);
  return backup;
}

Retention promised_retention(const protocol_client::BackupRange& backup) {
  Retention kept = backup.retention.value_or(Retention());
  for (Retention::Hold& hold : kept.holds)
    hold.from = std::min(hold.from, backup.end.next());
  const Retention::Hold guard{"restored", Position{0}};
  if (kept.age_ms != 0 && std::ranges::count(kept.holds, guard) == 0) kept.holds.push_back(guard);
  std::ranges::sort(kept.holds, {}, &Retention::Hold::name);
  return kept;
}

RestoreGaps promised_gaps(const protocol_client::BackupRange& backup) {
  RestoreGaps gaps;
  for (const Interval& gap : backup.gaps.list())
    if (gap.first <= backup.end) gaps.add(gap);
  gaps.add({backup.end.next(), resume_of(backup).previous()});
  return gaps;
}

std::vector<std::uint64_t> with_slots(const RestoreGaps& gaps,
                                      EventKind kind,
                                      std::vector<std::uint64_t> words) {
  const auto range = position_words(kind);
  if (!range) return words;
  for (std::size_t i = range->first; i <= range->second; ++i)
    words.at(i) = gaps.slot_of({words.at(i)}).value;
  return words;
}

void restore(const Backup& backup, const NodeOptions& member, ReplicaStore& store) {
  protocol_server::BackupRestorer restorer(store, backup.range, resume_of(backup.range));
  for (const ReadEntry& entry : backup.entries) {
    const auto added = restorer.add(entry);
    HOLDFAST_CHECK(added.has_value(), entry.position);
  }
  const auto finished = restorer.finish(member, member.self.value);
  HOLDFAST_CHECK(finished.has_value(), member.self);
}

std::string check_restore(const Backup& backup, const NodeOptions& member) {
  storage::MemoryImage image;
  if (storage::MemoryStore empty(image); empty.open()) restore(backup, member, empty);
  storage::MemoryStore store(image);
  const Restored found = *store.open();
  const auto wrong = [](const std::string& what) {
    return "a restored directory is wrong: " + what;
  };
  if (found.metadata.status != Status::kVoting) return wrong("it does not vote");
  const MemberListPtr& list = found.metadata.list;
  if (!list || list->gaps != promised_gaps(backup.range))
    return wrong("it does not know which positions are lost");
  const RestoreGaps& gaps = list->gaps;
  if (found.begin.position != gaps.slot_of(backup.range.begin) ||
      found.end != gaps.slot_of(backup.range.end))
    return wrong("its range of positions is not that of the backup");
  if (gaps.position_of(found.end->next()) <= backup.range.end + kLostPositions)
    return wrong("it goes on at a position that the old cluster has used");
  if (list->retention != promised_retention(backup.range))
    return wrong("its limits and holds are not those of the backup");
  Access access = list->access;
  // A restore may add a hold (a claim that prevents truncation) named "restored".  The backup has
  // no owner for that hold, so its owner is left out of the comparison.
  if (!backup.range.access.owners.contains("restored")) access.owners.erase("restored");
  if (access != backup.range.access)
    return wrong("its roles, owners and authors are not those of the backup");
  const std::string difference = difference_in_records(
      backup,
      gaps,
      *store.read(found.begin.position, *found.end, std::numeric_limits<std::size_t>::max()));
  return difference.empty() ? "" : wrong(difference);
}

std::string difference_from(const Backup& backup, const ReadEntry& entry) {
  const std::string name = "position " + std::to_string(entry.position.value);
  if (entry.position > backup.range.end + kLostPositions) return "";
  if (entry.position > backup.range.end) return name + " had another entry in the old cluster";
  const auto kept =
      std::ranges::lower_bound(backup.entries, entry.position, {}, &ReadEntry::position);
  if (kept == backup.entries.end() || kept->position != entry.position)
    return name + " has an entry, but the backup has none there";
  if (*kept->bytes != *entry.bytes || kept->key != entry.key)
    return name + " has other bytes or another key than in the backup";
  // A restore raises an entry's timestamp to that of an earlier entry if it is below it, so such a
  // difference is accepted.  Timestamps can be out of order in a backup that was pieced together
  // from the disks that survived a disaster.
  const auto has_this_time = [&](const ReadEntry& each) { return each.time_ms == entry.time_ms; };
  const bool is_raised =
      entry.time_ms > kept->time_ms && std::any_of(backup.entries.begin(), kept, has_this_time);
  return has_this_time(*kept) || is_raised ? "" : name + " has another time than in the backup";
}

}  // namespace holdfast::scenarios

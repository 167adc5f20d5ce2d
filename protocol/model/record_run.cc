#include "protocol/model/record_run.h"

#include "protocol/env/lowered_limits.h"

namespace holdfast {
namespace {

RecordRun run_of(std::span<const Action> records, std::size_t bytes) {
  if (records.size() == 1) return records.front();
  auto encoded = std::make_shared<EncodedRun>();
  encoded->bytes.reserve(bytes);
  RunWriter writer(encoded->bytes);
  for (const Action& record : records) {
    const RunEntry entry = RunEntry::of(record.position, *record.value);
    writer.add(entry);
    encoded->note(entry);
  }
  return {records.front(), std::move(encoded)};
}

}  // namespace

void EncodedRun::note(const RunEntry& entry) {
  HOLDFAST_REQUIRE(count == 0 || entry.position == last.position.next(), entry.position);
  if (entry.key != IdempotencyKey{}) {
    const bool follows = count > 0 && last.key != IdempotencyKey{} && entry.key.sequence != 0 &&
                         entry.key == IdempotencyKey{last.key.client, last.key.sequence + 1};
    if (follows) {
      ++keys.back().count;
    } else {
      keys.push_back({entry.position, entry.key});
    }
  }
  ++count;
  payload_bytes += entry.bytes.size();
  last_stamp.note(entry.position, entry.stamp);
  last.position = entry.position;
  last.key = entry.key;
  last.stamp = entry.stamp;
}

void RecordRun::copy_to(std::vector<Action>& out, Position from, Position to) const {
  if (from <= first.position && first.position <= to) out.push_back(first);
  if (!encoded) return;
  RunReader reader(encoded->bytes);
  reader.next();
  while (const RunEntry* const entry = reader.next()) {
    if (entry->position > to) return;
    if (entry->position < from) continue;
    Action& record = out.emplace_back();
    record.position = entry->position;
    record.promised = first.promised;
    record.performed = first.performed;
    record.learned = first.learned;
    entry->fill(record.value.emplace(), entry->copy_bytes());
  }
}

std::vector<Action> RecordRun::records() const {
  std::vector<Action> all;
  all.reserve(count());
  copy_to(all);
  return all;
}

void RecordRun::write_to(RunWriter& writer) const {
  encoded ? writer.add_all(encoded->bytes, encoded->last)
          : writer.add(RunEntry::of(first.position, *first.value));
}

void RecordRun::add_keys_to(KeyTable& keys) const {
  if (encoded) {
    for (const KeyedPosition& span : encoded->keys)
      keys.add(span);
  } else if (first.value->key != IdempotencyKey{}) {
    keys.add(first.position, first.value->key);
  }
}

void RecordRun::add_stamp_to(LastStamp& stamp) const {
  encoded ? stamp.note(encoded->last_stamp.position, encoded->last_stamp.stamp)
          : stamp.note(first.position, first.value->stamp);
}

std::vector<RecordRun> runs_of(std::span<const Action> records) {
  const std::size_t bytes_max = lowered(Limit::kRunBytes, RecordRun::kBytesMax);
  const auto bytes_of = [](const Action& record) {
    return (record.value ? record.value->size() : 0) + RecordRun::kEntryBytes;
  };
  std::vector<RecordRun> runs;
  while (!records.empty()) {
    std::size_t bytes = bytes_of(records.front());
    std::size_t count = 1;
    while (count < records.size() && continues_run(records[count - 1], records[count]) &&
           bytes + bytes_of(records[count]) <= bytes_max)
      bytes += bytes_of(records[count++]);
    runs.push_back(run_of(records.first(count), bytes));
    records = records.subspan(count);
  }
  return runs;
}

}  // namespace holdfast

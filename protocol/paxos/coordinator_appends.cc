// This file has the functions with which a coordinator takes its callers' writes, joins appends
// into runs, and gives each caller its result.

#include <algorithm>
#include <utility>

#include "protocol/env/hash.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/paxos/coordinator.h"

namespace holdfast {

WriteResult Coordinator::append(std::uint64_t term,
                                Payload bytes,
                                IdempotencyKey key,
                                EntryTime time) {
  return await(start_append(term, {std::move(bytes), key}, time));
}

std::vector<WriteResult> Coordinator::append_many(std::uint64_t term,
                                                  std::vector<KeyedEntry> entries,
                                                  EntryTime time) {
  std::vector<Started> started;
  started.reserve(entries.size());
  for (KeyedEntry& entry : entries)
    started.push_back(start_append(term, std::move(entry), time));
  std::vector<WriteResult> results;
  results.reserve(entries.size());
  for (const Started& each : started)
    results.push_back(await(each));
  return results;
}

Coordinator::Started Coordinator::start_append(std::uint64_t term,
                                               KeyedEntry entry,
                                               EntryTime time) {
  auto& [bytes, key] = entry;
  HOLDFAST_REQUIRE(bytes != nullptr);
  if (bytes->size() > w_.options.entry_bytes_max) {
    w_.ports.tracer.reach(Point::kAppendTooLarge);
    return WriteResult{.outcome = Outcome::kFailed, .failure = Failure::kTooLarge};
  }
  if (!elected() || term != term_) return not_elected(term);
  if (key != IdempotencyKey{}) {
    if (const auto known = w_.replica.image().keys().find(key)) {
      w_.ports.tracer.reach(Point::kAppendKnown);
      return UsedKey{.bytes = std::move(bytes), .position = *known};
    }
    if (const auto same = keyed_.find(key)) {
      w_.ports.tracer.reach(Point::kAppendJoined);
      if (*same->write->bytes_at(same->offset) == *bytes) return *same;
      return UsedKey{.bytes = std::move(bytes), .in_flight = *same};
    }
  }
  if (retiring_) return WriteResult{.outcome = Outcome::kFailed, .failure = Failure::kHandedOver};
  return enqueue(std::move(entry), time);
}

// A run takes at most half of the window, so that the members write one while the next is in
// transit.
bool Coordinator::may_join(const Pending& pending, std::size_t bytes, EntryTime time) const {
  const std::size_t count = pending.count() + 1;
  const std::size_t bytes_max = std::min({lowered(Limit::kRunBytes, RecordRun::kBytesMax),
                                          w_.options.fetch_bytes_max,
                                          limit_.bytes / 2});
  return pending.value().bytes && pending.time.ms == time.ms &&
         pending.time.is_unsure == time.is_unsure && count <= limit_.positions / 2 &&
         pending.bytes + bytes + count * RecordRun::kEntryBytes <= bytes_max;
}

Coordinator::InFlight Coordinator::enqueue(KeyedEntry entry, EntryTime time) {
  const IdempotencyKey key = entry.key;
  if (!queue_.empty() && may_join(*queue_.back(), entry.bytes->size(), time)) {
    queue_.back()->bytes += entry.bytes->size();
    queue_.back()->joined.push_back(std::move(entry));
  } else {
    queue_.push_back(
        std::make_shared<Pending>(w_.scheduler, Value::append(std::move(entry.bytes), key), time));
  }
  InFlight place{queue_.back(), queue_.back()->count() - 1};
  if (key != IdempotencyKey{} && keyed_.add(key, place)) place.write->key_spans.push_back(key);
  return place;
}

// Gives the entries of a write their positions and their stamps: their time, and the log's
// cumulative size.  After the first stamped entry, every entry is stamped.
void Coordinator::place(Pending& pending, Position first) {
  const auto next_stamp = [this, time = pending.time](std::size_t bytes, Position position) {
    if (stamp_ || time.ms != 0)
      stamp_ = stamp_.next(time.ms, bytes, time.is_unsure ? position : Position{});
    return stamp_;
  };
  pending.run.first.position = first;
  Value& value = *pending.run.first.value;
  if (value.type != ValueType::kAppend) return;
  value.stamp = next_stamp(value.size(), first);
  if (pending.joined.empty()) return;
  auto encoded = std::make_shared<EncodedRun>();
  encoded->bytes.reserve(pending.bytes + pending.count() * RecordRun::kEntryBytes / 4);
  RunWriter writer(encoded->bytes);
  const auto add = [&](const RunEntry& entry) {
    writer.add(entry);
    encoded->note(entry);
  };
  add(RunEntry::of(first, value));
  for (const auto& [bytes, key] : pending.joined) {
    const Position position = first + encoded->count;
    add({position, *bytes, key, next_stamp(bytes->size(), position), hash_bytes(*bytes)});
  }
  pending.run.encoded = std::move(encoded);
}

WriteResult Coordinator::truncate(std::uint64_t term, Position to) {
  if (elected() && term == term_ &&
      (to < w_.replica.image().begin().position || to > acknowledged_.next())) {
    w_.ports.tracer.reach(Point::kTruncateInvalid);
    return {.outcome = Outcome::kFailed, .failure = Failure::kBadTruncate};
  }
  return write(term, Value::truncate(to));
}

WriteResult Coordinator::write(std::uint64_t term, Value value) {
  if (!elected() || term != term_) return not_elected(term);
  if (retiring_) return {.outcome = Outcome::kFailed, .failure = Failure::kHandedOver};
  queue_.push_back(std::make_shared<Pending>(w_.scheduler, std::move(value)));
  return await(InFlight{queue_.back()});
}

WriteResult Coordinator::await(const Started& started) {
  if (const auto* const result = std::get_if<WriteResult>(&started)) return *result;
  if (const auto* const used = std::get_if<UsedKey>(&started)) return compare(*used);
  return await(std::get<InFlight>(started));
}

// Each caller shares ownership of the Pending, because one caller's fiber may be cancelled here
// while another caller waits for the same write.
WriteResult Coordinator::await(const InFlight& entry) {
  Pending& pending = *entry.write;
  pending.finished.await([&] { return pending.done; });
  WriteResult result = pending.result;
  if (result.ok()) result.position = result.position + entry.offset;
  return result;
}

// Answers an append whose key an earlier entry already has, by comparing the bytes of the two.  The
// earlier entry is read from the log, so the answer is the same after a restart and at every
// coordinator.  That entry is chosen, so the answer stays true if the term ends meanwhile.
WriteResult Coordinator::compare(const UsedKey& used) {
  if (used.in_flight.write) {
    // The entry in flight has other bytes.  It may still fail, so the key counts as in use only
    // once that entry is chosen.
    const WriteResult first = await(used.in_flight);
    return {Outcome::kFailed, first.ok() ? Failure::kKeyInUse : first.failure, first.position};
  }
  const Position at = used.position;
  const auto is_truncated = [&] { return at < w_.replica.image().begin().position; };
  std::vector<Action> found;
  if (!is_truncated()) found = w_.replica.read_learned(at, at, 1).actions;
  if (is_truncated() || found.empty() || found.front().value->tombstone)
    return {Outcome::kUnknown, Failure::kTooOld, at};
  if (*found.front().value->bytes != *used.bytes) return {Outcome::kFailed, Failure::kKeyInUse, at};
  return {Outcome::kOk, Failure::kNone, at};
}

}  // namespace holdfast

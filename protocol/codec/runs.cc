// This file prints and parses three kinds of record: runs (several appends packed into one record),
// notes (state that changes too often for the metadata record) and summaries (which positions and
// idempotency keys the store has learned).

#include "protocol/env/hash.h"

#include "protocol/codec/parse.h"
#include "protocol/codec/print.h"
#include "protocol/model/run.h"

namespace holdfast::codec {
namespace {

using Numbers = google::protobuf::RepeatedField<std::uint64_t>;

void add_numbers(Numbers& out, std::initializer_list<std::uint64_t> numbers) {
  out.Add(numbers.begin(), numbers.end());
}

void add_intervals(Numbers& out, const IntervalSet& set) {
  for (const Interval& interval : set.list())
    add_numbers(out, {interval.first.value, interval.last.value});
}

}  // namespace

void print(std::span<const Action* const> run, log::Run& out) {
  print_ballots(*run.front(), out);
  RunWriter writer(*out.mutable_entries());
  for (const Action* const action : run)
    writer.add(RunEntry::of(action->position, *action->value));
}

void print_ballots(const Action& first, log::Run& out) {
  out.set_promised(first.promised.value);
  out.set_performed(first.performed.value);
  if (first.learned) out.set_learned(true);
}

bool Parser::run(const log::Run& in, Interval& positions, std::vector<Action>& out) {
  if (!understood(in, "run") || !present(in.IsInitialized(), "run", "a field")) return false;
  const Interval wanted = positions;
  const Payload nothing = std::make_shared<const std::string>();
  // As in Parser::action(), the promise of an unlearned vote is raised to the vote's ballot.
  const Ballot promised{in.learned() ? in.promised() : std::max(in.promised(), in.performed())};
  RunReader reader(in.entries());
  bool is_first = true;
  while (const RunEntry* const entry = reader.next()) {
    if (std::exchange(is_first, false)) {
      positions.first = entry->position;
    } else if (entry->position != positions.last.next()) {
      return fail("run", "entries", "leave out a position");
    }
    positions.last = entry->position;
    if (entry->position < wanted.first || entry->position > wanted.last) continue;
    if (origin_ == Origin::kDisk && entry->checksum && hash_bytes(entry->bytes) != *entry->checksum)
      return fail("run",
                  "",
                  "has an entry that does not match its checksum, at position " +
                      std::to_string(entry->position.value));
    Action& action = out.emplace_back();
    action.position = entry->position;
    action.promised = promised;
    action.performed = {in.performed()};
    action.learned = in.learned();
    entry->fill(action.value.emplace(),
                payloads_ == Payloads::kTake ? entry->copy_bytes() : nothing);
  }
  return (reader.is_complete() && !is_first) || fail("run", "entries", "are malformed");
}

bool Parser::run_record(const log::Record& in,
                        Interval& positions,
                        std::vector<Action>& out,
                        RecordMark& mark) {
  if (in.type() != log::Record::RUN || in.has_promise() || in.has_action() || in.has_metadata())
    return fail("record", "type", "does not match the part that follows");
  return understood(in, "record") && run(in.run(), positions, out) &&
         this->mark(in, {.position = positions.last, .learned = in.run().learned()}, mark);
}

bool Parser::write_run(const wire::WriteRequest& in, WriteRequest& out) {
  constexpr std::string_view kWhere = "WriteRequest";
  if (in.type() != log::Action::APPEND || in.has_nop() || in.has_append() || in.has_truncate() ||
      in.rest_size() > 0) {
    return fail(kWhere, "run", "comes with other values");
  }
  RunReader reader(in.run());
  EncodedRun run;
  while (const RunEntry* const entry = reader.next()) {
    if (entry->position.value != out.position.value + run.count ||
        run.count == WriteRequest::kPositionsMax)
      return fail(kWhere, "run", "has other positions, or too many");
    if (run.count == 0) entry->fill(out.value, entry->copy_bytes());
    run.note(*entry);
  }
  if (!reader.is_complete() || run.count == 0) return fail(kWhere, "run", "is malformed");
  if (run.count == 1) return true;
  run.bytes = in.run();
  out.encoded = std::make_shared<const EncodedRun>(std::move(run));
  return true;
}

void print(const StoreNote& note, log::Note& out) {
  out.set_learned_below(note.learned_below.value);
  Metadata metadata;
  metadata.count = note.count;
  metadata.watermarks = note.watermarks;
  metadata.marks = note.marks;
  print(metadata, *out.mutable_metadata());
  if (const auto& rest = note.scrub.rest)
    add_numbers(*out.mutable_scrub_rest(), {rest->first.value, rest->last.value});
  out.set_scrub_began_ms(note.scrub.began_ms);
  out.set_verified_ms(note.scrub.verified_ms);
}

bool Parser::note(const log::Note& in, StoreNote& out) {
  Metadata read;
  IntervalSet rest;
  if (!understood(in, "note") || !metadata(in.metadata(), read) ||
      !intervals(in.scrub_rest(), "note", rest))
    return false;
  out = {.learned_below = {in.learned_below()},
         .count = read.count,
         .watermarks = std::move(read.watermarks),
         .marks = std::move(read.marks),
         .scrub = {.began_ms = in.scrub_began_ms(), .verified_ms = in.verified_ms()}};
  if (!rest.empty()) out.scrub.rest = rest.list().front();
  return true;
}

void print(const StoreSummary& summary, log::Summary& out) {
  out.set_learned_below(summary.learned_below.value);
  out.set_begin(summary.begin.position.value);
  if (summary.begin.made_at) out.set_begin_at(summary.begin.made_at->value);
  out.set_begin_from(summary.begin_from.value);
  add_intervals(*out.mutable_learned(), summary.learned);
  add_intervals(*out.mutable_filled(), summary.filled.positions);
  out.set_ballot_of_last_list(summary.filled.of_last_list.value);
  std::uint64_t next = 0;
  for (const auto& [position, key, count] : summary.keys) {
    add_numbers(*out.mutable_keys(), {position.value - next, count, key.client, key.sequence});
    next = position.value + count;
  }
  out.set_keys_from(summary.keys_from.value);
  const auto& [at, stamp] = summary.last_stamp;
  add_numbers(*out.mutable_last_stamp(),
              {at.value, stamp.time_ms, stamp.total_bytes, stamp.unsure_from.value});
}

bool Parser::intervals(const Numbers& in, std::string_view where, IntervalSet& out) {
  for (int i = 0; i < in.size(); i += 2) {
    if (i + 1 == in.size() || in[i] > in[i + 1] || Position{in[i + 1]} > Position::max())
      return fail(where, "", "has an invalid interval");
    out.add({in[i]}, {in[i + 1]});
  }
  return true;
}

bool Parser::key_spans(const log::Summary& in, StoreSummary& out) {
  if (in.keys_size() % 4 != 0) return fail("summary", "keys", "are incomplete");
  std::uint64_t next = 0;
  for (int i = 0; i < in.keys_size(); i += 4) {
    const KeyedPosition span{{next + in.keys(i)}, {in.keys(i + 2), in.keys(i + 3)}, in.keys(i + 1)};
    const auto last = out.learned.run_end(span.position);
    if (span.position.value < next || !last || span.count - 1 > last->value - span.position.value ||
        span.key == IdempotencyKey{}) {
      return fail("summary", "keys", "are not those of learned positions");
    }
    next = span.position.value + span.count;
    out.keys.push_back(span);
  }
  return true;
}

bool Parser::summary(const log::Summary& in, StoreSummary& out) {
  constexpr std::string_view kWhere = "summary";
  if (!understood(in, kWhere) || !present(in.last_stamp_size() == 4, kWhere, "last_stamp"))
    return false;
  out.learned_below = {in.learned_below()};
  out.begin_from = {in.begin_from()};
  out.keys_from = {in.keys_from()};
  out.filled.of_last_list = {in.ballot_of_last_list()};
  out.last_stamp = {{in.last_stamp(0)}, {in.last_stamp(1), in.last_stamp(2), {in.last_stamp(3)}}};
  return position(in.begin(), kWhere, "begin", out.begin.position) &&
         (!in.has_begin_at() ||
          position(in.begin_at(), kWhere, "begin_at", out.begin.made_at.emplace())) &&
         intervals(in.learned(), kWhere, out.learned) &&
         intervals(in.filled(), kWhere, out.filled.positions) && key_spans(in, out);
}

}  // namespace holdfast::codec

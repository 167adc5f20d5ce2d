#include "protocol/replica/state_names.h"

#include "protocol/codec/codec.h"

namespace holdfast {

void add_to(StateHash& hash, const Value& value) {
  hash.add(value.type);
  hash.add(std::uint64_t{value.tombstone});
  hash.add(value.begin_at);
  hash.add(value.to);
  hash.add(std::uint64_t{value.bytes != nullptr});
  if (value.bytes) hash.add(*value.bytes);
  hash.add(value.key.client);
  hash.add(value.key.sequence);
  hash.add(value.checksum);
  if (value.stamp) hash.add(mix(value.stamp.time_ms, value.stamp.total_bytes));
  if (value.stamp.is_unsure()) hash.add(value.stamp.unsure_from);
  hash.add(value.list ? value.list->digest() : 0);
}

void add_to(StateHash& hash, const Action& action) {
  hash.add(action.position);
  hash.add(action.promised);
  hash.add(action.performed);
  hash.add(std::uint64_t{action.learned});
  hash.add(std::uint64_t{action.value.has_value()});
  if (action.value) add_to(hash, *action.value);
}

// A whole run differs from a dissolved one, because later steps treat them differently.
void add_to(StateHash& hash, const RecordRun& run) {
  add_to(hash, run.first);
  if (run.encoded) hash.add(run.encoded->bytes);
}

void add_to(StateHash& hash, const RunMap& runs) {
  hash.add(runs.positions());
  runs.for_each([&](const RecordRun& run) { add_to(hash, run); });
}

void add_to(StateHash& hash, const ChosenUpto& chosen) {
  hash.add(chosen.ballot);
  hash.add(chosen.upto);
}

void add_to(StateHash& hash, const Incarnations& known) {
  hash.add(known.list().size());
  for (const Incarnations::Entry& entry : known.list()) {
    hash.add(entry.member);
    hash.add(entry.registered);
    hash.add(entry.voted);
  }
}

void add_to(StateHash& hash, const Watermark& watermark) {
  hash.add(watermark.incarnation);
  hash.add(watermark.promised);
  hash.add(watermark.end);
}

void add_to(StateHash& hash, const Watermarks& watermarks) {
  for (const auto& [member, watermark] : watermarks) {
    hash.add(member);
    add_to(hash, watermark);
  }
}

void add_to(StateHash& hash, const VoterMarks& marks) {
  for (const auto& [member, mark] : marks) {
    hash.add(member);
    hash.add(mark.life);
    hash.add(mark.boot);
    hash.add(mark.count);
  }
}

void add_to(StateHash& hash, const Metadata& metadata) {
  hash.add(metadata.status);
  hash.add(metadata.promised);
  hash.add(metadata.cluster);
  hash.add(metadata.log);
  hash.add(metadata.config);
  hash.add(metadata.member);
  hash.add(metadata.incarnation);
  add_to(hash, metadata.known);
  add_to(hash, metadata.settled);
  hash.add(metadata.rounds_reserved);
  hash.add(metadata.list ? metadata.list->digest() : 0);
  hash.add(metadata.directory);
  for (const std::string& upstream : metadata.upstreams)
    hash.add(upstream);
  add_to(hash, metadata.watermarks);
  hash.add(std::uint64_t{metadata.confirmed_format});
  hash.add(metadata.count);
  for (const Lineage::Boot& boot : metadata.boots) {
    hash.add(boot.nonce);
    hash.add(boot.opened_at);
  }
  add_to(hash, metadata.marks);
  if (!metadata.founding.empty()) hash.add(metadata.founding.bytes());
  if (metadata.founder_number != 0) hash.add(std::uint64_t{metadata.founder_number});
  for (const Interval& lost : metadata.lost.list()) {
    hash.add(lost.first);
    hash.add(lost.last);
  }
}

void add_to(StateHash& hash, const Begin& begin) {
  hash.add(begin.position);
  hash.add(begin.made_at);
}

void add_to(StateHash& hash, const Message& message) {
  Envelope envelope;
  envelope.sender = NodeId{1};
  envelope.body = message;
  hash.add(*Codec().encode(envelope));
}

}  // namespace holdfast

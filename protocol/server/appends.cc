#include "protocol/server/appends.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/server/leadership.h"

namespace holdfast::protocol_server {
namespace {

// Refuses an append if an earlier attempt of it could be in the log unnoticed.  That attempt would
// lie above the position `request.after`, so the table of idempotency keys must reach back that
// far.  The append also passes if its key is in the table, unless `is_key_in_use` says that the key
// there belongs to a different entry.
std::optional<Failed> refusal_of_after(const Node& node,
                                       const AppendRequest& request,
                                       bool is_key_in_use = false) {
  if (request.key == IdempotencyKey{}) return std::nullopt;
  const LogImage& image = node.image();
  if (lacks_recent_keys(node) && !image.keys().find(request.key)) {
    return Failed{.kind = ErrorKind::kNotReady,
                  .text = "nothing written: " + std::string(kLacksKeysText)};
  }
  if (!request.after) return std::nullopt;
  // The refusal is temporary, because a deposed coordinator may not know the end of the log.
  if (*request.after > image.voting_end() && *request.after > image.first_needed()) {
    return Failed{.kind = ErrorKind::kNotReady,
                  .text = "`after` is " + std::to_string(request.after->value) +
                          ", which is beyond the end of the log; use a position that this cluster "
                          "has reported",
                  .cause = ErrorCause::kAfterBeyondEnd};
  }
  const RestoreGaps& gaps = node.members().gaps();
  const Position above_lost = image.lost().last() ? image.lost().last()->next() : Position{};
  const Position floor =
      std::max({image.begin().position, image.keys().complete_from(), above_lost});
  if (gaps.slot_of(request.after->next()) >= floor ||
      (!is_key_in_use && image.keys().find(request.key)))
    return std::nullopt;
  return Failed{.kind = ErrorKind::kUnknown,
                .text =
                    "outcome unknown: the append is too old to tell whether it is in the log, and "
                    "was not repeated; an earlier attempt may have put it at a position from " +
                    std::to_string(request.after->value + 1) + " to " +
                    std::to_string(gaps.position_of(floor.previous()).value) +
                    ": look for it there, unless those are truncated",
                .position = gaps.position_of(image.first_needed().previous()),
                .is_too_old = true,
                .cause = ErrorCause::kAppendTooOld};
}

AppendOutcome outcome_with(Failed failed) {
  return {.failed = std::make_shared<const Failed>(std::move(failed))};
}

// Refuses the entry at `index` of `request` if it would lie out of the order of its stream.
std::optional<Failed> refusal_of_order(const Node& node,
                                       const AppendRequest& request,
                                       std::size_t index,
                                       IdempotencyKey key) {
  const StreamOrder& order = request.order;
  if (order == StreamOrder{}) return std::nullopt;
  // An election may replace an entry by a no-op and keep those after it.  So a later entry of the
  // stream can be in the log although this one is not, and then it is too late for this one.
  const KeyTable& keys = node.image().keys();
  const bool is_consecutive =
      key == IdempotencyKey{request.key.client, request.key.sequence + index};
  const auto later =
      is_consecutive ? keys.highest_upto({key.client, order.last_sequence}) : std::nullopt;
  if (later > key && !node.has_key(key)) {
    return Failed{.kind = ErrorKind::kMissing,
                  .text = "not appended, because a later entry of the stream is in the log already",
                  .position = node.members().gaps().position_of(keys.find(*later).value())};
  }
  // This may be a late copy of an entry that its client has given up.  The later entry may still
  // fail, so the refusal has no position, and a client that still waits sends this one again.
  if (is_consecutive && node.writes_key_between(key, {key.client, order.last_sequence}) &&
      !node.has_key(key)) {
    return Failed{.kind = ErrorKind::kMissing,
                  .text = "nothing written: a later entry of the stream is being written"};
  }
  if (order.follows != IdempotencyKey{} && !node.has_key(order.follows) && !node.has_key(key)) {
    return Failed{.kind = ErrorKind::kMissing,
                  .text = "nothing written: the stream's entry before this one is not in the log"};
  }
  return std::nullopt;
}

std::optional<Failed> refusal_of_one(const Node& node,
                                     const AppendRequest& request,
                                     std::size_t index,
                                     const KeyedEntry& entry) {
  const auto& [bytes, key] = entry;
  if (const std::size_t max = node.options().entry_bytes_max; bytes->size() > max)
    return too_large(bytes->size(), max);
  if (auto refusal = refusal_of_after(node, {nullptr, key, request.after})) return refusal;
  return refusal_of_order(node, request, index, key);
}

}  // namespace

bool lacks_recent_keys(const Node& node) {
  const std::optional<Position> lost = node.image().lost().last();
  return lost && *lost + node.options().key_positions > node.image().voting_end();
}

Failed too_large(std::size_t bytes, std::size_t bytes_max) {
  Failed failed = failed_write(Failure::kTooLarge);
  failed.text += ": it has " + std::to_string(bytes) + " bytes, and " + std::to_string(bytes_max) +
                 " are allowed";
  return failed;
}

Failed failure_in(const WriteResult& result) {
  const std::string why(failure_text(result.failure));
  const std::string where = " (position " + std::to_string(result.position.value) + ")";
  // Failed::position stays unset in this error, because a client would take that position as a
  // newer `after`, and try again.
  if (result.failure == Failure::kTooOld) {
    return {.kind = ErrorKind::kUnknown,
            .text = "outcome unknown: the append is too old to compare: " + why + where,
            .is_too_old = true};
  }
  if (result.outcome != Outcome::kFailed) {
    return {
        .kind = ErrorKind::kUnknown,
        .text =
            "outcome unknown: the entry may already be in the log, or may still be added: " + why};
  }
  Failed failed = failed_write(result.failure);
  if (result.failure == Failure::kKeyInUse) {
    failed.text += where;
    failed.position = result.position;
  }
  return failed;
}

namespace {

// Like failure_in(), but "key in use" becomes an unknown outcome if the append is too old to check.
// An earlier attempt may then be in the log after all: its key may have been forgotten, and then
// taken by another entry.
Failed failure_of_attempt(const Node& node,
                          const AppendRequest& request,
                          const WriteResult& result) {
  if (result.failure == Failure::kKeyInUse) {
    if (auto refusal = refusal_of_after(node, request, true)) return std::move(*refusal);
  }
  return failure_in(result);
}

}  // namespace

// The fiber must not wait between the refusals and the write, because both look at the keys.
std::vector<AppendOutcome> append_all(const Node& node,
                                      Log::Writer& writer,
                                      const AppendRequest& request,
                                      EntryTime time) {
  std::vector<AppendOutcome> outcomes(request.count());
  std::vector<KeyedEntry> entries;
  std::vector<AppendOutcome*> open;
  entries.reserve(outcomes.size());
  open.reserve(outcomes.size());
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    KeyedEntry entry = request.at(i);
    if (auto refusal = refusal_of_one(node, request, i, entry)) {
      outcomes[i] = outcome_with(std::move(*refusal));
      continue;
    }
    entries.push_back(std::move(entry));
    open.push_back(&outcomes[i]);
  }
  const std::vector<WriteResult> results = writer.append_many(time, std::move(entries));
  if (!results.empty() && results.front().failure == Failure::kNotElected) return {};
  for (std::size_t i = 0; i < results.size(); ++i) {
    *open[i] = results[i].ok() ? AppendOutcome{results[i].position}
                               : outcome_with(failure_of_attempt(node, request, results[i]));
  }
  return outcomes;
}

}  // namespace holdfast::protocol_server

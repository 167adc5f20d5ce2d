#include "storage/repair/rebuild.h"

#include <utility>

namespace holdfast::storage {
namespace {

constexpr std::size_t kCopiedBytes = 1 << 20;
// This is roughly what a record needs besides its value.
constexpr std::size_t kCopiedRecordBytes = 64;

// Returns the metadata for a member that does not know its last state.  `left`, the newest metadata
// that survived, may be outdated: it may lack a promise, or say that a joining machine has not
// voted yet.  So only the fields that cannot mislead are kept.
Metadata metadata_without_state(const std::optional<Metadata>& left) {
  Metadata metadata;
  metadata.promised = Metadata::kPromiseOfRebuilt;
  if (!left) return metadata;
  metadata.founding = left->founding;
  metadata.confirmed_format = left->stored_format();
  return metadata;
}

}  // namespace

StoreResult<Rebuilt> rebuild(const Remains& remains, ReplicaStore& target) {
  const KnownState* const state = remains.state;
  Metadata metadata = state != nullptr ? state->metadata : metadata_without_state(remains.metadata);
  // The new store needs format 4 from its first batch on, for records with several entries (runs)
  // and for Metadata::lost.  Raising the format is safe, because it changes no promise, vote or
  // member list.  The member keeps its vote only because `state` is exact, which does not depend on
  // the counts in the metadata.
  if (metadata.stored_format() < kFormat4) metadata.confirmed_format = kFormat4;
  Rebuilt rebuilt{.lost = state != nullptr ? state->chosen() : IntervalSet(),
                  .keeps_state = state != nullptr};
  WriteBatch batch{.metadata = metadata, .actions = {}, .count = metadata.count};
  if (auto tombstone = tombstone_for(state != nullptr ? state->begin : remains.begin, {}))
    batch.actions.emplace_back(std::move(*tombstone));
  for (std::size_t bytes = 0;;) {
    auto next = remains.records.next();
    if (!next) return tl::unexpected(next.error());
    if (!*next) break;
    Action& action = **next;
    if (action.learned) {
      ++rebuilt.kept;
      rebuilt.lost.remove(action.position);
    } else if (state == nullptr || state->learned.contains(action.position)) {
      continue;
    }
    bytes += kCopiedRecordBytes + (action.value ? action.value->size() : 0);
    batch.actions.emplace_back(std::move(action));
    if (bytes < kCopiedBytes) continue;
    if (auto written = target.write(batch); !written) return tl::unexpected(written.error());
    batch = {.metadata = {}, .actions = {}, .count = metadata.count};
    bytes = 0;
  }
  metadata.lost = rebuilt.lost;
  batch.metadata = std::move(metadata);
  return target.write(batch).map([&] { return std::move(rebuilt); });
}

bool is_repaired(const Metadata& metadata) {
  if (!metadata.lost.empty()) return false;
  if (metadata.status == Status::kVoting) return true;
  if (metadata.cluster != 0 && metadata.member == NodeId{}) return true;
  if (!metadata.list) return false;
  // A machine that is not a member has no right to vote that it would have to recover.
  const ListedMember* const seat = metadata.list->find(metadata.member);
  return seat == nullptr ||
         (metadata.status != Status::kEmpty && metadata.incarnation < seat->first_life);
}

}  // namespace holdfast::storage

#include "scenarios/cluster/machines/store_watch.h"

#include <string_view>

#include "protocol/env/hash.h"

#include "protocol/model/events.h"

#include "properties/rules/damage.h"
#include "scenarios/backups/directory_audit.h"

namespace holdfast::scenarios {

std::uint64_t StoreWatch::errors_of(NodeId id) const {
  using enum sim::DiskFault;
  std::uint64_t errors = 0;
  for (const auto fault :
       {kOpenError, kReadError, kAppendError, kSyncError, kDirectoryError, kFull})
    errors += context_.world.disk(id).faults().of(fault);
  return errors;
}

// An I/O error excuses only the process that has met it, while damaged files also excuse every
// later process.
void StoreWatch::explain_stop(NodeId id) const {
  if (errors_of(id) != watched_[sim::index_of(id)].errors_at_boot || may_be_damaged(id))
    context_.judges.on_storage_fault(id);
}

void StoreWatch::check_stop(const sim::TraceEvent& stop) const {
  HOLDFAST_REQUIRE(stop.kind == EventKind::kStopped, stop.node);
  if (!context_.has_default_profile()) return;
  const std::string_view reason = stop.bytes;
  // A member of an earlier release has no Node of this one.
  const Node* const node = context_.machines.node(stop.node);
  const auto cause = node != nullptr ? node->failure()->cause : StoreError::Cause::kNone;
  if (cause == StoreError::Cause::kTooFewMembers && context_.membership.fewest() < 3)
    context_.excuse.give("a disk was damaged in a cluster that is too small to repair it");
  const bool is_corrupt =
      static_cast<StoreError::Kind>(*stop.words.begin()) == StoreError::Kind::kCorrupt;
  properties::check_stop(context_.judges,
                         stop.node,
                         {.reason = reason,
                          .has_wrong_summary = cause == StoreError::Cause::kWrongSummary,
                          .claims_corruption = is_corrupt && load_ == Load::kApplication,
                          .may_be_damaged = may_be_damaged(stop.node)});
}

void StoreWatch::check_event(const sim::TraceEvent& event) {
  const NodeId id = event.node;
  properties::ReservedRounds& rounds = watched_[sim::index_of(id)].rounds;
  properties::DurableState& durable = context_.machines.durable(id);
  const Node* const node = context_.machines.node(id);
  if (event.kind == EventKind::kPromised && node != nullptr) {
    rounds.check_promise(
        context_.judges, id, node->image().metadata().incarnation, {event.words.begin()[1]});
  }
  if (event.kind == EventKind::kRestored) rounds.on_start(durable.metadata());
  durable.report(context_.judges, id);
}

void StoreWatch::audit(NodeId id) const {
  const ClusterOptions& options = context_.options;
  const Node* const node = context_.machines.node(id);
  if (options.store != StoreKind::kLevelDb || options.directory_sync == 0 || node == nullptr ||
      !node->is_ready() || context_.excuse.is_given() || !context_.has_default_profile() ||
      damage_.is_damaged(id)) {
    return;
  }
  const sim::SimDisk& disk = context_.world.disk(id);
  const sim::FileSystemImage files = disk.snapshot();
  const std::uint64_t key = mix(mix(context_.seed(), id.value), context_.world.events());
  auto found = audit_directory(files, Machines::kLogDirectory, key);
  if (!found && disk.idle()) found = audit_last_write(files, Machines::kLogDirectory, key);
  if (found)
    context_.judges.object(*found->property, id, "in a copy of its directory: " + found->text);
}

}  // namespace holdfast::scenarios

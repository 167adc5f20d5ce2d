#include "scenarios/cluster/machines/cluster_disks.h"

#include <utility>

#include "protocol/env/hash.h"

#include "protocol/model/events.h"

namespace holdfast::scenarios {

ClusterDisks::ClusterDisks(const ClusterContext& context,
                           StoreWatch::Load load,
                           Rescues::MakeRescuer make_rescuer,
                           std::function<void(NodeId)> on_lost)
    : context_(context),
      on_lost_(std::move(on_lost)),
      damage_(context),
      rescues_(context, damage_, std::move(make_rescuer)),
      repairs_(context, damage_, rescues_),
      copies_(context),
      stores_(context, damage_, load) {}

bool ClusterDisks::has_lost_data(NodeId id) const {
  return context_.machines.disks_lost(id) != 0 || copies_.had_copy(id) || damage_.was_damaged(id) ||
         (context_.has_stand_in() && id == NodeId{1});
}

void ClusterDisks::on_boot(NodeId id) {
  copies_.on_boot(id);
  stores_.on_boot(id);
  if (DamagedDisk* const disk = damage_.disk(id))
    disk->on_boot(mix(context_.seed(), context_.machines.life(id)) % 2 == 0);
}

void ClusterDisks::on_power_failed(NodeId id) {
  context_.machines.on_power_failed(id);
  if (DamagedDisk* const disk = damage_.disk(id)) disk->on_power_failed();
}

void ClusterDisks::on_wiped(NodeId id) {
  context_.machines.image(id).wipe();
  if (DamagedDisk* const disk = damage_.disk(id)) disk->on_wiped();
  context_.machines.durable(id).forget();
  copies_.on_wiped(id);
  lose(id);
  HOLDFAST_CHECK(!damage_.is_damaged(id) && !copies_.is_suspect(id), id);
}

bool ClusterDisks::may_put_back(NodeId id, std::uint64_t copy) const {
  return damage_.may_lose(id) && copies_.would_be_noticed(id, copy);
}

// The judges treat an older copy as a lost disk.
void ClusterDisks::put_back(NodeId id, std::uint64_t copy) {
  copies_.put_back(id, copy);
  if (DamagedDisk* const disk = damage_.disk(id)) disk->on_put_back();
  context_.machines.durable(id).forget();
  context_.judges.on_wipe(id);
  if (context_.has_default_profile()) lose(id);
}

void ClusterDisks::before_event(const sim::TraceEvent& event) {
  if (event.kind == EventKind::kStopped) stores_.explain_stop(event.node);
  if (event.kind == EventKind::kRestored && repairs_.on_start(event.node) == Repairs::State::kLost)
    lose(event.node);
  if (event.kind == EventKind::kStatus) copies_.on_status(event);
}

void ClusterDisks::lose(NodeId id) {
  context_.machines.on_disk_lost(id);
  copies_.on_disk_lost(id);
  on_lost_(id);
}

}  // namespace holdfast::scenarios

#include "scenarios/cluster/machines/rescues.h"

#include <algorithm>

#include "protocol/env/hash.h"

#include "storage/repair/replacement.h"

#include "properties/rules/backups.h"
#include "scenarios/cluster/copies/running_copy.h"

namespace holdfast::scenarios {
namespace {

std::string rescue_command(sim::NodeSet machines) {
  return "holdfast rescue of the disks of the nodes " + sim::to_string(machines);
}

// Starts a copy of the directory of `node` with the file of another cluster, log or member. Returns
// true if that process refuses the directory, and neither writes nor sends anything.
bool is_refused_to_others(const Node& node, std::uint64_t key) {
  const Metadata& metadata = node.image().metadata();
  if (metadata.status == Status::kEmpty) return true;
  NodeOptions options = node.options();
  const NodeId founder = options.membership.founders().members.front();
  if (key % 3 == 0 && founder != options.self) {
    options.self = founder;
    options.newcomer = false;
  } else {
    ++(key % 2 == 0 ? options.cluster : options.log);
  }
  storage::MemoryImage image;
  if (storage::MemoryStore store(image); store.open())
    HOLDFAST_CHECK(
        store.write({.metadata = metadata, .actions = {}, .count = metadata.count}).has_value());
  StackPool stacks;
  SecondProcess other(options, image, key, stacks);
  return other.run_alone().empty() && other.node().failure() &&
         other.node().failure()->kind == StoreError::Kind::kForeign &&
         other.disk().metadata() == image.metadata();
}

}  // namespace

bool Rescues::is_sound(NodeId id) const {
  return !context_.judges.facts().replica(id).may_be_copy && !damage_.may_have_rotted(id);
}

RescueCheck Rescues::rescue(sim::NodeSet machines) const {
  Rescuer rescuer = make_rescuer_();
  const std::string directory = Machines::kLogDirectory;
  for (const NodeId id : context_.machines.members_among(machines)) {
    if (damage_.may_have_rotted(id)) continue;
    if (!is_sound(id)) rescuer.allow_older_copy();
    const sim::SimDisk& disk = context_.world.disk(id);
    if (context_.options.store == StoreKind::kMemory) {
      rescuer.add(id, context_.machines.image(id));
    } else if (damage_.is_damaged(id)) {
      rescuer.add_damaged(id, disk.snapshot(), directory);
    } else {
      rescuer.add(id, disk.snapshot(), directory);
    }
    if (damage_.disk(id) != nullptr && damage_.disk(id)->has_damaged_copy())
      rescuer.add_damaged(id, disk.snapshot(), directory + storage::kDamagedEnding);
  }
  return rescuer.merge();
}

void Rescues::perform(const Operation& operation,
                      const std::function<void(const std::string&, Outcome)>& record) const {
  HOLDFAST_REQUIRE(operation.kind == OperationKind::kRescue, to_string(operation));
  if (!context_.has_default_profile() || context_.excuse.is_given()) return;
  sim::NodeSet machines = sim::NodeSet::of(operation.node);
  for (const NodeId id : context_.machines.members())
    if (mix(operation.arg, id.value) % 3 == 0) machines = machines | sim::NodeSet::of(id);
  const RescueCheck check = rescue(machines);
  const std::string command = rescue_command(machines);
  record(command, check.has_merged ? Outcome::kOk : Outcome::kFailed);
  if (!check.wrong.empty())
    context_.judges.object(properties::kBackups, operation.node, command + ": " + check.wrong);
  const Node* const node = context_.machines.node(operation.node);
  if (node != nullptr && node->is_ready() && !is_refused_to_others(*node, operation.arg))
    context_.judges.object(
        properties::kStored, operation.node, "another machine uses its directory");
}

void Rescues::salvage(NodeId id) const {
  if (context_.excuse.is_given()) return;
  const sim::NodeSet disks = damage_.damaged() | sim::NodeSet::of(id);
  if (const std::string wrong = rescue(disks).wrong; !wrong.empty())
    context_.judges.object(properties::kBackups, id, rescue_command(disks) + ": " + wrong);
}

void Rescues::demand_complete_rescue() const {
  const std::vector<NodeId>& all = context_.machines.members();
  const RescueCheck check = rescue(sim::NodeSet::first(static_cast<int>(all.size())));
  const auto is_unharmed = [&](NodeId id) { return is_sound(id) && !damage_.was_damaged(id); };
  properties::check_last_rescue(context_.judges,
                                {.wrong = check.wrong,
                                 .are_disks_sound = std::ranges::all_of(all, is_unharmed),
                                 .lacks_chosen_entry = check.has_lost});
}

}  // namespace holdfast::scenarios

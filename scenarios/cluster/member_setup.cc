#include "scenarios/cluster/member_setup.h"

#include <cstdint>

#include "protocol/env/hash.h"

#include "storage/repair/repairing_store.h"

#include "scenarios/cluster/addresses.h"
#include "scenarios/cluster/cluster_clients.h"
#include "scenarios/plan/older_directories.h"

namespace holdfast::scenarios {

void MemberSetup::follow(ClusterClients& clients) {
  HOLDFAST_REQUIRE(clients_ == nullptr && context_.options.clients.on != 0, members());
  clients_ = &clients;
}

ClusterOptions MemberSetup::settings_of(NodeId id) const {
  return options_of_boot(context_.options,
                         mix(mix(context_.seed(), id.value), context_.machines.life(id)));
}

NodeOptions MemberSetup::options_of(NodeId id) const {
  NodeOptions options = member_options(settings_of(id), members(), id);
  options.mesos_compat.disks_lost = context_.machines.disks_lost(id);
  if (context_.options.clients.on == 0) return options;
  if (clients_ != nullptr) options.entry_bytes_max = clients_->entry_bytes_max_of(id);
  const AddressBook addresses = clients_ != nullptr ? clients_->addresses() : AddressBook();
  options.address = addresses.member_address(id).text();
  options.client_address = addresses.client_address(id).text();
  options.contacts.resize(static_cast<std::size_t>(members()));
  for (unsigned i = 0; i < options.contacts.size(); ++i)
    options.contacts[i] = addresses.member_address(sim::node_at(i)).text();
  return options;
}

NodeOptions MemberSetup::options_of_process(NodeId id) const {
  NodeOptions options = options_of(id);
  const std::uint64_t draw = mix(mix(context_.seed(), context_.machines.life(id)), id.value);
  if (context_.options.boots_continue != 0 && draw % 2 == 0)
    options.previous_boot = context_.machines.previous_boot(id);
  return options;
}

std::shared_ptr<ReplicaStore> MemberSetup::make_store(NodeId id,
                                                      Files& files,
                                                      Tracer* tracer) const {
  const ClusterOptions& cluster = context_.options;
  // As in production, the store keeps no more keys than the member needs.
  const std::size_t key_positions = options_of(id).key_positions;
  if (cluster.store == StoreKind::kMemory)
    return std::make_shared<storage::MemoryStore>(context_.machines.image(id), key_positions);
  storage::LevelDbOptions options;
  storage::DurableOptions durable;
  if (cluster.clients.is_production == 0) {
    options = {
        .database = {.write_buffer_bytes = static_cast<std::size_t>(cluster.write_buffer_bytes)},
        .compact_after_erased = static_cast<std::uint64_t>(cluster.compact_after_erased),
        .compact_after_bytes = static_cast<std::uint64_t>(cluster.compact_after_bytes),
        .run_bytes = static_cast<std::size_t>(settings_of(id).run_bytes),
        .summary_bytes = static_cast<std::uint64_t>(settings_of(id).summary_bytes),
        // Runs that damage files verify no records at a start, so that a member can start with
        // undetected damage.
        .verifies_at_start = context_.has_default_profile() && !disks_.damage().is_damaged(id),
        .key_positions = key_positions};
    durable = {.log_zeros = context_.world.disk(id).log_padding(),
               .syncs_directories = cluster.directory_sync != 0};
  }
  if (tracer != nullptr) options.reach = [tracer](Point point) { tracer->reach(point); };
  // The RepairingStore below also writes the file STATE, as `holdfast init` does.  That file
  // matters only in runs that damage files, so other runs initialise the disk (boot 0) with a plain
  // store.
  if (context_.machines.life(id) == 0 && cluster.repairs == 0)
    return storage::make_durable_store(files, Machines::kLogDirectory, options, durable);
  // In production, a store refuses to repair itself once it has found damage a few times in one
  // day.  A run causes damage more often than that, so the limit is lifted.
  const storage::RepairOptions repair{.rebuilds = disks_.repairs().is_set_to_rebuild(id),
                                      .findings_max = SIZE_MAX};
  return std::make_shared<storage::RepairingStore>(
      files, Machines::kLogDirectory, options, durable, repair);
}

EarlierRelease::MachineContext MemberSetup::for_earlier_release(NodeId id, Files& files) const {
  return {context_.options,
          members(),
          id,
          context_.machines.life(id),
          context_.world.disk(id).log_padding(),
          files,
          notebook_,
          application_};
}

void MemberSetup::initialise(NodeId id, Files& files) const {
  HOLDFAST_REQUIRE(context_.machines.life(id) == 0, id);
  const ClusterOptions& cluster = context_.options;
  const auto store = make_store(id, files, nullptr);
  const auto opened = store->open();
  HOLDFAST_CHECK(opened.has_value(), opened ? std::string() : opened.error().text);
  if (restored_) return restore(*restored_, options_of(id), *store);
  const auto random = static_cast<std::uint32_t>(mix(context_.seed(), id.value));
  WriteBatch initial = initial_batch(options_of(id), Position{cluster.first_position}, random);
  const std::uint32_t format = cluster.first_format_of(id);
  if (format != kNewestFormat) make_older(initial, format);
  if (format != cluster.first_format && context_.judges.lists() != nullptr)
    context_.judges.lists()->allow_first_lists_to_differ();
  const auto written = store->write(initial);
  HOLDFAST_CHECK(written.has_value(), written ? std::string() : written.error().text);
}

}  // namespace holdfast::scenarios

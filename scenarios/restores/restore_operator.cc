#include "scenarios/restores/restore_operator.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/server/restore/restore.h"

#include "properties/liveness/progress.h"

namespace holdfast::scenarios {
namespace {

using protocol_server::Inheritance;

constexpr std::uint64_t kRestoreSeconds = 1'800'000'000;
constexpr Duration kOperatorPatience = Duration::seconds(1);

RestoreClients::Log log_in(const Backup& backup) {
  RestoreClients::Log log;
  for (const protocol_client::ReadEntry& entry : backup.entries)
    log[entry.position] = *entry.bytes;
  return log;
}

void write_backup(const Backup& backup,
                  Position resume,
                  const NodeOptions& member,
                  storage::MemoryImage& directory) {
  storage::MemoryStore store(directory);
  bool is_written = store.open().has_value();
  protocol_server::BackupRestorer restorer(store, backup.range, resume);
  for (const protocol_client::ReadEntry& entry : backup.entries)
    is_written = is_written && restorer.add(entry).has_value();
  is_written = is_written && restorer.finish(member, member.self.value).has_value();
  HOLDFAST_CHECK(is_written, member.self);
}

}  // namespace

RestoreOperator::RestoreOperator(RestoreSite& site, RestoreClients& clients)
    : site_(site),
      clients_(clients) {
  site.spawn(RestoreSite::kNearClients, [this](ClientMachine& machine) {
    machine_ = &machine;
    run();
  });
}

void RestoreOperator::run() {
  for (std::int64_t i = 0; i < site_.plan().cluster.clients.restores; ++i) {
    rest(800);
    step_ = "a backup";
    backups_.push_back({cluster_, back_up()});
    rest(400);
    if (cluster_ == RestoreSite::kFirstCluster && happens(50)) {
      machine_->scheduler.spawn([this] { change_members(*machine_); });
      rest(happens(50) ? 50 : 600);
    }
    restore_once();
  }
  finish();
}

// Another operator adds the listener, perhaps in the place of a founder.
void RestoreOperator::change_members(ClientMachine& machine) {
  protocol_client::ChangeMembersRequest request;
  request.add = {member_address_of(RestoreSite::kListener).text()};
  if (happens(50)) {
    const auto leaver = machine.random.below(RandomStream::kWorkload, RestoreSite::kFounders);
    request.remove = {sim::node_at(static_cast<unsigned>(leaver))};
  }
  protocol_client::ClusterClient client = client_of(RestoreSite::kFirstCluster);
  const std::uint64_t drawn = last_drawn_;
  while (drawn == last_drawn_ && !client.change_members(request, client.options().silence))
    rest(30);
}

void RestoreOperator::restore_once() {
  const Taken taken = happens(50) ? backups_.front() : backups_.back();
  if (cluster_ == RestoreSite::kFirstCluster && !has_moved_names_ && happens(50)) {
    has_moved_names_ = true;
    site_.move_names(sim::NodeSet::first(happens(50) ? 1 : 2));
    rest(200);
  }
  while (true) {
    step_ = "a restored cluster that works";
    std::optional<std::uint64_t> reported;
    if (happens(50)) {
      if (const auto list = client_of(cluster_).members(kOperatorPatience))
        reported = list->version;
    }
    Attempt attempt = stage(taken.backup);
    for (const auto& [name, directory] : attempt.staged) {
      restart(name, [&, name = name, directory = directory](Machine& machine) {
        attempt.before[name] = machine;
        machine.directory = directory;
        machine.cluster = attempt.cluster;
        machine.heritage = {.is_on_trial = true};
        machine.is_enabled = false;
      });
    }
    if (try_out(attempt) || !put_back(attempt)) return commit(attempt, taken, reported);
    rest(500);
  }
}

// The operator sometimes forgets the listener, which then keeps running in the old cluster.
RestoreOperator::Attempt RestoreOperator::stage(const Backup& backup) {
  Attempt attempt{.cluster = ++last_drawn_};
  const std::uint64_t ticks =
      (kRestoreSeconds + attempt.cluster) * protocol_server::kRestoreTicksPerSecond;
  const Position resume =
      protocol_server::resume_position(backup.range.end, kRestoreSeconds, ticks);
  site_.judge().staged(attempt.cluster, resume);
  for (unsigned i = 0; i < RestoreSite::kFounders; ++i) {
    const NodeId name = sim::node_at(i);
    attempt.staged[name] = &site_.new_directory();
    write_backup(backup, resume, site_.options_of(name, attempt.cluster), *attempt.staged[name]);
  }
  if (happens(50)) attempt.staged[RestoreSite::kListener] = &site_.new_directory();
  return attempt;
}

bool RestoreOperator::try_out(const Attempt& attempt) {
  const bool fails = happens(30);
  for (const auto& staged : attempt.staged) {
    if (!fails || happens(60))
      restart(staged.first, [](Machine& machine) { machine.is_enabled = true; });
  }
  protocol_client::ClusterClient client = client_of(attempt.cluster);
  // A program on one of the machines has that machine's new file, and so gets in during the trial.
  if (happens(40)) maybe(clients_.append(client, attempt.cluster, kOperatorPatience));
  rest(300);
  return !fails && client.catchup(NodeId{1}, kOperatorPatience * 2).has_value();
}

bool RestoreOperator::put_back(const Attempt& attempt) {
  std::vector<Restored> stopped;
  for (const auto& staged : attempt.staged) {
    restart(staged.first, [&](Machine& machine) {
      machine.is_enabled = false;
      stopped.push_back(*storage::MemoryStore(*machine.directory).open());
    });
  }
  const bool is_safe = protocol_server::may_put_back(stopped);
  ++ways_[is_safe ? "the old cluster is put back" : "it is too late to put the old cluster back"];
  for (const auto& before : attempt.before) {
    restart(before.first, [&](Machine& machine) {
      if (is_safe) machine = before.second;
      machine.is_enabled = true;
    });
  }
  return is_safe;
}

void RestoreOperator::commit(const Attempt& attempt,
                             const Taken& taken,
                             std::optional<std::uint64_t> reported) {
  protocol_server::Succession succession{.old_cluster = cluster_,
                                         .old_earlier_ids = earlier_ids_,
                                         .backup_cluster = taken.cluster,
                                         .reported_version = reported};
  for (const auto& [name, machine] : attempt.before)
    if (const auto& found = machine.directory->metadata()) succession.set_aside.push_back(*found);
  const Inheritance inheritance = inheritance_of(succession);
  const bool keeps_files = inheritance.obstacle == Inheritance::Obstacle::kNone;
  ++ways_[keeps_files ? "clients keep their files" : "clients need new files"];
  if (inheritance.obstacle == Inheritance::Obstacle::kMayStillRun && !has_moved_names_ &&
      attempt.before.contains(RestoreSite::kListener)) {
    site_.object("all old directories are set aside, but clients need new files",
                 properties::kProgress);
  }
  cluster_ = attempt.cluster;
  earlier_ids_ = inheritance.earlier_ids;
  site_.judge().committed(cluster_, log_in(taken.backup));
  for (const auto& staged : attempt.staged) {
    rest(100);
    Machine& machine = site_.at(staged.first);
    machine.heritage = {.earlier_ids = earlier_ids_};
    if (machine.server != nullptr) machine.server->set_heritage(machine.heritage);
  }
  // The far clients' names lead to the new machines for a while, and then to the old ones again.
  for (const auto view : {RestoreSite::View::kNew, RestoreSite::View::kOld}) {
    rest(1000);
    site_.set_far_view(view);
  }
  if (!keeps_files) clients_.give_files(cluster_);
}

void RestoreOperator::finish() {
  const auto wait_for = [this](std::string what, const auto& is_reached) {
    step_ = std::move(what);
    while (!is_reached())
      rest(50);
  };
  rest(500);
  site_.set_far_view(RestoreSite::View::kNew);
  clients_.end_writers(cluster_);
  wait_for("an append of each writer", [this] { return clients_.have_writers_ended(); });
  step_ = "the whole log";
  const RestoreClients::Log log = log_in(back_up());
  for (const auto& [position, bytes] : log)
    site_.object(site_.judge().read(position, bytes));
  site_.object(site_.judge().check_writes(log));
  wait_for("each reader to reach the end of the log", [&] { return clients_.have_read(log); });
  clients_.check_readers(log);
  is_done_ = true;
}

Backup RestoreOperator::back_up() {
  protocol_client::ClusterClient client = client_of(cluster_);
  Backup backup;
  protocol_client::BackupControl control;
  control.timeout = kOperatorPatience;
  control.catch_up = [&](const auto& at) { return client.catchup(at, kOperatorPatience); };
  control.begin = [&](const protocol_client::BackupRange& range) {
    backup = {range, {}};
    return true;
  };
  control.add = [&](const protocol_client::Entries& page) {
    backup.entries.insert(backup.entries.end(), page.entries.begin(), page.entries.end());
    return true;
  };
  while (take_backup(client, control) != protocol_client::BackupEnd::kComplete)
    rest(200);
  return backup;
}

protocol_client::ClusterClient RestoreOperator::client_of(std::uint64_t cluster) {
  return {site_.client_options(cluster),
          std::make_unique<StreamDialer>(*machine_, Certificate::kOperator)};
}

void RestoreOperator::restart(NodeId name, const std::function<void(Machine&)>& change) {
  rest(40);
  const auto is_over = std::make_shared<bool>(false);
  site_.world().at(site_.world().now(), [this, name, &change, is_over] {
    if (!site_.has_lost_clients()) site_.restart(name, change);
    *is_over = true;
  });
  while (!*is_over)
    rest(2);
}

void RestoreOperator::rest(std::int64_t ms_max) {
  machine_->scheduler.sleep_for(machine_->random.between(
      RandomStream::kWorkload, Duration::milliseconds(1), Duration::milliseconds(ms_max)));
}

bool RestoreOperator::happens(std::uint64_t percent) {
  return machine_->random.below(RandomStream::kWorkload, 100) < percent;
}

}  // namespace holdfast::scenarios

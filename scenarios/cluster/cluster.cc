#include "scenarios/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "protocol/model/events.h"

#include "sim/network/sim_non_voter_network.h"
#include "storage/repair/repairing_store.h"

#include "properties/safety/voting.h"
#include "scenarios/cluster/addresses.h"
#include "scenarios/cluster/copies/running_copy.h"
#include "scenarios/cluster/eager_disk.h"
#include "scenarios/cluster/foreign_frames.h"
#include "scenarios/cluster/rollout.h"
#include "scenarios/cluster/sim_server.h"
#include "scenarios/cluster/state_machines.h"
#include "scenarios/plan/older_directories.h"

namespace holdfast::scenarios {
namespace {

constexpr const char* kDirectory = EarlierRelease::kLogDirectory;
constexpr Duration kStandInTick = Duration::milliseconds(1);

int founders_quorum(const sim::WorldOptions& options, const ClusterOptions& cluster) {
  const std::int64_t founders = members_in(options, cluster) - cluster.newcomers;
  return static_cast<int>(founders == options.nodes ? options.quorum : founders / 2 + 1);
}

MembershipTracker::List founders_list(const sim::WorldOptions& options,
                                      const ClusterOptions& cluster) {
  const int founders = members_in(options, cluster) - static_cast<int>(cluster.newcomers);
  HOLDFAST_REQUIRE(founders > 0, founders);
  return {.members = sim::NodeSet::first(founders), .quorum = founders_quorum(options, cluster)};
}

properties::Members members_of(const sim::WorldOptions& options, const ClusterOptions& cluster) {
  properties::Members members;
  const int count = members_in(options, cluster);
  for (int i = 0; i < count; ++i) {
    members.ids.push_back(sim::node_at(static_cast<unsigned>(i)));
  }
  members.quorum = static_cast<std::size_t>(founders_quorum(options, cluster));
  members.founders = static_cast<std::size_t>(count - cluster.newcomers);
  if (cluster.clients.on != 0) members.clients = sim::node_at(static_cast<unsigned>(count));
  members.key_positions = cluster.key_positions;
  return members;
}

// Returns the member if it runs an earlier release of holdfast, and null if it is down or does not.
EarlierMember* earlier_member(const Rollout* rollout, NodeId id) {
  return rollout == nullptr ? nullptr : rollout->member(id);
}

// Returns the status of a member of either release.  All flags are false if the member is down.
EarlierMember::NodeStatus standing_of(const Node* node, const EarlierMember* earlier) {
  if (node == nullptr)
    return earlier == nullptr ? EarlierMember::NodeStatus{} : earlier->standing();
  const auto is = [&](Status status) {
    return node->is_ready() && node->image().metadata().status == status;
  };
  return {.ready = node->is_ready(),
          .votes = is(Status::kVoting),
          .coordinates = node->coordinating(),
          .is_newcomer = is(Status::kEmpty) && node->directory() != DirectoryId{},
          .coordinator = node->coordinator()};
}

}  // namespace

// The process of a member from one boot to its end: the Node, and the application on it.
class Cluster::Member final : public Process {
 public:
  Member(Cluster& cluster, NodeId id, const Ports& ports, Files& files)
      : cluster_(cluster),
        id_(id),
        server_ports_(cluster.options_.clients.on != 0 ? std::make_unique<SimServerPorts>(ports)
                                                       : nullptr),
        ports_(server_ports_ ? server_ports_->for_node() : ports),
        disk_(ports.disk),
        eager_disk_(ports_.disk),
        non_voter_network_(ports.network, id, cluster.machine(id).life),
        node_(cluster.options_of(id),
              Ports{ports_.clock,
                    ports_.network,
                    cluster.options_.canary != 0 ? eager_disk_ : ports_.disk,
                    ports_.random,
                    ports_.tracer,
                    server_ports_ ? ports_.lines : &non_voter_network_},
              server_ports_ ? store_with_ballast(files, std::bind_front(&Member::make_store, this))
                            : make_store(files),
              {.ready = [this] { on_ready(); },
               .stopped = [this](const StoreError& error) { on_stopped(error); },
               .elected = [this](std::uint64_t) { on_term(true); },
               .lost = [this](std::uint64_t, Failure) { on_term(false); },
               .members = [this] { follow_members(); },
               .opened = [this] { follow_members(); }},
              &cluster.stacks_),
        application_(node_, ports, cluster.notebook_, cluster.application_settings_),
        server_(server_ports_
                    ? cluster.clients_->make_server(
                          *server_ports_,
                          node_,
                          cluster.life(id),
                          [this] { return store_ != nullptr && !store_->findings().empty(); })
                    : nullptr),
        host_(cluster.state_machines_ != nullptr
                  ? cluster.state_machines_->create_host(id, node_, files)
                  : nullptr) {
    // Fibers get the small stacks of holdfastd, so that runs show whether our own code fits into
    // them.
    if (!host_) node_.scheduler().use_small_stacks();
    cluster_.machine(id_).member = this;
    cluster_.machine(id_).server = server_.get();
  }

  ~Member() override {
    cluster_.machine(id_).member = nullptr;
    cluster_.machine(id_).server = nullptr;
  }

  void start() override {
    node_.start();
    if (server_) server_->start();
  }

  void on_frame(const Frame& frame) override {
    if (is_closing_) return;
    if (stand_in_) return stand_in_->hear(frame);
    if (sim::SimNonVoterNetwork::carries(frame)) {
      if (const auto heard = non_voter_network_.hear(frame))
        node_.on_line(heard->line, heard->frame);
    } else if (!server_ || !server_->on_frame(frame)) {
      node_.on_frame(frame);
    }
    end_step();
  }

  void on_alarm() override {
    if (is_closing_) return;
    server_ ? server_->on_alarm() : node_.on_alarm();
    end_step();
  }

  void on_disconnect(NodeId member) override {
    if (is_closing_) return;
    if (!server_) node_.on_disconnect(member);
    for (const ConnectionId line : non_voter_network_.cut(member))
      node_.on_line_end(line, "the connection ended");
    if (server_) server_->on_disconnect(member);
    end_step();
  }

  void send_as_copy(const SentFrames& frames) {
    Network& network = server_ ? server_->network_of_copy() : ports_.network;
    for (const auto& [to, frame] : frames)
      network.send(to, frame);
    end_step();
  }

  // Advances a second process that starts with an empty disk and recovers under this member's id.
  // Returns false once that process has become a voter and has been ended.
  bool step_stand_in(bool begins) {
    if (begins) {
      stand_in_ = std::make_unique<SecondProcess>(
          cluster_.options_of(id_), storage::MemoryImage(), cluster_.seed_, cluster_.stacks_);
    }
    if (!stand_in_) return false;
    send_as_copy(stand_in_->run_for(kStandInTick));
    if (stand_in_->votes()) stand_in_ = nullptr;
    return stand_in_ != nullptr;
  }

  Node& node() { return node_; }

  Application& application() { return application_; }

  // Returns the store's notes on the data that it left out when it was opened.
  std::string store_notes() const {
    std::string text;
    if (store_ == nullptr) return text;
    std::vector<std::string> notes = store_->notes();
    if (store_->opening().rebuilt) notes.push_back("rebuilt after " + store_->opening().finding);
    for (const std::string& note : notes)
      text += (text.empty() ? "" : "; ") + note;
    return text;
  }

 private:
  std::shared_ptr<ReplicaStore> make_store(Files& files) {
    auto store = cluster_.make_store(id_, files);
    store_ = dynamic_cast<storage::RepairingStore*>(store.get());
    // Without syncs of directories, a power loss can destroy what the store has reported as
    // durable.  So the store's durable state is not checked in such runs.
    if (cluster_.options_.directory_sync == 0) return store;
    return cluster_.machine(id_).durable.watch(
        store, cluster_.options_of(id_).key_positions, [this] {
          return store_ != nullptr &&
                 cluster_.on_store_opened(id_, store_->opening().rebuilt.has_value());
        });
  }

  // As in production, the store is closed when the jobs of all lanes have ended.
  void on_stopped(const StoreError& error) {
    if (cluster_.options_.repairs == 0 || store_ == nullptr)
      return cluster_.world_->end_process(id_);
    is_closing_ = true;
    const auto close = [this, error] {
      disk_.submit(
          Lane::kCommit,
          [this, error] { store_->close(error); },
          [this] { cluster_.world_->end_process(id_); });
    };
    disk_.submit(
        Lane::kBulk,
        [] {},
        [this, close] {
          disk_.submit(
              Lane::kFree, [] {}, close);
        });
  }

  void follow_members() {
    if (server_) server_->follow_members();
  }

  void on_ready() {
    follow_members();
    cluster_.on_ready(id_);
    if (host_) host_->ready();
    if (host_ && server_) cluster_.state_machines_->connect(*host_, server_->server());
  }

  void on_term(bool begins) {
    if (server_) server_->on_term();
    if (host_) begins ? host_->elected() : host_->lost();
  }

  void end_step() {
    if (server_) {
      server_->end_step();
      if (const std::string excess = server_->excess(); !excess.empty()) object(excess);
    }
    // A user's state machine may need any number of fibers, so there is no limit to check.
    if (!host_) check_fibers();
    check_unwritten();
  }

  void object(const std::string& text) {
    properties::Bounded* const judge = cluster_.judge_set_.bounded();
    if (judge != nullptr && !std::exchange(too_much_, true)) judge->object(id_, text);
  }

  // Checks that the bytes waiting for the disk stay bounded.  A member just below its limit still
  // accepts a window of writes and the answers to its own requests, so the check allows more.  A
  // coordinator writes every entry that its clients wait for before it hands over, so a member that
  // has coordinated is not checked until its disk has caught up.
  void check_unwritten() {
    if (cluster_.options_.judges_disks == 0) return;
    const std::size_t waiting = node_.unwritten_bytes();
    coordinated_ = node_.coordinating() || (coordinated_ && waiting > 0);
    const NodeOptions& options = node_.options();
    const std::size_t taken = 2 * options.window * (options.entry_bytes_max + 1000) +
                              (options.fetches_in_flight + 1) * options.fetch_bytes_max +
                              options.catch_up_bytes;
    if (coordinated_ || waiting <= 2 * (options.unwritten_bytes_max + taken)) return;
    object(std::to_string(waiting) + " bytes wait for the disk; the limit is " +
           std::to_string(options.unwritten_bytes_max));
  }

  // The number of fibers must be bounded, however many entries the member lacks.  A catch-up
  // without such a bound would make a real member run out of stacks.
  void check_fibers() {
    const NodeOptions& options = node_.options();
    // The limit allows 10 fibers for the member's own tasks, 16 for other machines' linearizable
    // reads, and one for each listener (replica without a vote) to which it sends the log.
    const std::size_t own = 10 + 16 + options.feeds_max;
    // A catch-up can be started by the member's own fibers, and by each operation or request that
    // runs.
    const std::size_t callers =
        own + application_.running() + (server_ ? cluster_.options_.clients.requests_max : 0);
    const std::size_t fills = std::min(options.window_max, Links::kFillsMax);
    const std::size_t each = 1 + options.fetches_in_flight + options.fills_in_flight + fills +
                             (options.catch_up_bytes == 0 ? 0 : CopyWindow::kRequestsMax);
    const std::size_t fibers = node_.scheduler().fibers();
    HOLDFAST_CHECK(fibers <= options.reads_in_flight_max + callers * each, fibers, id_);
  }

  Cluster& cluster_;
  NodeId id_;
  const std::unique_ptr<SimServerPorts> server_ports_;
  Ports ports_;
  Disk& disk_;
  EagerDisk eager_disk_;
  sim::SimNonVoterNetwork non_voter_network_;
  // `node_` owns the store.  Null if the store is in memory.
  storage::RepairingStore* store_ = nullptr;
  Node node_;
  Application application_;
  const std::unique_ptr<SimServer> server_;
  const std::unique_ptr<Host> host_;
  std::unique_ptr<SecondProcess> stand_in_;
  // True if the member has coordinated since its disk last had no write waiting.
  bool coordinated_ = false;
  // True once the member has exceeded a limit on its resources.  That is reported once per boot.
  bool too_much_ = false;
  bool is_closing_ = false;
};

Cluster::Cluster(const sim::WorldOptions& world_options,
                 const ClusterOptions& options,
                 StackPool& stacks,
                 sim::Observer* watcher,
                 Visitors visitors)
    : options_(options),
      limits_(options.limits),
      nodes_(members_in(world_options, options)),
      seed_(world_options.seed),
      stacks_(stacks),
      watcher_(watcher),
      state_machines_(visitors.guests),
      rollout_(visitors.rollout),
      application_settings_{.entry_bytes_max = std::max<std::size_t>(options.drawn_bytes_max(), 24),
                            .patience = options.election_deadline,
                            .careless = options.careless_clients != 0,
                            .gives_times = visitors.rollout != nullptr,
                            .is_newcomer = [this](NodeId id) { return is_newcomer(id); },
                            .judges = &judge_set_},
      judge_set_(members_of(world_options, options),
                 world_options.profile == sim::Profile::kBeyond ? properties::Profile::kBeyond
                                                                : properties::Profile::kBudget),
      machines_(static_cast<std::size_t>(world_options.nodes)),
      membership_(founders_list(world_options, options)),
      faults_(static_cast<int>(world_options.nodes)) {
  HOLDFAST_REQUIRE(validate(options).empty(), validate(options));
  if (auto* steady = judge_set_.steady()) {
    steady->allow({.elections_max = static_cast<std::uint64_t>(options.elections_max),
                   .leaderless_ns_max = options.leaderless_max.ns()});
  }
  if (auto* feeds = judge_set_.feeds()) {
    // Listeners (replicas without a vote) may come to fetch the log from each other in a cycle.
    // They notice it from the chain of sources that each answer names, which takes one request and
    // one disk write per machine.  The time allowed is doubled because clocks may be slow.
    const Duration travel = world_options.network.delay_base + world_options.network.delay_spread;
    const sim::LaneLatency& disk = world_options.disk.commit;
    const Duration turn = feed_hold(options) + travel * 4 + (disk.base + disk.spread) * 4;
    feeds->allow_circles((turn * 2 * (Listener::kDepthMax + 2)).ns());
  }
  sim::NodeFactory& node_factory = *this;
  sim::Observer& observer = *this;
  world_ = std::make_unique<sim::World>(world_options, node_factory, observer);
  if (options_.repairs != 0 && options_.store == StoreKind::kLevelDb) {
    for (const NodeId id : ids_of(sim::NodeSet::first(nodes_)))
      machine(id).damage.emplace(world_->disk(id).file_system(), kDirectory, mix(seed_, id.value));
  }
  if (state_machines_ != nullptr && state_machines_->restored_from() != nullptr) {
    restored_ = *state_machines_->restored_from();
  } else if (options_.clients.on != 0 && options_.clients.restored_entries != 0) {
    restored_ = draw_backup(
        seed_, Position{options_.first_position}, options_.clients.restored_entries, kWallAtZeroMs);
  }
  if (restored_) notebook_.restored(promised_gaps(restored_->range));
  const int founders = membership_.founders().size();
  for (int i = 0; i < founders && options_.auto_initialise == AutoInitialise::kOff; ++i)
    initialise(sim::node_at(static_cast<unsigned>(i)));
  if (options_.clients.on != 0) {
    clients_.emplace(
        ClusterClients::Host{.world = *world_,
                             .options = options_,
                             .judge_set = judge_set_,
                             .notebook = notebook_,
                             .stacks = stacks_,
                             .members = nodes_,
                             .membership = membership_,
                             .faults = faults_,
                             .restored = restored_ ? &*restored_ : nullptr,
                             .node = [this](NodeId id) { return node(id); },
                             .server = [this](NodeId id) { return machine(id).server; },
                             .was_damaged = [this](NodeId id) { return was_damaged(id); },
                             .coordinators = [this] { return with_role(sim::Role::kCoordinator); },
                             .has_service = state_machines_ != nullptr});
  }
  if (options_.stand_in_at != Duration() && !clients_)
    world_->at(Instant() + options_.stand_in_at, [this] { run_stand_in(NodeId{1}, true); });
  world_->boot_all();
}

Cluster::~Cluster() = default;

ClusterOptions Cluster::settings_of(NodeId id) {
  return options_of_boot(options_, mix(mix(seed_, id.value), life(id)));
}

NodeOptions Cluster::options_of(NodeId id) {
  NodeOptions options = member_options(settings_of(id), nodes_, id);
  options.mesos_compat.disks_lost = machine(id).disks_lost;
  if (options_.clients.on == 0) return options;
  if (clients_) options.entry_bytes_max = clients_->entry_bytes_max_of(id);
  const AddressBook addresses = clients_ ? clients_->addresses() : AddressBook();
  options.address = addresses.member_address(id).text();
  options.client_address = addresses.client_address(id).text();
  options.contacts.resize(static_cast<std::size_t>(nodes_));
  for (unsigned i = 0; i < options.contacts.size(); ++i)
    options.contacts[i] = addresses.member_address(sim::node_at(i)).text();
  return options;
}

std::shared_ptr<ReplicaStore> Cluster::make_store(NodeId id, Files& files) {
  // As in production, the store keeps no more keys than the member needs.
  const std::size_t key_positions = options_of(id).key_positions;
  if (options_.store == StoreKind::kMemory)
    return std::make_shared<storage::MemoryStore>(machine(id).image, key_positions);
  storage::LevelDbOptions options;
  storage::DurableOptions durable;
  if (options_.clients.is_production == 0) {
    options = {
        .database = {.write_buffer_bytes = static_cast<std::size_t>(options_.write_buffer_bytes)},
        .compact_after_erased = static_cast<std::uint64_t>(options_.compact_after_erased),
        .compact_after_bytes = static_cast<std::uint64_t>(options_.compact_after_bytes),
        .run_bytes = static_cast<std::size_t>(settings_of(id).run_bytes),
        .summary_bytes = static_cast<std::uint64_t>(settings_of(id).summary_bytes),
        // Runs that damage files verify no records at a start, so that a member can start with
        // undetected damage.
        .verifies_at_start = world_->options().profile == sim::Profile::kDefault && !is_damaged(id),
        .key_positions = key_positions};
    durable = {.log_zeros = world_->disk(id).log_padding(),
               .syncs_directories = options_.directory_sync != 0};
  }
  // The RepairingStore below also writes the file STATE, as `holdfast init` does.  That file
  // matters only in runs that damage files, so other runs initialise the disk (boot 0) with a plain
  // store.
  if (life(id) == 0 && options_.repairs == 0)
    return storage::make_durable_store(files, kDirectory, options, durable);
  // In production, a store refuses to repair itself once it has found damage a few times in one
  // day.  A run causes damage more often than that, so the limit is lifted.
  const storage::RepairOptions repair{.rebuilds = rebuilds(id), .findings_max = SIZE_MAX};
  return std::make_shared<storage::RepairingStore>(files, kDirectory, options, durable, repair);
}

// Creates the member's log on its disk, as an operator does once before the first start.
void Cluster::initialise(NodeId id) {
  membership_.on_began_voting(id);
  Files& files = world_->disk(id).files();
  if (rollout_ != nullptr && rollout_->has_earlier(id)) {
    return rollout_->release().initialise({options_,
                                           nodes_,
                                           id,
                                           0,
                                           world_->disk(id).log_padding(),
                                           files,
                                           notebook_,
                                           application_settings_});
  }
  const auto store = make_store(id, files);
  const auto opened = store->open();
  HOLDFAST_CHECK(opened.has_value(), opened ? std::string() : opened.error().text);
  if (restored_) return restore(*restored_, options_of(id), *store);
  const auto random = static_cast<std::uint32_t>(mix(seed_, id.value));
  WriteBatch initial = initial_batch(options_of(id), Position{options_.first_position}, random);
  const std::uint32_t format = options_.first_format_of(id);
  if (format != kNewestFormat) make_older(initial, format);
  if (format != options_.first_format && judge_set_.lists() != nullptr)
    judge_set_.lists()->allow_first_lists_to_differ();
  const auto written = store->write(initial);
  HOLDFAST_CHECK(written.has_value(), written ? std::string() : written.error().text);
}

// --- The implementation of sim::NodeFactory.

std::unique_ptr<Process> Cluster::boot(NodeId id, const Ports& ports, Files& files) {
  machine(id).catching_up = false;
  ++machine(id).life;
  machine(id).booted_at = world_->now();
  machine(id).frames_harmed_at_boot = frames_harmed();
  machine(id).disk_errors_at_boot = disk_errors(id);
  if (machine(id).damage) machine(id).damage->on_boot(mix(seed_, life(id)) % 2 == 0);
  if (clients_ && id == clients_->machine()) return clients_->boot(ports, life(id));
  const auto make = [&](const Ports& own) {
    return std::make_unique<Member>(*this, id, own, files);
  };
  if (rollout_ == nullptr) return make(ports);
  if (rollout_->has_earlier(id)) return boot_earlier(id, ports, files);
  return rollout_->boot_current(*this, id, ports, make);
}

void Cluster::power_failed(NodeId id) {
  machine(id).image.power_fail(mix(seed_, ++power_failures_));
  if (machine(id).damage) machine(id).damage->on_power_failed();
}

void Cluster::wiped(NodeId id) {
  machine(id).image.wipe();
  if (machine(id).damage) machine(id).damage->on_wiped();
  machine(id).durable.forget();
  copies_.clear(id);
  lose_disk(id);
}

void Cluster::lose_disk(NodeId id) {
  ++machine(id).disks_lost;
  copies_.heard_votes().forget(id);
  membership_.on_disk_lost(id);
  if (rollout_ != nullptr) rollout_->on_disk_lost(id);
}

std::vector<NodeId> Cluster::with_role(sim::Role role) {
  std::vector<NodeId> ids;
  for (int i = 0; i < nodes_; ++i) {
    const NodeId id = sim::node_at(static_cast<unsigned>(i));
    const auto member = standing_of(node(id), earlier_member(rollout_, id));
    if (!member.ready) continue;
    bool plays = false;
    switch (role) {
      case sim::Role::kCoordinator:
        plays = member.coordinates;
        break;
      case sim::Role::kCatchingUp:
        plays = machine(id).catching_up;
        break;
      case sim::Role::kVoting:
        plays = member.votes;
        break;
      case sim::Role::kRecovering:
        plays = !member.votes;
        break;
    }
    if (plays) ids.push_back(id);
  }
  return ids;
}

bool Cluster::may_wipe(NodeId id) {
  // A log that initialises itself needs all of its first members for that.  Until each of them has
  // been up, no disk holds any data, so any disk may be wiped.
  const auto never_up = [&](NodeId each) { return judge_set_.facts().replica(each).restores == 0; };
  const bool from_nothing = options_.auto_initialise == AutoInitialise::kOn;
  if (from_nothing && std::ranges::any_of(ids_of(membership_.founders()), never_up)) return true;
  return membership_.survives_loss_of(damaged() | sim::NodeSet::of(id));
}

void Cluster::copied(NodeId id, std::uint64_t copy) {
  copies_.take(copy, node(id), machine(id).image, machine(id).durable.metadata());
  if (options_.copies_run == 0) return;
  world_->at(world_->now(), [this, id, copy] {
    if (node(id) == nullptr || !world_->up(id) || world_->paused(id)) return;
    // The copy of the disk runs as a second process only if it votes and has a count of synced
    // batches.  Without that count, members cannot tell it from the original.
    const auto& stored = machine(id).image.metadata();
    const bool sends = stored && stored->status == Status::kVoting && stored->count != 0;
    const SentFrames frames =
        sends ? SecondProcess(options_of(id), machine(id).image, mix(seed_, copy), stacks_)
                    .run_alone()
              : SentFrames();
    world_->step(id, [&] { machine(id).member->send_as_copy(frames); });
  });
}

// Runs a second process that recovers from an empty disk under the id of the running member `id`.
// Until it has recovered, that process gets the frames that are sent to the member.
void Cluster::run_stand_in(NodeId id, bool begins) {
  Member* const member = machine(id).member;
  if (member == nullptr || !world_->up(id) || world_->paused(id)) return;
  bool goes_on = false;
  world_->step(id, [&] { goes_on = member->step_stand_in(begins); });
  if (goes_on) world_->at(world_->now() + kStandInTick, [this, id] { run_stand_in(id, false); });
}

bool Cluster::coordinates(NodeId id) {
  const auto member = standing_of(node(id), earlier_member(rollout_, id));
  return member.ready && member.coordinates;
}

bool Cluster::is_newcomer(NodeId id) {
  return id.value <= nodes_ && standing_of(node(id), earlier_member(rollout_, id)).is_newcomer;
}

void Cluster::note_status(NodeId id, std::uint64_t status) {
  const bool votes = static_cast<Status>(status) == Status::kVoting && !copies_.is_suspect(id);
  votes ? membership_.on_began_voting(id) : membership_.on_stopped_voting(id);
}

// --- Operations.

Node* Cluster::node(NodeId id) {
  Member* member = machine(id).member;
  return member == nullptr ? nullptr : &member->node();
}

void Cluster::schedule(std::span<const Operation> operations) {
  for (const Operation& operation : operations) {
    if (operation.node.value < 1 || operation.node.value > nodes_) continue;
    world_->at(Instant() + operation.at, [this, operation] { perform(operation); });
  }
}

// If the members hold elections by themselves, a client's write goes to the member that the
// client's own member believes to be the coordinator.
NodeId Cluster::redirect(const Operation& operation) {
  if (operation.kind == OperationKind::kChange || operation.kind >= OperationKind::kAppendLarge) {
    const auto coordinators = with_role(sim::Role::kCoordinator);
    return coordinators.empty() ? operation.node : coordinators.front();
  }
  if (options_.elections == Elections::kByApplication ||
      (operation.kind != OperationKind::kAppend &&
       operation.kind != OperationKind::kAppendKeyless &&
       operation.kind != OperationKind::kTruncate)) {
    return operation.node;
  }
  return standing_of(node(operation.node), earlier_member(rollout_, operation.node))
      .coordinator.value_or(operation.node);
}

void Cluster::perform(const Operation& operation) {
  if (state_machines_ != nullptr) return state_machines_->perform(operation);
  if (is_for_rollout(operation.kind)) return roll(operation);
  if (LinkWatch* const watch = link_watch()) watch->on_operation(operation);
  if (clients_ && is_for_clients(operation.kind)) return clients_->perform(operation);
  if (operation.kind == OperationKind::kRescue) return judge_rescue(operation);
  const NodeId id = redirect(operation);
  if (EarlierMember* const earlier = earlier_member(rollout_, id)) {
    if (!world_->paused(id)) world_->step(id, [&] { earlier->perform(operation); });
    return;
  }
  with_application(id, [&](Application& application) { application.perform(operation); });
  if (operation.kind != OperationKind::kStranger || node(id) == nullptr || world_->paused(id))
    return;
  // This frame comes from another log with the same id, and bypasses the network.  If it were
  // delayed, the receiver might lose its disk first, and then adopt the other log's identity.
  if (const Frame frame = frame_of_earlier_log(*node(id), operation.arg))
    world_->step(id, [&] { machine(id).member->node().on_frame(frame); });
}

void Cluster::with_application(NodeId id, const std::function<void(Application&)>& action) {
  if (machine(id).member == nullptr || !world_->up(id) || world_->paused(id)) return;
  world_->step(id, [&] {
    Member& member = *machine(id).member;
    member.node().act([&] { action(member.application()); });
  });
}

// --- The implementation of sim::Observer.

void Cluster::on_event(const sim::TraceEvent& event) {
  if (event.kind == EventKind::kCatchingUp) machine(event.node).catching_up = true;
  if (event.kind == EventKind::kCaughtUp) machine(event.node).catching_up = false;
  if (event.kind == EventKind::kStopped) note_disk_faults(event.node);
  if (event.kind == EventKind::kRestored) check_rebuild(event.node);
  if (event.kind == EventKind::kStatus) check_loss_of_vote(event);
  if (event.kind == EventKind::kStatus || event.kind == EventKind::kRestored) {
    note_status(event.node, *event.words.begin());
  }
  if (options_.witness_deadline != Duration()) watch_copies(event);
  if (options_.newcomers != 0) membership_.on_event(event);
  const Member* const opened =
      event.kind == EventKind::kRestored ? machine(event.node).member : nullptr;
  if (watcher_ != nullptr && opened != nullptr) {
    // The store's notes on data that it left out are added only to the copy of the event that is
    // shown to people.  So they affect neither the invariant checks nor the hash of the run.
    const std::string notes = opened->store_notes();
    sim::TraceEvent told = event;
    told.bytes = notes;
    watcher_->on_event(told);
  } else if (watcher_ != nullptr) {
    watcher_->on_event(event);
  }
  if (state_machines_ != nullptr) state_machines_->on_event(event);
  if (LinkWatch* const watch = link_watch()) watch->on_event(event);
  if (!beyond_promise_.empty()) return;
  properties::Event judged{.seq = event.sequence,
                           .time_ns = event.at.ns(),
                           .node = event.node,
                           .kind = event.kind,
                           .words = {event.words.begin(), event.words.end()},
                           .bytes = event.bytes};
  std::vector<std::uint64_t> words;
  if (restored_) judged.words = words = with_slots(notebook_.gaps(), event.kind, event.words);
  judge_set_.on_event(judged);
  if (event.node.value <= nodes_) check_restored(event);
  const Node* const member = node(event.node);
  if (member != nullptr && member->watermark() && judge_set_.watermark() != nullptr)
    judge_set_.watermark()->compare(judged, *member->watermark());
  if (clients_ && member != nullptr) clients_->on_event(*member, event);
  if (event.kind == EventKind::kStopped) check_stop(event);
}

void Cluster::on_point(NodeId id, Point point) {
  ++points_[static_cast<std::size_t>(point)];
  if (LinkWatch* const watch = link_watch()) watch->on_point(id, point);
  if (point == Point::kWitnessMissing) on_witness_missing(id);
  if (point == Point::kBootAsked && node(id) != nullptr &&
      !machine(id).recalls.allows_one_more(
          world_->now(), node(id)->options().resend_min, members()))
    judge_set_.bounded()->object(id, "a backlog of frames prompts a recall for each of them");
  if (point == Point::kScrubbed && machine(id).damage) machine(id).damage->on_scrubbed();
  // The member is about to delete its truncated records, so its stored log is checked now.
  if (point == Point::kTombstoneStored) audit(id);
  if (watcher_ != nullptr) watcher_->on_point(id, point);
}

void Cluster::on_life(const sim::LifeNote& note) {
  if (watcher_ != nullptr) watcher_->on_life(note);
  if (state_machines_ != nullptr) state_machines_->on_life(note);
  if (clients_) clients_->on_life(note);
  faults_.on_life(note);
  switch (note.moment) {
    case sim::LifeMoment::kBooted:
      judge_set_.on_boot(note.node);
      return;
    case sim::LifeMoment::kPowerLost:
    case sim::LifeMoment::kKilled:
    case sim::LifeMoment::kStopped:
      judge_set_.on_crash(note.node);
      return;
    case sim::LifeMoment::kWiped:
      judge_set_.on_wipe(note.node);
      return;
    case sim::LifeMoment::kResumed:
    case sim::LifeMoment::kPaused:
      return;
  }
}

void Cluster::on_fault(const sim::FaultNote& note) {
  if (watcher_ != nullptr) watcher_->on_fault(note);
  if (state_machines_ != nullptr) state_machines_->on_fault(note);
  if (clients_) clients_->on_fault(note);
  faults_.on_fault(note);
  if (note.fault.kind == sim::FaultKind::kDiskFull && options_.clients.on == 0) tell_of_space(note);
  if (note.fault.kind != sim::FaultKind::kPhase || note.moment != sim::FaultMoment::kBegan) return;
  // A fault of the kind kPhase freezes links and starts a client operation, which is done here.
  const Operation operation = phase_operation(nodes_, note.fault.arg);
  world_->at(note.at, [this, operation] { perform(operation); });
}

// Tells a member that its disk is nearly full when the fault begins, and that it has space again
// when the fault ends.  In production the server does that.
void Cluster::tell_of_space(const sim::FaultNote& note) {
  const bool is_short = note.moment == sim::FaultMoment::kBegan;
  if (!is_short && note.moment != sim::FaultMoment::kEnded) return;
  world_->at(note.at, [this, id = note.node, is_short] {
    if (!world_->up(id) || world_->paused(id)) return;
    if (EarlierMember* const earlier = earlier_member(rollout_, id)) {
      world_->step(id, [&] { earlier->set_short_of_space(is_short); });
    } else if (machine(id).member != nullptr) {
      world_->step(id, [&] { node(id)->set_unfit(is_short); });
    }
  });
}

void Cluster::on_heal(Instant at, sim::NodeSet core) {
  if (watcher_ != nullptr) watcher_->on_heal(at, core);
  if (state_machines_ != nullptr) state_machines_->on_heal(at, core);
  if (clients_) clients_->on_heal(core);
  if (rollout_ != nullptr) world_->at(at, [this, core] { complete_roll(core); });
  faults_.on_heal(at, core);
  judge_set_.on_heal(ids_of(core));
}

bool Cluster::wants_frames() const {
  return watcher_ != nullptr && watcher_->wants_frames();
}

void Cluster::on_frame(const sim::FrameNote& note) {
  watcher_->on_frame(note);
}

std::vector<NodeId> Cluster::ids_of(sim::NodeSet set) const {
  std::vector<NodeId> ids;
  for (int i = 0; i < nodes_; ++i) {
    const NodeId id = sim::node_at(static_cast<unsigned>(i));
    if (set.contains(id)) ids.push_back(id);
  }
  return ids;
}

}  // namespace holdfast::scenarios

#include "scenarios/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "protocol/env/hash.h"

#include "protocol/model/events.h"

#include "scenarios/cluster/foreign_frames.h"
#include "scenarios/cluster/link_watch.h"
#include "scenarios/cluster/member_process.h"
#include "scenarios/cluster/recovery_watch.h"
#include "scenarios/cluster/state_machines.h"

namespace holdfast::scenarios {
namespace {

const ClusterOptions& validated(const ClusterOptions& options) {
  HOLDFAST_REQUIRE(validate(options).empty(), validate(options));
  return options;
}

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

// Returns the backup from which the founders are restored, if they are.
std::optional<Backup> founders_backup(std::uint64_t seed,
                                      const ClusterOptions& options,
                                      const StateMachines* state_machines) {
  if (state_machines != nullptr && state_machines->restored_from() != nullptr)
    return *state_machines->restored_from();
  if (options.clients.on == 0 || options.clients.restored_entries == 0) return std::nullopt;
  return draw_backup(
      seed, Position{options.first_position}, options.clients.restored_entries, kWallAtZeroMs);
}

}  // namespace

Cluster::Cluster(const sim::WorldOptions& world_options,
                 const ClusterOptions& options,
                 StackPool& stacks,
                 sim::Observer* watcher,
                 Visitors visitors)
    : options_(validated(options)),
      limits_(options.limits),
      stacks_(stacks),
      watcher_(watcher),
      state_machines_(visitors.guests),
      rollout_(visitors.rollout),
      judge_set_(members_of(world_options, options),
                 world_options.profile == sim::Profile::kBeyond ? properties::Profile::kBeyond
                                                                : properties::Profile::kBudget),
      machines_(static_cast<int>(world_options.nodes),
                members_in(world_options, options),
                world_options.seed),
      membership_(founders_list(world_options, options)),
      faults_(world_options),
      disks_(
          context(),
          visitors.guests == nullptr ? StoreWatch::Load::kApplication
                                     : StoreWatch::Load::kStateMachines,
          [this] {
            return Rescuer(judge_set_.facts().chosen(), setup_.options_of(NodeId{1}), first_slot());
          },
          [this](NodeId id) { on_disk_lost(id); }),
      setup_(context(),
             disks_,
             notebook_,
             {.entry_bytes_max = std::max<std::size_t>(options.drawn_bytes_max(), 24),
              .patience = options.election_deadline,
              .careless = options.careless_clients != 0,
              .gives_times = visitors.rollout != nullptr,
              .is_newcomer = [this](NodeId id) { return is_newcomer(id); },
              .judges = &judge_set_},
             founders_backup(world_options.seed, options, visitors.guests)),
      recovery_(std::make_unique<RecoveryWatch>(context(), disks_.damage())),
      world_(world_options, *this, *this) {
  if (auto* feeds = judge_set_.feeds()) {
    // Listeners (replicas without a vote) may come to fetch the log from each other in a cycle.
    // They notice it from the chain of sources that each answer names, which takes one request and
    // one disk write per machine.  The time allowed is doubled because clocks may be slow.
    const Duration travel = world_options.network.delay_base + world_options.network.delay_spread;
    const sim::LaneLatency& disk = world_options.disk.commit;
    const Duration turn = feed_hold(options) + travel * 4 + (disk.base + disk.spread) * 4;
    feeds->allow_circles((turn * 2 * (Listener::kDepthMax + 2)).ns());
  }
  disks_.damage().begin();
  if (setup_.restored() != nullptr) notebook_.restored(promised_gaps(setup_.restored()->range));
  if (options_.auto_initialise == AutoInitialise::kOff)
    for_each_node(membership_.founders(), [this](NodeId id) { initialise(id); });
  if (options_.clients.on != 0) start_clients();
  if (context().has_stand_in() && !clients_)
    world_.at(Instant() + options_.stand_in_at, [this] { begin_stand_in(NodeId{1}); });
  world_.boot_all();
}

Cluster::~Cluster() = default;

ClusterContext Cluster::context() {
  return {options_, world_, judge_set_, machines_, membership_, faults_, excuse_};
}

void Cluster::initialise(NodeId id) {
  membership_.on_began_voting(id);
  Files& files = world_.disk(id).files();
  if (rollout_ != nullptr && rollout_->has_earlier(id))
    return rollout_->release().initialise(setup_.for_earlier_release(id, files));
  setup_.initialise(id, files);
}

void Cluster::start_clients() {
  const DiskDamage& damage = disks_.damage();
  clients_.emplace(
      ClusterClients::Host{.world = world_,
                           .options = options_,
                           .judge_set = judge_set_,
                           .notebook = notebook_,
                           .stacks = stacks_,
                           .members = members(),
                           .membership = membership_,
                           .faults = faults_,
                           .restored = setup_.restored(),
                           .node = [this](NodeId id) { return node(id); },
                           .server = [this](NodeId id) { return machines_.running(id).server; },
                           .reachable_for = [this] { return recovery_->reachable_for(); },
                           .coordinators = [this] { return with_role(sim::Role::kCoordinator); },
                           .was_damaged = std::bind_front(&DiskDamage::was_damaged, &damage),
                           .has_service = state_machines_ != nullptr});
  setup_.follow(*clients_);
  if (state_machines_ == nullptr)
    recovery_->expect_appends([this] { return clients_->all_have_roles(); });
}

// --- The implementation of sim::NodeFactory.

std::unique_ptr<Process> Cluster::boot(NodeId id, const Ports& ports, Files& files) {
  machines_.on_boot(id);
  disks_.on_boot(id);
  if (clients_ && id == clients_->machine()) return clients_->boot(ports, life(id));
  const auto make = [&](const Ports& own) {
    const MemberProcess::Parts parts{
        setup_, disks_, notebook_, stacks_, clients(), state_machines_};
    return std::make_unique<MemberProcess>(context(), parts, id, own, files);
  };
  if (rollout_ == nullptr) return make(ports);
  if (!rollout_->has_earlier(id)) return rollout_->boot_current(*this, id, ports, make);
  // Nothing watches the store of an earlier release.
  machines_.durable(id).forget();
  if (disks_.copies().is_suspect(id))
    excuse_.give("a member restarted from an old disk copy, running an earlier release");
  return rollout_->boot_earlier(*this, setup_.for_earlier_release(id, files), ports);
}

void Cluster::check_state(NodeId id) {
  if (const MemberProcess* const member = machines_.running(id).process) member->check_state();
}

void Cluster::power_failed(NodeId id) {
  disks_.on_power_failed(id);
}

void Cluster::wiped(NodeId id) {
  disks_.on_wiped(id);
}

void Cluster::on_disk_lost(NodeId id) {
  membership_.on_disk_lost(id);
  if (rollout_ != nullptr) rollout_->on_disk_lost(id);
}

std::vector<NodeId> Cluster::with_role(sim::Role role) {
  std::vector<NodeId> ids;
  for (const NodeId id : machines_.members()) {
    const auto member = standing_of(node(id), earlier_member(rollout_, id));
    if (!member.ready) continue;
    bool plays = false;
    switch (role) {
      case sim::Role::kCoordinator:
        plays = member.coordinates;
        break;
      case sim::Role::kCatchingUp:
        plays = machines_.is_catching_up(id);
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
  return disks_.damage().may_lose(id);
}

bool Cluster::may_damage(NodeId id, const sim::Fault& fault) {
  return rollout_ == nullptr && disks_.damage().may_damage(id, fault);
}

std::optional<sim::DamageSite> Cluster::site_of_damage(NodeId id, std::uint64_t key) {
  return disks_.repairs().plan_damage(id, key);
}

void Cluster::copied(NodeId id, std::uint64_t copy) {
  disks_.copies().take(id, copy);
  if (options_.copies_run == 0) return;
  world_.at(world_.now(), [this, id, copy] {
    if (!context().can_step(id)) return;
    MemberProcess& member = *machines_.running(id).process;
    const SentFrames frames = member.run_copy(copy);
    world_.step(id, [&] { member.send_as_copy(frames); });
  });
}

bool Cluster::may_put_back(NodeId id, std::uint64_t copy) {
  if (rollout_ != nullptr && rollout_->has_earlier(id)) return false;
  return disks_.may_put_back(id, copy);
}

void Cluster::put_back(NodeId id, std::uint64_t copy) {
  disks_.put_back(id, copy);
}

// --- The members.

void Cluster::begin_stand_in(NodeId id) {
  if (!context().can_step(id)) return;
  machines_.running(id).process->begin_stand_in();
  step_stand_in(id);
}

void Cluster::step_stand_in(NodeId id) {
  // The stand-in shares the member's simulated machine, so it waits while that is paused.
  bool goes_on = world_.up(id) && world_.paused(id);
  if (context().can_step(id))
    world_.step(id, [&] { goes_on = machines_.running(id).process->step_stand_in(); });
  if (goes_on)
    world_.at(world_.now() + MemberProcess::kStandInTick, [this, id] { step_stand_in(id); });
}

bool Cluster::coordinates(NodeId id) {
  const auto member = standing_of(node(id), earlier_member(rollout_, id));
  return member.ready && member.coordinates;
}

bool Cluster::is_newcomer(NodeId id) {
  return id.value <= members() && standing_of(node(id), earlier_member(rollout_, id)).is_newcomer;
}

std::optional<NodeId> Cluster::coordinator_with_older_list(sim::NodeSet machines) {
  for (const NodeId id : machines_.members_among(machines)) {
    const Node* const member = node(id);
    if (member != nullptr && member->coordinating() && !member->members().has_current_list())
      return id;
  }
  return std::nullopt;
}

// --- Operations.

void Cluster::schedule(std::span<const Operation> operations) {
  for (const Operation& operation : operations) {
    if (operation.node.value < 1 || operation.node.value > members()) continue;
    world_.at(Instant() + operation.at, [this, operation] { perform(operation); });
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
  if (is_for_rollout(operation.kind)) {
    HOLDFAST_REQUIRE(rollout_ != nullptr, to_string(operation));
    const RolloutOperator upgrader(*this, *rollout_, options_);
    if (operation.kind != OperationKind::kFinish) return upgrader.install(operation);
    return upgrader.finish(redirect(operation), operation.arg);
  }
  if (LinkWatch* const watch = link_watch()) watch->on_operation(operation);
  recovery_->on_operation(operation);
  if (clients_ && is_for_clients(operation.kind)) return clients_->perform(operation);
  if (operation.kind != OperationKind::kRescue) return perform_on_member(operation);
  disks_.rescues().perform(operation, [&](const std::string& command, Outcome outcome) {
    with_application(operation.node, [&](Application& application) {
      application.record_command(command, outcome);
    });
  });
}

void Cluster::perform_on_member(const Operation& operation) {
  const NodeId id = redirect(operation);
  if (EarlierMember* const earlier = earlier_member(rollout_, id)) {
    if (!world_.paused(id)) world_.step(id, [&] { earlier->perform(operation); });
    return;
  }
  with_application(id, [&](Application& application) { application.perform(operation); });
  if (operation.kind != OperationKind::kStranger || node(id) == nullptr || world_.paused(id))
    return;
  // This frame comes from another log with the same id, and bypasses the network.  If it were
  // delayed, the receiver might lose its disk first, and then adopt the other log's identity.
  if (const Frame frame = frame_of_earlier_log(*node(id), operation.arg))
    world_.step(id, [&] { node(id)->on_frame(frame); });
}

void Cluster::with_application(NodeId id, const std::function<void(Application&)>& action) {
  if (!context().can_step(id)) return;
  const Machines::Running member = machines_.running(id);
  world_.step(id, [&] { member.node->act([&] { action(member.process->application()); }); });
}

// --- The implementation of sim::Observer.

void Cluster::on_event(const sim::TraceEvent& event) {
  machines_.on_event(event);
  disks_.before_event(event);
  if (event.kind == EventKind::kStatus || event.kind == EventKind::kRestored) note_status(event);
  disks_.copies().on_event(event);
  if (options_.newcomers != 0) membership_.on_event(event);
  if (watcher_ != nullptr) show_to_watcher(event);
  if (state_machines_ != nullptr) state_machines_->on_event(event);
  if (LinkWatch* const watch = link_watch()) watch->on_event(event);
  if (!excuse_.is_given()) show_to_judges(event);
  recovery_->on_event(event);
}

void Cluster::note_status(const sim::TraceEvent& event) {
  const NodeId id = event.node;
  const bool votes = static_cast<Status>(*event.words.begin()) == Status::kVoting &&
                     !disks_.copies().is_suspect(id);
  votes ? membership_.on_began_voting(id) : membership_.on_stopped_voting(id);
}

void Cluster::show_to_watcher(const sim::TraceEvent& event) {
  const MemberProcess* const member = machines_.running(event.node).process;
  if (event.kind != EventKind::kRestored || member == nullptr) return watcher_->on_event(event);
  // The store's notes on data that it left out are added only to the copy of the event that is
  // shown to people.  So they affect neither the invariant checks nor the hash of the run.
  const std::string notes = member->store_notes();
  sim::TraceEvent told = event;
  told.bytes = notes;
  watcher_->on_event(told);
}

void Cluster::show_to_judges(const sim::TraceEvent& event) {
  properties::Event judged = judged_event(event);
  std::vector<std::uint64_t> words;
  if (setup_.restored() != nullptr)
    judged.words = words = with_slots(notebook_.gaps(), event.kind, event.words);
  judge_set_.on_event(judged);
  if (event.node.value <= members()) disks_.stores().check_event(event);
  const Node* const member = node(event.node);
  if (member != nullptr && member->watermark() && judge_set_.watermark() != nullptr)
    judge_set_.watermark()->compare(judged, *member->watermark());
  if (clients_ && member != nullptr) clients_->on_event(*member, event);
  if (event.kind == EventKind::kStopped) disks_.stores().check_stop(event);
}

void Cluster::on_point(NodeId id, Point point) {
  ++points_[static_cast<std::size_t>(point)];
  if (LinkWatch* const watch = link_watch()) watch->on_point(id, point);
  if (point == Point::kWitnessMissing) disks_.copies().on_witness_missing(id);
  if (point == Point::kBootContinued) disks_.copies().on_boot_continued(id);
  if (point == Point::kBootAsked && node(id) != nullptr)
    recalls_.on_recall(judge_set_, id, world_.now(), node(id)->options().resend_min);
  if (point == Point::kScrubbed && disks_.damage().disk(id) != nullptr)
    disks_.damage().disk(id)->on_scrubbed();
  // The member is about to delete its truncated records, so its stored log is checked now.
  if (point == Point::kTombstoneStored) disks_.stores().audit(id);
  if (watcher_ != nullptr) watcher_->on_point(id, point);
}

void Cluster::on_life(const sim::LifeNote& note) {
  if (watcher_ != nullptr) watcher_->on_life(note);
  if (state_machines_ != nullptr) state_machines_->on_life(note);
  if (clients_) clients_->on_life(note);
  faults_.on_life(note);
  recovery_->disturb();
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
  recovery_->on_fault(note);
  if (note.fault.kind == sim::FaultKind::kDiskFull && options_.clients.on == 0) tell_of_space(note);
  if (note.fault.kind != sim::FaultKind::kPhase || note.moment != sim::FaultMoment::kBegan) return;
  // A fault of the kind kPhase freezes links and starts a client operation, which is done here.
  const Operation operation = phase_operation(members(), note.fault.arg);
  world_.at(note.at, [this, operation] { perform(operation); });
}

// Tells a member that its disk is nearly full when the fault begins, and that it has space again
// when the fault ends.  In production the server does that.
void Cluster::tell_of_space(const sim::FaultNote& note) {
  const bool is_short = note.moment == sim::FaultMoment::kBegan;
  if (!is_short && note.moment != sim::FaultMoment::kEnded) return;
  world_.at(note.at, [this, id = note.node, is_short] {
    if (!world_.up(id) || world_.paused(id)) return;
    if (EarlierMember* const earlier = earlier_member(rollout_, id)) {
      world_.step(id, [&] { earlier->set_short_of_space(is_short); });
    } else if (node(id) != nullptr) {
      world_.step(id, [&] { node(id)->set_unfit(is_short); });
    }
  });
}

void Cluster::on_heal(Instant at, sim::NodeSet core) {
  if (watcher_ != nullptr) watcher_->on_heal(at, core);
  if (state_machines_ != nullptr) state_machines_->on_heal(at, core);
  if (clients_) clients_->on_heal(core);
  if (rollout_ != nullptr)
    world_.at(at, [this, core] { RolloutOperator(*this, *rollout_, options_).complete(core); });
  faults_.on_heal(at, core);
  recovery_->disturb();
  judge_set_.on_heal(machines_.members_among(core));
}

bool Cluster::wants_frames() const {
  return watcher_ != nullptr && watcher_->wants_frames();
}

void Cluster::on_frame(const sim::FrameNote& note) {
  watcher_->on_frame(note);
}

}  // namespace holdfast::scenarios

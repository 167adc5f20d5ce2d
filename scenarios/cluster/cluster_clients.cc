#include "scenarios/cluster/cluster_clients.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <variant>

#include "scenarios/cluster/client_pool.h"
#include "scenarios/cluster/sim_server.h"

namespace holdfast::scenarios {
namespace {

// Of ClientSettings::bound.
constexpr std::int64_t kLookParts = 60;
// The Unix time at which a run begins.
constexpr std::int64_t kWallAtZeroMs = 1'800'000'000'000;
constexpr std::int64_t kNsPerMs = 1'000'000;

void tell_of_request(properties::Times& times, const protocol_client::Request& request) {
  if (const auto* const truncation = std::get_if<protocol_client::TruncateRequest>(&request.body))
    times.asked_to_truncate(truncation->to);
  const auto* const retention = std::get_if<protocol_client::RetentionRequest>(&request.body);
  if (retention != nullptr && retention->age_ms)
    times.asked_for_age(static_cast<std::int64_t>(*retention->age_ms) * kNsPerMs);
}

void tell_of_answer(properties::Times& times,
                    NodeId member,
                    const protocol_client::Response& response,
                    Instant now) {
  const auto* const page = std::get_if<protocol_client::Entries>(&response.body);
  if (page == nullptr) return;
  for (const protocol_client::ReadEntry& entry : page->entries) {
    if (entry.time_ms == 0) continue;
    const std::int64_t time_ms = static_cast<std::int64_t>(entry.time_ms) - kWallAtZeroMs;
    times.read(member, {entry.position, entry.key, time_ms * kNsPerMs}, now.ns());
  }
}

}  // namespace

ClusterClients::ClusterClients(Host host)
    : host_(std::move(host)),
      world_(host_.world),
      judge_set_(host_.judge_set) {
  if (judge_set_.available() != nullptr) {
    conditions_.emplace(judge_set_,
                        host_.options.clients.bound,
                        Conditions::Host{.members = host_.members,
                                         .clients = machine(),
                                         .node = host_.node,
                                         .finds_name_of = [this](NodeId id) {
                                           return client_pool_->finds_name_of(id);
                                         }});
  }
  if (judge_set_.times() != nullptr && 2 * host_.options.clients.wrong_clocks < host_.members)
    judge_set_.times()->watch();
  world_.at(Instant(), [this] { watch(); });
}

void ClusterClients::on_life(const sim::LifeNote& note) {
  if (conditions_) conditions_->disturb(note.at);
}

void ClusterClients::on_fault(const sim::FaultNote& note) {
  if (conditions_) conditions_->on_fault(note);
}

bool ClusterClients::faults_have_ended() const {
  return world_.now() >= Instant() + world_.options().length;
}

std::uint64_t ClusterClients::wall_ms(NodeId id) const {
  const ClientSettings& settings = host_.options.clients;
  Duration shown = world_.now() - Instant();
  if (id.value <= settings.wrong_clocks && shown >= settings.clocks_wrong_from)
    shown = shown + settings.clock_error * (settings.clocks_ahead != 0 ? 1 : -1);
  return static_cast<std::uint64_t>((kWallAtZeroMs * kNsPerMs + shown.ns()) / kNsPerMs);
}

// After an injected fault a member may have two clocks to go by, and then takes the later one.
void ClusterClients::excuse_late_times() {
  const ClientSettings& settings = host_.options.clients;
  if (judge_set_.times() != nullptr && settings.wrong_clocks != 0 && settings.clocks_ahead != 0)
    judge_set_.times()->allow_lateness(settings.clock_error.ns());
}

// Until the faults end.
void ClusterClients::watch() {
  if (faults_have_ended()) {
    conditions_.reset();
    if (world_.up(machine())) client_pool_->close();
    return;
  }
  if (conditions_) conditions_->look(world_);
  world_.at(std::min(world_.now() + host_.options.clients.bound / kLookParts,
                     Instant() + world_.options().length),
            [this] { watch(); });
}

std::unique_ptr<Process> ClusterClients::boot(const Ports& ports, std::uint64_t boot) {
  const auto probed = [this](bool acknowledged, bool status_says_yes) {
    if (!conditions_) return;
    // A coordinator whose disk hangs is right to say that it is not ready, also while appends work.
    // They do if no other member has the space to take over, and the others are a quorum.
    const auto is_ready = [&](NodeId id) {
      if (world_.paused(id)) return false;
      const SimServer& server = *host_.server(id);
      return acknowledged ? server.is_ready_but_for_silent_disk() : server.is_ready();
    };
    conditions_->probed(
        world_,
        {.acknowledged = acknowledged,
         .status_says_yes = status_says_yes,
         .coordinator_is_ready = std::ranges::any_of(host_.coordinators(), is_ready)});
  };
  auto client_pool = std::make_unique<ClientPool>(
      ports,
      host_.options,
      host_.notebook,
      host_.stacks,
      ClientPool::Host{.self = machine(),
                       .life = boot,
                       .members = host_.members,
                       .probed = probed,
                       .forgotten = [this] { return judge_set_.facts().chosen().forgotten(); }});
  client_pool_ = client_pool.get();
  if (faults_have_ended()) client_pool->close();
  return client_pool;
}

std::unique_ptr<SimServer> ClusterClients::make_server(SimServerPorts& ports,
                                                       Node& node,
                                                       std::uint64_t boot) {
  const NodeId id = node.options().self;
  // A program that appends inside a member goes by its own clock, which the manual requires to be
  // right.
  node.log().take_time_from(
      [this] { return static_cast<std::uint64_t>(kWallAtZeroMs + world_.now().ns() / kNsPerMs); });
  const auto free_bytes = [this, id] {
    return world_.disk(id).files().free_bytes().value_or(std::numeric_limits<std::int64_t>::max());
  };
  // Members have the name server of the clients, until the faults end.
  const auto finds_name_of = [this](NodeId other) {
    return faults_have_ended() || !world_.up(machine()) || client_pool_->finds_name_of(other);
  };
  const auto asked = [this](const protocol_client::Request& request) {
    if (judge_set_.times() != nullptr) tell_of_request(*judge_set_.times(), request);
  };
  const auto answered = [this, id](const protocol_client::Response& response) {
    if (judge_set_.times() == nullptr) return;
    const sim::FaultTable& injected = world_.counters().injected;
    if (std::ranges::any_of(injected, [](auto count) { return count != 0; })) excuse_late_times();
    tell_of_answer(*judge_set_.times(), id, response, world_.now());
  };
  return std::make_unique<SimServer>(
      ports,
      node,
      host_.options.clients,
      SimServer::Host{.life = boot,
                      .files = world_.disk(id).files(),
                      .free_bytes = free_bytes,
                      .clients = machine(),
                      .finds_name_of = finds_name_of,
                      .end_process = [this, id] { world_.end_process(id); },
                      .wall_ms = [this, id] { return wall_ms(id); },
                      .asked = asked,
                      .answered = answered});
}

void ClusterClients::perform(const Operation& operation) {
  const bool at_member =
      operation.kind == OperationKind::kStop || operation.kind == OperationKind::kBlockLog;
  if (operation.kind == OperationKind::kStop || operation.kind == OperationKind::kBlockName)
    excuse_late_times();
  const NodeId id = at_member ? operation.node : machine();
  if (!world_.up(id) || world_.paused(id)) return;
  world_.step(id, [&] {
    if (!at_member) return client_pool_->perform(operation);
    SimServer& server = *host_.server(id);
    operation.kind == OperationKind::kStop
        ? server.stop()
        : server.block_log(Duration::milliseconds(operation.arg));
    server.end_step();
  });
}

}  // namespace holdfast::scenarios

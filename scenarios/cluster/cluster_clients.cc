#include "scenarios/cluster/cluster_clients.h"

#include <algorithm>
#include <concepts>
#include <limits>
#include <utility>
#include <variant>

#include "protocol/client/codec.h"
#include "protocol/client/health.h"
#include "protocol/client/request_traits.h"
#include "protocol/client/survey.h"
#include "protocol/server/follow_members.h"

#include "scenarios/cluster/bad_requests.h"
#include "scenarios/cluster/client_pool.h"
#include "scenarios/cluster/link_watch.h"
#include "scenarios/cluster/sim_server.h"

namespace holdfast::scenarios {
namespace {

// watch() checks which faults affect members and clients at intervals of ClientSettings::bound (the
// time that the cluster may take to settle after a fault) divided by this number.
constexpr std::int64_t kLookParts = 60;
constexpr std::int64_t kNsPerMs = 1'000'000;

// Tells the judge `times` of a request that may remove entries.  The invalid requests of
// bad_requests.cc are left out, because they must not excuse a removal.
void tell_of_request(properties::Times& times,
                     const RestoreGaps& gaps,
                     const protocol_client::Request& request) {
  const auto* const truncation = std::get_if<protocol_client::TruncateRequest>(&request.body);
  if (truncation != nullptr && truncation->to != Position::max() &&
      !gaps.around_start(truncation->to))
    times.asked_to_truncate(gaps.slot_of(truncation->to));
  const auto* const retention = std::get_if<protocol_client::RetentionRequest>(&request.body);
  using Purpose = protocol_client::RetentionRequest::Purpose;
  if (retention != nullptr && retention->purpose == Purpose::kSet && retention->age_ms >= 1000u &&
      retention->age_ms <= protocol_client::kRetentionAgeMaxMs)
    times.asked_for_age(static_cast<std::int64_t>(*retention->age_ms) * kNsPerMs);
}

std::int64_t simulated_ns(std::uint64_t wall_ms) {
  return (static_cast<std::int64_t>(wall_ms) - kWallAtZeroMs) * kNsPerMs;
}

void tell_of_answer(properties::Times& times,
                    const RestoreGaps& gaps,
                    NodeId member,
                    const protocol_client::Response& response,
                    Instant now) {
  const auto* const page = std::get_if<protocol_client::Entries>(&response.body);
  if (page == nullptr) return;
  for (const protocol_client::ReadEntry& entry : page->entries) {
    if (entry.time_ms == 0) continue;
    times.read(member,
               {gaps.slot_of(entry.position),
                entry.key,
                simulated_ns(entry.time_ms),
                entry.is_time_unsure},
               now.ns());
  }
}

// Returns true if decoding the encoded response gives the same response.  Most fields are only
// shown to people, so no other judge would notice if the encoding lost them.
bool survives_encoding(protocol_client::Response response) {
  const auto round = [](Duration& time) { time = Duration::milliseconds(time.ns() / kNsPerMs); };
  if (auto* const branch = std::get_if<protocol_client::Branch>(&response.body)) round(branch->age);
  if (auto* const status = std::get_if<protocol_client::MemberStatus>(&response.body)) {
    round(status->uptime);
    round(status->age.value());
    if (status->scrub_age) round(*status->scrub_age);
    round(status->disk.value().silent);
    for (protocol_client::LinkStatus& link : status->links) {
      link.round_trip = Duration::microseconds(link.round_trip.ns() / 1000);
      round(link.backlog_age);
    }
  }
  const auto survives = [&]<typename Body>(const Body& body) {
    // Pages of entries have no operator==, and other judges check them.
    if constexpr (std::equality_comparable<Body>) {
      const auto read = protocol_client::decode_response(encode(response));
      return read && std::holds_alternative<Body>(read->body) && std::get<Body>(read->body) == body;
    }
    return true;
  };
  return std::visit(survives, response.body);
}

// Judges a refusal at the machine, because its client may never get the answer.  A read must also
// be allowed when it is answered.
SimServer::Host::Answered refusal_check(properties::JudgeSet& judges,
                                        const Node& node,
                                        const protocol_client::Request& request) {
  using enum protocol_client::ErrorKind;
  const bool was_forbidden = is_forbidden(node.members().list(), request);
  const bool reads = traits_of(request).effect == protocol_client::RequestTraits::Effect::kNone;
  return [=, &judges, &node, before = node.listener().upstreams()](
             const protocol_client::Response& response) {
    const auto* const failed = std::get_if<protocol_client::Failed>(&response.body);
    const auto* const reset = std::get_if<protocol_client::ResetUpstreamsRequest>(&request.body);
    const NodeId id = node.options().self;
    if (failed != nullptr
            ? was_forbidden && failed->kind != kNotAllowed && failed->kind != kNotReady
            : was_forbidden || (reads && is_forbidden(node.members().list(), request)))
      judges.object(properties::kAccess, id, "this machine serves " + request.peer->name);
    if (failed != nullptr && reset != nullptr && reset->upstreams != before &&
        reset->upstreams == node.listener().upstreams())
      judges.object(properties::kSettings, id, "this machine uses upstreams that it has refused");
  };
}

}  // namespace

ClusterClients::ClusterClients(Host host)
    : host_(std::move(host)),
      world_(host_.world),
      judge_set_(host_.judge_set) {
  if (judge_set_.truthful() != nullptr && !host_.has_service) {
    conditions_.emplace(
        host_.options.clients.bound,
        Conditions::Host{.world = world_,
                         .faults = host_.faults,
                         .truthful = *judge_set_.truthful(),
                         .members = host_.members,
                         .node = host_.node,
                         .age_limit = host_.options.election_timeout * 5 +
                                      feed_hold(host_.options) * (host_.options.newcomers + 1)});
  }
  if (host_.options.judges_links != 0)
    link_watch_ =
        std::make_unique<LinkWatch>(LinkWatch::Host{world_, host_.options, judge_set_, host_.node});
  if (judge_set_.times() != nullptr) judge_set_.times()->watch();
  if (host_.restored != nullptr && judge_set_.settings() != nullptr) {
    MemberList list{.retention = promised_retention(host_.restored->range)};
    for_each_node(host_.membership.founders(),
                  [&](NodeId id) { list.members.push_back({.id = id}); });
    if (judge_set_.times() != nullptr && list.retention.age_ms != 0)
      judge_set_.times()->asked_for_age(static_cast<std::int64_t>(list.retention.age_ms) *
                                        kNsPerMs);
    judge_set_.settings()->restored(with_addresses(std::move(list)));
  }
  // The roles in the members' configuration files can enter the log at any time.  So the judge
  // `settings` sees a command that sets these roles and never ends.
  if (judge_set_.settings() != nullptr) {
    judge_set_.settings()->began(
        std::numeric_limits<std::uint64_t>::max(),
        {properties::SettingsJudge::roles(roles_of_certificates(false).table())});
  }
  check_clocks_of(host_.membership.founders());
  // Members read each other's wall clocks to give entries their times.  A machine whose clock jumps
  // drops all those readings, so the jump is recorded as a fault.
  const ClientSettings& settings = host_.options.clients;
  for_each_node(sim::NodeSet::first(static_cast<int>(settings.wrong_clocks)), [&](NodeId id) {
    world_.at(Instant() + settings.clocks_wrong_from, [this, id] {
      host_.faults.add(id, world_.now());
      if (conditions_) conditions_->disturb();
    });
  });
  world_.at(Instant(), [this] { watch(); });
}

ClusterClients::~ClusterClients() = default;

void ClusterClients::on_life(const sim::LifeNote& note) {
  if (conditions_) conditions_->disturb();
  if (link_watch_) link_watch_->on_life(note);
}

void ClusterClients::on_fault(const sim::FaultNote& note) {
  if (conditions_ && note.moment <= sim::FaultMoment::kEnded) conditions_->disturb();
  if (link_watch_) link_watch_->on_fault(note);
}

void ClusterClients::on_heal(sim::NodeSet healed) const {
  for_each_node(healed & sim::NodeSet::first(host_.members), [&](NodeId id) {
    world_.at(world_.now(), id, [this, id] { host_.server(id)->switch_copy_off(); });
  });
}

void ClusterClients::on_event(const Node& node, const sim::TraceEvent& event) {
  properties::Times* const times = judge_set_.times();
  if (event.kind == EventKind::kProposed && times != nullptr && may_lack_right_clocks(node))
    times->allow_doubt(Position{*event.words.begin()});
  if (event.kind == EventKind::kLearned && times != nullptr && node.coordinating()) {
    const Position to{event.words.begin()[3]};
    const MemberListPtr& list = node.members().list();
    if (event.words.begin()[1] == event_flags(Value::truncate(to), true) && list &&
        list->retention.bytes == 0) {
      const auto age_ns = static_cast<std::int64_t>(list->retention.age_ms) * kNsPerMs;
      times->truncates(event.node, to, age_ns, event.at.ns());
    }
  }
  if (event.kind == EventKind::kRestored || event.kind == EventKind::kLearned ||
      event.kind == EventKind::kMembersChanged)
    read_if_roles_are_old(node);
  if (event.kind != EventKind::kMembersChanged) return;
  const MemberList list = with_addresses(node.members().describe());
  if (list.version > version_) {
    version_ = list.version;
    if (list.access.roles != access_.roles || list.access.revoked != access_.revoked)
      role_changes_.on_change(judge_set_.facts().chosen().frontier(), list.version);
    access_ = list.access;
    if (std::exchange(listed_, list.members) != list.members) listed_at_ = event.at;
  }
  // Founders that began in different formats have different first lists, of which none is chosen.
  const bool is_disputed = list.version == 1 &&
                           host_.options.first_format_of(NodeId{1}) == kNewestFormat &&
                           host_.options.first_format != kNewestFormat;
  if (judge_set_.settings() != nullptr && !is_disputed)
    judge_set_.settings()->adopted(event.node, list);
  check_clocks_of(host_.membership.lists_in_use().front().members);
}

// Fills in the configured addresses where `list` has none.  The first member list, which a restore,
// `holdfast init` or the migration writes, has no addresses.
MemberList ClusterClients::with_addresses(MemberList list) const {
  for (ListedMember& member : list.members) {
    if (!member.address.empty()) continue;
    member.address = member_address_of(member.id).text();
    member.client_address = client_address_of(member.id).text();
  }
  return list;
}

// Switches off the check of entries' timestamps if half of `members` or more have wrong clocks.
// The timestamps are guaranteed only while a majority of the clocks is correct.
void ClusterClients::check_clocks_of(sim::NodeSet members) {
  const auto wrong = sim::NodeSet::first(static_cast<int>(host_.options.clients.wrong_clocks));
  if (judge_set_.times() != nullptr && 2 * (members & wrong).size() >= members.size())
    judge_set_.times()->stop_watching();
}

// Restarts all machines after their addresses have changed.  This is recorded as a fault that never
// ends, because the addresses in the member list are now wrong.
void ClusterClients::restart_all() {
  host_.faults.add(NodeId{}, Instant::never());
  // If the member list has no addresses, those in the configuration files apply, and any later
  // change of the list can store them.  So the judge `settings` sees a command that sets the
  // new addresses and never ends.
  bool do_files_decide = true;
  properties::SettingsJudge::Values in_files;
  for_each_node(sim::NodeSet::first(host_.members), [&](NodeId id) {
    const Node* const node = host_.node(id);
    if (node != nullptr && !protocol_server::listed_members(*node).empty()) do_files_decide = false;
    in_files.insert(properties::SettingsJudge::member(
        id, addresses_.member_address(id).text(), addresses_.client_address(id).text()));
  });
  if (do_files_decide && judge_set_.settings() != nullptr)
    judge_set_.settings()->began(host_.notebook.ids().next(), std::move(in_files));
  // A paused member stops when it resumes.  Otherwise it would keep its old file for good.
  for_each_node(sim::NodeSet::first(host_.members), [&](NodeId id) {
    world_.at(world_.now(), id, [this, id] {
      host_.server(id)->stop();
      host_.server(id)->end_step();
    });
  });
}

bool ClusterClients::faults_have_ended() const {
  return world_.now() >= Instant() + world_.options().length;
}

bool ClusterClients::is_mute(NodeId id) const {
  return !faults_have_ended() && mute_until_.contains(id) && world_.now() < mute_until_.at(id);
}

sim::Streams::Tuning ClusterClients::tuning() const {
  // On a distant link, the answer to a keepalive would come too late for the default timeouts, and
  // a sound connection would end.  So the timeouts are then tuned to the network.
  constexpr Duration kNearRoundTripMax = Duration::milliseconds(100);
  const sim::NetworkOptions& network = world_.options().network;
  const bool is_near = sim::round_trip_of(network) < kNearRoundTripMax;
  if (host_.options.clients.is_production == 0 && is_near) return {};
  return sim::Streams::tuned_to(network);
}

std::uint64_t ClusterClients::wall_ms(NodeId id) const {
  const ClientSettings& settings = host_.options.clients;
  Duration shown = world_.now() - Instant();
  if (id.value <= settings.wrong_clocks && shown >= settings.clocks_wrong_from)
    shown = shown + settings.clock_error * (settings.clocks_ahead != 0 ? 1 : -1);
  return static_cast<std::uint64_t>((kWallAtZeroMs * kNsPerMs + shown.ns()) / kNsPerMs);
}

// Returns true if an injected fault may have kept `coordinator` from reading a quorum of correct
// clocks.
bool ClusterClients::may_lack_right_clocks(const Node& coordinator) const {
  const ClientSettings& settings = host_.options.clients;
  const auto is_hidden = [&](NodeId id) {
    return host_.faults.had_fault_or_crash(id, world_.now(), settings.bound);
  };
  const Configuration& members = coordinator.members().now();
  // An entry may have got its time under the previous member list, and a lost frame can delay the
  // first reading of a new member's clock.
  bool has_fault = world_.options().network.loss_ppm != 0;
  for_each_node(host_.membership.ever_listed(), [&](NodeId id) { has_fault |= is_hidden(id); });
  const bool may_be_delayed = has_fault && world_.now() < listed_at_ + settings.bound;
  const auto right = std::ranges::count_if(members.members, [&](NodeId id) {
    return id.value > settings.wrong_clocks && !is_hidden(id);
  });
  return may_be_delayed || is_hidden(coordinator.options().self) ||
         !members.quorum().reached(static_cast<std::size_t>(right));
}

// A member may connect to another member only at an address from its list or from the operator.  At
// any other address it could reach a running copy of that member.
void ClusterClients::check_links(const Node& node) {
  const NodeId self = node.options().self;
  if (!node.is_ready() || !node.members().list()) return;
  for (const ListedMember& other : node.members().list()->members) {
    const auto used = host_.server(self)->reached_at(other.id);
    if (!used || other.address.empty() || used->text() == other.address ||
        told_addresses_.contains({other.id, used->text()}))
      continue;
    judge_set_.object(properties::kSettings,
                      self,
                      "this member calls member " + std::to_string(int{other.id.value}) + " at " +
                          used->text() + ", which neither its list nor an operator has named");
  }
}

// True if damage has destroyed a member's entry that no other member has.  In addition, all members
// must be linked voters, none may coordinate, and no fault may have begun or ended for long.
bool ClusterClients::is_entry_lost_everywhere() const {
  if (host_.options.repairs == 0 || !conditions_ || !conditions_->overdue() ||
      !host_.coordinators().empty())
    return false;
  std::vector<const LogImage*> images;
  const sim::NodeSet members = host_.membership.lists_in_use().front().members;
  for_each_node(members, [&](NodeId id) {
    const Node* const node = host_.node(id);
    if (node != nullptr && node->is_ready() && node->image().metadata().status == Status::kVoting)
      images.push_back(&node->image());
  });
  const auto has_lost_last_copy = [&](const LogImage* image) {
    return std::ranges::any_of(image->lost().list(), [&](const Interval& lost) {
      return std::ranges::all_of(images,
                                 [&](const auto* each) { return each->missing(lost.last); });
    });
  };
  bool are_linked = true;
  for_each_node(members, [&](NodeId one) {
    for_each_node(members - sim::NodeSet::of(one),
                  [&](NodeId other) { are_linked &= world_.linked(one, other); });
  });
  return are_linked && std::cmp_equal(images.size(), members.size()) &&
         std::ranges::any_of(images, has_lost_last_copy);
}

// When every copy of an entry is lost, only `holdfast rescue` helps.  Checks that `holdfast status`
// recommends it, unless a member does not answer or has trouble with its disk.
void ClusterClients::ask_about_lost_entries() {
  has_asked_about_loss_ = true;
  start([this](ClientCalls& calls) {
    SimClient client = calls.connect(NodeId{1}, Certificate::kReader);
    const protocol_client::Survey found = survey(client, calls.timeout());
    const auto has_other_trouble = [](const protocol_client::Survey::Row& row) {
      return !row.status || (row.status->disk && !trouble_of(*row.status->disk).empty());
    };
    if (!is_entry_lost_everywhere() || std::ranges::any_of(found.rows, has_other_trouble)) return;
    const auto& [level, answer, next_step] = found.health_summary;
    if (next_step.find("Rescue") != std::string::npos) return;
    calls.object(properties::kReports,
                 "damage has destroyed every copy of an entry, but `holdfast status` says: " +
                     answer + " " + next_step);
  });
}

// Checks at short intervals which faults affect members and clients, and at which addresses members
// connect to each other.  Closes the clients when the faults have ended.
void ClusterClients::watch() {
  if (faults_have_ended()) {
    conditions_.reset();
    addresses_.undo_renumbering();
    if (world_.up(machine())) client_pool_->close();
    return;
  }
  if (conditions_) {
    conditions_->look(host_.notebook.last_acknowledged());
    for_each_node(sim::NodeSet::first(host_.members), [&](NodeId id) {
      if (const Node* const node = host_.node(id)) check_links(*node);
    });
    if (!has_asked_about_loss_ && is_entry_lost_everywhere()) ask_about_lost_entries();
  }
  world_.at(std::min(world_.now() + host_.options.clients.bound / kLookParts,
                     Instant() + world_.options().length),
            [this] { watch(); });
}

std::unique_ptr<Process> ClusterClients::boot(const Ports& ports, std::uint64_t boot) {
  const auto probed = [this](bool acknowledged, bool status_says_yes) {
    if (!conditions_) return;
    // If an append was acknowledged, a member counts as ready even if it reports a hanging disk.  A
    // coordinator with such a disk is right to say that it is not ready, but appends still succeed
    // if the other members form a quorum and none of them has the disk space to take over.
    const auto is_ready = [&](NodeId id) {
      if (world_.paused(id)) return false;
      const SimServer& server = *host_.server(id);
      return acknowledged ? server.is_ready_but_for_silent_disk() : server.is_ready();
    };
    judge_set_.truthful()->look(
        world_.now().ns(),
        {.acknowledged = acknowledged,
         .status_says_yes = status_says_yes,
         .coordinator_is_ready = std::ranges::any_of(host_.coordinators(), is_ready)});
  };
  auto client_pool = std::make_unique<ClientPool>(
      ports,
      host_.stacks,
      ClientCalls::Host{
          .self = machine(),
          .machines = host_.members,
          .options = host_.options,
          .notebook = host_.notebook,
          .judges = judge_set_,
          .listed = [this] { return host_.membership.lists_in_use().front().members; },
          .start_rpc = std::bind_front(&ClusterClients::start_rpc, this),
          .restart_all = [this] { restart_all(); }},
      ClientPool::Host{
          .life = boot,
          .addresses = addresses_,
          .probed = probed,
          .overdue = [this] { return conditions_ ? conditions_->overdue() : std::nullopt; },
          .reachable_for = [this] { return conditions_ ? host_.reachable_for() : Duration(); },
          .has_service = host_.has_service,
          .tuning = tuning()});
  client_pool_ = client_pool.get();
  if (faults_have_ended()) client_pool->close();
  return client_pool;
}

bool ClusterClients::start_rpc(NodeId at, std::shared_ptr<RpcExchange> exchange) {
  if (!world_.up(at) || !world_.linked(at, machine())) return false;
  const Instant arrival = world_.now() + exchange->delay;
  world_.at(arrival, at, [this, at, exchange = std::move(exchange)] {
    host_.server(at)->accept_rpc(exchange);
    host_.server(at)->end_step();
  });
  return true;
}

MemberFile ClusterClients::file_of(NodeId id) const {
  return files_.contains(id) ? files_.at(id) : MemberFile::kUsual;
}

std::size_t ClusterClients::entry_bytes_max_of(NodeId id) const {
  const bool is_raised = file_of(id) == MemberFile::kWithLargeEntries;
  return std::max(host_.options.entry_bytes_max,
                  is_raised ? std::size_t{kLargeEntryKibibytes} << 10 : 0);
}

std::unique_ptr<SimServer> ClusterClients::make_server(SimServerPorts& ports,
                                                       Node& node,
                                                       std::uint64_t boot,
                                                       std::function<bool()> has_found_damage) {
  const NodeId id = node.options().self;
  // Appends from inside the member's process get the true simulated time, even if the machine's
  // clock is wrong.  The manual requires a correct clock of a program that appends in that way.
  node.log().take_time_from(
      [this] { return static_cast<std::uint64_t>(kWallAtZeroMs + world_.now().ns() / kNsPerMs); });
  const auto free_bytes = [this, id] {
    return world_.disk(id).files().free_bytes().value_or(std::numeric_limits<std::int64_t>::max());
  };
  // Until the faults end, a member can resolve another member's host name only if the clients can.
  const auto finds_name_of = [this](NodeId other) {
    return faults_have_ended() || !world_.up(machine()) || client_pool_->finds_name_of(other);
  };
  // The server is configured with the members that have joined since the start, as if an operator
  // kept the configuration files up to date.
  std::vector<NodeId> later_members;
  for_each_node(host_.membership.lists_in_use().front().members - host_.membership.founders(),
                [&](NodeId member) { later_members.push_back(member); });
  std::function<void(const Frame&)> delivered;
  if (link_watch_) {
    ports.tell_sent(std::bind_front(&LinkWatch::on_sent, &*link_watch_, id));
    delivered = std::bind_front(&LinkWatch::on_delivered, &*link_watch_, id);
  }
  lacks_service_.erase(id);
  lacks_service_.insert(to_lack_service_.extract(id));
  std::optional<protocol_client::Roles> roles;
  if (file_of(id) != MemberFile::kWithoutRoles) roles = roles_of_certificates(false);
  lacks_roles_.erase(id);
  if (!roles) lacks_roles_.insert(id);
  const auto asked = [this, &node](const protocol_client::Request& request) {
    return [check = refusal_check(judge_set_, node, request),
            observed = observe(node, request)](const protocol_client::Response& response) {
      check(response);
      observed(response);
    };
  };
  using protocol_link::Program;
  const bool runs_service = host_.options.clients.has_class != 0 && !lacks_service(id);
  return std::make_unique<SimServer>(
      ports,
      node,
      host_.options.clients,
      SimServer::Host{.life = boot,
                      .files = world_.disk(id).files(),
                      .free_bytes = free_bytes,
                      .later_members = std::move(later_members),
                      .roles = std::move(roles),
                      .addresses = addresses_,
                      .finds_name_of = finds_name_of,
                      .end_process = [this, id] { world_.end_process(id); },
                      .wall_ms = [this, id] { return wall_ms(id); },
                      .asked = asked,
                      .tuning = tuning(),
                      .delivered = std::move(delivered),
                      .is_mute = [this, id] { return is_mute(id); },
                      .program = runs_service ? Program::kService : Program::kPlain,
                      .stored_bytes_max = stored_bytes_max_,
                      .has_found_damage = std::move(has_found_damage)});
}

SimServer::Host::Answered ClusterClients::observe(const Node& node,
                                                  const protocol_client::Request& request) {
  properties::Times* const times = judge_set_.times();
  if (times == nullptr) return [](const protocol_client::Response&) {};
  if (!is_forbidden(node.members().list(), request))
    tell_of_request(*times, host_.notebook.gaps(), request);
  if (const auto* const find = std::get_if<protocol_client::FindRequest>(&request.body)) {
    const Position end = node.image().first_missing(Position{});
    return
        [this, times, &node, end, since_ns = simulated_ns(find->since_ms)](const auto& response) {
          check_encoding(node.options().self, response);
          const auto* const found = std::get_if<protocol_client::Found>(&response.body);
          if (found == nullptr) return;
          times->found(node.options().self,
                       {since_ns,
                        node.image().begin().position,
                        end,
                        node.members().gaps().slot_of(found->position)});
        };
  }
  if (const auto* const change =
          std::get_if<protocol_client::ChangeMembersRequest>(&request.body)) {
    if (change->purpose == protocol_client::ChangeMembersRequest::Purpose::kCallMoved)
      told_addresses_.emplace(change->moved->id, change->moved->address);
    return [this, &node, change = *change](const protocol_client::Response& response) {
      check_encoding(node.options().self, response);
      if (!std::holds_alternative<protocol_client::Failed>(response.body)) check_move(node, change);
    };
  }
  // The answers to reads and status requests must say so if the machine's log is stale.
  const bool tells = std::holds_alternative<protocol_client::ReadRequest>(request.body) ||
                     std::holds_alternative<protocol_client::StatusRequest>(request.body);
  const bool is_of_client = request.peer != nullptr && !request.peer->is_member;
  return [this, times, &node, tells, is_of_client](const protocol_client::Response& response) {
    const NodeId id = node.options().self;
    check_encoding(id, response);
    if (tells) check_freshness(node, response);
    check_roles_known(node, response);
    if (is_of_client) check_has_roles(id, response);
    tell_of_answer(*times, host_.notebook.gaps(), id, response, world_.now());
    compare_with_backup(id, response);
  };
}

void ClusterClients::check_move(const Node& node,
                                const protocol_client::ChangeMembersRequest& done) {
  using Purpose = protocol_client::ChangeMembersRequest::Purpose;
  if (!done.moved || addresses_.old_machines_are_off()) return;
  const NodeId self = node.options().self;
  if (done.purpose == Purpose::kMarkMoved) move_order_.on_recorded(self, done.moved->id);
  if (done.purpose == Purpose::kCallMoved)
    move_order_.check_call(judge_set_, self, done.moved->id, node.members().now().members);
}

void ClusterClients::check_encoding(NodeId member, const protocol_client::Response& response) {
  if (!survives_encoding(response))
    judge_set_.object(properties::kReports,
                      member,
                      "a client would decode another response than this member has made");
}

// A machine can learn entries from after a change of the clients' roles before it knows of that
// change, and must not give them out then.  That state mostly ends within a round trip, so a random
// read would hardly ever meet it.  This function therefore sends a read at once.
void ClusterClients::read_if_roles_are_old(const Node& node) {
  if (!role_changes_.is_behind(node.members().version())) return;
  const NodeId id = node.options().self;
  world_.at(world_.now(), id, [this, id] {
    const Node* const now = host_.node(id);
    if (now == nullptr || !now->is_ready()) return;
    const std::vector<Interval> learned = now->image().learned_intervals();
    const auto forbidden = role_changes_.first_forbidden(now->members().version());
    if (learned.empty() || !forbidden || learned.back().last < *forbidden) return;
    const protocol_client::ReadRequest read{.from = std::max(learned.back().first, *forbidden),
                                            .to = learned.back().last};
    host_.server(id)->server().handle(
        {.body = read,
         .peer = std::make_shared<const protocol_link::Peer>(peer_of(Certificate::kReader))},
        [](const protocol_client::Response&) {});
    host_.server(id)->end_step();
  });
}

void ClusterClients::check_roles_known(const Node& node,
                                       const protocol_client::Response& response) {
  const auto* const page = std::get_if<protocol_client::Entries>(&response.body);
  if (page == nullptr || page->entries.empty()) return;
  role_changes_.check_entry(
      judge_set_, node.options().self, node.members().version(), page->entries.back().position);
}

void ClusterClients::check_has_roles(NodeId member, const protocol_client::Response& response) {
  const bool is_served = std::holds_alternative<protocol_client::Entries>(response.body) ||
                         std::holds_alternative<protocol_client::Written>(response.body);
  if (!is_served || !lacks_roles_.contains(member) || !access_.roles.empty() ||
      host_.restored != nullptr)
    return;
  judge_set_.object(properties::kAccess,
                    member,
                    "this machine serves a client, but neither its file nor the log has roles");
}

void ClusterClients::check_freshness(const Node& node, const protocol_client::Response& response) {
  const std::optional<Position> overdue = conditions_ ? conditions_->overdue() : std::nullopt;
  if (!overdue) return;
  const NodeId id = node.options().self;
  const auto* const status = std::get_if<protocol_client::MemberStatus>(&response.body);
  const auto* const failed = std::get_if<protocol_client::Failed>(&response.body);
  const bool has_waited =
      failed != nullptr && failed->kind == protocol_client::ErrorKind::kNotCaughtUp;
  // A read of a position that the member has passed over fails at once, so nobody waits there.
  const bool is_passed = host_.was_damaged(id) && node.image().is_passed(*overdue);
  const bool is_in_touch = status != nullptr && !status->out_of_touch && !is_passed;
  if ((has_waited || is_in_touch) && node.image().missing(*overdue)) {
    judge_set_.object(
        properties::kFresh,
        id,
        "this machine has long lacked the acknowledged position " + std::to_string(overdue->value) +
            (has_waited ? ", but lets a read wait" : ", but says that it is in touch"));
  }
  if (status == nullptr || !judge_set_.facts().replica(id).elected) return;
  std::vector<NodeId> cut_off;
  for (const NodeId other : node.members().now().members)
    if (other != id && !world_.linked(id, other)) cut_off.push_back(other);
  cut_off_reports_.check(judge_set_,
                         id,
                         {.at = world_.now(),
                          .election_timeout = host_.options.election_timeout,
                          .reported = status->unheard,
                          .cut_off = std::move(cut_off)});
}

// Compares the entries in a response with the backup from which the log was restored.  The other
// invariant checks accept any entries that were on the disks before the run.
void ClusterClients::compare_with_backup(NodeId member, const protocol_client::Response& response) {
  const auto* const page = std::get_if<protocol_client::Entries>(&response.body);
  if (page == nullptr || host_.restored == nullptr) return;
  for (const protocol_client::ReadEntry& entry : page->entries) {
    std::string difference = difference_from(*host_.restored, entry);
    if (!difference.empty()) judge_set_.object(properties::kBackups, member, std::move(difference));
  }
}

bool ClusterClients::are_all_running() const {
  bool all = world_.up(machine()) && !world_.paused(machine());
  for_each_node(sim::NodeSet::first(host_.members), [&](NodeId id) {
    all = all && host_.server(id) != nullptr && !host_.server(id)->is_stopping() &&
          host_.node(id) != nullptr && host_.node(id)->is_ready();
  });
  // A member that could not call the coordinator redirects its clients, until its last call has
  // ended and three election timeouts have passed.  So the cluster does not count as running until
  // that long after the last muted port (OperationKind::kMute) works again.
  const Duration memory = host_.options.clients.bound / 10 + host_.options.election_timeout * 3;
  for (const auto& [id, until] : mute_until_)
    all = all && world_.now() > std::min(until, Instant() + world_.options().length) + memory;
  return all;
}

void ClusterClients::run_last_commands(std::function<void(LastFailure)> done) {
  NodeId newcomer;
  for_each_node(sim::NodeSet::first(host_.members) - host_.membership.ever_listed(),
                [&](NodeId id) { newcomer = newcomer == NodeId{} ? id : newcomer; });
  // `newcomer` is the lowest id that was never in the member list.  Its machine answers as if it
  // had no id configured, so the coordinator must choose that id when it adds the machine.
  if (newcomer != NodeId{} && host_.server(newcomer) != nullptr) host_.server(newcomer)->hide_id();
  // A cut may have left connections half open, and a write that is forwarded on one would fail.  So
  // each server probes its connections first.
  for_each_node(sim::NodeSet::first(host_.members), [&](NodeId id) {
    world_.step(id, [&] { host_.server(id)->probe_connections(); });
  });
  world_.step(machine(), [&] { client_pool_->run_last_commands(newcomer, std::move(done)); });
}

std::size_t ClusterClients::last_steps_passed() const {
  return client_pool_->last_steps_passed();
}

void ClusterClients::start(const std::function<void(ClientCalls&)>& client) {
  if (!world_.up(machine()) || world_.paused(machine())) return;
  world_.step(machine(), [&] { client_pool_->start_client(client); });
}

void ClusterClients::perform(const Operation& operation) {
  const bool at_member =
      operation.kind == OperationKind::kStop || operation.kind == OperationKind::kBlockLog;
  if (operation.kind == OperationKind::kMute) {
    Instant& until = mute_until_[operation.node];
    until = std::max(until, world_.now() + Duration::milliseconds(operation.arg));
    return host_.faults.add(operation.node, until);
  }
  if (operation.kind == OperationKind::kBlockName)
    host_.faults.add(operation.node, world_.now() + Duration::milliseconds(operation.arg));
  if (operation.kind == OperationKind::kRenumber)
    host_.faults.add(operation.node, Instant::never());
  if (operation.kind == OperationKind::kConfigure) {
    files_[operation.node] = MemberFile{operation.arg};
    stored_bytes_max_ = std::max(stored_bytes_max_, entry_bytes_max_of(operation.node));
    return;
  }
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

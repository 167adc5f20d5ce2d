#include "scenarios/restores/restore_site.h"

#include <utility>

#include "sim/plan/keyed_random.h"

namespace holdfast::scenarios {
namespace {

constexpr std::uint8_t kSpareOffset = 4;
constexpr std::uint64_t kSiteWallMs = 1'800'000'000'000;

// A machine whose member is disabled.
class NoMember final : public Process {
 public:
  void start() override {}

  void on_frame(const Frame&) override {}

  void on_alarm() override {}
};

}  // namespace

// The network of one machine, whose process sends to names.
class RestoreSite::Names final : public Network {
 public:
  Names(const RestoreSite& site, NodeId machine, Network& world)
      : site_(site),
        machine_(machine),
        world_(world) {}

  void send(NodeId name, Frame frame) override {
    if (const NodeId to = site_.route(machine_, name); to != NodeId{})
      world_.send(to, std::move(frame));
  }

 private:
  const RestoreSite& site_;
  const NodeId machine_;
  Network& world_;
};

class RestoreSite::MemberProcess final : public Process {
 public:
  MemberProcess(RestoreSite& site, NodeId id, const Ports& ports, Files& files)
      : site_(site),
        machine_(site.machines_[sim::index_of(id)]),
        names_(site, id, ports.network),
        ports_(Ports{ports.clock, names_, ports.disk, ports.random, ports.tracer}),
        node_(site.options_of(machine_.name, machine_.cluster),
              ports_.for_node(),
              std::make_shared<storage::MemoryStore>(*machine_.directory),
              {.ready = [this] { server_.follow_members(); },
               .stopped = [this, id](const StoreError&) { site_.world_->end_process(id); },
               .elected = [this](std::uint64_t) { server_.on_term(); },
               .lost = [this](std::uint64_t, Failure) { server_.on_term(); },
               .members = [this] { server_.follow_members(); },
               .opened = [this] { server_.follow_members(); }},
              &site.stacks_),
        server_(ports_, node_, site.plan_.cluster.clients, host(id, files)) {
    server_.set_heritage(machine_.heritage);
    machine_.server = &server_;
    machine_.node = &node_;
  }

  ~MemberProcess() override {
    machine_.server = nullptr;
    machine_.node = nullptr;
  }

  void start() override {
    node_.start();
    server_.start();
  }

  void on_frame(const Frame& frame) override {
    maybe(server_.on_frame(frame));
    server_.end_step();
  }

  void on_alarm() override {
    server_.on_alarm();
    server_.end_step();
  }

  void on_disconnect(NodeId machine) override {
    if (site_.name_of(machine) != machine_.name) server_.on_disconnect(site_.name_of(machine));
    server_.end_step();
  }

 private:
  SimServer::Host host(NodeId id, Files& files) {
    const auto wall_ms = [this] {
      return kSiteWallMs + static_cast<std::uint64_t>(site_.world_->now().ns() / 1'000'000);
    };
    const auto asked = [](const protocol_client::Request&) -> SimServer::Host::Answered {
      return [](const protocol_client::Response&) {};
    };
    return {.life = site_.boots_,
            .files = files,
            .free_bytes = [] { return std::uint64_t{1} << 40; },
            .later_members = {},
            .roles = roles_of_certificates(false),
            .addresses = site_.addresses_,
            .finds_name_of = [](NodeId) { return true; },
            .end_process = [this, id] { site_.world_->end_process(id); },
            .wall_ms = wall_ms,
            .asked = asked};
  }

  RestoreSite& site_;
  Machine& machine_;
  Names names_;
  SimServerPorts ports_;
  Node node_;
  SimServer server_;
};

class RestoreSite::ClientProcess final : public Process {
 public:
  ClientProcess(RestoreSite& site, NodeId id, const Ports& ports)
      : site_(site),
        names_(site, id, ports.network),
        loop_(ports.clock),
        streams_(names_, loop_, id, site.boots_),
        scheduler_(loop_, &site.stacks_),
        machine_{scheduler_, streams_, ports.random, site.addresses_} {}

  ~ClientProcess() override {
    site_.has_lost_clients_ = true;
    scheduler_.shut_down();
  }

  void start() override {}

  void spawn(std::function<void(ClientMachine&)> body) {
    scheduler_.spawn([this, body = std::move(body)] { body(machine_); });
    end_step();
  }

  void on_frame(const Frame& frame) override {
    if (sim::Streams::carries(frame)) streams_.hear(frame);
    end_step();
  }

  void on_alarm() override {
    maybe(loop_.take_alarm());
    end_step();
  }

  void on_disconnect(NodeId machine) override {
    streams_.cut(site_.name_of(machine));
    end_step();
  }

 private:
  void end_step() {
    loop_.run();
    scheduler_.run();
  }

  RestoreSite& site_;
  Names names_;
  sim::StepLoop loop_;
  sim::Streams streams_;
  Scheduler scheduler_;
  ClientMachine machine_;
};

RestoreSite::RestoreSite(const RunPlan& plan, StackPool& stacks, sim::Observer* watcher)
    : plan_(plan),
      stacks_(stacks),
      watcher_(watcher) {
  for (unsigned i = 0; i < machines_.size(); ++i) {
    Machine& machine = machines_[i];
    machine.name = name_of(sim::node_at(i));
    machine.directory = &new_directory();
    if (i >= kFounders) continue;
    storage::MemoryStore store(*machine.directory);
    const WriteBatch initial = initial_batch(options_of(machine.name, kFirstCluster), {}, i + 1);
    const bool is_written = store.open().has_value() && store.write(initial).has_value();
    HOLDFAST_CHECK(is_written, machine.name);
  }
  sim::NodeFactory& factory = *this;
  sim::Observer& observer = *this;
  world_ = std::make_unique<sim::World>(plan.world, factory, observer);
  world_->boot_all();
}

RestoreSite::~RestoreSite() = default;

void RestoreSite::object(std::string text,
                         const properties::PropertyInfo& property,
                         properties::CheckSite where) {
  if (text.empty()) return;
  properties::Violation violation;
  violation.property = property.name;
  violation.failure = property.failure;
  violation.seq = events_;
  violation.time_ns = world_->now().ns();
  violation.text = std::move(text);
  violation.where = where;
  verdict_.add(std::move(violation));
}

void RestoreSite::spawn(NodeId machine, std::function<void(ClientMachine&)> body) {
  world_->at(world_->now(), machine, [this, machine, body = std::move(body)] {
    clients_[machine == kFarClients ? 1 : 0]->spawn(body);
  });
}

protocol_client::ClientOptions RestoreSite::client_options(std::uint64_t cluster) const {
  const Duration bound = plan_.cluster.clients.bound;
  protocol_client::ClientOptions options;
  options.cluster = cluster;
  options.log = plan_.cluster.log;
  options.connect_deadline = bound / 20;
  options.silence = bound / 8;
  options.pause = bound / 120;
  for (unsigned i = 0; i < kFounders; ++i)
    options.members.push_back({sim::node_at(i), client_address_of(sim::node_at(i))});
  return options;
}

NodeOptions RestoreSite::options_of(NodeId name, std::uint64_t cluster) const {
  NodeOptions options = member_options(plan_.cluster, kListener.value, name);
  options.cluster = cluster;
  options.address = member_address_of(name).text();
  options.client_address = client_address_of(name).text();
  options.contacts.clear();
  for (unsigned i = 0; i < kListener.value; ++i)
    options.contacts.push_back(member_address_of(sim::node_at(i)).text());
  return options;
}

void RestoreSite::restart(NodeId name, const std::function<void(Machine&)>& change) {
  const NodeId id = machine_of(name, View::kNew);
  const bool is_up = world_->up(id);
  sim::CrashChoice kill;
  kill.power.reset();
  if (is_up) world_->crash(id, kill);
  change(at(name));
  if (is_up) world_->boot(id);
}

std::unique_ptr<Process> RestoreSite::boot(NodeId id, const Ports& ports, Files& files) {
  ++boots_;
  if (id >= kNearClients) {
    auto process = std::make_unique<ClientProcess>(*this, id, ports);
    clients_[id == kFarClients ? 1 : 0] = process.get();
    return process;
  }
  if (!machines_[sim::index_of(id)].is_enabled) return std::make_unique<NoMember>();
  return std::make_unique<MemberProcess>(*this, id, ports, files);
}

void RestoreSite::check_state(NodeId id) {
  const std::size_t index = sim::index_of(id);
  if (index >= machines_.size() || machines_[index].node == nullptr) return;
  machines_[index].node->check_state();
  machines_[index].server->check_state();
}

void RestoreSite::power_failed(NodeId id) {
  if (id >= kNearClients) return;
  const std::uint64_t key = sim::KeyedRandom(plan_.world.seed).at("power").draw(boots_);
  machines_[sim::index_of(id)].directory->power_fail(key);
}

std::vector<NodeId> RestoreSite::with_role(sim::Role role) {
  std::vector<NodeId> ids;
  for (unsigned i = 0; i < machines_.size() && role == sim::Role::kCoordinator; ++i) {
    Node* const node = machines_[i].node;
    if (node != nullptr && node->is_ready() && node->coordinating()) ids.push_back(sim::node_at(i));
  }
  return ids;
}

void RestoreSite::on_event(const sim::TraceEvent& event) {
  events_ = event.sequence;
  if (watcher_ != nullptr) watcher_->on_event(event);
}

void RestoreSite::on_point(NodeId id, Point point) {
  ++points_[static_cast<std::size_t>(point)];
  if (watcher_ != nullptr) watcher_->on_point(id, point);
}

void RestoreSite::on_life(const sim::LifeNote& note) {
  if (watcher_ != nullptr) watcher_->on_life(note);
}

void RestoreSite::on_fault(const sim::FaultNote& note) {
  if (watcher_ != nullptr) watcher_->on_fault(note);
}

void RestoreSite::on_heal(Instant when, sim::NodeSet core) {
  if (watcher_ != nullptr) watcher_->on_heal(when, core);
}

NodeId RestoreSite::machine_of(NodeId name, View view) const {
  if (view == View::kOld || !moved_.contains(name)) return name;
  return NodeId{static_cast<std::uint8_t>(name.value + kSpareOffset)};
}

NodeId RestoreSite::name_of(NodeId machine) const {
  if (machine <= kListener || machine >= kNearClients) return machine;
  return NodeId{static_cast<std::uint8_t>(machine.value - kSpareOffset)};
}

NodeId RestoreSite::route(NodeId from, NodeId name) const {
  if (name > kFarClients) return {};
  if (from >= kNearClients) return machine_of(name, from == kFarClients ? far_view_ : View::kNew);
  const bool is_spare = from > kListener;
  if (is_spare && !moved_.contains(name_of(from))) return {};
  const bool is_new = is_spare || machines_[sim::index_of(from)].cluster != kFirstCluster;
  return machine_of(name, is_new ? View::kNew : View::kOld);
}

}  // namespace holdfast::scenarios

#include "tools/testing/protocols/seeds.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <memory>
#include <utility>

#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"
#include "sim/world.h"

namespace holdfast::testing::user {
namespace {

using scenarios::RunPlan;

constexpr std::uint64_t kEventsMax = 2'000'000;
// After this many events, a run asks whether it has been interrupted.
constexpr std::uint64_t kEventsPerLook = 20'000;

constexpr const char* kFolder = "/station";
constexpr const char* kFile = "/station/saved";
constexpr const char* kNewFile = "/station/saved.new";

// These return an errno, or 0.
int read_saved(Files& files, std::string& bytes) {
  if (!files.exists(kFolder)) {
    if (const int error = files.make_directory(kFolder)) return error;
  }
  // A process that was killed may have left names that are not durable yet.
  if (const int error = files.sync_directory("/")) return error;
  if (const int error = files.sync_directory(kFolder)) return error;
  std::unique_ptr<OpenFile> file;
  std::uint64_t size = 0;
  if (const int error = files.open(kFile, Opening::kRead, &file))
    return error == ENOENT ? 0 : error;
  if (const int error = files.size(kFile, &size)) return error;
  bytes.resize(size);
  std::size_t got = 0;
  return file->read(0, bytes.size(), bytes.data(), &got);
}

int write_saved(Files& files, const std::string& bytes) {
  std::unique_ptr<OpenFile> file;
  if (const int error = files.open(kNewFile, Opening::kEmpty, &file)) return error;
  if (const int error = file->write(0, bytes)) return error;
  if (const int error = file->sync()) return error;
  if (const int error = files.rename(kNewFile, kFile)) return error;
  return files.sync_directory(kFolder);
}

// One life of a node in the world.
class Life final : public Process, private DurableState {
 public:
  Life(const Variant& variant, NodeId id, const Ports& ports, Files& files, sim::World& world)
      : id_(id),
        ports_(ports),
        files_(files),
        world_(world),
        process_adapter_(variant, id, ports, *this) {}

  void start() override {
    ports_.disk.submit(
        Lane::kCommit,
        [this] { error_ = read_saved(files_, found_); },
        [this] { error_ == 0 ? process_adapter_.start(found_) : give_up(); });
  }

  void on_frame(const Frame& frame) override { process_adapter_.on_frame(frame); }

  void on_alarm() override { process_adapter_.on_alarm(); }

  void on_disconnect(NodeId other) override { process_adapter_.on_disconnect(other); }

  ProcessAdapter& process_adapter() { return process_adapter_; }

 private:
  bool write(const std::string& bytes) override {
    if (error_ == 0) error_ = write_saved(files_, bytes);
    return error_ == 0;
  }

  void give_up() override { world_.end_process(id_); }

  Files* files() override { return &files_; }

  const NodeId id_;
  const Ports& ports_;
  Files& files_;
  sim::World& world_;
  std::string found_;
  // After the first, nothing more is written.
  int error_ = 0;
  ProcessAdapter process_adapter_;
};

std::vector<int> nodes_of(const ProtocolRequest& request, int nodes) {
  std::vector<int> all = request.nodes;
  for (int id = 1; request.nodes.empty() && id <= nodes; ++id)
    all.push_back(id);
  return all;
}

class Run final : private sim::NodeFactory {
 public:
  Run(const Variant& variant,
      const RunPlan& plan,
      Telling telling,
      const scenarios::RunHooks& hooks)
      : variant_(variant),
        plan_(plan),
        hooks_(hooks),
        run_recorder_(variant.protocol, telling, hooks.watcher, hooks.events),
        world_(plan.world, *this, run_recorder_) {}

  RunSummary play() {
    const Protocol& protocol = variant_.protocol;
    world_.set_event_sink(&run_recorder_);
    world_.schedule(plan_.faults);
    for (const scenarios::Operation& operation : plan_.operations)
      request(Instant() + operation.at, operation.node, operation.call);
    const Instant healed = Instant() + plan_.world.length;
    world_.at(healed, [&] { world_.heal(sim::NodeSet::first(protocol.nodes)); });
    Instant at = healed + protocol.settle / 2;
    for (const ProtocolRequest& each : protocol.requests) {
      for (const int id : nodes_of(each, protocol.nodes)) {
        request(at, NodeId{static_cast<std::uint8_t>(id)}, each.name);
        at = at + protocol.settle / 200;
      }
    }
    bool over = false;
    world_.at(healed + protocol.settle, [&] {
      run_recorder_.hear(world_.now(), {NodeId{}, "ended", {}});
      over = true;
    });
    world_.boot_all();
    run_until([&] { return over || run_recorder_.breached(); });
    RunSummary account = run_recorder_.take();
    account.fingerprint = world_.fingerprint();
    account.simulated = world_.now() - Instant();
    account.counters = world_.counters();
    for (const auto& [name, count] : requests_)
      account.requests += static_cast<std::uint64_t>(count);
    account.undecided = !over && !account.violation;
    return account;
  }

 private:
  void run_until(const std::function<bool()>& done) {
    const std::uint64_t last = hooks_.until_event != 0 ? hooks_.until_event : kEventsMax;
    while (!done() && world_.events() < last && !(hooks_.interrupted && hooks_.interrupted()))
      world_.run_until(done, std::min(kEventsPerLook, last - world_.events()));
  }

  void request(Instant at, NodeId id, const std::string& name) {
    world_.at(at, id, [this, id, name] {
      ProcessAdapter& process_adapter = lives_.at(id)->process_adapter();
      if (process_adapter.started()) process_adapter.on_request(name, ++requests_[name]);
    });
  }

  std::unique_ptr<Process> boot(NodeId id, const Ports& ports, Files& files) override {
    auto life = std::make_unique<Life>(variant_, id, ports, files, world_);
    lives_[id] = life.get();
    return life;
  }

  void power_failed(NodeId) override {}

  void wiped(NodeId) override { ++wipes_; }

  std::vector<NodeId> with_role(sim::Role) override { return {}; }

  bool may_wipe(NodeId) override { return wipes_ < variant_.protocol.wipes; }

  const Variant& variant_;
  const RunPlan& plan_;
  const scenarios::RunHooks& hooks_;
  RunRecorder run_recorder_;
  // Of each node the last; valid while the node is up.
  std::map<NodeId, Life*> lives_;
  std::map<std::string, std::int64_t> requests_;
  int wipes_ = 0;
  // Last: its destruction ends the processes.
  sim::World world_;
};

std::vector<scenarios::Operation> draw_requests(const Protocol& protocol,
                                                const sim::WorldOptions& world) {
  const sim::KeyedRandom random = sim::KeyedRandom(world.seed).at("requests");
  std::vector<scenarios::Operation> operations;
  const std::int64_t count = sim::log_uniform(random.draw(), 10, 400);
  for (std::int64_t i = 0; i < count; ++i) {
    const sim::KeyedRandom key = random.at(static_cast<std::uint64_t>(i));
    const ProtocolRequest& request =
        protocol.requests[sim::below(key.draw(0), protocol.requests.size())];
    const std::vector<int> nodes = nodes_of(request, protocol.nodes);
    operations.push_back(
        {.at = sim::uniform(key.draw(1), Duration(), world.length),
         .node = {static_cast<std::uint8_t>(nodes[sim::below(key.draw(2), nodes.size())])},

         .kind = scenarios::OperationKind::kAsk,
         .call = request.name});
  }
  std::ranges::stable_sort(operations, {}, &scenarios::Operation::at);
  return operations;
}

}  // namespace

RunPlan draw_plan(const Protocol& protocol, std::uint64_t seed) {
  const auto without = [&](sim::FaultKind kind) {
    return std::ranges::count(protocol.without, kind) > 0;
  };
  RunPlan plan;
  plan.scenario = protocol.name;
  sim::WorldOptions& world = plan.world;
  world = sim::draw_world_options(seed, sim::Profile::kDefault, protocol.nodes);
  // Nothing is known of the protocol's quorums or roles.
  world.down_max = sim::WorldOptions().down_max;
  world.broken_disks_max = protocol.nodes;
  world.schedule.role_ppm = 0;
  if (protocol.wipes == 0) world.schedule.wipes_every = Duration();
  if (without(sim::FaultKind::kCorrupt)) world.network.corrupt_ppm = 0;
  if (without(sim::FaultKind::kDuplicate)) world.network.duplicate_ppm = 0;
  if (without(sim::FaultKind::kLoss)) world.network.loss_ppm = 0;
  draw_items(protocol, plan);
  return plan;
}

void draw_items(const Protocol& protocol, RunPlan& plan) {
  plan.faults = sim::draw_faults(plan.world);
  std::erase_if(plan.faults, [&](const sim::Fault& fault) {
    return std::ranges::count(protocol.without, fault.kind) > 0 ||
           std::holds_alternative<sim::Role>(fault.target);
  });
  plan.operations = draw_requests(protocol, plan.world);
}

RunSummary play(const Variant& variant,
                const RunPlan& plan,
                Telling telling,
                const scenarios::RunHooks& hooks) {
  return Run(variant, plan, telling, hooks).play();
}

}  // namespace holdfast::testing::user

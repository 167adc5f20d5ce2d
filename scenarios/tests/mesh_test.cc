// Tests the production connections between real nodes, in cases that runs with clients do not
// reach: the members change, an id is used again, machines without a vote learn the log, and one
// member has a clone.

#include "protocol/link/mesh.h"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/node.h"
#include "protocol/server/follow_members.h"

#include "sim/network/step_loop.h"
#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"
#include "sim/world.h"
#include "storage/memory_store.h"

#include "scenarios/catalog/client_scenarios.h"
#include "scenarios/cluster/member_dial.h"

namespace holdfast::scenarios {
namespace {

// Machines 1 to 3 are the founders.  The third is removed, and its id goes to the fourth.
constexpr NodeId kRemoved{3};
constexpr NodeId kNewcomer{4};
// This machine connects to the others with the id of member 1, as a copy of that member would.  It
// only makes connections, and does not run the replication protocol.
constexpr NodeId kClone{5};
constexpr Duration kTurn = Duration::milliseconds(100);

std::string address_of(NodeId machine) {
  return member_address_of(machine).text();
}

// The state of a machine that outlives its processes.
struct Site final : protocol_link::Journal {
  void say(protocol_link::Level, std::string_view event, const Fields& fields) override {
    if (event == "member_runs_twice") twice.insert(fields.front().value);
  }

  NodeOptions options;
  storage::MemoryImage image;
  Instant name_hangs_from;
  // The ids for which this machine has logged that two processes use them.
  std::set<std::string> twice;
  // These pointers are null while the machine is down.
  Node* node = nullptr;
  const protocol_link::Mesh* mesh = nullptr;
};

class Machine final : public Process {
 public:
  Machine(sim::World& world, std::array<Site, 5>& sites, NodeId id, const Ports& ports, int life)
      : site_(sites[sim::index_of(id)]),
        loop_(ports.clock),
        streams_(ports.network, loop_, id, life),
        mesh_({.loop = loop_,
               .random = ports.random,
               .journal = site_,
               .dial = member_dial(streams_,
                                   [&](NodeId to) {
                                     const Instant from = sites[sim::index_of(to)].name_hangs_from;
                                     return world.now() < from || world.now() > from + kTurn * 20;
                                   })},
              network_options(),
              network_callbacks()) {
    site_.mesh = &mesh_;
    if (id == kClone) return;
    const auto follow = [this] { protocol_server::follow_members(*node_, mesh_); };
    const auto invited = [this, &world, id](NodeId as) {
      site_.options.self = as;
      world.end_process(id);
    };
    site_.node = &node_.emplace(
        site_.options,
        Ports{loop_, mesh_, ports.disk, ports.random, ports.tracer, &mesh_.lines()},
        std::make_shared<storage::MemoryStore>(site_.image),
        Node::Callbacks{.ready = follow,
                        .stopped = [](const StoreError& error) { ADD_FAILURE() << error.text; },
                        .members = follow,
                        .invited = invited,
                        .opened = follow});
  }

  ~Machine() override {
    site_.node = nullptr;
    site_.mesh = nullptr;
  }

  void start() override {
    streams_.listen(protocol_link::Mesh::kHandshakeLimits,
                    std::bind_front(&protocol_link::Mesh::accept, &mesh_));
    mesh_.begin();
    if (node_) node_->start();
  }

  void on_frame(const Frame& frame) override {
    if (sim::Streams::carries(frame)) streams_.hear(frame);
    loop_.run();
  }

  void on_alarm() override {
    if (loop_.take_alarm()) node_->on_alarm();
    loop_.run();
  }

  void on_disconnect(NodeId machine) override { streams_.cut(machine); }

 private:
  protocol_link::NetworkOptions network_options() const {
    protocol_link::NetworkOptions options = mesh_options(site_.options);
    options.reconnect_max = kTurn * 2;
    options.call_deadline = options.hello_deadline = kTurn * 5;
    return options;
  }

  protocol_link::Mesh::Callbacks network_callbacks() {
    return {.deliver = [this](const Frame& frame) { node_ ? node_->on_frame(frame) : void(); },
            .disconnected = [this](NodeId id) { node_ ? node_->on_disconnect(id) : void(); },
            .lines = {.deliver = [this](ConnectionId line,
                                        const Frame& frame) { node_->on_line(line, frame); },
                      .ended = [this](ConnectionId line,
                                      const std::string& why) { node_->on_line_end(line, why); }}};
  }

  Site& site_;
  sim::StepLoop loop_;
  sim::Streams streams_;
  protocol_link::Mesh mesh_;
  std::optional<Node> node_;
};

class MeshStory final : private sim::NodeFactory, private sim::Observer {
 public:
  explicit MeshStory(std::uint64_t seed) : lists_name_founders_(seed % 2 == 0) {
    RunPlan plan = draw_clients(seed, sim::Profile::kDefault);
    plan.cluster.newcomers = 1;
    plan.cluster.preferred = 0;
    sim::WorldOptions& options = plan.world;
    options.nodes = 5;
    options.quorum = 3;
    options.schedule.cuts_every = options.schedule.crashes_every = options.length / 5;
    options.schedule.disks_every = options.schedule.wipes_every = Duration();
    options.schedule.copies_every = Duration();
    options.schedule.fault_length_max = options.length / 3;
    for (unsigned i = 0; i < sites_.size(); ++i) {
      prepare(sim::node_at(i), plan.cluster);
      const std::uint64_t draw = sim::KeyedRandom(seed).at("names").draw(i);
      sites_[i].name_hangs_from = Instant() + sim::uniform(draw, Duration(), options.length * 2);
    }
    sim::NodeFactory& cast = *this;
    sim::Observer& observer = *this;
    world_ = std::make_unique<sim::World>(options, cast, observer);
    world_->schedule(sim::draw_faults(options));
    world_->boot_all();
  }

  Site& site(NodeId machine) { return sites_[sim::index_of(machine)]; }

  // Runs the world for `time`.  Every kTurn, the coordinator takes the next step of the change of
  // members, and appends an entry.
  void run_for(Duration time) {
    for (const Instant end = world_->now() + time; world_->now() < end;) {
      for_each_node(sim::NodeSet::first(4), [&](NodeId id) {
        world_->at(world_->now(), id, [this, id] { work(*site(id).node); });
      });
      world_->run_until(world_->now() + kTurn);
    }
  }

  void suffer() {
    run_for(world_->options().length);
    world_->heal(sim::NodeSet::first(5));
    for (Site& site : sites_)
      site.name_hangs_from = Instant::never();
  }

  Position end_at(NodeId machine) { return site(machine).node->image().first_missing(Position{}); }

 private:
  void prepare(NodeId machine, const ClusterOptions& cluster) {
    NodeOptions& options = site(machine).options;
    options = member_options(cluster, 4, machine == kClone ? NodeId{1} : machine);
    options.address = address_of(machine);
    options.contacts = {address_of(NodeId{1}), address_of(NodeId{2})};
    if (machine == kNewcomer) options.self = NodeId{};
    if (machine >= kNewcomer) return;
    storage::MemoryStore store(site(machine).image);
    ASSERT_TRUE(store.open());
    ASSERT_TRUE(store.write(initial_batch(options, Position{})));
  }

  void work(Node& node) const {
    if (!node.is_ready() || !node.coordinating()) return;
    node.act([&] {
      node.scheduler().spawn([this, &node] {
        maybe(node.log().current_writer().append(std::make_shared<const std::string>("x")).ok());
        change(node);
      });
    });
  }

  void change(Node& node) const {
    const MemberList now = node.members().describe();
    const ListedMember* const third = now.find(kRemoved);
    if (!now.goal.empty() || (third != nullptr && third->address == address_of(kNewcomer))) return;
    std::vector<ListedMember> goal{now.members[0], now.members[1]};
    for (ListedMember& founder : goal)
      if (lists_name_founders_) founder.address = address_of(founder.id);
    if (third == nullptr) goal.push_back({.id = kRemoved, .address = address_of(kNewcomer)});
    maybe(node.change_members(goal, now.version, kTurn * 5).ok());
  }

  std::unique_ptr<Process> boot(NodeId id, const Ports& ports, Files&) override {
    return std::make_unique<Machine>(*world_, sites_, id, ports, ++lives_);
  }

  void power_failed(NodeId id) override { site(id).image.power_fail(lives_); }

  void wiped(NodeId) override {}

  std::vector<NodeId> with_role(sim::Role) override { return {}; }

  bool may_wipe(NodeId) override { return false; }

  void on_event(const sim::TraceEvent&) override {}

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote&) override {}

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override {}

  // If false, the member lists in the log have no addresses for the initial members, so these
  // addresses come from the configuration.
  const bool lists_name_founders_;
  std::array<Site, 5> sites_;
  int lives_ = 0;
  std::unique_ptr<sim::World> world_;
};

TEST(Mesh, FollowsTheMembersThroughFaultsAndKeepsACloneOut) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    MeshStory story(seed);
    story.suffer();
    story.run_for(Duration::seconds(10));
    ASSERT_EQ(story.site(kNewcomer).options.self, kRemoved) << "it has the id that the goal named";
    for (const NodeId member : {NodeId{1}, NodeId{2}, kNewcomer})
      EXPECT_EQ(story.site(member).mesh->connected(), 2u) << int{member.value};
    EXPECT_TRUE(story.site(kRemoved).mesh->links().empty()) << "it calls as no member";
    EXPECT_TRUE(story.site(NodeId{2}).twice.contains("1"));

    const Position before = story.end_at(NodeId{1});
    for (int turn = 0; turn < 20; ++turn) {
      story.run_for(kTurn);
      ASSERT_FALSE(story.site(kClone).mesh->links().at(NodeId{2}).up);
    }
    for (const NodeId machine : {NodeId{1}, NodeId{2}, kRemoved, kNewcomer})
      EXPECT_GT(story.end_at(machine).value, before.value + 5) << int{machine.value};
  }
}

}  // namespace
}  // namespace holdfast::scenarios

// Every fault of processes, clocks and disks must do what kFaultCatalogue says, and must be
// counted.

#include <optional>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/names_for_test.h"
#include "sim/toy_node_factory.h"
#include "sim/world.h"

namespace holdfast::sim {
namespace {

using testing::ElementsAre;

class WorldFaultTest : public testing::Test {
 protected:
  World& make(const WorldOptions& options, std::vector<Fault> faults) {
    world_.reset();
    world_.emplace(options, node_factory_, observer_);
    world_->schedule(faults);
    return *world_;
  }

  ToyNodeFactory node_factory_;
  ToyObserver observer_;
  std::optional<World> world_;
};

// Appends one byte to "/f" and syncs it.  Returns 0 or an errno value.
int write_synced(Files& files) {
  std::unique_ptr<OpenFile> file;
  std::uint64_t size = 0;
  int error = files.open("/f", Opening::kKeep, &file);
  if (error == 0) error = files.size("/f", &size);
  if (error == 0) error = file->write(size, "x");
  return error == 0 ? file->sync() : error;
}

TEST_F(WorldFaultTest, ACrashedNodeComesBackAfterItsTime) {
  World& world = make(quiet_options(2), {{FaultKind::kCrashLost, ms(10), ms(30), kOne, {}, 0}});
  world.boot_all();
  world.run_until(after(ms(39)));
  EXPECT_FALSE(world.up(kOne));
  world.run_until(after(ms(40)));
  EXPECT_TRUE(world.up(kOne));
  EXPECT_THAT(node_factory_.powered_off, ElementsAre(kOne));
}

TEST_F(WorldFaultTest, ARestartKeepsThePowerOn) {
  World& world = make(quiet_options(1), {{FaultKind::kRestart, ms(10), ms(1), kOne, {}, 0}});
  world.boot_all();
  world.run_until(after(ms(20)));
  EXPECT_EQ(world.counters().boots, 2u);
  EXPECT_TRUE(node_factory_.powered_off.empty());
}

TEST_F(WorldFaultTest, ACrashCanCutOffASuffixOfAStep) {
  // In every step node 1 sends five frames, and submits one disk job between them.
  std::set<std::size_t> sent;
  std::set<bool> ran;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    WorldOptions options = quiet_options(2);
    options.seed = seed;
    bool job_ran = false;
    node_factory_.script.alarm = [&](Toy& toy) {
      for (int i = 0; i < 5; ++i) {
        toy.ports.network.send(kTwo, frame_of("frame " + std::to_string(i)));
        if (i == 2)
          toy.ports.disk.submit(
              Lane::kCommit, [&] { job_ran = true; }, [] { FAIL(); });
      }
    };
    node_factory_.script.start = [](Toy& toy) {
      if (toy.node == kOne) toy.ports.clock.set_alarm(Instant::at(ms(20).ns()));
    };
    observer_.frames.clear();
    World& world = make(options, {{FaultKind::kCrashLost, ms(10), ms(500), kOne, {}, 1}});
    world.boot_all();
    world.run_until(after(ms(19)));
    EXPECT_TRUE(world.up(kOne)) << "it waits for a step";
    world.run_until(after(ms(100)));
    EXPECT_FALSE(world.up(kOne));
    const std::size_t left = observer_.count(FrameMoment::kDelivered, kOne, kTwo);
    for (std::size_t i = 0; i < observer_.frames.size(); ++i) {
      if (observer_.frames[i].moment != FrameMoment::kSent) continue;
      EXPECT_EQ(observer_.frames[i].text, "frame " + std::to_string(i)) << "a prefix leaves";
      if (i + 1 == left) break;
    }
    EXPECT_TRUE(left > 2 || !job_ran) << "the job came after the third frame";
    sent.insert(left);
    ran.insert(job_ran);
  }
  EXPECT_EQ(sent.size(), 6u) << "every cut occurs";
  EXPECT_EQ(ran.size(), 2u) << "a submitted job may reach the device or not";
}

TEST_F(WorldFaultTest, AWipedNodeHasNothingLeft) {
  World& world = make(quiet_options(3), {{FaultKind::kWipe, ms(50), ms(10), kOne, {}, 0}});
  std::vector<bool> found;
  node_factory_.script.start = [&](Toy& toy) {
    toy.ports.disk.submit(
        Lane::kCommit,
        [&found, &files = toy.files, node = toy.node] {
          if (node == kOne) found.push_back(files.exists("/f"));
          EXPECT_TRUE(write_synced(files) == 0);
        },
        [] {});
  };
  world.boot_all();
  world.run_until(after(ms(100)));
  EXPECT_THAT(found, ElementsAre(false, false));
  EXPECT_THAT(node_factory_.wiped_nodes, ElementsAre(kOne));
}

TEST_F(WorldFaultTest, APausedNodeDoesNothingWhileItsClockRuns) {
  World& world = make(quiet_options(2), {{FaultKind::kPause, ms(10), ms(50), kOne, {}, 0}});
  std::vector<std::pair<std::string, std::int64_t>> seen;
  node_factory_.script.start = [](Toy& toy) {
    if (toy.node == kOne) toy.ports.clock.set_alarm(Instant::at(ms(20).ns()));
    if (toy.node == kTwo) toy.ports.clock.set_alarm(Instant::at(ms(15).ns()));
  };
  node_factory_.script.alarm = [&](Toy& toy) {
    if (toy.node == kOne) seen.emplace_back("alarm", toy.ports.clock.now().ns());
    if (toy.node == kTwo) toy.ports.network.send(kOne, frame_of("frame"));
  };
  node_factory_.script.frame = [&](Toy& toy, const std::string& text) {
    seen.emplace_back(text, toy.ports.clock.now().ns());
  };
  world.boot_all();
  world.run_until(after(ms(200)));
  EXPECT_THAT(seen, ElementsAre(std::pair("frame", ms(60).ns()), std::pair("alarm", ms(60).ns())));
}

TEST_F(WorldFaultTest, ACrashEndsAPause) {
  World& world = make(quiet_options(2),
                      {{FaultKind::kPause, ms(10), ms(50), kOne, {}, 0},
                       {FaultKind::kRestart, ms(20), ms(1), kOne, {}, 0}});
  world.boot_all();
  world.at(after(ms(12)), kTwo, [&] { node_factory_.send(kTwo, kOne, "lost with its receiver"); });
  world.run_until(after(ms(30)));
  EXPECT_FALSE(world.paused(kOne));
  world.run_until(after(ms(100)));
  EXPECT_FALSE(world.paused(kOne));
  EXPECT_EQ(world.counters().network.delivered, 0u);
}

TEST_F(WorldFaultTest, ASlowNodesRequestsLeaveLaterAndInOrder) {
  World& world =
      make(quiet_options(2), {{FaultKind::kSlow, ms(5), ms(100), kOne, {}, ms(10).ns()}});
  std::vector<std::string> texts;
  Instant last;
  node_factory_.script.frame = [&](Toy&, const std::string& text) {
    texts.push_back(text);
    last = world.now();
  };
  world.boot_all();
  for (int i = 0; i < 5; ++i) {
    world.at(after(ms(10) + Duration::nanoseconds(i)), kOne, [&, i] {
      node_factory_.send(kOne, kTwo, std::to_string(i));
    });
  }
  world.run_until(after(ms(300)));
  EXPECT_EQ(texts.size(), 5u);
  EXPECT_GT(last, after(ms(12)));
  EXPECT_LE(last, after(ms(21) + ms(1)));
}

TEST_F(WorldFaultTest, ClocksDriftAndJump) {
  World& world = make(quiet_options(2),
                      {{FaultKind::kDrift, ms(0), ms(1000), kOne, {}, 100'000},
                       {FaultKind::kJump, ms(10), {}, kTwo, {}, ms(5000).ns()}});
  world.boot_all();
  world.run_until(after(ms(2000)));
  EXPECT_EQ(world.local_time(kOne), after(ms(2100)));
  EXPECT_EQ(world.local_time(kTwo), after(ms(7000)));
}

TEST_F(WorldFaultTest, DisksFailWhileTheFaultLastsAndNotAfterwards) {
  for (const FaultKind kind :
       {FaultKind::kOpenError, FaultKind::kWriteError, FaultKind::kSyncError}) {
    World& world = make(quiet_options(3), {{kind, ms(10), ms(20), kOne, {}, 1'000'000}});
    std::vector<bool> good;
    world.boot_all();
    for (const std::int64_t time : {5, 15, 35}) {
      world.at(after(ms(time)), kOne, [&] {
        node_factory_.ports[0]->disk.submit(
            Lane::kCommit,
            [&] { good.push_back(write_synced(world.disk(kOne).files()) == 0); },
            [] {});
      });
    }
    world.run_until(after(ms(100)));
    EXPECT_THAT(good, ElementsAre(true, false, true)) << info(kind).name;
  }
}

TEST_F(WorldFaultTest, AStalledAndASlowDiskTakeTheirTime) {
  World& world = make(quiet_options(2),
                      {{FaultKind::kDiskStall, ms(5), ms(50), kOne, {}, 0},
                       {FaultKind::kDiskSlow, ms(5), ms(50), kTwo, {}, 20}});
  std::map<NodeId, Instant> ended;
  world.boot_all();
  for (const NodeId node : {kOne, kTwo}) {
    world.at(after(ms(10)), node, [&, node] {
      node_factory_.ports[index_of(node)]->disk.submit(
          Lane::kCommit, [] {}, [&, node] { ended[node] = world.now(); });
    });
  }
  world.run_until(after(ms(200)));
  EXPECT_GE(ended[kOne], after(ms(55)));
  EXPECT_EQ(ended[kTwo], after(ms(30)));
}

TEST_F(WorldFaultTest, AStaleCopyBringsOldFilesBack) {
  WorldOptions options = quiet_options(1);
  options.profile = Profile::kBeyond;
  World& world = make(options, {{FaultKind::kStaleCopy, ms(10), ms(50), kOne, {}, 0}});
  world.boot_all();
  std::uint64_t before = 0;
  world.at(after(ms(5)), [&] {
    EXPECT_TRUE(write_synced(world.disk(kOne).files()) == 0);
    before = world.disk(kOne).used_bytes();
  });
  world.at(after(ms(20)), [&] { EXPECT_TRUE(write_synced(world.disk(kOne).files()) == 0); });
  world.run_until(after(ms(59)));
  EXPECT_EQ(world.disk(kOne).used_bytes(), before + 1);
  world.run_until(after(ms(200)));
  EXPECT_TRUE(world.up(kOne));
  EXPECT_EQ(world.disk(kOne).used_bytes(), before);
}

TEST_F(WorldFaultTest, FaultsAimAtWhoeverPlaysTheRoleThen) {
  World& world = make(quiet_options(3),
                      {{FaultKind::kCrashLost, ms(10), ms(5), Role::kCoordinator, {}, 0},
                       {FaultKind::kCrashLost, ms(30), ms(5), Role::kCoordinator, {}, 0},
                       {FaultKind::kCrashLost, ms(50), ms(5), Role::kCatchingUp, {}, 0}});
  node_factory_.roles[Role::kCoordinator] = {kTwo};
  world.boot_all();
  world.run_until(after(ms(20)));
  node_factory_.roles[Role::kCoordinator] = {kThree};
  world.run_until(after(ms(100)));
  EXPECT_THAT(node_factory_.powered_off, ElementsAre(kTwo, kThree));
  EXPECT_EQ(world.counters().skipped_for_target[catalogue_index(FaultKind::kCrashLost)], 1u);
}

TEST_F(WorldFaultTest, TheBudgetRefusesAndCounts) {
  // The node factory forbids the second wipe.
  const std::vector<Fault> faults{{FaultKind::kWipe, ms(10), ms(5), kOne, {}, 0},
                                  {FaultKind::kWipe, ms(30), ms(5), kTwo, {}, 0},
                                  {FaultKind::kBitFlip, ms(50), {}, kThree, {}, 0}};
  World& world = make(quiet_options(3), faults);
  world.boot_all();
  world.at(after(ms(1)), [&] { EXPECT_TRUE(write_synced(world.disk(kThree).files()) == 0); });
  world.at(after(ms(20)), [&] { node_factory_.wipes_allowed = false; });
  world.run_until(after(ms(100)));
  EXPECT_THAT(node_factory_.wiped_nodes, ElementsAre(kOne));
  EXPECT_EQ(world.counters().skipped_by_budget[catalogue_index(FaultKind::kWipe)], 1u);
  EXPECT_EQ(world.counters().skipped_by_budget[catalogue_index(FaultKind::kBitFlip)], 1u);

  node_factory_.wiped_nodes.clear();
  node_factory_.wipes_allowed = true;
  WorldOptions beyond = quiet_options(3);
  beyond.profile = Profile::kBeyond;
  World& other = make(beyond, faults);
  other.boot_all();
  other.at(after(ms(1)), [&] { EXPECT_TRUE(write_synced(other.disk(kThree).files()) == 0); });
  other.run_until(after(ms(100)));
  EXPECT_THAT(node_factory_.wiped_nodes, ElementsAre(kOne, kTwo));
  EXPECT_EQ(other.counters().injected_of(FaultKind::kBitFlip), 1u);
}

TEST_F(WorldFaultTest, TheCastMayForbidAWipe) {
  node_factory_.wipes_allowed = false;
  World& world = make(quiet_options(3), {{FaultKind::kWipe, ms(10), ms(5), kOne, {}, 0}});
  world.boot_all();
  world.run_until(after(ms(100)));
  EXPECT_TRUE(node_factory_.wiped_nodes.empty());
}

// The loss of a disk can be delayed until its node's next step.  By then, the other nodes may have
// lost too many disks, so the node factory must be asked for permission again.
TEST_F(WorldFaultTest, TheCastIsAskedAgainWhenAWipeComesTrue) {
  node_factory_.script.alarm = [](Toy& toy) { toy.ports.network.send(kTwo, frame_of("a step")); };
  node_factory_.script.start = [](Toy& toy) {
    if (toy.node == kOne) toy.ports.clock.set_alarm(Instant::at(ms(40).ns()));
  };
  World& world = make(quiet_options(3), {{FaultKind::kWipe, ms(10), ms(5), kOne, {}, 1}});
  world.boot_all();
  world.run_until(after(ms(20)));
  EXPECT_EQ(world.counters().injected_of(FaultKind::kWipe), 1u);
  node_factory_.wipes_allowed = false;
  world.run_until(after(ms(100)));
  EXPECT_TRUE(node_factory_.wiped_nodes.empty());
  EXPECT_TRUE(world.up(kOne));
  EXPECT_EQ(world.counters().injected_of(FaultKind::kWipe), 0u);
  EXPECT_EQ(world.counters().skipped_by_budget[catalogue_index(FaultKind::kWipe)], 1u);
}

// Each kind of fault in the catalogue must begin, be counted, be reported to the observer, and end.
TEST_F(WorldFaultTest, EveryKindOfTheCatalogueIsInjectedAndCounted) {
  node_factory_.is_damage_allowed = true;
  for (const FaultInfo& kind : kFaultCatalogue) {
    Fault fault{.kind = kind.kind, .at = ms(20), .duration = {}, .target = {}};
    if (kind.lasts) fault.duration = ms(30);
    if (kind.targeted) fault.target = kOne;
    if (kind.group == GroupMeaning::kKey) fault.group.key = 2;
    if (kind.group == GroupMeaning::kNodes) fault.group.nodes = NodeSet::of(kTwo);
    if (kind.group == GroupMeaning::kLinks) fault.group.links = LinkSet::of(kOne, kTwo);
    fault.arg = std::max<std::int64_t>(kind.arg_min, 0);
    ASSERT_EQ(validate(fault, 3), "") << fault;
    WorldOptions options = quiet_options(3);
    options.profile = Profile::kBeyond;
    observer_.faults.clear();
    World& world = make(options, {fault});
    world.boot_all();
    world.at(after(ms(1)), [&] { EXPECT_TRUE(write_synced(world.disk(kOne).files()) == 0); });
    world.run_until(after(ms(500)));
    const WorldCounters counters = world.counters();
    EXPECT_EQ(counters.injected_of(kind.kind), 1u) << fault;
    ASSERT_FALSE(observer_.faults.empty());
    EXPECT_EQ(observer_.faults[0].moment, FaultMoment::kBegan) << fault;
    for (const NodeId node : {kOne, kTwo, kThree}) {
      EXPECT_TRUE(world.up(node) && !world.paused(node)) << fault;
    }
  }
}

}  // namespace
}  // namespace holdfast::sim

// Runs the ports' conformance suite on a simulated world.

#include "protocol/env/conformance/port_conformance.h"

#include <memory>
#include <optional>
#include <string>

#include "protocol/env/check.h"

#include "sim/toy_node_factory.h"
#include "sim/world.h"

namespace holdfast::conformance {
namespace {

// Boots the process that the test suite supplies.
class HarnessNodeFactory final : public sim::NodeFactory {
 public:
  PortsHarness::Boot boot_process;

  std::unique_ptr<Process> boot(NodeId node, const Ports& ports, Files&) override {
    return boot_process(node, ports);
  }

  void power_failed(NodeId) override {}

  void wiped(NodeId) override {}

  std::vector<NodeId> with_role(sim::Role) override { return {}; }

  bool may_wipe(NodeId) override { return false; }
};

// This world loses no frames, but it delays and reorders them, and its clocks drift.
class WorldHarness final : public PortsHarness {
 public:
  void boot(std::uint8_t count, const Boot& boot) override {
    sim::WorldOptions options;
    options.nodes = count;
    options.quorum = count / 2 + 1;
    options.network.tail_ppm = 100'000;
    options.clock.drift_max_ppm = 100'000;
    node_factory_.boot_process = boot;
    world_.emplace(options, node_factory_, observer_);
    for (unsigned i = 0; i < count; ++i) {
      HOLDFAST_CHECK(world_->disk(sim::node_at(i)).files().make_directory(directory({})) == 0);
    }
    world_->boot_all();
  }

  void settle() override { HOLDFAST_CHECK(world_->run_events(1'000'000) == sim::RunEnd::kQuiet); }

  std::string directory(NodeId) override { return "/data"; }

  // The suite calls this to make a disk job last a while.  There is nothing to do here, because the
  // simulator draws a job's duration at random, whatever the job does.
  void linger() override {}

  bool repeatable() const override { return true; }

 private:
  HarnessNodeFactory node_factory_;
  sim::ToyObserver observer_;
  std::optional<sim::World> world_;
};

std::unique_ptr<PortsHarness> make_world() {
  return std::make_unique<WorldHarness>();
}

INSTANTIATE_TEST_SUITE_P(World, PortConformance, ::testing::Values(&make_world));

}  // namespace
}  // namespace holdfast::conformance

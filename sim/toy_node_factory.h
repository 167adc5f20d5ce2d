#pragma once

// Minimal processes ("toys") for testing the simulator.  The test supplies a callback for each kind
// of event that a process can receive.

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/process.h"

#include "sim/node_factory.h"
#include "sim/observer.h"
#include "sim/plan/options.h"
#include "sim/plan/topology.h"

namespace holdfast::sim {

inline Frame frame_of(std::string text) {
  return std::make_shared<const std::string>(std::move(text));
}

// Returns the instant that is `since` after the start of the simulation.
constexpr Instant after(Duration since) {
  return Instant() + since;
}

// The resources of one toy process, which are passed to each callback.
struct Toy {
  NodeId node;
  const Ports& ports;
  Files& files;
};

struct ToyScript {
  std::function<void(Toy&)> start = [](Toy&) {};
  std::function<void(Toy&, const std::string&)> frame = [](Toy&, const std::string&) {};
  std::function<void(Toy&)> alarm = [](Toy&) {};
  std::function<void(Toy&, NodeId)> disconnect = [](Toy&, NodeId) {};
  std::function<void(Toy&)> destroyed = [](Toy&) {};
};

class ToyProcess final : public Process {
 public:
  ToyProcess(Toy toy, const ToyScript& script) : toy_(toy), script_(script) {}

  ~ToyProcess() override { script_.destroyed(toy_); }

  void start() override { script_.start(toy_); }

  void on_frame(const Frame& frame) override { script_.frame(toy_, *frame); }

  void on_alarm() override { script_.alarm(toy_); }

  void on_disconnect(NodeId from) override { script_.disconnect(toy_, from); }

 private:
  Toy toy_;
  const ToyScript& script_;
};

// Runs the same ToyScript on every node, and records the notifications from the simulator.
class ToyNodeFactory final : public NodeFactory {
 public:
  ToyScript script;
  std::map<Role, std::vector<NodeId>> roles;
  bool wipes_allowed = true;
  bool is_damage_allowed = false;

  std::vector<NodeId> powered_off;
  std::vector<NodeId> wiped_nodes;
  // The Ports (clock, network, disk, randomness and tracer) from the latest boot of each node,
  // indexed by index_of(node).
  std::array<const Ports*, kMaxNodes> ports{};

  std::unique_ptr<Process> boot(NodeId node, const Ports& of, Files& files) override {
    ports[index_of(node)] = &of;
    return std::make_unique<ToyProcess>(Toy{node, of, files}, script);
  }

  void power_failed(NodeId node) override { powered_off.push_back(node); }

  void wiped(NodeId node) override { wiped_nodes.push_back(node); }

  std::vector<NodeId> with_role(Role role) override { return roles[role]; }

  bool may_wipe(NodeId) override { return wipes_allowed; }

  bool may_damage(NodeId, const Fault&) override { return is_damage_allowed; }

  // Sends `text` from `node`.  Call it from an action that the test runs on that node, for example
  // with World::step().
  void send(NodeId node, NodeId to, std::string text) {
    ports[index_of(node)]->network.send(to, frame_of(std::move(text)));
  }
};

// An observer that records the notifications it receives, for the test to inspect.
class ToyObserver final : public Observer {
 public:
  bool frames_wanted = true;

  struct SeenFrame {
    Instant at;
    FrameMoment moment;
    NodeId from;
    NodeId to;
    std::string text;
  };

  struct SeenFault {
    Instant at;
    FaultMoment moment;
    FaultKind kind;
    NodeId node;
  };

  std::vector<SeenFrame> frames;
  std::vector<SeenFault> faults;
  std::vector<EventKind> events;

  void on_event(const TraceEvent& event) override { events.push_back(event.kind); }

  void on_point(NodeId, Point) override {}

  void on_life(const LifeNote&) override {}

  void on_fault(const FaultNote& note) override {
    faults.push_back({note.at, note.moment, note.fault.kind, note.node});
  }

  void on_heal(Instant, NodeSet) override {}

  bool wants_frames() const override { return frames_wanted; }

  void on_frame(const FrameNote& note) override {
    frames.push_back({note.at, note.moment, note.from, note.to, *note.frame});
  }

  std::size_t count(FrameMoment moment, NodeId from, NodeId to) const {
    std::size_t number = 0;
    for (const SeenFrame& each : frames) {
      if (each.moment == moment && each.from == from && each.to == to) ++number;
    }
    return number;
  }
};

// Returns options for a simulation without random faults, in which every message takes 1 ms.
inline WorldOptions quiet_options(int nodes) {
  WorldOptions options;
  options.nodes = nodes;
  options.quorum = nodes / 2 + 1;
  options.network.delay_base = Duration::milliseconds(1);
  options.network.delay_spread = Duration();
  options.clock.origin_max = Duration();
  options.disk.commit = LaneLatency{.base = Duration::milliseconds(1),
                                    .spread = Duration(),
                                    .tail_per_million = 0,
                                    .tail_doublings_max = 1};
  options.disk.bulk = options.disk.commit;
  return options;
}

}  // namespace holdfast::sim

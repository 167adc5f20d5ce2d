#include "scenarios/cluster/copies/running_copy.h"

#include <deque>

#include "protocol/env/hash.h"

#include "protocol/fiber/manual_clock.h"

namespace holdfast::scenarios {
namespace {

// Enough for the questions of a start, and for an attempt at an election.
constexpr int kCopySteps = 40;

struct CopyPorts final : Network, Disk, Random, Tracer {
  void send(NodeId to, Frame frame) override { sent.emplace_back(to, std::move(frame)); }

  void submit(Lane, Job job, Done done) override {
    job();
    finished.push_back(std::move(done));
  }

  std::uint64_t draw(RandomStream) override { return seed = mix(seed, 1); }

  void record(EventKind, std::initializer_list<std::uint64_t>, std::string_view) override {}

  void reach(Point) override {}

  ManualClock clock;
  std::uint64_t seed = 0;
  SentFrames sent;
  std::deque<Done> finished;
};

}  // namespace

SentFrames run_copy(const NodeOptions& options,
                    const storage::MemoryImage& disk,
                    std::uint64_t seed,
                    StackPool& stacks) {
  storage::MemoryImage copy;
  copy.copy_from(disk);
  CopyPorts ports;
  ports.seed = seed;
  Node node(
      options,
      {ports.clock, ports, ports, ports, ports},
      std::make_shared<storage::MemoryStore>(copy),
      {.ready = [&] { node.scheduler().spawn([&] { maybe(node.log().writer().start().ok()); }); },
       .stopped = {}},
      &stacks);
  node.start();
  for (int step = 0; step < kCopySteps; ++step) {
    if (!ports.finished.empty()) {
      ports.finished.front()();
      ports.finished.pop_front();
    } else if (ports.clock.alarm() != Instant::never()) {
      ports.clock.advance(ports.clock.alarm() - ports.clock.now());
      node.on_alarm();
    }
  }
  return std::move(ports.sent);
}

}  // namespace holdfast::scenarios

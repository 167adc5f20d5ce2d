#pragma once

// A second process with a member's id, which runs beside the original.  It has a disk and a clock
// of its own, and no judge sees its events.

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "protocol/fiber/manual_clock.h"
#include "protocol/node.h"

#include "storage/memory_store.h"

namespace holdfast::scenarios {

using SentFrames = std::vector<std::pair<NodeId, Frame>>;

class SecondProcess final : Network, Disk, Random, Tracer {
 public:
  // Starts on a copy of `disk`.
  SecondProcess(const NodeOptions& options,
                const storage::MemoryImage& disk,
                std::uint64_t seed,
                StackPool& stacks);

  // Simulates a cloned machine.  The other members call only the original's address, so the clone
  // hears nothing.  Returns the frames that it sends while it starts and tries to get elected.
  SentFrames run_alone();

  // These three are for an empty machine that has taken over the address of the original.  It hears
  // nothing more once it could vote, because the judges would miss its votes.
  void hear(const Frame& frame);
  SentFrames run_for(Duration time);
  bool votes() const;

  const Node& node() const { return node_; }

  const storage::MemoryImage& disk() const { return disk_; }

 private:
  void send(NodeId to, Frame frame) override { sent_.emplace_back(to, std::move(frame)); }

  void submit(Lane lane, Job job, Done done) override;
  std::uint64_t draw(RandomStream stream) override;

  void record(EventKind, std::initializer_list<std::uint64_t>, std::string_view) override {}

  void reach(Point) override {}

  void on_ready();
  // Returns false if no disk job has ended.
  bool finish_job();

  ManualClock clock_;
  std::uint64_t seed_;
  SentFrames sent_;
  std::deque<Done> finished_;
  storage::MemoryImage disk_;
  Node node_;
};

}  // namespace holdfast::scenarios

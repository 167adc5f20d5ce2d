#pragma once

// One simulated machine: its disk, its clock, the process running on it (if any), and the ports
// through which that process uses the clock, network, disk, randomness and tracer.
//
// A step is one call into the process.  During a step the ports only record requests, which the
// simulator (World) carries out afterwards.  After a crash, the ports ignore calls while the
// process is torn down.

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "protocol/env/process.h"

#include "sim/disk/sim_disk.h"
#include "sim/observer.h"
#include "sim/plan/options.h"
#include "sim/requests.h"
#include "sim/sim_clock.h"

namespace holdfast::sim {

// The state that all nodes share while a step runs.
struct StepContext {
  Observer& observer;
  Instant now;
  std::uint64_t trace_events = 0;
};

class SimNode final : private Clock, private Network, private Disk, private Random, private Tracer {
 public:
  SimNode(NodeId node,
          const WorldOptions& options,
          DiskHost& host,
          StepContext& context,
          StackPool& stacks);

  NodeId id() const { return id_; }

  const Ports& ports() const { return ports_; }

  SimDisk& disk() { return disk_; }

  SimClock& clock() { return clock_; }

  const SimClock& clock() const { return clock_; }

  bool up() const { return process_ != nullptr; }

  Process& process() { return *process_; }

  // Returns the number of boots so far, which is 0 before the first boot.
  std::uint32_t life() const { return life_; }

  // Uses `seed` for all further random decisions.
  void rekey(std::uint64_t seed);

  // Begins a boot.  The new process must be passed to adopt() within the same step.
  void begin_life(Instant origin);

  void adopt(std::unique_ptr<Process> process) { process_ = std::move(process); }

  // Destroys the process.  Requires: disk().crash() has been called.
  void end_life();

  // The ports accept requests only between begin_step() and end_step().
  void begin_step();

  void end_step() { stepping_ = false; }

  Requests& requests() { return requests_; }

  // Returns the time of the alarm, measured on the node's own clock.
  Instant alarm() const { return alarm_; }

  void clear_alarm() { alarm_ = Instant::never(); }

 private:
  enum class State : std::uint8_t { kDead, kAlive };

  Instant now() const override { return step_time_; }

  void set_alarm(Instant at) override;
  void send(NodeId to, Frame frame) override;
  void submit(Lane lane, Job job, Done done) override;

  Lane freeing_lane() const override { return Lane::kFree; }

  std::uint64_t draw(RandomStream stream) override;
  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override;
  void reach(Point point) override;

  const NodeId id_;
  std::uint64_t random_key_;
  StepContext& context_;
  SimDisk disk_;
  SimClock clock_;
  const Ports ports_;

  State state_ = State::kDead;
  bool stepping_ = false;
  std::uint32_t life_ = 0;
  std::uint64_t life_key_ = 0;
  std::array<std::uint64_t, 16> draws_{};
  Instant step_time_;
  Instant alarm_ = Instant::never();
  Requests requests_;
  std::unique_ptr<Process> process_;
};

}  // namespace holdfast::sim

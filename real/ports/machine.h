#pragma once

// Runs one Process, such as a member's protocol code, on the real machine.  It provides the
// process's ports (the interfaces to the clock, network, disk, randomness and tracer) and drives
// its steps.  A step is one call into the process, for example to deliver a message.

#include <cstddef>
#include <functional>

#include "protocol/env/process.h"

#include "real/ports/member_network.h"
#include "real/ports/real_clock.h"
#include "real/ports/storage_threads.h"
#include "real/trace/trace_ring.h"
#include "real/wire/os_random.h"

namespace holdfast::real {

struct MachineOptions {
  NetworkOptions network;
  // The number of recent trace events to keep in memory.
  std::size_t trace_events = 4096;
  // Called for every trace event; see real/trace/trace_ring.h.
  std::function<void(const TracedEvent&)> watch;
  StorageThreads::Watch watch_jobs;
  ClockRate clock_rate;
};

// Owns the ports.  All methods must be called on the loop's thread.
//
//   Machine machine(loop, journal, options);
//   MyProcess process(machine.ports());
//   machine.boot(process);       ...       machine.halt();
class Machine {
 public:
  // `loop` and `journal` must outlive the machine.
  Machine(EventLoop& loop, Journal& journal, MachineOptions options);

  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  // The machine must outlive every user of the returned ports.
  Ports ports() { return {clock_, network_, disk_, random_, tracer_, &network_.lines()}; }

  // Opens the network and schedules the first step of `process`.  On failure nothing is started,
  // and the error says what to do.
  tl::expected<void, std::string> boot(Process& process);

  // Runs `body`, which calls into the process, as one step.  Must not be called inside a step.
  void step(const std::function<void()>& body);

  // Stops the process.  It waits for the running disk jobs; afterwards nothing calls the process,
  // and its ports do nothing.  Idempotent.  Must not be called inside a step.
  void halt();

  const MemberNetwork& network() const { return network_; }

  MemberNetwork& network() { return network_; }

  const TraceRing& tracer() const { return tracer_; }

  TraceRing& tracer() { return tracer_; }

  // Returns the number of disk jobs that are queued or running.
  std::size_t jobs_pending() const { return disk_.pending(); }

  // Returns for how long the oldest unfinished disk job of Lane::kCommit (the queue for synced
  // writes) has been pending, or 0 if there is none.
  Duration commit_waits() const { return disk_.waiting(Lane::kCommit); }

  // Returns true if no disk job is pending and no alarm is set.
  bool idle() const { return disk_.pending() == 0 && !clock_.alarm_is_set(); }

 private:
  EventLoop& loop_;
  Process* process_ = nullptr;
  RealClock clock_;
  OsRandom random_;
  TraceRing tracer_;
  MemberNetwork network_;
  StorageThreads disk_;
  // Triggers the first step.  It is a timer so that destroying the machine cancels it.
  Timer first_step_;
};

}  // namespace holdfast::real

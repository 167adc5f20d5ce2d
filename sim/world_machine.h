#pragma once

// One machine as the simulator (the "world") schedules it.  SimNode holds the machine's process,
// clock and disk; this class decides when the machine's events take place: its alarm (the process's
// only timer), its next boot, the events that arrive during a pause, and the requests (sends and
// disk jobs) that are carried out late because the machine is slow.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sim/plan/options.h"
#include "sim/requests.h"
#include "sim/sim_node.h"
#include "sim/world_queue.h"

namespace holdfast::sim {

class WorldMachine {
 public:
  // `options` and `queue` must outlive the machine.  The drift of its clock is drawn from the seed.
  WorldMachine(std::unique_ptr<SimNode> node, const WorldOptions& options, WorldQueue& queue);

  SimNode& node() { return *node_; }

  const SimNode& node() const { return *node_; }

  NodeId id() const { return node_->id(); }

  bool up() const { return node_->up(); }

  const DiskFaultCounts& disk_faults() const { return node_->disk().faults(); }

  // --- Boots and crashes.

  // Queues a boot event.  It replaces any boot that was planned before.
  void plan_boot(Duration after);

  void cancel_planned_boot() { ++planned_boot_; }

  // True if the machine is down and `boot` is the boot event that was planned last.
  bool is_due(const QueuedEvent& boot) const { return !up() && boot.word == planned_boot_; }

  // Prepares the disk and the clock for a new process, and cancels any planned boot.
  void power_on();

  // Ends the process, together with its alarm, its pauses and its delayed requests.  Returns the
  // parked events, which are those that arrived during a pause and have not run yet.
  std::vector<QueuedEvent> crash(const CrashChoice& choice);

  // --- Pauses.  Several pauses may overlap.

  bool paused() const { return pauses_ > 0; }

  void add_pause() { ++pauses_; }

  // Requires: paused().
  void remove_pause() { --pauses_; }

  // If the machine is paused, moves `event` aside until requeue_parked() and returns true.
  bool park_if_paused(QueuedEvent& event);

  // Queues the parked events for the present instant, in the order in which they arrived.
  void requeue_parked();

  // --- The clock and the alarm.

  // Queues an alarm event if the process has set its alarm earlier than the event that is queued.
  void schedule_alarm();

  // Handles an alarm event, and returns true if the process must be woken now.  It returns false in
  // three cases: the event is obsolete; the event is parked because of a pause; or the event came
  // too early, and a later one replaces it.
  bool take_alarm(QueuedEvent& event);

  // Makes the clock faster by `more_ppm` parts per million, or slower if that is negative.
  void change_drift(std::int64_t more_ppm);

  // Makes the clock run at exactly the speed of the world's time.
  void remove_drift();

  // --- Lag.  A slow machine's requests leave (are carried out) up to lag() after the step that
  // made them.  A step is one call into the process.

  Duration lag() const { return lag_; }

  // Sets the lag.  If it becomes zero, returns all delayed requests, which must leave at once.
  std::vector<Requests> set_lag(Duration lag);

  // True if the requests of a step must go through delay_requests().
  bool delays_requests() const { return lag_ > Duration() || !delayed_.empty(); }

  // Takes the requests of the last step from the node, and queues a departure event, at which they
  // leave.
  void delay_requests();

  // Returns the requests that leave with this departure event, or nothing if it is obsolete.
  std::optional<Requests> take_delayed(const QueuedEvent& departure);

 private:
  // The requests of one step, and the number of the departure event with which they leave.
  struct Delayed {
    std::uint64_t number;
    Requests requests;
  };

  std::unique_ptr<SimNode> node_;
  const WorldOptions& options_;
  WorldQueue& queue_;
  // The number of the only boot event that is still valid.
  std::uint64_t planned_boot_ = 0;
  std::uint32_t pauses_ = 0;
  std::vector<QueuedEvent> parked_;
  // The time and the number of the only alarm event that is still valid.  The time is
  // Instant::never() if there is no such event.
  Instant alarm_event_at_ = Instant::never();
  std::uint32_t alarm_event_ = 0;
  // The process's alarm, on its own clock, when schedule_alarm() last looked at it.
  Instant alarm_seen_ = Instant::never();
  // The clock's own drift plus that of all active faults, before the sum is clamped to the allowed
  // range.
  std::int64_t drift_ppm_ = 0;
  Duration lag_;
  // When the last delayed requests leave.  Later requests never leave before that.
  Instant last_departure_;
  std::deque<Delayed> delayed_;
  std::uint64_t departures_ = 0;
};

}  // namespace holdfast::sim

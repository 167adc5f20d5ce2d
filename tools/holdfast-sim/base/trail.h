#pragma once

// A trail is a compact record of a simulated run, with one hash byte per protocol event
// (protocol/model/events.h).  It is stored in the file from which the run can be replayed, so that
// another build can find the first event at which its replay differs.  Times are not hashed, so a
// changed timeout counts as a difference only if it changes the events.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/observer.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast::tools {

// The maximum number of events in a trail.  Later events are not recorded.
inline constexpr std::size_t kTrailMax = 20'000;

// Formats an event, for example as "#17 0.000201s member 1 restored VOTING, promised 0".
std::string event_line(const sim::TraceEvent& event, const scenarios::RunPlan& plan);

// A base class for observers that need only protocol events, and ignore all other notifications.
class EventWatcher : public sim::Observer {
 public:
  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote&) override {}

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override {}
};

class TrailRecorder final : public EventWatcher {
 public:
  void on_event(const sim::TraceEvent& event) override;

  const std::string& trail() const { return trail_; }

 private:
  std::string trail_;
};

// Compares the events of a run with a recorded trail.
class TrailFollower final : public EventWatcher {
 public:
  // `plan` must outlive this object.
  TrailFollower(std::string trail, const scenarios::RunPlan& plan)
      : trail_(std::move(trail)),
        plan_(plan) {}

  void on_event(const sim::TraceEvent& event) override;

  // Call this after the run.  Describes the first event that differs from the trail, and the few
  // events before it.  Returns an empty string if the run matches the whole trail.
  std::string difference() const;

 private:
  static constexpr std::size_t kBefore = 5;

  std::string trail_;
  const scenarios::RunPlan& plan_;
  std::uint64_t next_ = 0;
  std::vector<std::string> before_;
  std::optional<std::string> here_;
};

// An observer that forwards every notification to several observers, in the order in which they
// were added.
class Watchers final : public sim::Observer {
 public:
  // Adds an observer, which must outlive this object.  Call this before the simulation (sim::World)
  // is created, because the simulation calls wants_frames() at that time.
  void add(sim::Observer& watcher) { all_.push_back(&watcher); }

  void on_event(const sim::TraceEvent& event) override {
    for (sim::Observer* each : all_)
      each->on_event(event);
  }

  void on_point(NodeId node, Point point) override {
    for (sim::Observer* each : all_)
      each->on_point(node, point);
  }

  void on_life(const sim::LifeNote& note) override {
    for (sim::Observer* each : all_)
      each->on_life(note);
  }

  void on_fault(const sim::FaultNote& note) override {
    for (sim::Observer* each : all_)
      each->on_fault(note);
  }

  void on_heal(Instant at, sim::NodeSet core) override {
    for (sim::Observer* each : all_)
      each->on_heal(at, core);
  }

  bool wants_frames() const override {
    bool any = false;
    for (const sim::Observer* each : all_)
      any = any || each->wants_frames();
    return any;
  }

  void on_frame(const sim::FrameNote& note) override {
    for (sim::Observer* each : all_)
      if (each->wants_frames()) each->on_frame(note);
  }

 private:
  std::vector<sim::Observer*> all_;
};

}  // namespace holdfast::tools

#pragma once

// HostedRun is the base of all simulated runs of users' code on the members.  It hosts that code,
// and cuts the power at the crash points that the code marks with Host::moment().  It reports a
// violation if the code stops for no reason, and it keeps the timeline of the run.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "properties/facts/judge.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/state_machines.h"
#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {

inline constexpr std::string_view kRecovers = "recovers";
inline constexpr std::string_view kKeepsRunning = "keeps_running";

// Watches the user's code from outside the simulation for behaviour that would make the run
// non-deterministic.  One guard exists for the duration of each run.
class DeterminismGuard {
 public:
  virtual ~DeterminismGuard() = default;

  // Calls `run` under the guard, possibly on another thread, and returns when it has ended.  Call
  // this once.  The other functions are called from within `run`.
  virtual void watch(const std::function<void()>& run) = 0;

  virtual void after_event() = 0;

  // Announces a check of the history of calls.  The check searches each of `keys` keys, so the
  // guard must allow it more time than an event handler.
  virtual void before_check(std::size_t keys) = 0;

  // Remembers a description of the latest call of the user's service.  If the test's process
  // crashes, the report shows this description, because it has no timeline.
  virtual void set_last_call(std::string call) = 0;
};

class HostedRun : public scenarios::StateMachines {
 public:
  std::unique_ptr<Host> create_host(NodeId id, Node& node, Files& files) override;
  void begin(scenarios::Cluster& cluster) override;
  void after_event() override;
  scenarios::Timeline story() const override;

  void on_event(const sim::TraceEvent& event) override;

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote& note) override;

  void on_fault(const sim::FaultNote& note) override { story_.on_fault(note); }

  void on_heal(Instant, sim::NodeSet core) override;

 protected:
  // `properties` must outlive the run, and include kKeepsRunning.  `guard` may be null.
  HostedRun(Host::Make make,
            std::span<const properties::PropertyInfo> properties,
            std::unique_ptr<DeterminismGuard> guard);

  // Called when a member's process has ended.
  virtual void on_death(NodeId) {}

  // Called on the fiber that has reached a crash point.
  virtual void on_moment(NodeId, std::string_view /*name*/) {}

  // Returns true if the test itself has caused the member to stop with this `reason`, so that the
  // stop is no violation.
  virtual bool expects_stop(NodeId, std::string_view /*reason*/) const { return false; }

  // Requires: create_host() has returned `host`.
  NodeId id_of(const Host& host) const;

  // Performs an operation of the kind kStrike: the member will lose power at the next crash point
  // that the operation's `arg` selects.
  void aim(const scenarios::Operation& strike);

  // Returns the member's state machine, or null if the member is down or not ready yet.
  StateMachine* machine_of(NodeId id) const;

  std::uint64_t disk_errors(NodeId id) const;

  // Reports a violation, but only the first of each property.
  void object(std::string_view name, NodeId member, std::string text, Site site);

  const std::unique_ptr<DeterminismGuard> determinism_guard_;
  scenarios::Cluster* cluster_ = nullptr;
  Story story_;
  // The calls that show the first violation.
  std::set<std::uint64_t> shown_;
  // If true, the timeline ends at the violation even if some calls show it.
  bool ends_at_violation_ = false;
  // The machines whose faults have ended (see World::heal()).  Nullopt while the faults go on.
  std::optional<sim::NodeSet> core_;
  // The members' calls to their logs are numbered for the trace.  This is the last number used.
  std::uint64_t log_calls_ = 0;

 private:
  class Voice;

  // A Room holds the data of one member that outlasts its boots.
  struct Room final : Host::Watcher {
    Room(HostedRun& of, NodeId member) : run(of), id(member) {}

    void on_note(std::string_view text) override { record(EventKind::kNoted, text); }

    void on_moment(std::string_view name) override;
    void record(EventKind kind, std::string_view text) const;

    HostedRun& run;
    const NodeId id;
    // Null while the member is down.
    Host* host = nullptr;
    // Selects the crash points at which the member will lose power (see aim()).  0 means none.
    std::uint32_t strike = 0;
    std::uint64_t errors_at_boot = 0;
  };

  void on_stop(const sim::TraceEvent& event);
  void strike(NodeId id, std::string_view moment);

  const Host::Make make_;
  const std::span<const properties::PropertyInfo> properties_;
  std::map<NodeId, Room> rooms_;
  std::map<std::string_view, Voice*> voices_;
  std::set<std::string_view> objected_;
  Instant objected_at_;
  // The member that has stopped without a reason in this event, and the text of the violation.
  std::optional<std::pair<NodeId, std::string>> stopped_;
  std::uint64_t strikes_ = 0;
};

}  // namespace holdfast::testing

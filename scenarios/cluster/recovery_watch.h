#pragma once

// The checks of the judges `recovery_time` and `steady` (properties/liveness/recovery_time.h).
//
// An *ailment* is a state that `holdfast status` calls unhealthy.  Its clock runs while the world
// allows it to end, and starts again at each change of the world.  Its bound never depends on what
// happened before, or on anything that a member has measured.
//
// A machine is *sound* if it runs, and no fault slows it down or keeps its disk from writing.

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/state_hash.h"

#include "scenarios/cluster/machines/cluster_context.h"
#include "scenarios/cluster/machines/disk_damage.h"
#include "scenarios/cluster/open_links.h"
#include "scenarios/plan/operations.h"

namespace holdfast::scenarios {

class RecoveryWatch {
 public:
  RecoveryWatch(const ClusterContext& context, const DiskDamage& damage)
      : context_(context),
        damage_(damage) {}

  // Says that a client appends in a loop until the faults end.  `may_append` tells whether the
  // members' files allow that.
  void expect_appends(std::function<bool()> may_append) { may_append_ = std::move(may_append); }

  // Reports a change of the world, such as a boot, or the start or end of a fault.
  void disturb();

  void on_fault(const sim::FaultNote& note);
  void on_operation(const Operation& operation);
  void on_event(const sim::TraceEvent& event);

  // Call after each event of the world.  It schedules nothing, and so leaves the run as it is.
  void after_event() {
    if (context_.world.now() >= next_look_) look();
  }

  // ailing() returns a machine with an ailment that it already had at the last mark() or change of
  // the world.  It returns the id 0 for an ailment of the whole cluster.
  void mark();
  std::optional<NodeId> ailing() const;

  // Returns true while frames that a fault has delayed may still hold up a healed link.
  bool has_delayed_frames() const;

  // Returns for how long the clients have reached a sound quorum and its coordinator.
  Duration reachable_for() const { return context_.world.now() - unreachable_at_; }

  // For each kind of ailment that has occurred, says which share of its bound the worst case used.
  // The result is empty unless the setting judge.recovery_percent is changed.
  std::vector<std::string> meters() const;

 private:
  enum class Ailment : std::uint8_t {
    kStart,
    kNoCandidate,
    kNoCoordinator,
    kOpenWrite,
    kNoAppend,
    kLag,
    kListenerLag,
    kNoVote,
    kChange,
  };
  static constexpr std::size_t kAilments = 9;

  struct Episode {
    Instant since;
    Duration bound;
    // For an ailment that ends at a position of the log: that position.
    Position goal;
    Instant seen;
    // The state of the machine's Listener at `since`.
    StateName listener;
  };

  const Node& node(NodeId id) const { return *context_.machines.node(id); }

  void look();
  void survey();
  bool has_quorum(sim::NodeSet members, std::optional<NodeId> with = std::nullopt) const;
  bool lack_lost_entry(sim::NodeSet members) const;
  sim::NodeSet linked_to(NodeId id, sim::NodeSet others) const;
  void look_at_clients();
  void look_at_leader(NodeId leader);
  bool can_be_fed(NodeId listener) const;
  void look_at_machine(NodeId id);
  void await_position(Ailment ailment, NodeId id, Position goal);
  void suffer(Ailment ailment, NodeId id, Position goal = {});
  Duration bound_of(Ailment ailment, NodeId id, Position goal) const;
  Duration longest_delay() const;
  Duration turn() const;
  Duration time_for_bytes_left() const;
  bool has_noise() const;
  bool overflows_queue(NodeId leader) const;

  const ClusterContext context_;
  const DiskDamage& damage_;
  Instant next_look_;
  Instant marked_at_;
  std::map<std::pair<Ailment, NodeId>, Episode> episodes_;
  std::array<std::optional<std::int64_t>, kAilments> worst_percent_;
  std::function<bool()> may_append_ = [] { return false; };
  bool has_objected_ = false;

  // What survey() has found.  `voters_` are sound, and `leader_` coordinates and reaches a quorum.
  std::vector<MembershipTracker::List> lists_;
  OpenLinks links_;
  sim::NodeSet running_;
  sim::NodeSet sound_;
  sim::NodeSet voters_;
  std::optional<NodeId> leader_;

  // The sizes of the large entries, by position.
  std::map<Position, std::size_t> large_;
  Instant unreachable_at_;
  // Until then, members may refuse a listener that the operator has sent away.
  Instant sent_away_until_;
  // When a coordinator last had a reason to lose its role.
  Instant unsteady_at_;
};

}  // namespace holdfast::scenarios

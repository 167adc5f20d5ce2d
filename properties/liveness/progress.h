#pragma once

// This judge checks that the cluster makes progress once faults have stopped.
//
// In the second phase of a run, a set of nodes called the healed quorum (`core` in the code) runs
// without faults.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kProgress{
    .name = "progress",
    .modality = Modality::kEventually,
    .order = Order::kTotal,
    .failure = FailureClass::kLiveness,
    .statement =
        "once a quorum is healed and no further fault occurs, every request to it completes within "
        "a bounded number of events",
    .reference =
        "docs/internals/proofs.md 1; Dwork, Lynch and Stockmeyer, Consensus in the Presence of "
        "Partial Synchrony",
};

// A goal: the kind of client operation or recovery that must succeed.
enum class Goal : std::uint8_t {
  kElect,
  kAppend,
  kTruncate,
  kRead,
  kCatchUp,
  // A member that is recovering its data becomes able to vote again.
  kVote,
};

struct Requirement {
  Goal goal = Goal::kAppend;
  // The node on which the goal must be reached; nullopt means any member of the healed quorum.
  std::optional<NodeId> by;
  // If true, success on a member outside the healed quorum also counts.  With automatic elections,
  // such a member may still be the coordinator (the leader), which keeps the healed members from
  // starting an election.
  bool outside = false;
  // The deadline, as a number of events (Event::seq) after the call of Progress::require().
  // Without a deadline, the goal must be reached before the run ends.
  std::optional<std::uint64_t> within_events = {};
};

// The scenario (the code that sets up and drives the run) calls require() for each goal that must
// be reached in the second phase.  Only operations that begin after that call can reach the goal.
//
// This judge cannot detect slowness within the deadline, starvation of a client for which the
// scenario required nothing, or problems with a healed quorum that no run selects.
//
// No state of the members excuses a missed goal, because a bug can cause any state.  Only the code
// that injects the faults can excuse one, with withdraw().
class Progress : public Judge {
 public:
  explicit Progress(const JudgeContext& context);

  // Requires: on_heal() was called.
  void require(Requirement requirement);

  // Returns true if all required goals have been reached.
  bool done() const { return outstanding_.empty(); }

  // Returns true if a required goal has missed its deadline, so that the run can end.  `seq` is the
  // sequence number of the latest event.
  bool overdue(std::uint64_t seq) const;

  // Drops the goals that have not been reached.
  void withdraw() { outstanding_.clear(); }

  void on_event(const Event& e) override;
  void on_heal(std::span<const NodeId> core) override;
  void finish() override;

 private:
  struct Outstanding {
    Requirement requirement;
    std::uint64_t since = 0;

    bool is_overdue(std::uint64_t seq) const {
      return requirement.within_events && seq > since + *requirement.within_events;
    }
  };

  struct Call {
    Goal goal = Goal::kAppend;
    std::uint64_t seq = 0;
  };

  void returned(const Event& e);
  // Records that the node of `e` reached `goal`, with an operation that began at event `called`.
  void met(const Event& e, Goal goal, std::uint64_t called);
  bool in_core(NodeId node) const;

  bool healed_ = false;
  std::vector<NodeId> core_;
  std::vector<Outstanding> outstanding_;
  FlatMap<Call> calls_;  // Indexed by operation id.
};

std::string_view name_of(Goal goal);

}  // namespace holdfast::properties

#pragma once

// The model checker's liveness check.  From every state, the cluster must reach a goal (see Goal)
// in a fair run.  In a fair run, nothing more fails, the nodes are started, all frames (messages)
// arrive, and time passes.
//
// Only one fair run is tried from each state.  It delivers all frames, one by one, and fires the
// alarms (timers) of all nodes only when no frame is left.  A state is "stuck" if this run does not
// reach the goal.  The check does not notice if some other fair run would fail to reach it.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/explore/hash_tables.h"
#include "sim/explore/members.h"

namespace holdfast::explore {

// The goal that a fair run must achieve.
struct Goal {
  // First, every node must become ready to perform the kinds of client operations in this set.
  Kinds all_ask = 0;

  // Then each of `works` must succeed, in order.  A node that is ready for the operation performs
  // it, repeatedly if necessary.
  struct Work {
    std::uint8_t kind = 0;
    // Returns true for the recorded event that shows that the operation succeeded.
    std::function<bool(const Seen&)> done;
    // The message if the operation never succeeds, such as "no election is won".
    std::string if_not;
  };

  std::vector<Work> works;
  // The message if some node never becomes ready for the operations in `all_ask`, such as "not all
  // members vote".
  std::string if_not;
  // The nodes that the run starts if they are down, with bit n for node n.
  std::uint32_t boots = ~0u;
  // The number of rounds within which the run must achieve the goal.  In a round, all frames are
  // delivered and all disk jobs finish, and then each node's next alarm fires.
  std::uint32_t rounds_max = 300;
};

// The prefix of every message that stuck() returns.
inline constexpr std::string_view kStuck = "liveness: ";

class FairRun {
 public:
  // `members` must outlive this object.
  FairRun(Members& members, Goal goal) : members_(members), goal_(std::move(goal)) {}

  // Tries a fair run from the state that consists of the nodes' states `locals` and the frames in
  // flight `flying`.  Returns a message that says what the run fails to achieve, or an empty
  // string.
  std::string stuck(Words locals, Words flying);

  // The number of states from which a run was tried, and the total number of steps.  A run ends
  // early when it reaches a state from which an earlier run succeeded.
  std::uint64_t runs() const { return runs_; }

  std::uint64_t steps() const { return steps_; }

 private:
  struct Now {
    std::vector<LocalState> locals;
    // The frames in flight, oldest first.
    std::vector<Message> flying;
    // The current stage: 0 for Goal::all_ask, then 1 + an index into Goal::works.
    std::size_t work = 0;
    bool asked = false;  // True once the current operation was started, on the node `worker`.
    Node worker = 0;
    bool done = false;
    // The number of rounds of the fair run since the operation was started.  Each round delivers
    // all frames and then fires the alarms.
    std::uint32_t quiet = 0;
  };

  struct Names {
    std::size_t operator()(const Fingerprint& name) const {
      return static_cast<std::size_t>(name.low);
    }
  };

  bool reached(const Now& now) const { return now.work == goal_.works.size() + 1; }

  Fingerprint name_of(const Now& now) const;
  bool execute(Now& now, Node node, LocalEvent event);
  bool settle(Now& now);
  void work(Now& now);
  void ring(Now& now);

  Members& members_;
  Goal goal_;
  // The states from which a run has succeeded, each with the number of further rounds that it took.
  HashMap<Fingerprint, std::uint32_t, Names> good_;
  std::uint64_t runs_ = 0;
  std::uint64_t steps_ = 0;
};

}  // namespace holdfast::explore

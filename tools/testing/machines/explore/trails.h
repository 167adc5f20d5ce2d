#pragma once

// Names for what the user's code keeps on the stacks of its fibers.
//
// The scheduler names a fiber by all that surrounded it in each turn, but forgets that at a
// NotedWait, because holdfast's own functions say what is in their frames (ADR 0009).  The user's
// functions do not, and they call ours.  So each of the user's fibers also carries a trail, which
// nothing resets: a hash of where it began, of what it could see in each turn, and of what its
// calls returned.  Its frames are a function of that.  A fiber and those that spawned it may use
// each other's frames, so their trails take in each other's turns.

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "protocol/env/state_hash.h"

#include "protocol/fiber/scheduler.h"

namespace holdfast::scenarios::guest {

class Trails {
 public:
  // With `only_beginnings` a trail says where its fiber began, and no more.
  explicit Trails(bool only_beginnings) : only_beginnings_(only_beginnings) {}

  // Before all else.  Requires: the scheduler is watched and has no fibers.
  void start(Scheduler& scheduler);

  // The fibers that `spawn` spawns are the user's, and so are those that they spawn; `origin` names
  // what they begin with.  Outside of fibers.
  void adopt(const StateName& origin, const std::function<void()>& spawn);

  // Whenever the scheduler asks for the surroundings.  If a turn of the user's begins, `view` is
  // asked what it can see.
  void on_surroundings(const std::function<StateName()>& view);

  // In a turn: a call returned this to the fiber.
  void on_result(const StateName& result);

  // In a turn: the trail of the fiber, if it has one.
  StateName running() const;

  // Calls `name` while the scheduler's name of each fiber includes its trail.  Between turns.
  StateName with_trails(const std::function<StateName()>& name);

 private:
  struct Trail {
    std::weak_ptr<internal::FiberState> fiber;
    std::shared_ptr<Trail> parent;
    StateName name;
  };

  void end_turn();

  const bool only_beginnings_;
  // Older than all of the user's fibers, and so the way to them.
  std::weak_ptr<internal::FiberState> anchor_;
  std::vector<std::shared_ptr<Trail>> trails_;
  // Whose turn it is or was last, and its name before that.
  std::shared_ptr<Trail> running_;
  StateName before_;
};

}  // namespace holdfast::scenarios::guest

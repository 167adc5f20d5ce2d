#pragma once

// Computes hashes that stand for the local variables on the fiber stacks of a user's state machine,
// which the model checker cannot read.
//
// A fiber runs in turns, each of which lasts from one wait to the next.  Normally the scheduler's
// hash of a fiber covers everything that the fiber could see in each of its turns.  But holdfast's
// own functions can list their local variables for hashing when they wait (NotedWait in
// protocol/fiber/stack_note.h).  The scheduler then hashes those variables, and discards the hash
// of the earlier turns (docs/internals/adr/0009-names-of-states.md).  If the user's code has called
// such a function, the user's local variables are missing from the hash, because no StackNote lists
// them.
//
// So each of the user's fibers also has a trail, a hash that is never discarded.  The trail covers
// where the fiber started, what it could see in each turn, and what its calls returned.  Together
// these determine its stack.  A fiber and its ancestors (the fibers that spawned it) may use each
// other's local variables, so their trails also include each other's turns.

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "protocol/env/state_hash.h"

#include "protocol/fiber/scheduler.h"

namespace holdfast::testing::checker {

class Trails {
 public:
  // If `only_beginnings` is true, a trail covers only where its fiber started.
  explicit Trails(bool only_beginnings) : only_beginnings_(only_beginnings) {}

  // Must be called first.  Requires: state hashing is on (scheduler.watched()), and the scheduler
  // has no fibers.
  void start(Scheduler& scheduler);

  // Calls `spawn`, and gives a trail to each fiber that it spawns and later to their descendants.
  // `origin` is the hash of the data with which these fibers start.  Must not be called on a fiber.
  void adopt(const StateName& origin, const std::function<void()>& spawn);

  // Call this whenever the scheduler hashes a fiber's surroundings, that is, the state that the
  // fiber can see outside its own stack.  If a turn of one of the user's fibers is starting, this
  // function calls `view` for the hash of that fiber's surroundings, and adds the hash to the
  // fiber's trail.
  void on_surroundings(const std::function<StateName()>& view);

  // Adds `result` to the trail of the running fiber.  `result` is the hash of what one of
  // holdfast's functions has returned to that fiber.
  void on_result(const StateName& result);

  // Returns the trail of the running fiber, or a zero hash if that fiber has no trail.
  StateName running() const;

  // Calls `name` and returns its result.  During that call, the scheduler's hash of each fiber
  // includes the fiber's trail.  Call this only while no fiber is running.
  StateName with_trails(const std::function<StateName()>& name);

 private:
  struct Trail {
    std::weak_ptr<internal::FiberState> fiber;
    std::shared_ptr<Trail> parent;
    StateName name;
  };

  void end_turn();

  const bool only_beginnings_;
  // An idle fiber that is older than all of the user's fibers.  The user's fibers are found by
  // following the scheduler's list from this one.
  std::weak_ptr<internal::FiberState> anchor_;
  std::vector<std::shared_ptr<Trail>> trails_;
  // The trail of the fiber that is running or ran last, and the trail's hash before that fiber's
  // latest turn.
  std::shared_ptr<Trail> running_;
  StateName before_;
};

}  // namespace holdfast::testing::checker

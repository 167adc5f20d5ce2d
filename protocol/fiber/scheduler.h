#pragma once

// Scheduler runs the fibers (cooperative threads, see fiber.h) of one node.

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "protocol/env/clock.h"

#include "protocol/fiber/fiber.h"
#include "protocol/fiber/state_watch.h"

namespace holdfast {

class StackPool;

namespace internal {
class Engine;
class StackNoteBase;
}  // namespace internal

// Runs all its fibers on one thread.  It keeps their timers in a queue, and sets the clock's single
// alarm for the earliest timer.
class Scheduler {
 public:
  // `clock` and `stacks` must outlive the scheduler.  If `stacks` is null, the scheduler maps its
  // own stacks, which costs microseconds per stack.  Code that creates many schedulers should share
  // one pool between them.
  explicit Scheduler(Clock& clock, StackPool* stacks = nullptr);

  // Calls shut_down().
  ~Scheduler();

  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  // Gives small stacks to the fibers that start from now on, which saves address space.  Use this
  // only for a scheduler that runs nothing but holdfast's own code.
  void use_small_stacks();

  // Creates a fiber that runs `body`, and queues it behind all fibers that are ready now.  May be
  // called from anywhere on the scheduler's thread.  If an exception other than Cancelled escapes
  // from `body`, run() rethrows it.  `body` is destroyed when the fiber ends.
  Fiber spawn(std::function<void()> body);

  // Like spawn(), for a fiber that a counter or a flag of the caller stands for.  `counter` is the
  // address of that variable, whose owner can then compare it with fibers_counted_in().
  void spawn_counted(const void* counter, std::function<void()> body);

  // Returns the number of unfinished fibers that spawn_counted() has created with `counter`.
  std::size_t fibers_counted_in(const void* counter) const;

  // Runs fibers until all of them wait.  It first runs the ready fibers, then wakes the fibers
  // whose timers are due (earliest deadline first, ties in the order in which they began to wait),
  // and repeats.  Because ready fibers run first, a reply that arrives exactly at its deadline
  // counts as in time.  Finally it sets the clock's alarm for the earliest timer, if that has
  // changed.  Must not be called from a fiber.
  //
  // If an exception escapes from a fiber, run() rethrows it as soon as that fiber has ended.  The
  // other fibers are not affected, and the next run() continues them.
  void run();

  // Cancels every fiber, then unwinds the fibers in the order of their creation.  Afterwards no
  // fiber can be spawned, and further calls do nothing.  Must not be called from a fiber.  If
  // exceptions escape from fibers, the first one is rethrown at the end; when the destructor is the
  // caller, that stops the process.
  void shut_down();

  // True once shut_down() has begun.  The ports may be gone by then, so a fiber that unwinds must
  // not use them.
  bool is_shut_down() const;

  // Returns the current time.  The time does not advance while a fiber runs.
  Instant now() const;

  // Both suspend the calling fiber, and throw Cancelled if it is cancelled.  Sleeping until a time
  // in the past is the same as yield().  Call them only from a fiber.
  void sleep_until(Instant at);
  void sleep_for(Duration d);

  // Lets all fibers that are ready now run before the calling fiber continues.  Throws Cancelled if
  // the fiber is cancelled.  Call only from a fiber.
  void yield();

  // Returns true if the caller is one of this scheduler's fibers.
  bool in_fiber() const;

  // Returns the number of unfinished fibers.
  std::size_t fibers() const;

  // Describes the unfinished fibers, in the order of their creation.
  std::vector<FiberInfo> list() const;

  // The functions from here on hash the state of the fibers for the model checker (state_watch.h).
  // They do nothing unless watch() has been called.
  //
  // watch() turns state hashing on.  Call it before the first fiber is spawned.  The `watch` object
  // must outlive the fibers.
  void watch(const StateWatch& watch);
  bool watched() const;
  // Call before the node handles an event, such as a frame or an alarm.  `input` is a hash of that
  // event.
  void begin_step(const StateName& input);
  // Returns a hash to use in place of a closure created here, because a closure cannot be hashed
  // directly.  Code that stores a callback outside a fiber's stack keeps this hash with the
  // callback.  Inside a fiber, the result is derived from the hash of that fiber's stack; outside,
  // from the event and the node's state at begin_step().  Each call since begin_step() gives a
  // different result.
  StateName moment();
  // Declares that nothing on the calling fiber's stack affects what it does after its next wait.
  // The fiber's hash is reset to that of `site`, a label that distinguishes this call site from
  // others.  Call only from a fiber.
  void rest(std::string_view site);
  // Adds to `hash` the state that determines what the fibers will do when they are woken.  State
  // outside the fibers is left out, because the StateWatch given to watch() hashes it.  Call only
  // between calls of run().
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  friend class Event;
  friend class internal::StackNoteBase;
  std::unique_ptr<internal::Engine> engine_;
};

}  // namespace holdfast

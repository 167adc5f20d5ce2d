#pragma once

// Fibers are cooperative threads.  They let procedures that wait be written as straight-line code,
// all on one operating system thread.
//
// A fiber runs until it waits, and only then can another fiber run.  So the code between two waits
// is atomic with respect to all other fibers of the node.  Fibers that are ready run in first-in,
// first-out order.
//
// Cancellation: cancel() makes the fiber's current wait (or its next one) throw Cancelled, and
// every later wait throws it too.  Nothing but a wait throws it.  The exception unwinds the fiber
// and is caught at the fiber's entry point.  Other code must not catch it (so `catch (...)` is
// banned in this project), and must not wait inside a noexcept function or a destructor: a wait
// while the fiber unwinds stops the process.  Other exceptions work as usual within a fiber, and a
// fiber may wait inside a catch block without losing the exception that it caught.
//
// A fiber's stack is as large as a thread's (stack_pool.h).  An overflow causes a segmentation
// fault.

#include <cstdint>
#include <memory>
#include <utility>

#include "protocol/env/time.h"

namespace holdfast {

// Thrown by waits of a cancelled fiber.  Deliberately not a std::exception.
struct Cancelled {};

// A description of one fiber, for debuggers.
struct FiberInfo {
  enum class State : std::uint8_t { kReady, kRunning, kWaiting };

  State state;
  bool cancelled;
  // The deadline of the fiber's wait, or Instant::never() if there is no deadline.
  Instant wakes;
  // The address at which Boost.Context saved the fiber's registers, which is the low end of the
  // used part of its stack.  For the running fiber, this is instead the address of the saved
  // registers of the scheduler loop that resumed it.  Null if the fiber has not started.
  const void* put_away;
};

class Scheduler;

namespace internal {
struct FiberState;
}

// A handle to a fiber.  Copies refer to the same fiber.  Destroying the handles neither ends nor
// cancels the fiber.  A handle may outlive the scheduler, in which case the fiber is done.
class Fiber {
 public:
  // Makes an empty handle, on which only valid() may be called.
  Fiber() = default;

  bool valid() const { return state_ != nullptr; }

  bool done() const;

  // Cancels the fiber.  Does nothing if the fiber is already cancelled or done.  The fiber unwinds
  // the next time it runs, not inside this call.  A fiber that has not started ends without
  // running.  A fiber must not cancel itself.
  //
  // A waiting fiber is removed from its event immediately.  If a notify_one() had already woken it,
  // that notification goes to the next waiter.
  void cancel();

  // Waits until the fiber is done, however it ended, and returns immediately if it is done already.
  // Call only from another fiber of the same scheduler.
  void join();

 private:
  friend class Scheduler;

  explicit Fiber(std::shared_ptr<internal::FiberState> state) : state_(std::move(state)) {}

  std::shared_ptr<internal::FiberState> state_;
};

}  // namespace holdfast

#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "protocol/fiber/scheduler.h"

namespace holdfast {

// Structured concurrency for fibers: the child fibers spawned in a Scope end before the Scope does.
//
// The destructor requires that all children are done.  Since a destructor must not wait, call
// join() first.
//
// If an exception (Cancelled or any other) unwinds the function that owns the Scope, the destructor
// only cancels the children.  They unwind later, in Scheduler::run() or Scheduler::shut_down().  By
// then the owner's local variables are gone, so the children must not touch them while unwinding.
// Declare any event that the children wait on before the Scope, so that they stop waiting on the
// event before it is destroyed.
class Scope {
 public:
  explicit Scope(Scheduler& scheduler);
  ~Scope();

  Scope(const Scope&) = delete;
  Scope& operator=(const Scope&) = delete;

  Fiber spawn(std::function<void()> body);

  // Waits until all children are done, including those spawned during the wait.  Call only from a
  // fiber.
  void join();

 private:
  void forget_done();

  Scheduler& scheduler_;
  int exceptions_at_start_;
  std::vector<Fiber> children_;
  // When `children_` reaches this size, the finished children are removed from it.
  std::size_t forget_at_ = 16;
};

}  // namespace holdfast

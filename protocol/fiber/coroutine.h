#pragma once

// A Coroutine runs a function that can pause and resume, without a Scheduler.  The simulator uses
// coroutines where production uses threads.

#include <functional>
#include <span>

#include "protocol/fiber/context.h"
#include "protocol/fiber/stack_pool.h"

namespace holdfast {

class Coroutine {
 public:
  // `stacks` must outlive the coroutine.
  explicit Coroutine(StackPool& stacks) : stacks_(stacks) {}

  // Requires: !alive().
  ~Coroutine() = default;

  Coroutine(const Coroutine&) = delete;
  Coroutine& operator=(const Coroutine&) = delete;

  // Returns true from the call of start() until `body` has returned.
  bool alive() const { return body_ != nullptr; }

  // Sets the function that the next resume() starts.  `body` must not throw.  Requires: !alive().
  void start(std::function<void()> body);

  // Runs `body` until it calls pause() or returns.  Requires: the coroutine is alive and not
  // running.
  void resume();

  // Switches back to the caller of resume().  Call only from within `body`.
  void pause();

 private:
  StackPool& stacks_;
  std::span<std::byte> stack_;
  internal::Context context_;
  std::function<void()> body_;
};

}  // namespace holdfast

#pragma once

// The low-level stack switching on which fibers and coroutines are built.  Internal to
// protocol/fiber.

#include <cstddef>
#include <span>

namespace holdfast::internal {

// The per-thread exception state of the Itanium C++ ABI (section 2.2.2).  It is repeated here
// because the compilers' own headers declare the type without its members.
struct ExceptionGlobals {
  void* caught = nullptr;
  unsigned uncaught = 0;
};

// Runs a function on a given stack, and lets the function pause and resume.
//
// C++ keeps its record of thrown and caught exceptions per thread.  resume() swaps that record, so
// that a fiber which waits inside a catch block still has its own exception afterwards.
//
// The functions are defined in engine.cc and inlined there.  After a stack switch, the processor
// mispredicts every return from a function that was called before the switch (10 ns each), so the
// switch itself must be the only real call on that path.
class Context {
 public:
  // The function to run.  It must not throw.
  using Entry = void (*)(void* argument);

  Context() = default;

  // Requires: !alive().
  ~Context();

  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  // Returns true from the call of start() until `entry` has returned.
  bool alive() const { return execution_ != nullptr; }

  // Prepares `entry(argument)` to run on `stack`.  Nothing else may use the stack while alive() is
  // true.
  void start(std::span<std::byte> stack, Entry entry, void* argument);

  // Runs the function until it calls suspend() or returns.  `globals` is the exception state of the
  // calling thread.  Requires: the context is alive and not running.
  void resume(ExceptionGlobals& globals);

  // Returns the stack address at which the last switch saved the registers: those of this context
  // if it is suspended, or those of the caller of resume() if it is running (see
  // FiberInfo::put_away in fiber.h).  Returns null if the context is not alive.
  const void* put_away() const;

  // Switches back to the caller of resume().  Requires: the caller runs in this context.
  void suspend();

 private:
  struct Execution;
  Execution* execution_ = nullptr;
};

}  // namespace holdfast::internal

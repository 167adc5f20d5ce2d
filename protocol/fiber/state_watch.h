#pragma once

// Lets the model checker hash the state of fibers.
//
// What a fiber does next depends on the contents of its stack, which cannot be hashed directly.
// But those contents are determined by the state in which the fiber started and by the state that
// it saw each time it resumed.  So each fiber carries a running hash of that history.  A parent
// fiber's hash also includes each resumption of the fibers that it spawned, because they may write
// to its local variables.  A resumption is left out if the fiber only finds that the condition that
// it waits for is still false (Event::await).
//
// Much of a fiber's history no longer affects its behaviour.  Its functions can therefore declare
// which values on the stack matter (stack_note.h), or that none do (Scheduler::rest).  The fiber is
// then hashed by those declarations, and its earlier history is dropped.

#include "protocol/env/state_hash.h"

namespace holdfast {

// Implemented by the owner of a scheduler.  add_surroundings() must hash all state that the
// scheduler's fibers can see and that is not on their stacks.
class StateWatch {
 public:
  virtual ~StateWatch() = default;

  virtual void add_surroundings(StateHash& hash) const = 0;
};

}  // namespace holdfast

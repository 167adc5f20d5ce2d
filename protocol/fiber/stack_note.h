#pragma once

// The model checker hashes states to recognise those that it has already explored.  By default it
// hashes a waiting fiber by its history: everything that the fiber has seen since it started
// (state_watch.h).  With a stack note, a function declares which of its local variables matter, so
// that only those values are hashed.  More states then compare equal.
//
//   const StackNote note(scheduler, "write", [&](StateHash& hash) { hash.add(ballot); });
//   ...
//   const NotedWait wait(scheduler, "for answers");
//   answered.wait();
//
// The string is a label that identifies the place in the code.  When state hashing is off, each of
// these objects costs only a branch.

#include <string_view>
#include <utility>

#include "protocol/env/state_hash.h"

#include "protocol/fiber/scheduler.h"

namespace holdfast {

namespace internal {

struct FiberState;

class StackNoteBase {
 public:
  StackNoteBase(const StackNoteBase&) = delete;
  StackNoteBase& operator=(const StackNoteBase&) = delete;

 protected:
  StackNoteBase(Scheduler& scheduler, std::string_view site);
  virtual ~StackNoteBase();

  // Returns the fiber on whose stack this note is, or null if state hashing is off.
  FiberState* fiber() const { return fiber_; }

 private:
  friend class Engine;

  virtual void add_values(StateHash& hash) const = 0;

  std::string_view site_;
  FiberState* fiber_ = nullptr;
  StackNoteBase* outer_ = nullptr;
};

}  // namespace internal

// Notes nest as function calls do.  Each note covers the part of the fiber's stack between the
// enclosing note and itself.  The outermost note covers everything from the fiber's body on,
// including the body's captures.  `add` must hash every value in that part of the stack that
// affects what happens after a wait, including values that other fibers or reply handlers write.
// `add` is called each time the waiting fiber is hashed, so it sees the current values.
template <typename Add>
class StackNote final : private internal::StackNoteBase {
 public:
  // Construct only inside a fiber.
  StackNote(Scheduler& scheduler, std::string_view site, Add add)
      : StackNoteBase(scheduler, site),
        add_(std::move(add)) {}

 private:
  void add_values(StateHash& hash) const override { add_(hash); }

  Add add_;
};

// While this object exists, the waiting fiber is hashed from `site` and the enclosing StackNotes
// alone, and its history is ignored.  Requires: the notes cover every relevant value on the stack.
// They must also identify how far each function on the stack has run.
class NotedWait final : private internal::StackNoteBase {
 public:
  // Construct only inside a fiber.
  NotedWait(Scheduler& scheduler, std::string_view site);
  ~NotedWait() override;

 private:
  void add_values(StateHash&) const override {}

  StateName history_before_;
};

}  // namespace holdfast

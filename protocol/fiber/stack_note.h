#pragma once

// Stack notes let a function declare which of its local variables matter, so that the model checker
// can hash a waiting fiber by those values instead of by the fiber's whole history (state_watch.h).
// More states then compare equal.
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

// Declares the values on the fiber's stack between the enclosing note and this one.  The outermost
// note covers everything from the fiber's body on, including the body's captures.  `add` must hash
// every value in that part of the stack that affects what happens after a wait, including values
// that other fibers or reply handlers write.  `add` is called each time the waiting fiber is
// hashed, so it sees the current values.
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
// alone, and its history is ignored.  Requires: the notes cover every relevant value on the stack,
// from the fiber's body to here, and they identify the place that each of those functions has
// reached.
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

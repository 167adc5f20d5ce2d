#pragma once

// The implementation behind Scheduler, Fiber and Event.  Internal to protocol/fiber.  A fiber goes
// through these phases:
//
//   ready ---> running ---> done
//     ^           |
//     |           | wait, sleep
//     +-- waiting <
//        notify, deadline, cancel
//
// Switching between fibers allocates no memory: the queue of ready fibers, the waiters of an event
// and the list of all fibers are intrusive lists, linked through FiberState.

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "protocol/env/clock.h"
#include "protocol/env/state_hash.h"

#include "protocol/fiber/context.h"
#include "protocol/fiber/event.h"
#include "protocol/fiber/fiber.h"
#include "protocol/fiber/stack_note.h"
#include "protocol/fiber/stack_pool.h"
#include "protocol/fiber/state_watch.h"
#include "protocol/fiber/timer_queue.h"

namespace holdfast::internal {

struct FiberState : Timer {
  enum class Phase : std::uint8_t { kReady, kRunning, kWaiting, kDone };

  FiberState(Engine& owner, std::function<void()> work) : engine(owner), body(std::move(work)) {}

  bool started() const { return context.alive(); }

  Engine& engine;
  std::function<void()> body;
  Context context;
  std::span<std::byte> stack;

  Phase phase = Phase::kReady;
  bool cancelled = false;
  bool notified = false;  // True if a notification ended the latest wait.

  FiberState* next_ready = nullptr;

  // The wait list that contains this fiber, or null.  A fiber that waits with a deadline in the
  // past is in a wait list and ready at the same time.
  WaitList* waits_in = nullptr;
  FiberState* previous_waiter = nullptr;
  FiberState* next_waiter = nullptr;
  // The wait list whose notify_one() woke this fiber.  Cleared when the fiber runs.
  WaitList* notified_by = nullptr;

  WaitList joiners;

  // Links of the list of all unfinished fibers, in the order of their creation.
  FiberState* older = nullptr;
  FiberState* younger = nullptr;
  const void* counted_in = nullptr;  // See Scheduler::spawn_counted().
  std::shared_ptr<FiberState> self;  // Keeps this object alive until the fiber is done.

  // Used only while the model checker hashes states (state_watch.h): a hash of all inputs that
  // determine the contents of this fiber's stack.
  StateName history;
  StateName history_before_turn;
  bool resumed_only_to_wait = false;
  std::weak_ptr<FiberState> parent;
  // The innermost StackNote or NotedWait on this fiber's stack, or null.  These objects declare
  // which local variables the model checker must hash (stack_note.h).
  StackNoteBase* note = nullptr;

  // The value of `history` while a NotedWait exists.  The fiber's hash then covers only the
  // variables that its StackNotes declare.
  static constexpr StateName kNoted{};
};

class Engine {
 public:
  // If `pool` is null, the engine allocates stacks from a pool of its own.
  Engine(Clock& clock, StackPool* pool);
  ~Engine();

  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  void use_small_stacks() { small_stacks_ = true; }

  std::shared_ptr<FiberState> spawn(std::function<void()> body);
  void run();
  void shut_down();

  bool is_shut_down() const { return shut_down_; }

  // Inside a fiber, returns the time at which run() was called, so time does not advance while
  // fibers run.  Outside a fiber, reads the clock.
  Instant now() const { return current_ ? now_ : clock_.now(); }

  bool in_fiber() const { return current_ != nullptr; }

  bool is_current(const FiberState& fiber) const { return current_ == &fiber; }

  std::size_t fibers() const { return fibers_; }

  std::size_t fibers_counted_in(const void* counter) const;
  void check_state() const;

  std::vector<FiberInfo> list() const;

  void watch(const StateWatch& watch) { watch_ = &watch; }

  bool watched() const { return watch_ != nullptr; }

  void begin_step(const StateName& input);
  StateName moment();
  void rest(std::string_view site);
  void still_waiting();
  FiberState* enter(StackNoteBase& note);
  static void leave(StackNoteBase& note);
  void add_state(StateHash& hash) const;

  // Call these four only from a fiber.  Each throws Cancelled if the fiber is cancelled.
  void sleep_until(Instant at);
  void yield();
  void wait(WaitList& list);
  bool wait_until(WaitList& list, Instant deadline);

  void notify_one(WaitList& list);
  void notify_all(WaitList& list);
  void cancel(FiberState& fiber);

 private:
  FiberState& begin_wait();
  void suspend(FiberState& fiber);
  void make_ready(FiberState& fiber);
  void end_wait(FiberState& fiber);
  FiberState& notify_first(WaitList& list);

  void run_ready();
  bool wake_due();
  void run_one(FiberState& fiber);
  bool start(FiberState& fiber);
  void rethrow_failure();
  void hash_spawn(FiberState& fiber);
  void hash_resumption(FiberState& fiber);
  void hash_into_ancestors(FiberState& fiber);
  static StateName stack_name(const FiberState& fiber);
  void set_alarm();
  static void run_fiber(void* fiber);
  void run_body(FiberState& fiber);
  void finish(FiberState& fiber);
  StackPool& pool();

  Clock& clock_;
  StackPool* shared_pool_;
  std::optional<StackPool> own_pool_;

  ExceptionGlobals* exceptions_ = nullptr;  // The thread's exception state; set while fibers run.
  FiberState* current_ = nullptr;
  FiberState* first_ready_ = nullptr;
  FiberState* last_ready_ = nullptr;
  FiberState* oldest_ = nullptr;
  FiberState* youngest_ = nullptr;
  std::size_t fibers_ = 0;

  TimerQueue timers_;
  Instant now_;                       // The time at which the latest run() began.
  Instant alarm_ = Instant::never();  // The time last passed to Clock::set_alarm().
  // An exception that escaped from a fiber and has not been rethrown yet.
  std::exception_ptr failure_;
  bool shut_down_ = false;
  bool small_stacks_ = false;

  const StateWatch* watch_ = nullptr;
  // Used only while the model checker hashes states.  `step_` is a hash of the event that the node
  // is handling and of the state that the StateWatch saw at begin_step().  `moments_` counts the
  // calls of moment() since then.  scheduler.h describes both functions.
  StateName step_;
  std::uint64_t moments_ = 0;
};

}  // namespace holdfast::internal

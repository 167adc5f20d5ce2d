#include "protocol/fiber/state_watch.h"

#include <algorithm>
#include <utility>

#include "protocol/fiber/engine.h"
#include "protocol/fiber/scheduler.h"

namespace holdfast {
namespace internal {
namespace {

StateName named(std::uint64_t word) {
  StateHash hash;
  hash.add(word);
  return hash.name();
}

}  // namespace

void Engine::begin_step(const StateName& input) {
  HOLDFAST_REQUIRE(!in_fiber());
  if (!watch_) return;
  StateHash hash;
  hash.add(input);
  watch_->add_surroundings(hash);
  step_ = hash.name();
  moments_ = 0;
}

StateName Engine::moment() {
  if (!watch_) return {};
  return chained(current_ ? stack_name(*current_) : step_, named(++moments_));
}

void Engine::rest(std::string_view site) {
  HOLDFAST_REQUIRE(in_fiber());
  if (!watch_) return;
  StateHash hash;
  hash.add(site);
  current_->history = hash.name();
}

void Engine::hash_spawn(FiberState& fiber) {
  fiber.history = moment();
  if (current_) fiber.parent = current_->self;
}

// Returns the hash of a waiting fiber's stack.  It includes the stacks of the fiber's ancestors,
// because the fiber may use their local variables.
StateName Engine::stack_name(const FiberState& fiber) {
  StateHash hash;
  hash.add(fiber.history);
  for (const StackNoteBase* note = fiber.note; note; note = note->outer_) {
    hash.add(note->site_);
    note->add_values(hash);
  }
  if (const auto parent = fiber.parent.lock()) hash.add(stack_name(*parent));
  return hash.name();
}

FiberState* Engine::enter(StackNoteBase& note) {
  if (!watch_) return nullptr;
  HOLDFAST_REQUIRE(in_fiber());
  note.outer_ = std::exchange(current_->note, &note);
  return current_;
}

void Engine::leave(StackNoteBase& note) {
  HOLDFAST_REQUIRE(note.fiber_->note == &note);
  note.fiber_->note = note.outer_;
}

void Engine::hash_resumption(FiberState& fiber) {
  StateHash hash;
  hash.add(stack_name(fiber));
  watch_->add_surroundings(hash);
  fiber.history_before_turn = std::exchange(fiber.history, hash.name());
  fiber.resumed_only_to_wait = false;
}

// A fiber's `history` hashes the states in which it was resumed, for the model checker.  This
// resumption is left out, because the fiber only found that it must keep waiting.
void Engine::still_waiting() {
  if (!watch_) return;
  current_->history = current_->history_before_turn;
  current_->resumed_only_to_wait = true;
}

// The fiber may have written to the local variables of the fibers that spawned it, so this
// resumption is added to their `history` hashes.  An ancestor in a NotedWait is skipped, because
// its StackNotes hash the current values of those variables.
void Engine::hash_into_ancestors(FiberState& fiber) {
  if (fiber.resumed_only_to_wait) return;
  for (auto parent = fiber.parent.lock(); parent; parent = parent->parent.lock())
    if (parent->history != FiberState::kNoted) {
      parent->history = chained(parent->history, stack_name(fiber));
    }
}

// Adds the state of all fibers to `hash`, by which the model checker compares states.  That
// includes the order in which fibers that wait for the same event or instant will be woken.
void Engine::add_state(StateHash& hash) const {
  HOLDFAST_REQUIRE(!in_fiber());
  if (!watch_) return;
  StateName all;
  std::vector<const FiberState*> armed;
  for (const FiberState* fiber = oldest_; fiber; fiber = fiber->younger) {
    StateHash one;
    one.add(stack_name(*fiber));
    one.add(timers_.due(*fiber));
    for (const FiberState* before = fiber->previous_waiter; before && fiber->waits_in;
         before = before->previous_waiter)
      one.add(stack_name(*before));
    all += one.name();
    if (fiber->armed()) armed.push_back(fiber);
  }
  hash.add(all);
  std::ranges::sort(
      armed, [&](const FiberState* a, const FiberState* b) { return timers_.before(*a, *b); });
  for (const FiberState* fiber : armed)
    hash.add(stack_name(*fiber));
}

StackNoteBase::StackNoteBase(Scheduler& scheduler, std::string_view site) : site_(site) {
  fiber_ = scheduler.engine_->enter(*this);
}

StackNoteBase::~StackNoteBase() {
  if (fiber_) Engine::leave(*this);
}

}  // namespace internal

NotedWait::NotedWait(Scheduler& scheduler, std::string_view site) : StackNoteBase(scheduler, site) {
  if (fiber()) {
    history_before_ = std::exchange(fiber()->history, internal::FiberState::kNoted);
  }
}

// The constructor replaced the fiber's `history` (the hash of its past resumptions) by kNoted.  The
// old hash is restored only if the fiber was not resumed since, because a resumption sets a new
// one.
NotedWait::~NotedWait() {
  if (fiber() && fiber()->history == internal::FiberState::kNoted) {
    fiber()->history = history_before_;
  }
}

void Scheduler::watch(const StateWatch& watch) {
  HOLDFAST_REQUIRE(fibers() == 0);
  engine_->watch(watch);
}

bool Scheduler::watched() const {
  return engine_->watched();
}

void Scheduler::begin_step(const StateName& input) {
  engine_->begin_step(input);
}

StateName Scheduler::moment() {
  return engine_->moment();
}

void Scheduler::rest(std::string_view site) {
  engine_->rest(site);
}

void Scheduler::add_state(StateHash& hash) const {
  engine_->add_state(hash);
}

}  // namespace holdfast

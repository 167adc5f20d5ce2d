#include "scenarios/subjects/machines/explore/trails.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/fiber/engine.h"

namespace holdfast::testing::checker {
namespace {

using internal::FiberState;

// A Mirror lets the running fiber get its own FiberState.  It derives from StackNoteBase only for
// the accessor fiber(), and adds nothing to the state's hash.
class Mirror final : private internal::StackNoteBase {
 public:
  explicit Mirror(Scheduler& scheduler) : StackNoteBase(scheduler, "mirror") {}

  using StackNoteBase::fiber;

 private:
  void add_values(StateHash&) const override {}
};

// Returns true if both pointers refer to the same fiber.  owner_before() still works after that
// fiber has ended and the pointers have expired.
bool are_same(const std::weak_ptr<FiberState>& a, const std::weak_ptr<FiberState>& b) {
  return !a.owner_before(b) && !b.owner_before(a);
}

StateName child_of(const StateName& origin, std::uint64_t ordinal) {
  return chained(origin, {.high = 0, .low = ordinal});
}

}  // namespace

void Trails::start(Scheduler& scheduler) {
  HOLDFAST_REQUIRE(scheduler.watched());
  scheduler.spawn([this, &scheduler] {
    anchor_ = Mirror(scheduler).fiber()->self;
    scheduler.rest("anchor");
    scheduler.sleep_until(Instant::never());
  });
  scheduler.run();
}

void Trails::adopt(const StateName& origin, const std::function<void()>& spawn) {
  end_turn();
  const FiberState* youngest = anchor_.lock().get();
  HOLDFAST_REQUIRE(youngest != nullptr);
  while (youngest->younger != nullptr)
    youngest = youngest->younger;
  spawn();
  std::uint64_t ordinal = 0;
  for (const FiberState* born = youngest->younger; born != nullptr; born = born->younger)
    trails_.push_back(std::make_shared<Trail>(Trail{born->self, {}, child_of(origin, ++ordinal)}));
}

void Trails::end_turn() {
  const std::shared_ptr<Trail> last = std::exchange(running_, nullptr);
  if (!last) return;
  const std::shared_ptr<FiberState> fiber = last->fiber.lock();
  if (fiber && fiber->resumed_only_to_wait) {
    last->name = before_;
    return;
  }
  for (Trail* above = last->parent.get(); above && !only_beginnings_; above = above->parent.get())
    above->name = chained(above->name, last->name);
  std::uint64_t ordinal = 0;
  for (const FiberState* each = anchor_.lock().get(); each != nullptr; each = each->younger) {
    const auto is_its = [&](const auto& trail) { return trail->fiber.lock().get() == each; };
    if (!are_same(each->parent, last->fiber) || std::ranges::any_of(trails_, is_its)) continue;
    const StateName name = child_of(last->name, ++ordinal);
    trails_.push_back(std::make_shared<Trail>(Trail{each->self, last, name}));
  }
  if (!fiber || fiber->phase == FiberState::Phase::kDone) std::erase(trails_, last);
}

void Trails::on_surroundings(const std::function<StateName()>& view) {
  end_turn();
  for (const std::shared_ptr<Trail>& trail : trails_) {
    const std::shared_ptr<FiberState> fiber = trail->fiber.lock();
    if (fiber && fiber->phase == FiberState::Phase::kRunning) running_ = trail;
  }
  if (!running_) return;
  before_ = running_->name;
  if (only_beginnings_) return;
  on_result(view());
  for (const Trail* above = running_->parent.get(); above; above = above->parent.get())
    on_result(above->name);
}

void Trails::on_result(const StateName& result) {
  if (running_ && !only_beginnings_) running_->name = chained(running_->name, result);
}

StateName Trails::running() const {
  return running_ ? running_->name : StateName{};
}

StateName Trails::with_trails(const std::function<StateName()>& name) {
  end_turn();
  std::vector<std::pair<std::shared_ptr<FiberState>, StateName>> histories;
  for (const std::shared_ptr<Trail>& trail : trails_) {
    const std::shared_ptr<FiberState> fiber = trail->fiber.lock();
    if (!fiber) continue;
    histories.emplace_back(fiber, fiber->history);
    fiber->history = chained(fiber->history, trail->name);
  }
  const StateName whole = name();
  for (const auto& [fiber, history] : histories)
    fiber->history = history;
  return whole;
}

}  // namespace holdfast::testing::checker

#include "tools/holdfast-sim/explain/plan_runner.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "real/program/interrupt.h"

#include "scenarios/run.h"
#include "tools/holdfast-sim/base/plan_file_writer.h"
#include "tools/holdfast-sim/base/pool.h"
#include "tools/holdfast-sim/base/trace.h"
#include "tools/holdfast-sim/explain/story.h"

namespace holdfast::tools {
namespace {

using scenarios::RunPlan;
using scenarios::ShrinkCandidates;

constexpr Duration kTick = Duration::milliseconds(100);
// A run that takes longer than this is assumed to hang, and its worker is killed.
constexpr Duration kPatience = Duration::seconds(120);
// The command `diff` prints only where two runs' lists of events differ, so it allows longer lists.
constexpr std::uint64_t kDiffEvents = 1'000'000;

std::int64_t now_ns() {
  return std::chrono::steady_clock::now().time_since_epoch().count();
}

struct Extent {
  // The timeline ends at the event with the number `until`.
  std::uint64_t until = kToldEvents;
  bool until_violation = true;
};

// Plays the plan once more, and stores its timeline in `record.events`.
void tell_run(SeedRecord& record, const RunPlan& plan, StackPool& stacks, const Extent& extent) {
  Trace trace([&](scenarios::TimelineLine line) { record.events.lines.push_back(std::move(line)); },
              {.until = extent.until, .frames = false, .points = false},
              subject_of(plan));
  scenarios::run(plan, stacks, {.watcher = &trace, .until_violation = extent.until_violation});
}

SeedRecord play_here(std::uint64_t index,
                     const RunPlan& plan,
                     PlanRunner::Until until,
                     Pool::Dispatcher& dispatcher) {
  using Until = PlanRunner::Until;
  scenarios::RunHooks hooks = hooks_of(dispatcher);
  const bool to_end = until == Until::kEnd || until == Until::kEndTold;
  hooks.until_violation = !to_end;
  hooks.keeps_timeline = to_end;
  StackPool stacks;
  SeedRecord record = record_of(index, plan.world.seed, run(plan, stacks, hooks));
  record.interrupted = dispatcher.interrupted();
  if (until == Until::kViolationTold) tell_run(record, plan, stacks, {});
  if (until == Until::kEndTold) {
    tell_run(record, plan, stacks, {.until = kDiffEvents, .until_violation = false});
  }
  if (until != Until::kEnd || !record.failed()) return record;
  add_trail(record, plan, stacks);
  if (has_story(plan, record)) {
    const ViolationRecord& failure = record.found.front();
    record.events = end_of_story(tell_story(plan, failure, stacks), failure);
  }
  return record;
}

}  // namespace

std::optional<scenarios::FailurePoint> failure_point(const SeedRecord& record) {
  if (record.found.empty()) return std::nullopt;
  const ViolationRecord& first = record.found.front();
  if (died_first(record) && first.event == 0) return std::nullopt;
  return scenarios::FailurePoint{.at = Duration::nanoseconds(first.time_ns), .event = first.event};
}

PlanRunner::PlanRunner(const Options& options) : options_(options), began_ns_(now_ns()) {}

std::int64_t PlanRunner::real_ns() const {
  return now_ns() - began_ns_;
}

bool PlanRunner::stopped() const {
  return interrupt_signal() != 0 || (options_.budget && real_ns() >= options_.budget->ns());
}

void PlanRunner::limit(Duration left) {
  const Duration end = Duration::nanoseconds(real_ns()) + left;
  options_.budget = std::min(options_.budget.value_or(end), end);
}

std::optional<SeedRecord> PlanRunner::play(const RunPlan& plan, Until until) {
  std::optional<SeedRecord> result;
  play_each(
      {1, [&](std::size_t) { return plan; }, {}},
      until,
      [] { return interrupt_signal() != 0; },
      [&](SeedRecord record) {
        result = std::move(record);
        return false;
      });
  return result;
}

std::vector<SeedRecord> PlanRunner::play_all(const std::vector<RunPlan>& plans, Until until) {
  std::vector<SeedRecord> records;
  if (plans.empty()) return records;
  play_each(
      {plans.size(), [&](std::size_t i) { return plans[i]; }, {}},
      until,
      [this] { return stopped(); },
      [&](SeedRecord record) {
        records.push_back(std::move(record));
        return true;
      });
  return records;
}

std::optional<scenarios::ShrinkHit> PlanRunner::first_failing(const ShrinkCandidates& candidates,
                                                              const FailureName& name) {
  std::optional<scenarios::ShrinkHit> hit;
  play_each(
      candidates,
      Until::kViolation,
      [this] { return stopped(); },
      [&](const SeedRecord& record) {
        if (name_of(record) != name) return true;
        const auto point = failure_point(record);
        if (candidates.events_max && point && point->event > *candidates.events_max) return true;
        hit = {.index = record.index, .point = point};
        return false;
      });
  return hit;
}

void PlanRunner::play_each(const ShrinkCandidates& candidates,
                           Until until,
                           const std::function<bool()>& is_over,
                           const std::function<bool(SeedRecord)>& take) {
  Pool pool(
      {.count = candidates.count, .jobs = options_.jobs, .patience = kPatience},
      [&](std::uint64_t index, Pool::Dispatcher& dispatcher) {
        const RunPlan plan = candidates.make(index);
        dispatcher.begins_run();
        return play_here(index, plan, until, dispatcher);
      },
      [](const Pool::Death& death) { return record_of_death(0, death.text, death.found); });
  while (!pool.over()) {
    if (is_over()) return;
    options_.on_tick();
    auto record = pool.next(kTick);
    if (!record) continue;
    ++runs_;
    if (!take(std::move(*record))) return;
  }
}

}  // namespace holdfast::tools

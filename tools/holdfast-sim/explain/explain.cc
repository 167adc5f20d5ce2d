#include "tools/holdfast-sim/explain/explain.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include <fmt/format.h>

#include "real/program/interrupt.h"

#include "scenarios/log_subject.h"
#include "scenarios/plan/plan_items.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"

namespace holdfast::tools {
namespace {

using scenarios::RunPlan;

// To measure how often a variant of a failing run still fails, it is run with this many seeds.
constexpr std::uint64_t kSamples = 20;
// The table that shows when the failure became inevitable has this many rows.
constexpr std::size_t kMoments = 6;
// If a run fails after more events than this, the search for the time at which its failure became
// inevitable is skipped.
constexpr std::uint64_t kEventsMax = 20'000;

RunPlan rekeyed(RunPlan plan, Duration at, std::uint64_t seed) {
  plan.world.rekey_at = std::max(at, Duration::nanoseconds(1));
  plan.world.rekey_seed = seed;
  return plan;
}

// A Passing is a changed copy of the failing run's plan, and a candidate for a similar run that
// passes.  `how` describes the change.
struct Passing {
  RunPlan plan;
  std::string how;
};

class Explanation {
 public:
  Explanation(const RunPlan& plan, const FailureName& name, PlanRunner& plan_runner)
      : plan_(plan),
        name_(name),
        plan_runner_(plan_runner) {}

  std::string text() {
    needs();
    if (!plan_runner_.stopped()) moments();
    if (!plan_runner_.stopped()) nearest();
    if (plan_runner_.stopped() && interrupt_signal() == 0)
      text_ += "time ran out for explaining the failure; `shrink --budget 10m` allows more\n";
    return std::move(text_);
  }

 private:
  // Runs `plan` kSamples times with new random choices from the time `at` on, and returns how many
  // runs fail in the same way, or nullopt if time ran out.  Stores one passing plan in `passing`.
  std::optional<std::uint64_t> failures(const RunPlan& plan,
                                        Duration at,
                                        std::optional<RunPlan>* passing = nullptr) {
    std::vector<RunPlan> plans;
    for (std::uint64_t seed = 1; seed <= kSamples; ++seed)
      plans.push_back(rekeyed(plan, at, seed));
    const auto records = plan_runner_.play_all(plans, PlanRunner::Until::kViolation);
    if (records.size() < plans.size()) return std::nullopt;
    std::uint64_t failed = 0;
    for (std::size_t i = 0; i < records.size(); ++i) {
      if (name_of(records[i]) == name_) {
        ++failed;
      } else if (passing != nullptr && !*passing && !name_of(records[i])) {
        *passing = plans[i];
      }
    }
    return failed;
  }

  void needs() {
    const auto whole = failures(plan_, Duration());
    if (!whole) return;
    text_ += fmt::format(
        "what the failure needs: of {} runs with other random choices, {} fail in the same way\n",
        kSamples,
        *whole);
    // If the failure is rare, a variant can pass all its runs by chance, which would mislead.
    if (*whole < kSamples / 4) {
      text_ += "  the failure is too rare to tell which faults and operations it needs\n";
      return;
    }
    const std::vector<std::string> items = item_lines(plan_);
    for (std::size_t i = 0; i < items.size(); ++i) {
      RunPlan less = plan_;
      scenarios::erase_items(less, i, i + 1);
      without(less, "without " + items[i]);
    }
    // For a test of a user's state machine, the log's settings are not varied.  The user has not
    // chosen them, and listing them would wrongly suggest a bug in timeouts or elections.
    if (subject_of(plan_).kind() == scenarios::Subject::Kind::kStateMachine) return;
    for (const auto& [name, value] : scenarios::list_unusual_settings(plan_)) {
      RunPlan usual = plan_;
      scenarios::reset_setting(usual, name);
      without(usual, fmt::format("with {} at its default instead of {}", name, value));
    }
  }

  void without(const RunPlan& less, const std::string& what) {
    if (!validate(less).empty()) return;
    const auto failed = failures(less, Duration());
    if (!failed) return;
    text_ += fmt::format(
        "  {:>2} of {}  {}{}\n", *failed, kSamples, what, *failed == 0 ? ": necessary" : "");
    passing_.push_back({less, what});
  }

  // Reports how often the run still fails when the random choices change from various times on.
  void moments() {
    const auto played = plan_runner_.play(plan_, PlanRunner::Until::kViolationTold);
    if (!played || !played->crash.empty()) return;
    const auto point = failure_point(*played);
    if (!point || point->event > kEventsMax) return;
    told_ = played->events.lines;
    times_ = times_of(told_);
    if (times_.empty()) return;
    text_ +=
        "when the failure became inevitable: runs that still fail when the random choices change "
        "from a given time on\n";
    std::size_t surely = times_.size();
    std::size_t perhaps = 0;
    for (std::size_t i = 0; i < kMoments; ++i) {
      const std::size_t at = i * (times_.size() - 1) / (kMoments - 1);
      const auto failed = failures_from(at);
      if (!failed) return;
      text_ +=
          fmt::format("  {:>2} of {}  from {}\n", *failed, kSamples, seconds_text(times_[at].ns()));
      if (*failed == kSamples) {
        surely = std::min(surely, at);
      } else {
        perhaps = at;
        surely = times_.size();
      }
    }
    decide(perhaps, surely);
  }

  std::optional<std::uint64_t> failures_from(std::size_t at) {
    std::optional<RunPlan> passing;
    const auto failed = failures(plan_, times_[at], &passing);
    if (passing) {
      passing_.push_back({*passing,
                          fmt::format("random choices changed from {} (rekey.seed {})",
                                      seconds_text(times_[at].ns()),
                                      passing->world.rekey_seed)});
    }
    return failed;
  }

  // Finds by bisection the time at which the failure became inevitable.  With new random choices
  // from times_[perhaps] on, some run passed; from times_[surely] on, none did.
  void decide(std::size_t perhaps, std::size_t surely) {
    if (surely == 0) {
      text_ += "  random choices play no part: the faults and operations alone cause the failure\n";
      return;
    }
    if (surely == times_.size()) {
      text_ += "  the failure is never inevitable: it depends on random choices until the end\n";
      return;
    }
    while (surely - perhaps > 1) {
      const std::size_t middle = perhaps + (surely - perhaps) / 2;
      const auto failed = failures_from(middle);
      if (!failed) return;
      (*failed == kSamples ? surely : perhaps) = middle;
    }
    // Runs that are reseeded at times_[surely] always fail.  They share with the original run only
    // the events before that time, and the last of those is at times_[perhaps].
    text_ += "  inevitable from here on:\n  " + line_at(times_[perhaps]) + "\n";
  }

  // Returns the last line of the timeline that has this time.
  std::string line_at(Duration time) const {
    std::string found;
    for (const scenarios::TimelineLine& line : told_)
      if (time_of(line) == time) found = line_text(line);
    return found;
  }

  // Returns the time as it is printed, so that a user can type it into a plan file.
  static Duration time_of(const scenarios::TimelineLine& line) {
    return Duration::microseconds(line.at.ns() / 1000);
  }

  static std::vector<Duration> times_of(const std::vector<scenarios::TimelineLine>& lines) {
    std::set<std::int64_t> times;
    for (const scenarios::TimelineLine& line : lines)
      times.insert(time_of(line).ns());
    std::vector<Duration> all;
    for (const std::int64_t ns : times)
      all.push_back(Duration::nanoseconds(ns));
    return all;
  }

  // Reports the passing run that shares the longest beginning with the failing run.
  void nearest() {
    if (told_.empty() || passing_.empty()) return;
    std::vector<RunPlan> plans;
    for (const Passing& each : passing_)
      plans.push_back(each.plan);
    const auto records = plan_runner_.play_all(plans, PlanRunner::Until::kViolationTold);
    std::size_t best = records.size();
    std::size_t longest = 0;
    for (std::size_t i = 0; i < records.size(); ++i) {
      if (records[i].failed()) continue;
      const auto parting =
          std::ranges::mismatch(told_, records[i].events.lines, is_same_event).in1 - told_.begin();
      if (best != records.size() && static_cast<std::size_t>(parting) <= longest) continue;
      best = i;
      longest = static_cast<std::size_t>(parting);
    }
    if (best == records.size()) return;
    text_ += "the nearest run that passes: " + passing_[best].how + "\n";
    const auto at = [&](const std::vector<scenarios::TimelineLine>& all) {
      return longest < all.size() ? line_text(all[longest]) : std::string("  (end of the run)");
    };
    text_ += "  fails: " + at(told_) + "\n  passes:" + at(records[best].events.lines) + "\n";
  }

  const RunPlan& plan_;
  const FailureName& name_;
  PlanRunner& plan_runner_;
  std::string text_;
  std::vector<scenarios::TimelineLine> told_;
  std::vector<Duration> times_;
  std::vector<Passing> passing_;
};

}  // namespace

std::string explain(const RunPlan& plan, const FailureName& name, PlanRunner& plan_runner) {
  return Explanation(plan, name, plan_runner).text();
}

}  // namespace holdfast::tools

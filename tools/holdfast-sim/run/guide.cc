#include "tools/holdfast-sim/run/guide.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

// The guide learns which settings lead to a coverage point (a counter on a rare path of the code)
// only if at least this many runs have reached the point.
constexpr std::ptrdiff_t kRunsMin = 5;
// If too few runs have reached a wanted coverage point, the guide aims instead at up to this many
// of the points near it in the same source file.
constexpr std::size_t kStandIns = 2;
// Setting up a simulated world costs about as much time as this many events.
constexpr std::uint64_t kEventsOfSetUp = 1000;
// Runs are scored by how often they reach the wanted coverage points.  Scores are scaled to this
// average, and then capped at PlanScorer::kWorthMax.
constexpr std::int64_t kAverage = PlanScorer::kWorthMax / 16;
constexpr std::uint64_t kStretchMin = 20;
constexpr std::uint64_t kStretchMax = 10'000;

std::int64_t square_root(std::uint64_t number) {
  std::uint64_t root = 0;
  for (std::uint64_t bit = std::uint64_t{1} << 31; bit != 0; bit >>= 1)
    if ((root | bit) * (root | bit) <= number) root |= bit;
  return static_cast<std::int64_t>(root);
}

// Rates how often a run reached a coverage point, relative to the run's cost.  The square root is
// taken because the hundredth visit in one run is worth less than the first in another run.
std::int64_t density(std::uint64_t reached, std::uint64_t events) {
  constexpr std::uint64_t kScale = 1 << 30;
  return square_root(std::min(reached, kScale) * kScale / (events + kEventsOfSetUp));
}

}  // namespace

std::uint64_t SteeringGoal::steered(std::uint64_t runs) const {
  return targets.empty() || runs <= learning ? 0 : std::min(runs / one_in, runs - learning);
}

void Guide::set(SteeringGoal course) {
  course_ = std::move(course);
  wanted_ = course_.targets;
  runs_ = 0;
  plain_ = chosen_ = {};
}

bool Guide::is_steered(std::uint64_t run) const {
  return course_.steered(run + 1) > course_.steered(run);
}

std::uint64_t Guide::begin_stretch() {
  if (course_.targets.empty()) return std::numeric_limits<std::uint64_t>::max();
  if (runs_ < course_.learning) return course_.learning - runs_;
  learn();
  return std::clamp<std::uint64_t>(std::max(runs_, played_.size()), kStretchMin, kStretchMax);
}

std::uint64_t Guide::first_seed_of(std::uint64_t run, std::uint64_t first) const {
  return first + run + course_.steered(run) * (kAmong - 1);
}

std::uint64_t Guide::seed_of(std::uint64_t run, std::uint64_t first) const {
  const std::uint64_t from = first_seed_of(run, first);
  if (!is_steered(run) || forecast_.empty()) return from;
  std::uint64_t best = from;
  std::int64_t most = std::numeric_limits<std::int64_t>::min();
  for (std::uint64_t seed = from; seed - from < kAmong; ++seed) {
    const auto plan = plan_of(choice_, seed);
    // If a candidate seed generates an invalid plan, that seed is returned at once, so that its run
    // reports the error.
    if (!plan) return seed;
    if (const std::int64_t worth = forecast_.worth(traits_of(*plan)); worth > most) {
      best = seed;
      most = worth;
    }
  }
  return best;
}

void Guide::note(const SeedRecord& record) {
  Yield& yield = is_steered(runs_++) ? chosen_ : plain_;
  // A run whose process died has no statistics.
  if (!record.crash.empty()) return;
  const RunFigures& figures = record.figures;
  yield.events += figures.counters.events;
  for (const Point point : course_.targets) {
    if (figures.points[static_cast<std::size_t>(point)] == 0) continue;
    ++yield.reached;
    if (course_.once) wanted_.erase(point);
  }
  played_.push_back(
      {.seed = record.seed, .events = figures.counters.events, .points = figures.points});
  if (played_.size() > PlanScorer::kLessonsMax) played_.pop_front();
}

Targets Guide::within_sight() const {
  const auto is_seen = [this](Point point) {
    return std::ranges::count_if(played_, [point](const Played& run) {
             return run.points[static_cast<std::size_t>(point)] > 0;
           }) >= kRunsMin;
  };
  Targets targets;
  for (const Point point : wanted_) {
    std::vector<Point> seen = is_seen(point) ? std::vector{point} : neighbours_of(point);
    std::erase_if(seen, [&](Point each) { return !is_seen(each); });
    seen.resize(std::min(seen.size(), kStandIns));
    targets.insert(seen.begin(), seen.end());
  }
  return targets;
}

// Trains the predictor of a seed's score on the runs so far.  Each wanted coverage point shares the
// same total score among the runs that reached it, so a rare point gives each of them more.
void Guide::learn() {
  const Targets targets = within_sight();
  std::vector<PlanScorer::TrainingExample> lessons;
  for (Played& run : played_) {
    if (run.traits.empty()) run.traits = traits_of(*plan_of(choice_, run.seed));
    lessons.push_back({.traits = &run.traits});
  }
  for (const Point point : targets) {
    std::vector<std::int64_t> densities;
    std::int64_t sum = 1;
    for (const Played& run : played_)
      sum +=
          densities.emplace_back(density(run.points[static_cast<std::size_t>(point)], run.events));
    const std::int64_t to_give = kAverage * std::ssize(lessons) / std::ssize(targets);
    for (std::size_t i = 0; i < lessons.size(); ++i)
      lessons[i].worth += densities[i] * to_give / sum;
  }
  for (PlanScorer::TrainingExample& lesson : lessons)
    lesson.worth = std::min(lesson.worth, PlanScorer::kWorthMax);
  forecast_ = PlanScorer(lessons);
}

std::string Guide::summary() const {
  const auto rate = [](const Yield& yield) {
    return ratio_of(static_cast<double>(yield.reached) * 1e6, yield.events);
  };
  std::string text = fmt::format(
      "{} seeds were steered toward {}", grouped(steered()), to_string(course_.targets));
  if (steered() == 0 || plain_.events == 0) return text;
  return text + fmt::format(": {:.1f} visits per million events, {:.1f} in the other seeds",
                            rate(chosen_),
                            rate(plain_));
}

}  // namespace holdfast::tools

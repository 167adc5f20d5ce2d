#pragma once

// Steers a campaign toward points.  A steered run is the most promising one of several seeds in a
// row, by what the earlier runs of the campaign reached; the others are skipped.  Nothing of a run
// is changed, so its seed replays it.
//
// It learns only between stretches of runs, from all that came before.  So the seeds are the same
// with any number of workers.

#include <cstdint>
#include <deque>
#include <string>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/run/forecast.h"
#include "tools/holdfast-sim/run/targets.h"

namespace holdfast::tools {

// Which runs of a campaign are steered, and where.
struct Course {
  // Empty: none is.
  Targets targets;
  // The first so many are not.
  std::uint64_t learning = 0;
  // One in so many of all runs is; after the learning, those that are due come first.
  std::uint64_t one_in = 1;
  // A target is given up when a run has reached it.
  bool once = false;

  // Of the first `runs`.
  std::uint64_t steered(std::uint64_t runs) const;
};

class Guide {
 public:
  // A steered run is chosen among so many seeds.
  static constexpr std::uint64_t kAmong = 16;
  // From so many runs there is something to learn.
  static constexpr std::uint64_t kLearning = 200;

  explicit Guide(Choice choice) : choice_(std::move(choice)) {}

  // Runs are counted from 0 again.  What it has learned stays.
  void set(Course course);

  const Course& course() const { return course_; }

  // Learns from what was noted.  Returns how many more runs may be played before it is asked again.
  std::uint64_t begin_stretch();

  // The first of the seeds that the run is chosen among, in a campaign that begins with `first`.
  std::uint64_t first_seed_of(std::uint64_t run, std::uint64_t first) const;

  // Draws plans.
  std::uint64_t seed_of(std::uint64_t run, std::uint64_t first) const;

  // Every run, in order.
  void note(const SeedRecord& record);

  // Of the runs that were noted since set().
  std::uint64_t steered() const { return course_.steered(runs_); }

  // "800 seeds were steered toward kFillNop, and ...".
  std::string summary() const;

 private:
  struct Played {
    std::uint64_t seed = 0;
    std::uint64_t events = 0;
    scenarios::PointCounts points{};
    // Drawn when they are first needed.
    Traits traits{};
  };

  // How often runs reached a target, in how many events.
  struct Yield {
    std::uint64_t reached = 0;
    std::uint64_t events = 0;
  };

  bool is_steered(std::uint64_t run) const;
  Targets within_sight() const;
  void learn();

  Choice choice_;
  Course course_;
  // Of its targets.
  Targets wanted_;
  std::uint64_t runs_ = 0;
  // The latest.
  std::deque<Played> played_;
  Forecast forecast_;
  Yield plain_;
  Yield chosen_;
};

}  // namespace holdfast::tools

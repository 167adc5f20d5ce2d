#include "sim/explore/chooser.h"

#include <map>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::explore {
namespace {

class Uniform final : public Chooser {
 public:
  explicit Uniform(std::uint64_t key) : key_(key) {}

  std::size_t choose(std::uint64_t step, std::span<const Move> moves) override {
    return draw_below(key_, step, moves.size());
  }

 private:
  std::uint64_t key_;
};

class Priorities final : public Chooser {
 public:
  // `steps` is the expected number of steps of the walk, one random path through the state space.
  Priorities(std::uint64_t key, std::uint32_t bug_depth, std::uint64_t steps)
      : key_(key),
        steps_(steps) {
    for (std::uint32_t i = 1; i < bug_depth; ++i)
      ++changes_[1 + draw_below(mix(key_, kChanges), i, steps)];
  }

  std::size_t choose(std::uint64_t step, std::span<const Move> moves) override {
    std::size_t best = first(step, moves);
    const auto change = changes_.find(step);
    const unsigned times = change == changes_.end() ? 0 : change->second;
    for (unsigned i = 0; i < times; ++i) {
      priorities_[thread_of(moves[best])] = --lowest_;
      best = first(step, moves);
    }
    return best;
  }

 private:
  static constexpr std::uint64_t kChanges = 1;
  static constexpr std::uint64_t kFaults = 2;
  static constexpr std::uint64_t kThreads = 3;
  static constexpr std::uint64_t kAlone = 4;

  // Returns the index of the move with the highest priority.  A move that is a fault is skipped
  // until a step that was drawn for it at random, unless only faults are left.
  std::size_t first(std::uint64_t step, std::span<const Move> moves) {
    std::size_t best = moves.size();
    for (const bool faults_wait : {true, false}) {
      for (std::size_t i = 0; i < moves.size(); ++i) {
        const Move& move = moves[i];
        if (faults_wait && move.fault && step < fault_step(thread_of(move))) continue;
        if (best == moves.size() || priority(move) > priority(moves[best])) best = i;
      }
      if (best != moves.size()) return best;
    }
    HOLDFAST_UNREACHABLE("nothing to choose from");
  }

  // Priorities belong to threads, which are groups of related events, such as the deliveries on one
  // link.  In half of the random walks each event gets a priority of its own instead, so that the
  // events of one thread are reordered too.
  std::uint32_t thread_of(const Move& move) const {
    return (mix(key_, kAlone) & 1) != 0 ? move.event : move.thread;
  }

  std::uint64_t fault_step(std::uint32_t thread) const {
    return 1 + draw_below(mix(key_, kFaults), thread, steps_);
  }

  std::int64_t priority(const Move& move) {
    const std::uint32_t thread = thread_of(move);
    const auto [place, fresh] = priorities_.try_emplace(thread, 0);
    if (fresh) place->second = static_cast<std::int64_t>(mix(mix(key_, kThreads), thread) >> 1);
    return place->second;
  }

  std::uint64_t key_;
  std::uint64_t steps_;
  // Maps a step's number to how often, at that step, the thread that would run next is given the
  // lowest priority.
  std::map<std::uint64_t, unsigned> changes_;
  // The priority of each thread.  A priority that has been lowered is negative.
  std::map<std::uint32_t, std::int64_t> priorities_;
  std::int64_t lowest_ = 0;
};

// A random walk needs an estimate of its number of steps.  The first walk uses this guess, and
// later walks use the length of the longest earlier walk.
constexpr std::uint64_t kFirstGuess = 32;

}  // namespace

std::unique_ptr<Chooser> make_chooser(const WalkOptions& options,
                                      std::uint64_t key,
                                      std::uint64_t longest) {
  HOLDFAST_REQUIRE(options.bug_depth >= 1);
  if (options.choice == Choice::kUniform) return std::make_unique<Uniform>(key);
  return std::make_unique<Priorities>(key, options.bug_depth, longest == 0 ? kFirstGuess : longest);
}

std::size_t draw_below(std::uint64_t key, std::uint64_t step, std::size_t bound) {
  return static_cast<std::size_t>((static_cast<unsigned __int128>(mix(key, step)) * bound) >> 64);
}

}  // namespace holdfast::explore

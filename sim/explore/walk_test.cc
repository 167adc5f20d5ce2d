#include "sim/explore/walk.h"

#include <algorithm>

#include <gtest/gtest.h>

namespace holdfast::explore {
namespace {

// Each thread takes `steps` steps, and one fault may happen at any time.  The test chooses which
// state is a violation.
class Threads : public StateSpace {
 public:
  Threads(std::uint32_t threads, std::uint32_t steps) : threads_(threads), steps_(steps) {}

  // The last word of a state says whether the fault has happened.
  void initial(Transitions& out) override { out.add(0, std::vector<std::uint32_t>(threads_ + 1)); }

  void successors(Words state, Transitions& out) override {
    for (std::uint32_t i = 0; i <= threads_; ++i) {
      if (state[i] == (i == threads_ ? 1 : steps_)) continue;
      std::vector<std::uint32_t> next(state.begin(), state.end());
      ++next[i];
      out.add(i, next);
    }
  }

  std::string violation(Words state) override {
    return std::equal(state.begin(), state.end(), wrong.begin(), wrong.end()) ? "wrong" : "";
  }

  Mover mover_of(EventName event) const override {
    return {.thread = event, .fault = event == threads_};
  }

  std::vector<std::uint32_t> wrong;

 private:
  std::uint32_t threads_;
  std::uint32_t steps_;
};

struct Found : Walked {
  Violation violation;
};

Found walk_threads(Threads& space,
                   std::uint64_t walks,
                   Choice choice,
                   std::uint32_t bug_depth = 1) {
  Found found;
  const WalkOptions options{.walks = walks, .seed = 3, .choice = choice, .bug_depth = bug_depth};
  static_cast<Walked&>(found) = walk(space, options, {}, found.violation);
  return found;
}

TEST(Walk, EndsWhenNothingCanHappen) {
  Threads space(2, 10);
  for (const Choice choice : {Choice::kUniform, Choice::kPriorities}) {
    const Found all = walk_threads(space, 50, choice, 4);
    EXPECT_EQ(all.walks, 50u);
    EXPECT_EQ(all.steps, 50u * 21);
    EXPECT_EQ(all.longest, 21u);
    EXPECT_FALSE(all.stopped);
  }
}

// The violation needs one thread to finish before the other begins.  Choosing each step uniformly
// finds that once in 2^30 walks, but giving the threads random priorities finds it in half of them.
TEST(Walk, ByPrioritiesMeetsWhatNeedsOneOrder) {
  Threads space(2, 30);
  space.wrong = {30, 0, 1};
  EXPECT_EQ(walk_threads(space, 1000, Choice::kUniform).violation.text, "");
  const Found found = walk_threads(space, 1000, Choice::kPriorities);
  ASSERT_EQ(found.violation.text, "wrong");
  EXPECT_LT(found.walks, 20u);
  EXPECT_EQ(found.violation.events.size(), 31u);
  EXPECT_EQ(found.violation.states.size(), 32u);
}

// The violation needs the second thread to interrupt the first at one exact step.  A walk finds
// that only if it changes the threads' priorities once: with a depth (last argument) of 2, not 1.
TEST(Walk, ByPrioritiesMeetsWhatNeedsAChange) {
  Threads space(2, 30);
  space.wrong = {17, 13, 0};
  EXPECT_EQ(walk_threads(space, 20'000, Choice::kPriorities, 1).violation.text, "");
  EXPECT_EQ(walk_threads(space, 20'000, Choice::kPriorities, 2).violation.text, "wrong");
}

TEST(Walk, IsTheSameAgain) {
  Threads space(3, 8);
  space.wrong = {5, 5, 5, 1};
  for (const Choice choice : {Choice::kUniform, Choice::kPriorities}) {
    const Found first = walk_threads(space, 100'000, choice, 5);
    const Found again = walk_threads(space, 100'000, choice, 5);
    EXPECT_EQ(first.walks, again.walks);
    EXPECT_EQ(first.violation.events, again.violation.events);
  }
}

TEST(Walk, StopsWhenAsked) {
  Threads space(2, 4);
  Violation violation;
  const Walked stopped = walk(
      space, {.walks = 100}, [](const Walked& so_far) { return so_far.walks < 7; }, violation);
  EXPECT_TRUE(stopped.stopped);
  EXPECT_EQ(stopped.walks, 7u);
}

}  // namespace
}  // namespace holdfast::explore

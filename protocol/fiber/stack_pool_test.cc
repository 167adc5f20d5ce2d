#include "protocol/fiber/stack_pool.h"

#include <cstdint>
#include <set>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/fiber/manual_clock.h"
#include "protocol/fiber/sanitizer.h"
#include "protocol/fiber/scheduler.h"

namespace holdfast {
namespace {

TEST(StackPool, GivesStacksThatCanBeWrittenWhole) {
  StackPool pool;
  std::vector<std::span<std::byte>> stacks;
  std::set<std::uintptr_t> starts;
  for (int i = 0; i < 40; ++i) {
    const bool is_small = i % 10 != 0;
    stacks.push_back(is_small ? pool.take_small() : pool.take());
    const std::span<std::byte> stack = stacks.back();
    EXPECT_GE(stack.size(), is_small ? StackPool::kSmallStackBytes : StackPool::kStackBytes);
    const auto end = reinterpret_cast<std::uintptr_t>(stack.data() + stack.size());
    EXPECT_EQ(end % 64, 0u);
    starts.insert(reinterpret_cast<std::uintptr_t>(stack.data()));
    for (std::byte& b : stack)
      b = std::byte(i);
  }
  EXPECT_EQ(starts.size(), stacks.size());
  for (std::size_t i = 0; i < stacks.size(); ++i) {
    EXPECT_EQ(stacks[i].front(), std::byte(i));
    EXPECT_EQ(stacks[i].back(), std::byte(i));
    pool.give_back(stacks[i]);
  }
}

TEST(StackPool, TakesTheLastGivenBackFirst) {
  StackPool pool;
  const auto a = pool.take();
  const auto b = pool.take();
  pool.give_back(a);
  pool.give_back(b);
  EXPECT_EQ(pool.take().data(), b.data());
  EXPECT_EQ(pool.take().data(), a.data());
  EXPECT_EQ(pool.mapped(), 2u);
  EXPECT_EQ(pool.idle(), 0u);
  pool.give_back(a);
  pool.give_back(b);
}

TEST(StackPool, KeepsTheSizesApart) {
  StackPool pool;
  const auto small = pool.take_small();
  pool.give_back(small);
  const auto large = pool.take();
  EXPECT_GE(large.size(), StackPool::kStackBytes);
  pool.give_back(large);
  EXPECT_EQ(pool.take_small().data(), small.data());
  pool.give_back(small);
}

TEST(StackPoolDeathTest, TheWholeGuardFaults) {
  StackPool pool;
  const auto stack = pool.take();
  // A second stack is taken because it usually lies right below `stack`.  If the inaccessible guard
  // area between them were too small, a write below would hit it and not crash, and the test would
  // fail.
  const auto neighbour = pool.take();
  for (const std::size_t below : {std::size_t{1}, std::size_t{100'000}, StackPool::kGuardBytes}) {
    volatile std::byte* const byte = stack.data() - below;
    EXPECT_DEATH(*byte = std::byte{1}, "") << below;
  }
  pool.give_back(neighbour);
  pool.give_back(stack);
}

TEST(StackPoolDeathTest, EveryStackComesBack) {
  EXPECT_DEATH({ StackPool().take(); }, "require failed.*idle_");
}

int recurse(int depth) {
  volatile char frame[512] = {};
  frame[0] = static_cast<char>(depth);
  if (depth == 0) return frame[0];
  return recurse(depth - 1) + frame[0];
}

TEST(StackPoolDeathTest, AnOverflowHitsTheGuardPage) {
  if (internal::has_address_sanitizer())
    GTEST_SKIP() << "the sanitizer reports the overflow its own way";
  ManualClock clock;
  Scheduler scheduler(clock);
  int sum = 0;
  scheduler.spawn([&] { sum = recurse(10'000); });
  scheduler.run();
  EXPECT_NE(sum, 0);
  scheduler.spawn([&] { sum = recurse(100'000); });
  EXPECT_EXIT(scheduler.run(), ::testing::KilledBySignal(SIGSEGV), "");
}

TEST(StackPool, ASchedulerOfOwnCodeTakesSmallStacks) {
  ManualClock clock;
  StackPool pool;
  Scheduler scheduler(clock, &pool);
  scheduler.use_small_stacks();
  scheduler.spawn([] {});
  scheduler.run();
  pool.give_back(pool.take_small());
  EXPECT_EQ(pool.mapped(), 1u);
}

}  // namespace
}  // namespace holdfast

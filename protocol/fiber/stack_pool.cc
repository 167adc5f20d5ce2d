#include "protocol/fiber/stack_pool.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <sys/mman.h>

#include "protocol/env/check.h"

#include "protocol/fiber/sanitizer.h"

namespace holdfast {

namespace {

// The busiest frames lie at the top of a stack.  If all tops had the same offset in their pages,
// the stacks would share a few cache sets, and switching among 1,000 fibers would take four times
// as long (measured).  So each stack ends a little lower in its last page than the one before.
constexpr std::size_t kStaggerBytes = 320;
constexpr std::size_t kStaggerRange = 4096;
static_assert(kStaggerBytes % 64 == 0);
// The top of a stack must be aligned, because Context::start() puts the context's state there.
static_assert((StackPool::kStackBytes + kStaggerRange) % 64 == 0);
static_assert((StackPool::kSmallStackBytes + kStaggerRange) % 64 == 0);

constexpr const char* kNoStack =
    "no fiber stack: run fewer fibers at once, or raise ulimit -v or vm.max_map_count; errno";

// Returns the nominal size of `stack`, which is kStackBytes or kSmallStackBytes.
std::size_t promised_bytes(std::span<std::byte> stack) {
  return stack.size() >= StackPool::kStackBytes ? StackPool::kStackBytes
                                                : StackPool::kSmallStackBytes;
}

std::size_t guard_bytes(std::size_t bytes) {
  return std::min(bytes, StackPool::kGuardBytes);
}

std::size_t mapped_bytes(std::size_t bytes) {
  return guard_bytes(bytes) + bytes + kStaggerRange;
}

// `nth` is the number of stacks that the pool has mapped before.  It determines how far the top of
// this stack is lowered, so that the stacks use different cache sets.
std::span<std::byte> map_stack(std::size_t bytes, std::size_t nth) {
  void* const mapping = ::mmap(nullptr,
                               mapped_bytes(bytes),
                               PROT_NONE,
                               MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK,
                               -1,
                               0);
  HOLDFAST_CHECK(mapping != MAP_FAILED, kNoStack, errno);
  std::byte* const lowest = static_cast<std::byte*>(mapping) + guard_bytes(bytes);
  const std::size_t size = bytes + kStaggerRange;
  const int failed = ::mprotect(lowest, size, PROT_READ | PROT_WRITE);
  HOLDFAST_CHECK(failed == 0, kNoStack, errno);
  // With huge pages, the first touch of a stack could allocate 2 MiB.  The call may fail, because a
  // kernel without huge pages refuses it.
  if (bytes == StackPool::kStackBytes) maybe(::madvise(lowest, size, MADV_NOHUGEPAGE) == 0);
  const std::size_t lowered = nth * kStaggerBytes % kStaggerRange / 64 * 64;
  return {lowest, size - lowered};
}

}  // namespace

StackPool::~StackPool() {
  HOLDFAST_REQUIRE(idle_.size() == mapped_, idle_.size(), mapped_);
  for (const std::span<std::byte>& stack : idle_) {
    const std::size_t bytes = promised_bytes(stack);
    const int failed = ::munmap(stack.data() - guard_bytes(bytes), mapped_bytes(bytes));
    HOLDFAST_CHECK(failed == 0, errno);
  }
}

std::span<std::byte> StackPool::take() {
  return take_of(kStackBytes);
}

std::span<std::byte> StackPool::take_small() {
  return take_of(kSmallStackBytes);
}

// A linear search is enough, because nearly every pool has stacks of only one size.
std::span<std::byte> StackPool::take_of(std::size_t bytes) {
  for (auto place = idle_.rbegin(); place != idle_.rend(); ++place) {
    if (promised_bytes(*place) != bytes) continue;
    const std::span<std::byte> stack = std::exchange(*place, idle_.back());
    idle_.pop_back();
    return stack;
  }
  const std::span<std::byte> stack = map_stack(bytes, mapped_++);
  // `idle_` gets room for all stacks now, so that give_back() never allocates.
  if (idle_.capacity() < mapped_) idle_.reserve(2 * mapped_);
  return stack;
}

void StackPool::give_back(std::span<std::byte> stack) {
  HOLDFAST_REQUIRE(stack.size() >= kSmallStackBytes, stack.size());
  HOLDFAST_REQUIRE(idle_.size() < mapped_, mapped_);
  HOLDFAST_REQUIRE(idle_.empty() || idle_.back().data() != stack.data(), "given back twice");
  HOLDFAST_CHECK(mapped_ <= idle_.capacity(), mapped_, idle_.capacity());
  // Only the top of the stack needs to be unpoisoned for the sanitizer, because all frames except a
  // fiber's outermost ones have returned or unwound.
  internal::unpoison(stack.last(kSmallStackBytes));
  idle_.push_back(stack);
}

}  // namespace holdfast

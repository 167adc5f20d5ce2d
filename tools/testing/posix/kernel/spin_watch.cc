#include "tools/testing/posix/kernel/spin_watch.h"

#include <algorithm>
#include <span>

#include "protocol/env/hash.h"

namespace holdfast::posix {
namespace {

constexpr greg_t kTrapFlag = 0x100;
constexpr greg_t kArithmeticFlags = 0x8d5;
// A thread counts as spinning if the second half of its recorded register states repeats the first
// half.  At least kStatesMin states are needed, and the search gives up at kStatesMax or earlier.
constexpr std::size_t kStatesMin = 256;
constexpr std::size_t kStatesMax = 8192;

}  // namespace

void SpinWatch::begin(mcontext_t& registers, unsigned ticks) {
  states_max_ = std::min(kStatesMin * ticks, kStatesMax);
  states_.clear();
  stop_.reset();
  registers.gregs[REG_EFL] |= kTrapFlag;
}

void SpinWatch::end(mcontext_t& registers) {
  registers.gregs[REG_EFL] &= ~kTrapFlag;
}

bool SpinWatch::after_instruction(mcontext_t& registers) {
  auto state = static_cast<std::uint64_t>(registers.gregs[REG_EFL] & kArithmeticFlags);
  for (const greg_t value : std::span(registers.gregs).first(REG_EFL))
    state = mix(state, static_cast<std::uint64_t>(value));
  states_.push_back(state);
  const auto middle = states_.begin() + std::ssize(states_) / 2;
  if (!stop_ && states_.size() >= kStatesMin &&
      std::equal(states_.begin(), middle, middle, states_.end()))
    stop_ = std::ranges::min(states_);
  if (state == stop_ || states_.size() >= (stop_ ? 2 * states_max_ : states_max_)) end(registers);
  return state == stop_;
}

}  // namespace holdfast::posix

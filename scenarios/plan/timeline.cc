#include "scenarios/plan/timeline.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast::scenarios {

bool Timeline::has(LineMark mark) const {
  return std::ranges::find(lines, mark, &TimelineLine::mark) != lines.end();
}

Timeline shortened(Timeline timeline, std::span<const std::size_t> costs, std::size_t lines_max) {
  HOLDFAST_REQUIRE(costs.size() == timeline.lines.size());
  std::vector<std::size_t> kept;
  for (std::size_t i = costs.size(); i-- > 0;)
    if (costs[i] != kLeaveOut) kept.push_back(i);
  std::ranges::stable_sort(kept, {}, [&](std::size_t i) { return costs[i]; });
  kept.resize(std::min(kept.size(), lines_max));
  std::ranges::sort(kept);

  std::vector<TimelineLine> all = std::exchange(timeline.lines, {});
  timeline.left_out += all.size() - kept.size();
  std::size_t next = 0;
  for (const std::size_t i : kept) {
    for (; next < i; ++next)
      all[i].left_out_before += 1 + all[next].left_out_before;
    timeline.lines.push_back(std::move(all[next++]));
  }
  return timeline;
}

Timeline shortened(Timeline timeline, std::size_t lines_max) {
  const std::vector<std::size_t> costs(timeline.lines.size(), 0);
  return shortened(std::move(timeline), costs, lines_max);
}

}  // namespace holdfast::scenarios

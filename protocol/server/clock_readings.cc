#include "protocol/server/clock_readings.h"

#include <functional>

namespace holdfast::protocol_server {
namespace {

constexpr Duration kAnswerMax = Duration::seconds(1);
// Readings after the year 10000 are ignored.
constexpr std::uint64_t kShownMaxMs = 253'402'300'800'000;
// A steady clock gains or loses one part in this many, at most.
constexpr std::uint64_t kDriftParts = 2000;

// Readings of other members' clocks are discarded if this machine's wall clock jumps by more than
// kStepMaxMs.  The wall clock gives entries their timestamps only while it is within kOwnErrorMaxMs
// of the upper bound on the true time that those readings give.
constexpr std::uint64_t kStepMaxMs = 250;
constexpr std::uint64_t kOwnErrorMaxMs = 500;
static_assert(kStepMaxMs + kOwnErrorMaxMs < ClockReadings::kErrorMaxMs);

std::uint64_t ms_of(Duration time) {
  return static_cast<std::uint64_t>(time.ns() / 1'000'000);
}

std::uint64_t distance(std::uint64_t a, std::uint64_t b) {
  return std::max(a, b) - std::min(a, b);
}

}  // namespace

bool ClockReadings::note(NodeId member, std::uint64_t shown_ms, Instant asked, Now now) {
  if (shown_ms == 0 || shown_ms > kShownMaxMs || now.steady - asked > kAnswerMax) return false;
  readings_[member] = {shown_ms, asked, now};
  return true;
}

std::vector<NodeId> ClockReadings::forget_outdated(Now now) {
  std::vector<NodeId> outdated;
  for (const auto& [member, reading] : readings_) {
    const Now& then = reading.answered;
    if (distance(now.wall_ms, then.wall_ms + ms_of(now.steady - then.steady)) > kStepMaxMs)
      outdated.push_back(member);
  }
  for (const NodeId member : outdated)
    readings_.erase(member);
  return outdated;
}

std::vector<ClockReadings::Bounds> ClockReadings::clocks_of(const Configuration& members,
                                                            Now now) const {
  std::vector<Bounds> clocks;
  clocks.reserve(readings_.size() + 1);
  if (members.contains(self_)) clocks.push_back({now.wall_ms, now.wall_ms});
  for (const auto& [member, reading] : readings_) {
    if (!members.contains(member)) continue;
    const std::uint64_t least = ms_of(now.steady - reading.answered.steady);
    // The 2 ms make up for rounding down both the reading and the time since then.
    const std::uint64_t most = ms_of(now.steady - reading.asked) + 2;
    clocks.push_back({reading.shown_ms + least - least / kDriftParts,
                      reading.shown_ms + most + most / kDriftParts});
  }
  return clocks;
}

std::optional<ClockReadings::Bounds> ClockReadings::bounds(const Configuration& members,
                                                           Now now) const {
  std::vector<Bounds> clocks = clocks_of(members, now);
  for (std::size_t count = 1; count <= clocks.size(); ++count) {
    if (!members.quorum().reached(count)) continue;
    std::ranges::sort(clocks, std::greater(), &Bounds::earliest_ms);
    const std::uint64_t earliest_ms = clocks[count - 1].earliest_ms;
    std::ranges::sort(clocks, std::less(), &Bounds::latest_ms);
    return Bounds{earliest_ms, clocks[count - 1].latest_ms};
  }
  return std::nullopt;
}

std::uint64_t ClockReadings::time_for_entry(const Configuration& members, Now now) const {
  std::uint64_t latest_ms = now.wall_ms;
  if (const auto known = bounds(members, now)) {
    latest_ms = known->latest_ms;
  } else {
    for (const Bounds& clock : clocks_of(members, now))
      latest_ms = std::max(latest_ms, clock.latest_ms);
  }
  // If this machine's own clock is close to the readings, it is used, because it is more exact.
  return distance(now.wall_ms, latest_ms) <= kOwnErrorMaxMs ? now.wall_ms : latest_ms;
}

}  // namespace holdfast::protocol_server

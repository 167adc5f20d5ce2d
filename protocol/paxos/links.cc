#include "protocol/paxos/links.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <vector>

#include "protocol/env/lowered_limits.h"

namespace holdfast {
namespace {

// The coordinator's window is NodeOptions::near_window() for round trips up to this time.  For
// longer ones it grows in proportion to the round trip.
constexpr Duration kNearRoundTrip = Duration::milliseconds(5);
// The coordinator's limit on bytes in flight is this many times the link's own window
// (LinkView::window_bytes), so that the link stays busy while the disks write.
constexpr std::size_t kLinkWindows = 4;

// `values` has one measurement for each connected member, and a quorum needs `others` of those
// members.  Returns the worst value among the best `others`, or the worst of all if there are
// fewer.
template <typename T, typename Order>
T of_quorum(std::vector<T> values, std::size_t others, Order is_better) {
  std::ranges::sort(values, is_better);
  return values[std::clamp<std::size_t>(others, 1, values.size()) - 1];
}

}  // namespace

bool Links::any_moves() const {
  return std::ranges::any_of(w_.members.now().members,
                             [this](NodeId id) { return is_moving(to(id)); });
}

bool Links::all_are_paced() const {
  bool has_paced = false;
  for (const NodeId id : w_.members.now().members) {
    if (id == w_.options.self) continue;
    const LinkView link = to(id);
    if (!link.is_paced && !link.is_down) return false;
    has_paced = has_paced || link.is_paced;
  }
  return has_paced;
}

Duration Links::resend_delay() const {
  const NodeOptions& options = w_.options;
  if (options.resend_round_trips == 0) return options.resend_min;
  Duration longest;
  for (const NodeId id : w_.members.now().members)
    longest = std::max(longest, to(id).round_trip);
  const Duration more = longest * static_cast<std::int64_t>(options.resend_round_trips);
  return std::min(options.resend_min + more, options.resend_max);
}

Links::Window Links::window() const {
  const NodeOptions& options = w_.options;
  Window window{options.window, std::numeric_limits<std::size_t>::max()};
  if (options.window_max <= options.window) return window;
  std::vector<Duration> trips;
  std::vector<std::size_t> carried;
  for (const NodeId id : w_.members.now().members) {
    const LinkView link = to(id);
    if (link.round_trip == Duration()) continue;
    trips.push_back(link.round_trip);
    carried.push_back(link.is_paced ? link.window_bytes * kLinkWindows : kWindowBytesMax);
  }
  if (trips.empty()) return window;
  const std::size_t others = w_.members.quorum().size() - 1;
  const auto trip = static_cast<std::size_t>(of_quorum(trips, others, std::less()).ns());
  // A coordinator of an earlier release does not close a longer range that this one has left open
  // (Coordinator::close).
  const bool is_upgraded = w_.members.list() && w_.members.list()->format >= kFormat5;
  const std::size_t most =
      is_upgraded ? options.window_max : std::min(options.window_max, NodeOptions::kNearWindowMax);
  const std::size_t near = options.near_window();
  window.positions =
      std::clamp(near * trip / static_cast<std::size_t>(kNearRoundTrip.ns()), near, most);
  window.bytes = std::clamp(of_quorum(carried, others, std::greater()),
                            lowered(Limit::kWindowBytes, kWindowBytesMin),
                            kWindowBytesMax);
  return window;
}

// A failed coordinator can leave a whole window of positions undecided, and each round of Paxos for
// them takes several round trips.  So the number of positions per round grows with the window.
std::size_t Links::fills() const {
  const std::size_t positions = window().positions;
  if (positions == w_.options.window) return w_.options.fills_in_flight;
  return std::max(w_.options.fills_in_flight, std::min(positions, kFillsMax));
}

}  // namespace holdfast

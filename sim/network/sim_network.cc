#include "sim/network/sim_network.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "sim/plan/keyed_random.h"

namespace holdfast::sim {
namespace {

// This limit is longer than any run, and keeps sums of random delays from overflowing the clock.
constexpr Duration kLongestTravel = Duration::seconds(86'400);

Duration clamp_travel(Duration travel) {
  return std::min(travel, kLongestTravel);
}

}  // namespace

SimNetwork::SimNetwork(const NetworkOptions& options, std::uint64_t seed, int nodes)
    : options_(options),
      width_(static_cast<std::size_t>(nodes)),
      links_(width_ * width_) {
  rekey(seed);
  for_each_key(seed, [&](Link& each, const KeyedRandom& key) {
    each.keys.bias = uniform(key.draw(8), Duration(), options.link_bias_max);
  });
}

// Calls `visit` with each link and the key of its random draws.  A link's key does not depend on
// how many nodes there are.
template <typename Visit>
void SimNetwork::for_each_key(std::uint64_t seed, Visit visit) {
  // The links among the first eight nodes have their own numbering, so that existing seeds and plan
  // files keep their runs.
  constexpr std::size_t kFirst = 8;
  const KeyedRandom network = KeyedRandom(seed).at("network");
  for (std::size_t from = 0; from < width_; ++from) {
    for (std::size_t to = 0; to < width_; ++to) {
      const bool is_first = from < kFirst && to < kFirst;
      const std::size_t number = is_first ? kFirst * from + to : 1 << 16 | from << 8 | to;
      visit(links_[width_ * from + to], network.at(number));
    }
  }
}

void SimNetwork::rekey(std::uint64_t seed) {
  for_each_key(seed, [](Link& each, const KeyedRandom& key) {
    each.keys.delay = key.draw(1);
    each.keys.tail = key.draw(2);
    each.keys.trouble = {key.draw(3), key.draw(4), key.draw(5)};
    each.keys.duplicate_delay = key.draw(6);
    each.keys.release = key.draw(7);
  });
}

bool SimNetwork::strikes(const Link& on,
                         FrameFault trouble,
                         std::uint64_t frame,
                         std::int64_t base_ppm) const {
  const auto which = static_cast<std::size_t>(trouble);
  const std::int64_t ppm = base_ppm + on.burst_ppm[which];
  return ppm > 0 && chance(mix(on.keys.trouble[which], frame), ppm);
}

Duration SimNetwork::travel_time(const Link& on, std::uint64_t frame, Instant now) {
  const std::int64_t spread = options_.delay_spread.ns();
  const std::uint64_t drawn =
      below(mix(on.keys.delay, frame), static_cast<std::uint64_t>(spread) + 1);
  Duration travel = options_.delay_base + Duration::nanoseconds(static_cast<std::int64_t>(drawn));
  if (!is_noisy(on)) return travel;
  travel = travel + on.keys.bias;
  if (options_.tail_ppm > 0) {
    const std::uint64_t tail = mix(on.keys.tail, frame);
    if (chance(tail, options_.tail_ppm)) {
      ++counters_.tails;
      const auto more = static_cast<std::int64_t>(std::countr_zero(mix(tail, 1) | 1ull << 62));
      const std::int64_t doublings = std::min(more + 1, options_.tail_doublings_max);
      travel = clamp_travel(travel) * (std::int64_t{1} << doublings);
    }
  }
  if (on.clogs > 0) {
    ++counters_.clogged;
    travel = travel + (now - on.clogged_since) / 100 * on.clog_percent;
  }
  return travel;
}

Instant SimNetwork::arrival(Link& on, Instant at) const {
  if (options_.in_order == 0) return at;
  on.last_arrival = std::max(at, on.last_arrival + Duration::nanoseconds(1));
  return on.last_arrival;
}

std::uint64_t SimNetwork::in_flight() const {
  std::uint64_t frames = 0;
  for (const Link& each : links_)
    frames += each.in_flight;
  return frames;
}

bool SimNetwork::is_full(const Link& on, Instant now) const {
  const auto queue_bytes = static_cast<std::uint64_t>(options_.queue_bytes);
  return on.in_flight >= static_cast<std::uint64_t>(options_.queue_frames) ||
         (queue_bytes != 0 && on.busy_until > now + time_to_carry(options_, queue_bytes));
}

// Puts a frame into the link's queue, and returns the time at which its last byte leaves.
Instant SimNetwork::departure(Link& on, Instant now, std::size_t bytes) const {
  if (now < Instant() + options_.bandwidth_from) return now;
  on.busy_until = std::max(on.busy_until, now) + time_to_carry(options_, bytes);
  return on.busy_until;
}

SimNetwork::Fate SimNetwork::send(
    NodeId from, NodeId to, Instant now, Carrier carrier, std::size_t bytes) {
  Link& on = link(from, to);
  on.bytes += bytes;
  const std::uint64_t frame = on.frames++;
  ++counters_.sent;
  Fate fate;
  if (on.cuts > 0) {
    ++counters_.cut;
    fate.loss = Fate::Loss::kCut;
    return fate;
  }
  if (is_noisy(on)) {
    if (strikes(on, FrameFault::kLoss, frame, options_.loss_ppm)) {
      ++counters_.lost;
      fate.loss = Fate::Loss::kLost;
      return fate;
    }
    if (is_full(on, now)) {
      ++counters_.overflowed;
      fate.loss = Fate::Loss::kOverflowed;
      return fate;
    }
    if (strikes(on, FrameFault::kCorrupt, frame, options_.corrupt_ppm)) {
      ++counters_.corrupted;
      fate.damage =
          mix(on.keys.trouble[static_cast<std::size_t>(FrameFault::kCorrupt)], ~frame) | 1;
    }
  }
  const std::int64_t slow = options_.bandwidth_node;
  const bool is_limited = slow == 0 || slow == from.value || slow == to.value;
  const Duration queued = is_limited ? departure(on, now, bytes) - now : Duration();
  const Duration travel = clamp_travel(queued + travel_time(on, frame, now));
  const auto tie_break = static_cast<std::uint32_t>(mix(on.keys.delay, ~frame));
  fate.copies = 1;
  fate.copy[0] = {arrival(on, now + travel), tie_break};
  if (is_noisy(on) && carrier == Carrier::kNetwork &&
      strikes(on, FrameFault::kDuplicate, frame, options_.duplicate_ppm)) {
    ++counters_.duplicated;
    fate.copies = 2;
    const Duration later =
        uniform(mix(on.keys.duplicate_delay, frame), Duration(), options_.duplicate_delay_max);
    fate.copy[1] = {arrival(on, now + clamp_travel(travel + later)), ~tie_break};
  }
  on.in_flight += fate.copies;
  return fate;
}

SimNetwork::Arrival SimNetwork::arrive(NodeId from, NodeId to, Frame& frame) {
  Link& on = link(from, to);
  HOLDFAST_CHECK(on.in_flight > 0, from, to);
  if (on.cuts > 0) {
    ++counters_.cut;
    --on.in_flight;
    return Arrival::kCut;
  }
  if (on.freezes > 0) {
    ++counters_.held;
    on.held.push_back(std::move(frame));
    return Arrival::kHeld;
  }
  ++counters_.delivered;
  --on.in_flight;
  return Arrival::kDelivered;
}

void SimNetwork::cut(const LinkSet& links) {
  for_each_link(links, [&](NodeId from, NodeId to) {
    if (!link(from, to).healed) ++link(from, to).cuts;
  });
}

void SimNetwork::mend(const LinkSet& links) {
  for_each_link(links, [&](NodeId from, NodeId to) {
    Link& on = link(from, to);
    if (on.healed) return;
    HOLDFAST_REQUIRE(on.cuts > 0, from, to);
    --on.cuts;
  });
}

void SimNetwork::freeze(const LinkSet& links) {
  for_each_link(links, [&](NodeId from, NodeId to) {
    if (!link(from, to).healed) ++link(from, to).freezes;
  });
}

std::vector<SimNetwork::Released> SimNetwork::thaw(const LinkSet& links, Instant now) {
  std::vector<Released> out;
  for_each_link(links, [&](NodeId from, NodeId to) {
    Link& on = link(from, to);
    if (on.healed) return;
    HOLDFAST_REQUIRE(on.freezes > 0, from, to);
    if (--on.freezes == 0) release(from, to, now, out);
  });
  return out;
}

void SimNetwork::release(NodeId from, NodeId to, Instant now, std::vector<Released>& out) {
  Link& on = link(from, to);
  const KeyedRandom key = KeyedRandom(on.keys.release).at(on.releases++);
  const auto count = static_cast<std::int64_t>(on.held.size());
  const Duration spread = options_.release_spread;
  for (std::int64_t i = 0; i < count; ++i) {
    const auto number = static_cast<std::uint64_t>(i);
    const Duration after = options_.release_shuffled != 0
                               ? uniform(key.draw(number), Duration(), spread)
                               : spread / count * i;
    // The tie-break orders events of the same instant.  Unless the held frames are to be shuffled,
    // it keeps them in order even if `spread` is too short to give each its own time.
    const std::uint32_t tie_break = options_.release_shuffled != 0
                                        ? static_cast<std::uint32_t>(key.draw(~number))
                                        : static_cast<std::uint32_t>(i);
    out.push_back({from, to, now + after, tie_break, std::move(on.held[number])});
  }
  counters_.released += on.held.size();
  on.held.clear();
}

void SimNetwork::clog(const LinkSet& links, Instant now, std::int64_t percent) {
  for_each_link(links, [&](NodeId from, NodeId to) {
    Link& on = link(from, to);
    if (on.clogs++ == 0) on.clogged_since = now;
    on.clog_percent = std::max(on.clog_percent, percent);
  });
}

void SimNetwork::unclog(const LinkSet& links) {
  for_each_link(links, [&](NodeId from, NodeId to) {
    Link& on = link(from, to);
    HOLDFAST_REQUIRE(on.clogs > 0, from, to);
    if (--on.clogs == 0) on.clog_percent = 0;
  });
}

void SimNetwork::raise(FrameFault trouble, const LinkSet& links, std::int64_t ppm) {
  for_each_link(links, [&](NodeId from, NodeId to) {
    std::int64_t& burst = link(from, to).burst_ppm[static_cast<std::size_t>(trouble)];
    burst += ppm;
    HOLDFAST_REQUIRE(burst >= 0, burst);
  });
}

std::vector<SimNetwork::Released> SimNetwork::heal(const LinkSet& links, Instant now) {
  std::vector<Released> out;
  for_each_link(links, [&](NodeId from, NodeId to) {
    Link& on = link(from, to);
    on.healed = true;
    on.cuts = 0;
    on.freezes = 0;
    release(from, to, now, out);
  });
  return out;
}

Frame damaged(const Frame& frame, std::uint64_t key) {
  const KeyedRandom random = KeyedRandom(key);
  auto bytes = std::make_shared<std::string>(*frame);
  const std::uint64_t how = below(random.draw(1), 8);
  if (how == 0 || bytes->empty()) {
    bytes->push_back(static_cast<char>(random.draw(2)));
    return bytes;
  }
  if (how == 1) {
    bytes->resize(below(random.draw(2), bytes->size()));
    return bytes;
  }
  // The bits are flipped at rising offsets, so that two flips cannot undo each other.
  std::uint64_t offset = below(random.draw(3), bytes->size());
  const std::uint64_t flips = 1 + below(random.draw(4), 3);
  for (std::uint64_t i = 0; i < flips && offset < bytes->size(); ++i) {
    (*bytes)[offset] ^= static_cast<char>(1u << below(random.draw(5 + 2 * i), 8));
    offset += 1 + below(random.draw(6 + 2 * i), 32);
  }
  return bytes;
}

}  // namespace holdfast::sim

#pragma once

// The simulated network.  Each ordered pair of nodes has a directed link with its own delays,
// losses and faults.  This class only decides what happens to each frame (message); the simulator's
// World delivers it.
//
// Each decision about the n-th frame of a link is a hash of (seed, kind of decision, from, to, n).
// So neither traffic on one link nor removing a fault from the run changes the random decisions on
// another link.  A kind of fault that is switched off uses no random numbers.
//
// A cut link drops frames, both when they are sent and when they arrive.  A frozen link holds back
// arriving frames and releases them when it thaws.  Cuts and freezes nest: a link that was cut by
// two faults works again only when both have ended.

#include <array>
#include <cstdint>
#include <vector>

#include "protocol/env/network.h"
#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "sim/plan/options.h"
#include "sim/plan/topology.h"

namespace holdfast::sim {

struct NetworkCounters {
  std::uint64_t sent = 0;
  std::uint64_t delivered = 0;
  std::uint64_t lost = 0;
  std::uint64_t cut = 0;
  std::uint64_t overflowed = 0;
  std::uint64_t duplicated = 0;
  std::uint64_t corrupted = 0;
  std::uint64_t tails = 0;
  std::uint64_t clogged = 0;
  std::uint64_t held = 0;
  std::uint64_t released = 0;
};

// The kinds of per-frame faults whose rate can be raised temporarily with SimNetwork::raise().
enum class FrameFault : std::uint8_t { kLoss, kDuplicate, kCorrupt };
inline constexpr std::size_t kFrameFaultCount = 3;

class SimNetwork {
 public:
  SimNetwork(const NetworkOptions& options, std::uint64_t seed, int nodes);

  // The result of sending a frame: the arrival time of each copy.  With 0 copies the frame is lost.
  struct Fate {
    struct Copy {
      Instant at;
      std::uint32_t tie_break = 0;
    };

    enum class Loss : std::uint8_t { kNone, kLost, kCut, kOverflowed };

    std::uint32_t copies = 0;
    Loss loss = Loss::kNone;
    std::array<Copy, 2> copy;
    // If not 0, the first copy must be replaced by damaged(frame, damage).
    std::uint64_t damage = 0;
  };

  // Says how a frame is carried.  Frames sent over a connection are never duplicated.
  enum class Carrier : std::uint8_t { kNetwork, kConnection };
  Fate send(NodeId from,
            NodeId to,
            Instant now,
            Carrier carrier = Carrier::kNetwork,
            std::size_t bytes = 0);

  // Uses `seed` for all further random decisions.
  void rekey(std::uint64_t seed);

  enum class Arrival : std::uint8_t { kDelivered, kHeld, kCut };

  // Call this when a copy reaches its arrival time.  If the result is kHeld, the link is frozen and
  // has taken `frame` (by a move), to release it later.
  Arrival arrive(NodeId from, NodeId to, Frame& frame);

  // Removes one copy from the link's count of frames in flight.  Call this if the receiver crashed
  // before it processed the copy.
  void forget(NodeId from, NodeId to) { --link(from, to).in_flight; }

  // A frame that a frozen link has released, with its new arrival time.
  struct Released {
    NodeId from;
    NodeId to;
    Instant at;
    std::uint32_t tie_break;
    Frame frame;
  };

  void cut(const LinkSet& links);
  void mend(const LinkSet& links);
  void freeze(const LinkSet& links);
  [[nodiscard]] std::vector<Released> thaw(const LinkSet& links, Instant now);
  // Simulates congestion: the delay on these links grows by `percent` percent of the time elapsed
  // since `now`.
  void clog(const LinkSet& links, Instant now, std::int64_t percent);
  void unclog(const LinkSet& links);
  // Adds `ppm` (parts per million) to the rate of `trouble` on these links.  A negative value
  // undoes an earlier call.
  void raise(FrameFault trouble, const LinkSet& links, std::int64_t ppm);

  // Makes these links permanently fault-free, regardless of any calls of the functions above.
  // Returns the frames that they held.
  [[nodiscard]] std::vector<Released> heal(const LinkSet& links, Instant now);

  // While the network is calm, chance does not lose, damage, duplicate or hold up any frame.
  void set_calm(bool is_calm) { is_calm_ = is_calm; }

  // Returns true if the link is neither cut nor frozen.
  bool open(NodeId from, NodeId to) const {
    return link(from, to).cuts == 0 && link(from, to).freezes == 0;
  }

  // Returns the number of frames in flight on the link, including held ones.
  std::uint64_t in_flight(NodeId from, NodeId to) const { return link(from, to).in_flight; }

  // Returns the same for all links together.
  std::uint64_t in_flight() const;

  // Returns the size of all frames that were sent on the link, including lost ones.
  std::uint64_t bytes_sent(NodeId from, NodeId to) const { return link(from, to).bytes; }

  const NetworkCounters& counters() const { return counters_; }

 private:
  // The seeds for this link's random decisions, and the fixed extra delay (`bias`) of the link.
  struct Keys {
    std::uint64_t delay;
    std::uint64_t tail;
    std::array<std::uint64_t, kFrameFaultCount> trouble;
    std::uint64_t duplicate_delay;
    std::uint64_t release;
    Duration bias;
  };

  struct Link {
    Keys keys;
    std::uint64_t frames = 0;
    std::uint64_t in_flight = 0;
    std::uint64_t releases = 0;
    std::uint64_t bytes = 0;
    // The last frame in the link's queue has left by this time.
    Instant busy_until;
    Instant last_arrival;
    Instant clogged_since;
    std::int64_t clog_percent = 0;
    std::array<std::int64_t, kFrameFaultCount> burst_ppm{};
    std::uint16_t cuts = 0;
    std::uint16_t freezes = 0;
    std::uint16_t clogs = 0;
    bool healed = false;
    std::vector<Frame> held;
  };

  Link& link(NodeId from, NodeId to) { return links_[width_ * index_of(from) + index_of(to)]; }

  const Link& link(NodeId from, NodeId to) const {
    return links_[width_ * index_of(from) + index_of(to)];
  }

  template <typename Visit>
  void for_each_key(std::uint64_t seed, Visit visit);

  bool strikes(const Link& on,
               FrameFault trouble,
               std::uint64_t frame,
               std::int64_t base_ppm) const;

  bool is_noisy(const Link& on) const { return !on.healed && !is_calm_; }

  bool is_full(const Link& on, Instant now) const;
  Instant departure(Link& on, Instant now, std::size_t bytes) const;
  Duration travel_time(const Link& on, std::uint64_t frame, Instant now);
  Instant arrival(Link& on, Instant at) const;
  void release(NodeId from, NodeId to, Instant now, std::vector<Released>& out);

  const NetworkOptions options_;
  const std::size_t width_;
  std::vector<Link> links_;
  NetworkCounters counters_;
  bool is_calm_ = false;
};

// Returns a corrupted copy of `frame`, which always differs from the original: a few bits are
// flipped, or bytes are removed from or added to its end.
Frame damaged(const Frame& frame, std::uint64_t key);

}  // namespace holdfast::sim

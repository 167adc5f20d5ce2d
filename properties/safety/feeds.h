#pragma once

// This judge checks listeners: nodes that follow the log without voting.  Each listener receives
// the log from one upstream node, which is a member or another listener, so listeners form trees.

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kFeeds{
    .name = "feeds",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .beyond = Beyond::kNotPromised,
    .statement =
        "a listener that never voted learns the log from its beginning, without gaps; no machine "
        "serves more listeners than its limit; no cycle of upstreams lasts long; and listeners "
        "move up to free places at the members",
    .reference = "docs/internals/protocol.md 12",
};

// Checks that listeners learn the log without gaps, that no node serves more listeners than its
// limit, and that cycles of listeners do not last.  Whether listeners eventually have the whole log
// is checked by `progress` and `whole_log`.
//
// This judge cannot detect a listener whose upstream node stopped serving it long ago.
class Feeds : public Judge {
 public:
  explicit Feeds(const JudgeContext& context);

  // Sets how long listeners may follow each other in a cycle after faults have stopped; 0 means no
  // limit.
  void allow_circles(std::int64_t longest_ns) { longest_ns_ = longest_ns; }

  void on_event(const Event& e) override;
  void on_crash(NodeId node) override;
  void on_heal(std::span<const NodeId> core) override;
  void finish() override;

 private:
  struct Listener {
    // The random ids of the data directories of this listener and of its upstream node, which
    // identify the two nodes.  `upstream` is 0 if the listener follows a member or has no upstream
    // node.
    std::uint64_t self = 0;
    std::uint64_t upstream = 0;
    bool is_fed = false;
    // Positions below this one were truncated, so the listener does not need them.
    Position floor{};
  };

  void learned(const Event& e);
  void moved(const Event& e);
  bool is_in_circle(NodeId node) const;
  void look_at_circles();

  std::int64_t longest_ns_ = 0;
  std::optional<std::int64_t> healed_ns_;
  std::map<NodeId, Listener> listeners_;
  // The positions to which the log has been truncated.
  std::set<Position> beginnings_;
  // For each node that is part of a cycle, the time at which the cycle formed.
  std::map<NodeId, std::int64_t> circles_;
};

}  // namespace holdfast::properties

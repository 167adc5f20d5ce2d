#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kFeeds{
    .name = "feeds",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .beyond = Beyond::kNotPromised,
    .statement =
        "a listener that never voted learns the log from its beginning, without gaps; no machine "
        "serves more listeners than its limit; and no cycle of upstreams lasts long",
    .reference = "docs/internals/protocol.md 12",
};

// Judges the trees in which machines without a vote learn the log.  That they have the whole of it
// in the end is a matter of progress.
//
// Cannot see: a listener whose upstream has long forgotten it.
class Feeds : public Judge {
 public:
  explicit Feeds(const Bench& bench);

  // The longest that a circle may last after healing; 0 means no limit.
  void allow_circles(std::int64_t longest_ns) { longest_ns_ = longest_ns; }

  void on_event(const Event& e) override;
  void on_crash(NodeId node) override;
  void on_heal(std::span<const NodeId> core) override;
  void finish() override;

 private:
  struct Listener {
    // Both are directories; 0: learns from a member, or from nobody.
    std::uint64_t self = 0;
    std::uint64_t upstream = 0;
    bool is_fed = false;
    // It need not have what is below: that was truncated.
    Position floor{};
  };

  void learned(const Event& e);
  void moved(const Event& e);
  bool is_in_circle(NodeId node) const;
  void look_at_circles();

  std::int64_t longest_ns_ = 0;
  std::optional<std::int64_t> healed_ns_;
  std::map<NodeId, Listener> listeners_;
  // Since when a node has been in one.
  std::map<NodeId, std::int64_t> circles_;
};

}  // namespace holdfast::properties

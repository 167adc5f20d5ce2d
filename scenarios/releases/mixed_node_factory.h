#pragma once

// Creates members of two releases, an earlier one and the current code, for the model checker.
// Upgrades and downgrades are operations that the search may perform a limited number of times.  In
// both, the member's process ends between two of its event handlers, and the other release boots
// from the stored records.  The earlier release has founded the log in its newest format, in which
// the two releases talk to each other.

#include <cstdint>
#include <memory>
#include <string>

#include "sim/explore/bounds.h"

#include "scenarios/explore/log_node_factory.h"
#include "scenarios/releases/release.h"

namespace holdfast::scenarios {

class MixedNodeFactory final : public explore::NodeFactory {
 public:
  static constexpr std::uint8_t kMembers = 3;
  // Two additional kinds of operation.  The numbers below 8 are for the client operations that both
  // releases support (LogOperation in scenarios/explore/log_node_factory.h).
  static constexpr std::uint8_t kUpgrade = 8;
  static constexpr std::uint8_t kDowngrade = 9;

  // If bit n of `upgraded` is set, node n runs the current code at the start, and again after
  // losing its disk.  `earlier` must outlive this object.
  MixedNodeFactory(const Release& earlier, std::uint32_t upgraded, explore::Links links);

  explore::Node nodes() const override { return kMembers; }

  explore::Image first_image(explore::Node node) const override;
  explore::Image image_after_wipe(explore::Node node) const override;
  std::unique_ptr<explore::Actor> boot(explore::Node node,
                                       std::uint32_t life,
                                       const Ports& ports,
                                       const explore::Image& image) const override;
  std::string name_of(std::uint8_t kind) const override;

 private:
  const std::uint32_t upgraded_;
  const explore::Links links_;
  const LogNodeFactory today_;
  const std::unique_ptr<plug::NodeFactory> earlier_;
};

}  // namespace holdfast::scenarios

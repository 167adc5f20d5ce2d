#pragma once

// Members of two releases for the model checker.  An upgrade, and a downgrade, is an operation of
// its budget: the process ends between two steps, and the other release boots on its records.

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
  // Kinds of operations.  Those below are LogOperation's, which all releases have.
  static constexpr std::uint8_t kUpgrade = 8;
  static constexpr std::uint8_t kDowngrade = 9;

  // Bit n of `upgraded`: node n begins with today's code, also after it has lost its disk.
  // `earlier` outlives this.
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
  const Release& release_;
  const std::uint32_t upgraded_;
  const explore::Links links_;
  const LogNodeFactory today_;
  const std::unique_ptr<plug::NodeFactory> earlier_;
};

}  // namespace holdfast::scenarios

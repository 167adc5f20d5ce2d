#pragma once

// An earlier release of holdfast, loaded from a plug-in (a shared library), so that the simulator
// can run its members beside members with the current code.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <tl/expected.hpp>

#include "scenarios/cluster/rollout.h"
#include "scenarios/releases/plug.h"

namespace holdfast::scenarios {

class Release final : public EarlierRelease {
 public:
  // Loads the plug-in at the path `plug_in`, which then stays loaded until the process ends.  An
  // error message says why the release could not be loaded, or why current members would refuse to
  // talk to it.
  static tl::expected<std::unique_ptr<Release>, std::string> load(std::string version,
                                                                  const std::string& plug_in);

  // Returns the release's version, such as "0.4.0".
  const std::string& version() const { return version_; }

  plug::Core& core() const { return *core_; }

  std::uint16_t wire_version() const override { return core_->wire_version(); }

  std::uint32_t newest_format() const override { return core_->newest_format(); }

  void initialise(const MachineContext& seat) const override;
  std::unique_ptr<EarlierMember> boot(const MachineContext& seat,
                                      const Ports& ports,
                                      std::function<void()> stopped) const override;

 private:
  Release() = default;

  std::string version_;
  std::unique_ptr<plug::Core> core_;
};

}  // namespace holdfast::scenarios

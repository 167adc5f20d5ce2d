#pragma once

// An earlier release of holdfast, loaded from a plug-in (a shared library), so that the simulator
// can run its members beside members with the current code.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "scenarios/cluster/rollout.h"
#include "scenarios/releases/plug.h"

namespace holdfast::scenarios {

class Release final : public EarlierRelease {
 public:
  // A function that returns the lowest version of the wire protocol that can carry `frame`, an
  // encoded message.  It must give the same results as the function with which real connections
  // between members decide this (protocol/link/mesh.cc).
  using VersionOf = std::uint16_t (*)(std::string_view frame);

  // Loads the plug-in at the path `plug_in`, which then stays loaded until the process ends.  An
  // error message says why the release could not be loaded, or why current members would refuse to
  // talk to it.
  static tl::expected<std::unique_ptr<Release>, std::string> load(std::string version,
                                                                  const std::string& plug_in,
                                                                  VersionOf version_of);

  // Returns the release's version, such as "0.1.0".
  const std::string& version() const { return version_; }

  plug::Core& core() const { return *core_; }

  // Returns true if a connection to a member of this release would carry the frame.  A connection
  // silently drops frames that need a newer wire version than the peer announced when it connected
  // (protocol/link/mesh.cc).
  bool is_sent(const Frame& frame) const;

  // Returns true if the release reads and writes format 3.
  bool has_format3() const;

  bool has_member_lists() const override;
  void initialise(const MachineContext& seat) const override;
  std::unique_ptr<EarlierMember> boot(const MachineContext& seat,
                                      const Ports& ports,
                                      std::function<void()> stopped) const override;

 private:
  Release() = default;

  std::string version_;
  std::unique_ptr<plug::Core> core_;
  VersionOf version_of_ = nullptr;
  std::uint16_t wire_version_ = 0;
};

}  // namespace holdfast::scenarios

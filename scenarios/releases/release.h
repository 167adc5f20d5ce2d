#pragma once

// An earlier release, loaded from its plug-in.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "scenarios/cluster/rollout.h"
#include "scenarios/releases/plug.h"

namespace holdfast::scenarios {

class Release final : public EarlierRelease {
 public:
  // The first wire version that has such a frame, as the connections of members decide it.
  using VersionOf = std::uint16_t (*)(std::string_view frame);

  // The plug-in stays loaded until the process ends.  An error says why there is no such release,
  // or why today's members would not talk to it.
  static tl::expected<std::unique_ptr<Release>, std::string> load(std::string version,
                                                                  const std::string& plug_in,
                                                                  VersionOf version_of);

  // "0.1.0"
  const std::string& version() const { return version_; }

  plug::Core& core() const { return *core_; }

  // Whether a connection to a member of this release carries the frame.  It drops what the wire
  // version of the hello lacks, and the sender is not told (protocol/link/mesh.cc).
  bool is_sent(const Frame& frame) const;

  bool has_member_lists() const override;
  void initialise(const Seat& seat) const override;
  std::unique_ptr<EarlierMember> boot(const Seat& seat,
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

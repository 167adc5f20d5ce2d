// holdfast-upgrades: the simulator and the model checker for clusters in which some members run an
// earlier release (docs/internals/testing.md, "Upgrades").

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "real/member/frame_kind.h"

#include "scenarios/catalog/catalog.h"
#include "scenarios/releases/release.h"
#include "scenarios/releases/upgrades.h"
#include "tools/common/own_program.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/commands.h"
#include "tools/holdfast-sim/upgrades/explore.h"

namespace holdfast::tools {
namespace {

using scenarios::Release;

struct Listed {
  const char* version;
  const char* commit;
};

// The list of scenarios/releases/CMakeLists.txt.  Each has a scenario, named by its version.
constexpr auto kReleases = std::to_array<Listed>({HOLDFAST_RELEASE_ROWS});

// For each release, a function that calls `Draw` with its version.
template <auto Draw, std::size_t... Index>
constexpr auto draws_of(std::index_sequence<Index...>) {
  return std::array{+[](std::uint64_t seed, sim::Profile profile) {
    return Draw(kReleases[Index].version, seed, profile);
  }...};
}

constexpr auto kEach = std::make_index_sequence<kReleases.size()>();
constexpr auto kDraws = draws_of<scenarios::draw_upgrades>(kEach);
constexpr auto kControlDraws = draws_of<scenarios::draw_without_upgrades>(kEach);

std::uint16_t version_of(std::string_view frame) {
  return real::version_of_kind(real::frame_kind(frame));
}

// Plug-ins are in the folder `releases`, beside the one with this program.
tl::expected<std::unique_ptr<Release>, std::string> load(const Listed& listed) {
  namespace fs = std::filesystem;
  const fs::path build = fs::read_symlink("/proc/self/exe").parent_path().parent_path();
  const fs::path plug_in = build / "releases" / (std::string(listed.version) + ".so");
  if (fs::exists(plug_in)) return Release::load(listed.version, plug_in, version_of);
  return tl::unexpected(fmt::format(
      "{} is missing. It is built from commit {}, which must be in the history of the clone: run "
      "`git fetch --unshallow` if it is not, then cmake, and build again",
      plug_in.string(),
      listed.commit));
}

int run(int argc, char** argv) {
  become_own_program("holdfast-upgrades", 0);
  std::vector<std::unique_ptr<Release>> releases;
  // Scenarios borrow their names.
  std::array<std::string, kReleases.size()> controls;
  std::vector<scenarios::Scenario> all;
  for (std::size_t i = 0; i < kReleases.size(); ++i) {
    auto release = load(kReleases[i]);
    if (!release) {
      fmt::print(
          stderr, "holdfast-upgrades: release {}: {}\n", kReleases[i].version, release.error());
      return kExitUsage;
    }
    releases.push_back(std::move(*release));
    all.push_back({.name = kReleases[i].version,
                   .summary = "the swarm, while members go from this release to today's and back",
                   .draw = kDraws[i],
                   .earlier = releases.back().get()});
    controls[i] = scenarios::control_of(kReleases[i].version);
    all.push_back({.name = controls[i],
                   .summary = "the same runs with today's code only, for comparison",
                   .draw = kControlDraws[i]});
  }
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  if (!words.empty() && words.front() == "explore") {
    return explore_upgrades(releases, std::span(words).subspan(1));
  }
  const scenarios::OwnScenarios own(all);
  return run_command_line(argc, argv);
}

}  // namespace
}  // namespace holdfast::tools

int main(int argc, char** argv) {
  return holdfast::tools::run(argc, argv);
}

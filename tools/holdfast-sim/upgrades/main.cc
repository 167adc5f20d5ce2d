// holdfast-upgrades: the simulator and the model checker for clusters in which some members run the
// previous release (docs/internals/upgrades.md).

#include <array>
#include <filesystem>
#include <memory>
#include <string>

#include <fmt/format.h>

#include "scenarios/releases/release.h"
#include "scenarios/releases/upgrades.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/commands.h"
#include "tools/holdfast-sim/upgrades/explore.h"

namespace holdfast::tools {
namespace {

using scenarios::Release;

// These identify the earlier release, which scenarios/releases/CMakeLists.txt selects.  The version
// is also the name of the scenario that tests that release.
constexpr const char* kVersion = HOLDFAST_RELEASE_VERSION;
constexpr const char* kCommit = HOLDFAST_RELEASE_COMMIT;

// Loads the release's plug-in from the folder `releases`, which lies beside this program's folder.
tl::expected<std::unique_ptr<Release>, std::string> load() {
  namespace fs = std::filesystem;
  const fs::path build = fs::read_symlink("/proc/self/exe").parent_path().parent_path();
  const fs::path plug_in = build / "releases" / (std::string(kVersion) + ".so");
  if (fs::exists(plug_in)) return Release::load(kVersion, plug_in);
  return tl::unexpected(fmt::format(
      "{} is missing. It is built from commit {}, which must be in the history of the clone: run "
      "`git fetch --unshallow` if it is not, then cmake, and build again",
      plug_in.string(),
      kCommit));
}

int run(int argc, char** argv) {
  const auto release = load();
  if (!release) {
    fmt::print(stderr, "holdfast-upgrades: release {}: {}\n", kVersion, release.error());
    return kExitUsage;
  }
  const scenarios::ReleaseSubject subject(**release);
  const std::array<const scenarios::Subject*, 1> subjects{&subject};
  const Explorables explorables{explorable_release(**release)};
  return simulator_main(argc, argv, subjects, log_commands(explorables));
}

}  // namespace
}  // namespace holdfast::tools

int main(int argc, char** argv) {
  return holdfast::tools::run(argc, argv);
}

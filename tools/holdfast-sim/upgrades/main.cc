// holdfast-upgrades: the simulator and the model checker for clusters in which some members run an
// earlier release (docs/internals/upgrades.md).

#include <array>
#include <deque>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "real/member/frame_kind.h"

#include "scenarios/releases/release.h"
#include "scenarios/releases/upgrades.h"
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

// scenarios/releases/CMakeLists.txt lists the releases.  Each has a scenario, named by its version.
constexpr auto kReleases = std::to_array<Listed>({HOLDFAST_RELEASE_ROWS});

std::uint16_t version_of(std::string_view frame) {
  return real::version_of_kind(real::frame_kind(frame));
}

// Loads a release's plug-in from the folder `releases`, which lies beside this program's folder.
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
  std::vector<std::unique_ptr<Release>> releases;
  std::deque<scenarios::ReleaseSubject> owned;
  std::vector<const scenarios::Subject*> subjects;
  Explorables explorables;
  for (std::size_t i = 0; i < kReleases.size(); ++i) {
    auto release = load(kReleases[i]);
    if (!release) {
      fmt::print(
          stderr, "holdfast-upgrades: release {}: {}\n", kReleases[i].version, release.error());
      return kExitUsage;
    }
    releases.push_back(std::move(*release));
    subjects.push_back(&owned.emplace_back(kReleases[i].version, *releases.back()));
    explorables.push_back(explorable_release(*releases.back()));
  }
  return simulator_main(argc, argv, subjects, log_commands(explorables));
}

}  // namespace
}  // namespace holdfast::tools

int main(int argc, char** argv) {
  return holdfast::tools::run(argc, argv);
}

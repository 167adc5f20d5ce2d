#include "real/member/noted_damage.h"

#include "real/disk/machine_files.h"
#include "real/wire/monotonic.h"
#include "storage/damage_note.h"
#include "storage/files/file_env.h"
#include "storage/repair/findings.h"

namespace holdfast::real {

std::optional<std::string> damage_noted_in(const std::string& directory) {
  storage::FileEnv files(machine_files());
  return storage::noted_damage(files, directory + "/log");
}

std::optional<std::string> last_finding_in(const std::string& directory, std::uint64_t since_ms) {
  storage::FileEnv files(machine_files());
  const auto findings = storage::read_findings(files, directory + "/log");
  // Damage that is dated in the future is not reported, because its true time is unknown.  The
  // member's next start corrects the date.
  if (findings.empty() || findings.back().at_ms < since_ms ||
      findings.back().at_ms > wall_clock_ms())
    return std::nullopt;
  return findings.back().text;
}

}  // namespace holdfast::real

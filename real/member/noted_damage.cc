#include "real/member/noted_damage.h"

#include "protocol/env/check.h"

#include "real/disk/machine_files.h"
#include "storage/damage_note.h"
#include "storage/files/file_env.h"

namespace holdfast::real {

void note_damage_in(const std::string& directory, const std::string& finding) {
  const std::string log = directory + "/log";
  storage::FileEnv files(machine_files());
  if (files.FileExists(log + "/CURRENT") && storage::note_damage(files, log, finding))
    maybe(machine_files().sync_directory(log) == 0);
}

std::optional<std::string> damage_noted_in(const std::string& directory) {
  storage::FileEnv files(machine_files());
  return storage::noted_damage(files, directory + "/log");
}

}  // namespace holdfast::real

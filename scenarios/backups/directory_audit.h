#pragma once

// Damages copies of a member's directory, and checks that the store notices.

#include <cstdint>
#include <optional>
#include <string>

#include "sim/disk/file_system.h"

#include "properties/facts/judge.h"

namespace holdfast::scenarios {

struct AuditFinding {
  const properties::PropertyInfo* property = nullptr;
  std::string text;
};

// For the judges `stored` and `repaired`.  Opens the copy, deletes its truncated records, reads it,
// and flips a bit of a file.  Then it either reads again, or scrubs and restarts.  Some audits
// take a file away from the open store instead.  Some also give a further copy a wrong clock, or a
// folder that cannot be renamed.  `key` makes the choices.
// Requires: no fault has damaged the files.
std::optional<AuditFinding> audit_directory(const sim::FileSystemImage& files,
                                            const std::string& directory,
                                            std::uint64_t key);

// For the judge `durability`.  Destroys the last written page of the newest write-ahead log, or
// flips a bit near its end and takes SYNCED away, as a power failure may.  A start and a check must
// find both.  Requires: the member that runs has finished all its writes.
std::optional<AuditFinding> audit_last_write(const sim::FileSystemImage& files,
                                             const std::string& directory,
                                             std::uint64_t key);

}  // namespace holdfast::scenarios

#pragma once

// Checks a copy of a member's directory for the judge `stored`.

#include <cstdint>
#include <string>

#include "sim/disk/file_system.h"

namespace holdfast::scenarios {

// Opens the copy, deletes its truncated records, and reads it before and after a bit of a table is
// flipped.  `key` chooses the bit.  Returns what is wrong, or an empty string.  Requires: no fault
// has damaged the files.
std::string audit_directory(const sim::FileSystemImage& files,
                            const std::string& directory,
                            std::uint64_t key);

}  // namespace holdfast::scenarios

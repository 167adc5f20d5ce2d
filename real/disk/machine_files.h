#pragma once

// The implementation of the Files interface on the real file system.

#include "protocol/env/files.h"

namespace holdfast::real {

// Returns the process-wide Files object, which is never destroyed.
//
// Background work (flushes and compactions) runs on LevelDB's thread, which all databases of the
// process share.  That thread gets a lower priority, because writing tables is less urgent than
// serving clients.
Files& machine_files();

// While this is on, the calling thread reads from the device and not from the kernel's cache.
void bypass_file_cache(bool is_on);

}  // namespace holdfast::real

#pragma once

// The implementation of the Files interface on the real file system.

#include "protocol/env/files.h"

namespace holdfast::real {

// Returns the process-wide Files object, which is never destroyed.
//
// Background work (flushes and compactions) runs on one thread, which all databases of the
// process share.  That thread gets a lower priority, because writing tables is less urgent than
// serving clients.
//
// New files get the mode 0600 and new directories 0700, because they hold the entries of a log.
Files& machine_files();

// Starts the thread for background work, unless it runs.  Throws std::system_error if it cannot.
// Without this call the first work starts the thread, and a failure then ends the process.
void start_background_thread();

// While this is on, the calling thread reads from the device and not from the kernel's cache.
void bypass_file_cache(bool is_on);

}  // namespace holdfast::real

#pragma once

// Lets a long-running command finish cleanly after Ctrl-C.

namespace holdfast::tools {

// From now on, the first SIGINT (Ctrl-C) or SIGTERM is only recorded.  A second SIGINT or a third
// SIGTERM ends the process.
void note_interrupts();

// Returns the number of the recorded signal, or 0 if none has arrived.
int interrupt_signal();

}  // namespace holdfast::tools

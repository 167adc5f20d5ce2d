#pragma once

// Detects dead TCP peers with keepalive probes.

namespace holdfast::real {

inline constexpr int kSilenceSeconds = 10;

// Makes the kernel close the connection of `socket` about kSilenceSeconds after its peer has
// vanished without closing it.  Errors are ignored, because they only delay the detection of a lost
// connection.
void enable_keepalive(int socket);

}  // namespace holdfast::real

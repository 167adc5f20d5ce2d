#pragma once

// The netlink socket by which getifaddrs() and its like list a machine's network interfaces.  There
// are two of them, lo and eth0, and they never change.

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

long answer_about_netlink(const SystemCall& call,
                          Threads& threads,
                          Descriptors& descriptors,
                          NodeId self);

}  // namespace holdfast::posix

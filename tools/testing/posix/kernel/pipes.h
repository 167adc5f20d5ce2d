#pragma once

// The descriptors with which the threads of one machine wake each other: pipes, socket pairs and
// event counters.

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

long answer_about_pipes(const SystemCall& call, Descriptors& descriptors);

}  // namespace holdfast::posix

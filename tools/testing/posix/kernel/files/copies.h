#pragma once

// The calls that copy between descriptors without a buffer of the caller.

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

// Answers sendfile(), copy_file_range(), splice(), tee() and vmsplice().  As on Linux, they may
// copy less than was asked for.
long answer_about_copies(const SystemCall& call, Descriptors& descriptors);

}  // namespace holdfast::posix

#pragma once

// The calls that copy from a file without a buffer of the caller.

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

// Answers sendfile() and copy_file_range().  As on Linux, they may copy less than was asked for.
long answer_about_copies(const SystemCall& call, Descriptors& descriptors);

}  // namespace holdfast::posix

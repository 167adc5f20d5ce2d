#pragma once

// Benchmark programs from the literature on partial order reduction.  Each has a known number of
// traces: classes of runs that differ only in the order of independent steps.

#include <cstdint>
#include <memory>

#include "sim/explore/program.h"

namespace holdfast::scenarios {

// One process searches a[0..writers] backwards for a zero, while each writer j sets a[j] to
// a[j-1]+1.  The program has 2^(writers - 2) * (writers + 3) traces (Abdulla et al., JACM 2017).
std::unique_ptr<explore::Program> last_zero(std::uint32_t writers);

// One process writes a variable and `readers` others read it.  The program has 2^readers traces.
std::unique_ptr<explore::Program> readers(std::uint32_t readers);

// `messages` messages are in flight to each receiver.  The program has (messages!)^receivers
// traces.
std::unique_ptr<explore::Program> deliveries(std::uint32_t messages, std::uint32_t receivers);

}  // namespace holdfast::scenarios

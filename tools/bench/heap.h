#pragma once

// Tunes malloc for benchmarks that run many simulations, one after the other.

#include <malloc.h>

namespace holdfast {

// Makes malloc keep freed memory in the process, instead of returning it to the system and faulting
// it in again page by page for the next simulation.
inline void keep_heap() {
  constexpr int kKept = 1 << 30;
  mallopt(M_TRIM_THRESHOLD, kKept);
  mallopt(M_MMAP_THRESHOLD, kKept);
  mallopt(M_TOP_PAD, 16 << 20);
}

}  // namespace holdfast

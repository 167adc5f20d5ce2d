#pragma once

// The heap of the modelled kernel.  All real processes of a machine (hosts.h) see it at the same
// address, so the model can keep its state in ordinary containers.  It needs no lock, because only
// one of these processes runs at a time.
//
// Statics, and memory from malloc() or mmap(), are not shared.  The model keeps no state there.

#include <cstddef>

namespace holdfast::posix {

// From now on, operator new uses the shared heap, except while the user's code runs.
void start_shared_heap();

// The bytes are not initialised.  Requires: start_shared_heap() was called.
void* allocate_shared(std::size_t bytes);

// Requires: is_shared(block).
void free_shared(void* block);

bool is_shared(const void* address);

}  // namespace holdfast::posix

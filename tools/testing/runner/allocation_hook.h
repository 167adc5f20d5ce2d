#pragma once

// Lets a library take over some calls of operator new, which guard.cc replaces.

#include <cstddef>

namespace holdfast::tools {

// If this is set, operator new calls it first, and allocates as usual only if it returns null.
// A program that sets it must also replace operator delete.
inline void* (*allocation_hook)(std::size_t bytes) = nullptr;

}  // namespace holdfast::tools

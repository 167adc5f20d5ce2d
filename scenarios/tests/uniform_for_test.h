#pragma once

// A generator of RapidCheck for the tests that generate whole runs.

#include <rapidcheck.h>

namespace holdfast::scenarios {

// The distribution ignores RapidCheck's size, because a small size would produce only the first
// members and the first moments of a run.
template <typename T>
rc::Gen<T> uniform(T from, T to_exclusive) {
  return rc::gen::resize(rc::kNominalSize, rc::gen::inRange<T>(from, to_exclusive));
}

}  // namespace holdfast::scenarios

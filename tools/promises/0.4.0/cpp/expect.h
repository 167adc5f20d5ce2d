#pragma once

// Checks for the other programs of release 0.4.0.  NEVER EDITED.

#include <cstdio>
#include <cstdlib>
#include <string>

#include <holdfast/client.h>

constexpr holdfast::Duration kTimeout = holdfast::Duration::seconds(60);

inline void expect(bool is_so, const std::string& what) {
  if (is_so) return;
  std::fprintf(stderr, "not as in 0.4.0: %s\n", what.c_str());
  std::_Exit(1);
}

template <typename T>
T must(holdfast::ClientResult<T> result, const std::string& what) {
  expect(result.has_value(), result ? "" : what + ": " + result.error().text);
  return *result;
}

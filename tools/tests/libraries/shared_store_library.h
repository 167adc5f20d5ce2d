#pragma once

// A store with a file for each key, built as a shared library.  It has two bugs: put() syncs the
// directory only if $SYNCS_DIRECTORY is set, and get() takes any error of access() for a missing
// key.

#include <string>

namespace shared_store {

void put(const std::string& key, const std::string& value);
std::string get(const std::string& key);

}  // namespace shared_store

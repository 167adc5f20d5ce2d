#pragma once

// The file `findings` in a store's directory lists the damage that the member has had, so that a
// repair does not hide a failing disk.  Each line has a Unix time in milliseconds, and a text.

#include <cstdint>
#include <string>
#include <vector>

#include <leveldb/env.h>

namespace holdfast::storage {

inline constexpr const char* kFindingsName = "findings";

struct PastFinding {
  std::uint64_t at_ms = 0;
  std::string text;
};

// Returns the findings, oldest first.  A line that cannot be read is left out.
std::vector<PastFinding> read_findings(leveldb::Env& env, const std::string& directory);

// Writes and syncs the newest of `findings`.
leveldb::Status write_findings(leveldb::Env& env,
                               const std::string& directory,
                               const std::vector<PastFinding>& findings);

}  // namespace holdfast::storage

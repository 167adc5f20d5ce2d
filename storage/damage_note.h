#pragma once

// The file `damage` in a store's directory says that the member has found damage there.  A start
// reads only the end of the log, so without this file it would miss the damage and go on as if
// nothing had happened.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <leveldb/env.h>

namespace holdfast::storage {

inline constexpr const char* kDamageName = "damage";

// Writes and syncs the file, unless it has an earlier finding.  Returns false if the disk refuses.
// `env` must make the file's name durable.  `suspects` names the tables that were read last.
bool note_damage(leveldb::Env& env,
                 const std::string& directory,
                 std::string_view finding,
                 const std::vector<std::string>& suspects = {});

// Returns the `suspects` of the file.  Damage may have changed the names.
std::vector<std::string> noted_suspects(leveldb::Env& env, const std::string& directory);

// Returns the finding as printable text, or nullopt if there is no file.  The text is empty if the
// file cannot be read.
std::optional<std::string> noted_damage(leveldb::Env& env, const std::string& directory);

// Replaces each character that a terminal would not show as text.
std::string printable_finding(std::string text);

}  // namespace holdfast::storage

#pragma once

// What a data directory says of damage: the files `log/damage` (storage/damage_note.h) and
// `log/findings` (storage/repair/findings.h).

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::real {

// Returns the damage that no start has dealt with yet, or nullopt if there is none.
std::optional<std::string> damage_noted_in(const std::string& directory);

// Returns the last damage that a start has dealt with, unless that was before the Unix time
// `since_ms`.
std::optional<std::string> last_finding_in(const std::string& directory, std::uint64_t since_ms);

}  // namespace holdfast::real

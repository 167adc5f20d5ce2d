#pragma once

// The file `log/damage` of a data directory (storage/damage_note.h), for damage that is found
// outside the store.

#include <optional>
#include <string>

namespace holdfast::real {

// Durably notes the finding, if the directory has a log and the disk allows it.
void note_damage_in(const std::string& directory, const std::string& finding);

// Returns the finding, or nullopt if there is none.
std::optional<std::string> damage_noted_in(const std::string& directory);

}  // namespace holdfast::real

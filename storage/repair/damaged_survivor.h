#pragma once

// Describes a damaged directory for a rescue (storage/rescue.h).

#include <string>

#include "storage/repair/salvage.h"
#include "storage/rescue.h"

namespace holdfast::storage {

struct DamagedSurvivor {
  // Its metadata has the cluster 0 if none is left.
  Survivor survivor;
  // The positions up to the survivor's end that may be chosen, and have no trusted value here.
  IntervalSet unknown;
};

// Reads all records once.  The directory counts as that of a voter only if its state is known, and
// then Metadata::lost has the unknown positions.
StoreResult<DamagedSurvivor> survey_damaged(const Salvage& salvage, std::string name);

}  // namespace holdfast::storage

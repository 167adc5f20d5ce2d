#pragma once

// Describes a damaged directory for a rescue (storage/rescue.h).

#include <string>

#include "storage/repair/salvage.h"
#include "storage/rescue.h"

namespace holdfast::storage {

struct DamagedSurvivor {
  // If no metadata record is left, the cluster id in Survivor::metadata is 0.
  Survivor survivor;
  // The positions up to the survivor's end that may be chosen, and have no trusted value here.
  IntervalSet unknown;
};

// Reads all records once.  The directory counts as that of a voting member only if Salvage::state()
// is known; its Metadata::lost is then set to the `unknown` positions.  Otherwise it counts as
// recovering.
StoreResult<DamagedSurvivor> survey_damaged(const Salvage& salvage, std::string name);

}  // namespace holdfast::storage

#pragma once

// Changes both authorities of a cluster's folder in three rounds
// (docs/operate/change-authority.md).

#include <string>

#include "real/cli/setup/cluster_folder.h"
#include "real/cli/setup/renewal.h"

namespace holdfast::tools {

// Writes the files of round 1, 2 or 3, and returns the steps that distribute them.  A round can be
// repeated.  It fails with kRefused while the folder or a machine lacks the round before,
// or a machine does not answer.
SetupResult<std::string> change_authorities(const ClusterFolder& folder,
                                            const RenewalArguments& arguments);

// Returns true if the machine uses other certificates, or trusts other authorities, than its folder
// has.
bool uses_other_certificates(const Holder& machine, const real::MachineFiles& in_use);

}  // namespace holdfast::tools

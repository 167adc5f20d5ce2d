#pragma once

// The property `repaired` says that a member deals correctly with damage in its files.  Trace
// events do not show that, so it is checked on the disks (properties/rules/damage.h), and
// on copies of them (scenarios/backups/directory_audit.h).

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kRepaired{
    .name = "repaired",
    .statement =
        "a member never starts again from files in which it has found damage; one that is "
        "set to repair gets the whole log again if a quorum keeps its state and each entry has a "
        "copy; a finding ages, and a repair that fails names the right cause",
    .reference = "docs/internals/storage.md, Damage",
};

}  // namespace holdfast::properties

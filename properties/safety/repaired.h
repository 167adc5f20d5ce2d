#pragma once

// The property `repaired`.  Trace events do not show it, so it is checked on copies of the disks
// (scenarios/backups/directory_audit.h).

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kRepaired{
    .name = "repaired",
    .statement = "a member never starts again from files in which it has found damage",
    .reference = "docs/internals/storage.md, Damage",
};

}  // namespace holdfast::properties

#pragma once

// Loads the run that a command-line argument names, either as a seed or as a plan file.  A plan
// lists the settings, faults and operations of one run, and a plan file stores a plan.

#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "scenarios/plan/plan_file.h"
#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// `what` is either a seed, whose plan is generated according to `choice`, or the path of a plan
// file.  An error message names the argument or the offending line of the file, and says what to
// do.
tl::expected<scenarios::PlanFile, std::string> load_run(const std::string& what,
                                                        const Choice& choice);

// Loads a plan file.  If another build wrote the file, lines that this build does not understand
// are ignored and listed in PlanFile::skipped.
tl::expected<scenarios::PlanFile, std::string> load_plan_file(const std::string& path,
                                                              scenarios::Subjects subjects);

// Returns the sorted paths of the files in `folder` whose names start with `begin` and end with
// `end`.
tl::expected<std::vector<std::string>, std::string> list_files(const std::string& folder,
                                                               std::string_view begin,
                                                               std::string_view end);

// Checks that a replay was identical to the recorded run.  `record` is the result of replaying the
// plan file at `path` to its end.  Returns a message if its fingerprint (the hash of all events)
// differs from the one in the file.  The two are compared only if the plan is unedited and was
// recorded with the same source hash (real/program/build.h).  A run of a user's code that now
// passes is not compared, because the user's fix can be in code that this hash does not cover.
std::string divergence_from(const scenarios::PlanFile& file,
                            const std::string& path,
                            const SeedRecord& record);

// A run is undecided if it neither passed nor failed.  Returns the comment line with which a plan
// file declares that its run is expected to be undecided in the same way as `record`.
std::string undecided_comment(const SeedRecord& record);

// Returns true if the run is undecided, and so has tested nothing, unless `what` is a plan file
// that has its undecided_comment().
bool is_unexpectedly_undecided(const std::string& what, const SeedRecord& record);

// Returns the real files that the run has opened with other contents than the recorded run did.
std::vector<std::string> changed_files(const scenarios::Recording& recorded,
                                       const SeedRecord& record);

}  // namespace holdfast::tools

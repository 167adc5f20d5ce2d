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

// Returns a message if `record`, a whole run of the file at `path`, should have the fingerprint
// (the hash of all events) that the file records, and has another.  Fingerprints are compared if
// the plan is unedited and was recorded with the same source hash (real/program/build.h).  A user's
// code may pass with any fingerprint, because a fix can be outside that hash.
std::string divergence_from(const scenarios::PlanFile& file,
                            const std::string& path,
                            const SeedRecord& record);

// Returns the line by which a plan file says that its run is meant to be undecided like this one.
std::string undecided_comment(const SeedRecord& record);

// Returns true if the run is undecided, and so has tested nothing, unless `what` is a plan file
// that has its undecided_comment().
bool is_unexpectedly_undecided(const std::string& what, const SeedRecord& record);

// Returns the real files that the run has opened with other contents than the recorded run did.
std::vector<std::string> changed_files(const scenarios::Recording& recorded,
                                       const SeedRecord& record);

}  // namespace holdfast::tools

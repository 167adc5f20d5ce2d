#include "tools/testing/runner/simulations.h"

#include <cstdint>
#include <set>

#include "real/program/build.h"

#include "scenarios/subjects/definition/check_needs.h"
#include "scenarios/subjects/services/simulated_service.h"
#include "scenarios/subjects/services/simulation.h"
#include "tools/holdfast-sim/base/fresh.h"
#include "tools/testing/runner/guard.h"

namespace holdfast::tools {
namespace {

// Returns an error message if a check could never object, or else an empty string.
std::string find_idle_check(const testing::Definition& definition) {
  for (const testing::Check& check : definition.checks) {
    const std::string need = unmet_need(check, definition.calls);
    if (need.empty()) continue;
    return "simulation \"" + definition.name + "\": " + need +
           "; add such a call with write() or read(), not with call(), or remove the check";
  }
  return "";
}

}  // namespace

tl::expected<std::vector<std::unique_ptr<testing::Simulated>>, std::string> subjects_of(
    std::span<const testing::Definition* const> definitions) {
  using Error = tl::unexpected<std::string>;
  if (definitions.empty()) return Error("there is no simulation; give main_of() at least one");
  // The program's hash is computed only once, because a test may call this function for each of
  // thousands of runs.
  static const std::uint64_t digest = program_digest();
  const auto guard_of = [](const testing::Definition& definition) {
    const testing::ServiceDefinition* const service = definition.service.get();
    return make_guard({.allows_clock = definition.may_read_real_clock,
                       .is_service = service != nullptr,
                       .allows_environment = service != nullptr && service->may_read_environment});
  };
  std::vector<std::unique_ptr<testing::Simulated>> subjects;
  std::set<std::string> names;
  for (const testing::Definition* const definition : definitions) {
    const std::string problem =
        definition->service != nullptr ? validate_service(*definition) : validate(*definition);
    if (!problem.empty()) return Error(problem);
    if (!names.insert(definition->name).second)
      return Error("two simulations are named \"" + definition->name + "\"; rename one");
    if (std::string idle = find_idle_check(*definition); !idle.empty()) return Error(idle);
    subjects.push_back(definition->service != nullptr
                           ? std::make_unique<testing::SimulatedService>(
                                 *definition, guard_of, digest, is_fresh_process())
                           : std::make_unique<testing::Simulated>(*definition, guard_of, digest));
  }
  return subjects;
}

}  // namespace holdfast::tools

#include "scenarios/subjects/services/service_properties.h"

#include <algorithm>
#include <array>

#include "scenarios/subjects/machines/hosted_run.h"
#include "scenarios/subjects/services/service_operator.h"

namespace holdfast::testing {
namespace {

// The name, the statement and the impact of each property that only a bug in the library can
// violate, not one in the user's class.
constexpr std::array<std::string_view, 3> kLibraryProperties[] = {
    {kNoticed,
     "a machine that contradicts a check is not ready, and a snapshot has the state of a quorum",
     "one wrong machine answers clients, or replaces the state of all"},
    {kNotSuspended,
     "a machine with a correct program never differs",
     "a sound machine is suspended"},
    {kSkipDecides,
     "no answer lacks a command that a member has applied, although others skip it",
     "an acknowledged command is lost"},
    {kRightProgram,
     "the program of another service never applies, answers or saves, and one without a service "
     "never takes part",
     "the wrong program destroys the state"},
    {kWatches,
     "a watch sees a lasting change, and never an older state",
     "a client waits forever, or acts on an old answer"},
    {kFeedIsExact,
     "a consumer gets the state at one position, and then each event once and in order; it gets "
     "an error only if it is too far behind, or a restore has lost what it has seen",
     "a read model differs from its service"},
    {kOneMember, "a slow query runs on one machine only", "one question stops the cluster"},
    {kKeepsReserve,
     "a snapshot is not written into the reserve of a disk",
     "each snapshot causes an election"},
    {kCallers, "the caller of a command is its sender", "a client gets the rights of another"},
    {kResumes,
     "a command after an outage has a resumed_ms from after its start",
     "an outage ends all leases"},
    {kTokensRise,
     "positions go on rising after a restore that raises them",
     "a fencing token or an id is given out twice"}};

}  // namespace

std::vector<properties::PropertyInfo> properties_of(const ServiceDefinition& service) {
  std::vector<properties::PropertyInfo> all;
  const auto add = [&](std::string_view name, std::string_view statement, std::string_view impact) {
    all.push_back({.name = name,
                   .statement = statement,
                   .reference = "docs/test/services.md",
                   .impact = impact});
  };
  const auto add_goal =
      [&](std::string_view name, std::string_view statement, std::string_view impact) {
        add(name, statement, impact);
        all.back().modality = properties::Modality::kEventually;
        all.back().failure = properties::FailureClass::kLiveness;
      };
  constexpr std::string_view kDiverges =
      "machines hold different states, and give different answers";
  for (const ServiceDefinition::Condition& condition : service.conditions)
    add(condition.name, "the condition holds after every command", "");
  for (const ServiceDefinition::Condition& condition : service.end_conditions)
    add_goal(condition.name, "the condition holds when the faults and the clients have ended", "");
  add(kExpected, "clients get answers, and what they expect of them holds", "");
  add(kDeterministic, "the same commands give the same answers and the same state", kDiverges);
  add(kRestores,
      "an object that is restored from save() behaves like the original",
      "the state changes when a machine restarts");
  add(kReadsOnly, "only apply() and restore() change the state", kDiverges);
  add(kPassesBadAlloc,
      "a call in which an allocation fails either throws, or has its usual result",
      "a machine that is short of memory goes on with another state");
  add(kKeepsRunning,
      "a service stops only after an error of its disk",
      "the same command stops every member, also after a restart");
  add(kSameCommands, "all machines apply the same commands in the same order", kDiverges);
  add(kExactlyOnce,
      "a client's commands are applied at most once, in their order, and not at all after a "
      "refusal",
      "a command takes effect twice, or against the client's knowledge");
  add(kLinearizable,
      "an answer includes every command that was answered before its request",
      "a client misses an acknowledged command");
  add(kWholeBackups,
      "a backup has all commands, or a whole snapshot",
      "the backup cannot be restored");
  if (service.earlier) {
    add(kUpgrades,
        "at shared versions, both classes answer alike and restore each other's snapshots",
        "machines are suspended or stop during the upgrade, or cannot go back");
  }
  if (service.type.has_report) {
    add(kReports,
        "report() does not throw, and its metrics follow the rules of Prometheus",
        "operators lack the service's metrics");
  }
  if (service.gets_bad_requests()) {
    add(kSurvives,
        "apply() answers damaged commands, and no function throws after them",
        "one bad command stops every member");
  }
  // If a condition of the test already has one of these names, that entry stands for both.
  for (const auto& [name, statement, impact] : kLibraryProperties) {
    if (std::ranges::count(all, name, &properties::PropertyInfo::name) == 0)
      add(name, statement, impact);
  }
  add_goal(kRecovers,
           "when the faults have ended, every member and listener answers",
           "clients get no answer until an operator steps in");
  add_goal(kCompacts,
           "when the faults have ended, snapshots are written and the log is truncated",
           "the disks fill up");
  return all;
}

}  // namespace holdfast::testing

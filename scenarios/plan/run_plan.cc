#include "scenarios/plan/run_plan.h"

#include "scenarios/plan/subject.h"

namespace holdfast::scenarios {

namespace {

std::string validate_switch(const RunPlan& plan, const std::string& name) {
  std::string known;
  if (plan.subject != nullptr) {
    for (const std::string& each : plan.subject->switches()) {
      if (each == name) return "";
      known += (known.empty() ? "use " : ", ") + each;
    }
  }
  return "'" + name + "' is not a switch of " + plan.scenario + "; " +
         (known.empty() ? "it has none" : known);
}

}  // namespace

std::string validate_for_log(const RunPlan& plan) {
  for (const Operation& operation : plan.operations) {
    if (is_for_rollout(operation.kind)) {
      return "this program has no earlier release for scenario '" + plan.scenario +
             "'; use holdfast-upgrades, which wrote the file";
    }
    if (operation.kind == OperationKind::kAsk || operation.kind == OperationKind::kStrike) {
      return "this program has no simulation '" + plan.scenario +
             "'; use the program that wrote the file, or `holdfast-sim exec " + plan.scenario +
             ".toml`";
    }
  }
  return "";
}

std::string validate(const RunPlan& plan) {
  if (std::string wrong = sim::validate(plan.world); !wrong.empty()) return wrong;
  if (std::string wrong = validate(plan.cluster); !wrong.empty()) return wrong;
  if (plan.cluster.newcomers >= plan.world.nodes) {
    return "log.newcomers must be below nodes, since the log needs at least one initial member";
  }
  if (plan.cluster.clients.restores != 0 &&
      (plan.world.nodes != 8 || plan.cluster.clients.on == 0 || plan.cluster.newcomers != 1 ||
       plan.cluster.store != StoreKind::kMemory || !plan.operations.empty()))
    return "service.restores needs the machines and the store of the scenario 'restores'";
  if (plan.cluster.clients.on != 0) {
    const bool fits = plan.world.nodes >= plan.cluster.newcomers + 2 && plan.world.nodes <= 8 &&
                      plan.cluster.elections == Elections::kByElector;
    if (!fits) return "service.on needs log.elector 1, and from log.newcomers + 2 to 8 nodes";
  }
  for (const sim::Fault& fault : plan.faults) {
    std::string wrong = sim::validate(fault, static_cast<int>(plan.world.nodes));
    if (!wrong.empty()) return sim::to_string(fault) + ": " + wrong;
  }
  for (const Operation& operation : plan.operations) {
    if (operation.at.ns() < 0) return to_string(operation) + ": at= is before the run begins";
    // A run follows changes of the member list only if it has newcomers: machines that are not
    // members at first.  Without them it might wait for a member that has been removed.
    const bool is_command = operation.kind >= OperationKind::kMemberAdd &&
                            operation.kind <= OperationKind::kMemberRemove;
    if ((operation.kind == OperationKind::kChange || is_command) && plan.cluster.newcomers == 0) {
      return to_string(operation) + ": a change of the members needs log.newcomers 1 or more";
    }
    if (operation.kind == OperationKind::kChange && plan.cluster.clients.on != 0) {
      return to_string(operation) +
             ": with service.on, use member_add, member_replace or member_remove";
    }
  }
  if (plan.events_max == 0) return "events_max must be positive";
  if (plan.liveness_events_max == 0) return "liveness_events_max must be positive";
  for (const std::string& name : plan.switches) {
    if (std::string wrong = validate_switch(plan, name); !wrong.empty()) return wrong;
  }
  return plan.subject == nullptr ? validate_for_log(plan) : plan.subject->validate(plan);
}

}  // namespace holdfast::scenarios

#include "tools/holdfast-sim/run/fault_coverage.h"

#include <variant>
#include <vector>

#include <fmt/format.h>

#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

using sim::FaultClass;
using sim::Role;

bool ends_life(const sim::Fault& fault) {
  const FaultClass of = sim::info(fault.kind).fault_class;
  return of == FaultClass::kCrashes || of == FaultClass::kWipes;
}

std::vector<std::string> sorts_of(const sim::Fault& fault) {
  const sim::FaultInfo& kind = sim::info(fault.kind);
  std::vector<std::string> sorts{std::string(kind.name)};
  if (kind.fault_class == FaultClass::kBeyond) return sorts;
  if (const Role* role = std::get_if<Role>(&fault.target)) {
    sorts.push_back(fmt::format("{} aimed at {}", name_of(kind.fault_class), name_of(*role)));
  }
  if (ends_life(fault) && fault.arg != 0) sorts.emplace_back("crashes within a step");
  return sorts;
}

}  // namespace

void FaultCoverage::note(const sim::Fault& fault, bool struck) {
  for (const std::string& sort : sorts_of(fault))
    struck_[sort] |= struck;
}

void FaultCoverage::on_fault(const sim::FaultNote& note) {
  const sim::Fault& fault = note.fault;
  const bool began = note.moment == sim::FaultMoment::kBegan;
  if (began && ends_life(fault)) armed_[note.node] = fault;
  // kStaleCopy copies a member's disk when it begins, and restores that outdated copy when it ends,
  // unless the restore is refused.  So it is counted only at its end.
  const bool at_end = fault.kind == sim::FaultKind::kStaleCopy;
  this->note(fault, at_end ? note.moment == sim::FaultMoment::kEnded : began && !ends_life(fault));
}

// Counts a scheduled crash as injected, once the member has really lost power or been killed.
void FaultCoverage::on_life(const sim::LifeNote& note) {
  using sim::LifeMoment;
  if (note.moment == LifeMoment::kPaused || note.moment == LifeMoment::kResumed) return;
  const auto armed = armed_.extract(note.node);
  const bool crashed = note.moment == LifeMoment::kPowerLost || note.moment == LifeMoment::kKilled;
  if (armed && crashed) this->note(armed.mapped(), true);
}

std::string FaultCoverage::take() {
  std::string text;
  for (const auto& [sort, struck] : struck_)
    text += fmt::format("{}{}\n", struck ? '+' : '-', sort);
  struck_.clear();
  armed_.clear();
  return text;
}

void FaultCoverage::add(const std::string& taken) {
  for (const std::string& line : split_lines(taken))
    struck_[line.substr(1)] |= line.front() == '+';
}

std::string FaultCoverage::missed(const scenarios::Scenario& scenario, sim::Profile profile) const {
  FaultCoverage expected;
  for (const sim::FaultInfo& kind : sim::kFaultCatalogue) {
    if (scenario.draw != scenarios::draw_swarm) break;
    const bool is_repaired = sim::is_damage(kind.kind) && kind.kind != sim::FaultKind::kBitFlip;
    if (is_repaired && profile != sim::Profile::kDefault) continue;
    for (const Role role :
         {Role::kCoordinator, Role::kCatchingUp, Role::kVoting, Role::kRecovering}) {
      const sim::Target target = kind.targeted ? sim::Target(role) : sim::Target();
      expected.note({.kind = kind.kind, .at = {}, .duration = {}, .target = target, .arg = 1},
                    false);
    }
  }
  std::map<std::string, bool> all = struck_;
  all.merge(expected.struck_);
  std::string text;
  for (const auto& [sort, struck] : all) {
    if (struck) continue;
    text +=
        fmt::format("  {} ({})\n", sort, struck_.contains(sort) ? "never injected" : "never drawn");
  }
  return text;
}

}  // namespace holdfast::tools

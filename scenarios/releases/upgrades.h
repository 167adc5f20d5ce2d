#pragma once

// Generates plans (the options, faults and operations of one run) for simulated runs in which
// members are upgraded from an earlier release to the current code, and downgraded again.

#include <array>
#include <cstdint>
#include <span>
#include <string>

#include "scenarios/log_subject.h"
#include "scenarios/releases/release.h"

namespace holdfast::scenarios {

// The system under test for runs that mix one earlier release with the current code.  It has two
// scenarios:
//
//   VERSION           a fully random run on LevelDB, which begins in any format of the earlier
//                     release; a simulated operator upgrades and downgrades members, one at a time
//                     or all at once, and finishes upgrades
//   without-VERSION   the same run with the current code on every member; if this run fails too,
//                     the cause is not an incompatibility between the releases
class ReleaseSubject final : public LogSubject {
 public:
  // `release` must outlive this object.
  explicit ReleaseSubject(const Release& release);
  ReleaseSubject(const ReleaseSubject&) = delete;
  ReleaseSubject& operator=(const ReleaseSubject&) = delete;

  Kind kind() const override { return Kind::kEarlierRelease; }

  std::span<const Scenario> scenarios() const override { return scenarios_; }

  RunPlan draw(const Scenario& scenario, std::uint64_t seed, sim::Profile profile) const override;
  std::string validate(const RunPlan& plan) const override;
  RunResult run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) const override;

 private:
  const std::string control_name_;
  const Release& release_;
  const std::array<Scenario, 2> scenarios_;
};

}  // namespace holdfast::scenarios

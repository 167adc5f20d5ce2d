#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "properties/catalog.h"
#include "properties/clients/times.h"
#include "properties/clients/truthful.h"
#include "properties/facts/event.h"
#include "properties/facts/facts.h"
#include "properties/facts/judge.h"
#include "properties/facts/verdict.h"
#include "properties/liveness/available.h"
#include "properties/liveness/bounded.h"
#include "properties/liveness/progress.h"
#include "properties/liveness/steady.h"
#include "properties/safety/conflict.h"
#include "properties/safety/feeds.h"

namespace holdfast::properties {

// All judges over one run.  The runner hands over every event in the order of the run and says
// what the world did to the nodes; the judge set passes to each judge only what it asked for.
class JudgeSet {
 public:
  explicit JudgeSet(Members members, Profile profile = Profile::kBudget);

  // The judges hold on to the facts inside.
  JudgeSet(const JudgeSet&) = delete;
  JudgeSet& operator=(const JudgeSet&) = delete;

  void on_event(const Event& e);
  void on_boot(NodeId node);
  void on_crash(NodeId node);
  void on_wipe(NodeId node);
  void on_storage_fault(NodeId node);
  void on_heal(std::span<const NodeId> core);

  // A process died in a way no event shows: an abort, an exception out of a step.
  void on_abort(NodeId node, std::string_view text);

  // Once, at the end of the run.
  void finish();

  const Verdict& verdict() const { return verdict_; }

  const Facts& facts() const { return facts_; }

  // Where the liveness phase says what must complete; null when the profile does not judge that.
  Progress* progress() { return progress_; }

  // Where a scenario says how often coordinators may change; null when the profile does not judge
  // that.
  Steady* steady() { return steady_; }

  // Where the runner says how long machines may learn from themselves, through others; null when
  // the profile does not judge that.
  Feeds* feeds() { return feeds_; }

  // Where the runner says what took too much; null when the profile does not judge that.
  Bounded* bounded() { return bounded_; }

  // Where the runner says what its clients find; null when the profile does not judge that.
  Available* available() { return available_; }

  Truthful* truthful() { return truthful_; }

  Times* times() { return times_; }

  // Never null.
  Conflict* conflict() { return conflict_; }

  // One more judge, before the first event.  It is made with bench().
  void seat(std::unique_ptr<Judge> judge);

  Bench bench() { return {.facts = facts_, .verdict = verdict_}; }

  // Of the judges that sit.
  std::vector<const PropertyInfo*> sitting() const;

 private:
  // How often truncation may move before memory is looked at.
  static constexpr std::uint64_t kForgetEvery = 64;

  void forget();

  Verdict verdict_;
  Facts facts_;
  std::vector<std::unique_ptr<Judge>> judges_;
  Progress* progress_ = nullptr;
  Steady* steady_ = nullptr;
  Feeds* feeds_ = nullptr;
  Bounded* bounded_ = nullptr;
  Available* available_ = nullptr;
  Truthful* truthful_ = nullptr;
  Times* times_ = nullptr;
  Conflict* conflict_ = nullptr;
  std::array<std::vector<Judge*>, kEventNumbers> by_kind_;
  std::uint64_t begins_ = 0;
};

}  // namespace holdfast::properties

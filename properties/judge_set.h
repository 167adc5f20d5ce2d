#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "properties/catalog.h"
#include "properties/clients/exactly_once.h"
#include "properties/clients/once_per_key.h"
#include "properties/clients/real_time_order.h"
#include "properties/clients/reported.h"
#include "properties/clients/settings.h"
#include "properties/clients/times.h"
#include "properties/clients/truthful.h"
#include "properties/facts/event.h"
#include "properties/facts/facts.h"
#include "properties/facts/judge.h"
#include "properties/facts/verdict.h"
#include "properties/liveness/bounded.h"
#include "properties/liveness/no_holes.h"
#include "properties/liveness/progress.h"
#include "properties/liveness/whole_log.h"
#include "properties/safety/conflict.h"
#include "properties/safety/durability.h"
#include "properties/safety/feeds.h"
#include "properties/safety/lists.h"
#include "properties/safety/watermark.h"

namespace holdfast::properties {

// Holds all judges of one simulated run.  The code that runs the simulation passes in every event
// in order, and reports boots, crashes and other faults.  The set forwards each event to the judges
// that subscribed to its kind.
class JudgeSet {
 public:
  explicit JudgeSet(Members members, Profile profile = Profile::kBudget);

  // Not copyable, because the judges hold references to `facts_`, their shared record of the run.
  JudgeSet(const JudgeSet&) = delete;
  JudgeSet& operator=(const JudgeSet&) = delete;

  void on_event(const Event& e);
  void on_boot(NodeId node);
  void on_crash(NodeId node);
  void on_wipe(NodeId node);
  void on_storage_fault(NodeId node);
  void on_heal(std::span<const NodeId> core);

  // Reports that a process died without emitting an event, through an abort or an uncaught
  // exception.
  void on_abort(NodeId node, std::string_view text);

  // Call this once, at the end of the run.
  void finish();

  const Verdict& verdict() const { return verdict_; }

  const Facts& facts() const { return facts_; }

  // Returns the judge that is told which machines must read the log at the end of the run.
  //
  // This accessor and the following ones return null if the constructor's `profile` disables the
  // judge.  A profile says how severe the run's faults may be (properties/catalog.h).
  WholeLog* whole_log() { return std::get<WholeLog*>(shown_); }

  // Returns the judge that is shown the fields of the entries that are read.
  NoHoles* no_holes() { return std::get<NoHoles*>(shown_); }

  Durability* durability() { return std::get<Durability*>(shown_); }

  ExactlyOnce* exactly_once() { return std::get<ExactlyOnce*>(shown_); }

  OncePerKey* once_per_key() { return std::get<OncePerKey*>(shown_); }

  // Returns the judge for listeners, which are nodes that copy the log from another node without
  // voting.  The judge limits how long listeners may copy from each other in a cycle.
  Feeds* feeds() { return std::get<Feeds*>(shown_); }

  Lists* lists() { return std::get<Lists*>(shown_); }

  // Returns the judge to which the simulation reports that a resource limit was exceeded.
  Bounded* bounded() { return std::get<Bounded*>(shown_); }

  // These four return the judges to which the simulation reports what its clients observe.
  Truthful* truthful() { return std::get<Truthful*>(shown_); }

  Times* times() { return std::get<Times*>(shown_); }

  SettingsJudge* settings() { return std::get<SettingsJudge*>(shown_); }

  RealTimeOrder* real_time_order() { return std::get<RealTimeOrder*>(shown_); }

  // Returns the judge that is shown the members' watermarks.
  WatermarkJudge* watermark() { return std::get<WatermarkJudge*>(shown_); }

  // Never returns null, because this judge is active in every profile.
  Conflict* conflict() { return std::get<Conflict*>(shown_); }

  // Reports a violation of `property` that no event shows, unless the profile disables its judge.
  void object(const PropertyInfo& property,
              NodeId node,
              std::string text,
              CheckSite where = CheckSite::current());

  // Adds a judge that was constructed with context().  Call this before the first event.
  void add_judge(std::unique_ptr<Judge> judge);

  JudgeContext context() { return {.facts = facts_, .verdict = verdict_}; }

  // Returns the properties of the active judges.
  std::vector<const PropertyInfo*> active_properties() const;

 private:
  // A kBegin event reports that a truncation has moved the start of a node's log.  After every
  // kForgetEvery such events, the judges discard their state about truncated positions.
  static constexpr std::uint64_t kForgetEvery = 64;

  void forget();

  Verdict verdict_;
  Facts facts_;
  std::vector<std::unique_ptr<Judge>> judges_;
  // The judges that are shown more than events.
  // clang-format off
  std::tuple<WholeLog*, NoHoles*, ExactlyOnce*, OncePerKey*, Durability*, Feeds*, Lists*, Bounded*,
      Truthful*, Times*, SettingsJudge*, RealTimeOrder*, WatermarkJudge*, Conflict*> shown_{};
  // clang-format on
  std::array<std::vector<Judge*>, kEventNumbers> by_kind_;
  std::uint64_t begins_ = 0;
};

}  // namespace holdfast::properties

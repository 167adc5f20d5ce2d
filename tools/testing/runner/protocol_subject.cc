#include "tools/testing/runner/protocol_subject.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/program/build.h"

#include "scenarios/subjects/protocols/seeds.h"
#include "scenarios/subjects/protocols/timeline.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/testing/runner/guard.h"

namespace holdfast::tools {
namespace {

namespace user = testing::user;
using scenarios::RunPlan;

constexpr std::string_view kReference = "docs/test/protocols.md";

// This sink reports each simulator event to the guard that watches the user's code for endless
// loops, so that the guard knows when an event handler has returned.
class GuardedEvents final : public sim::EventSink {
 public:
  GuardedEvents(testing::DeterminismGuard& guard, sim::EventSink* next)
      : guard_(guard),
        next_(next) {}

  void on_world_event(const sim::EventRecord& record) override {
    guard_.after_event();
    if (next_ != nullptr) next_->on_world_event(record);
  }

 private:
  testing::DeterminismGuard& guard_;
  sim::EventSink* const next_;
};

std::string crash_text(const user::RunRecorder& recorder, const std::string& place) {
  const user::RunSummary summary = recorder.summary_at_crash();
  // Long lines are cut, because the parent process keeps only the end of what a crashing worker
  // process prints.
  constexpr std::size_t kWordBytesMax = 240;
  scenarios::Timeline timeline = timeline_of(summary);
  for (scenarios::TimelineLine& line : timeline.lines)
    line.words.resize(std::min(line.words.size(), kWordBytesMax));
  return to_text(CrashContext{.event = summary.violation->event,
                              .time_ns = summary.violation->at.ns(),
                              .node = summary.violation->node.value,
                              .place = place,
                              .timeline = std::move(timeline)});
}

std::vector<scenarios::ObservationCount> observations_of(
    const testing::Protocol& protocol, std::map<std::string, std::uint64_t> reported) {
  // Each declared role must be taken by a node in some run, because otherwise the faults aimed at
  // that role would never happen.
  std::set<std::string> required(protocol.roles.begin(), protocol.roles.end());
  required.insert(protocol.must_occur.begin(), protocol.must_occur.end());
  for (const std::string& name : required)
    reported.try_emplace(name);
  std::vector<scenarios::ObservationCount> counts;
  for (const auto& [name, times] : reported)
    if (times > 0 || required.contains(name))
      counts.push_back({name, times, times > 0, required.contains(name)});
  // A protocol without calls is checked only through the observations that its nodes emit.  So if
  // it requires no particular observation, the added row "anything" requires at least one.
  if (protocol.calls.empty() && required.empty()) {
    scenarios::ObservationCount any{
        .name = "anything", .runs = !counts.empty(), .is_required = true};
    for (const scenarios::ObservationCount& count : counts)
      any.times += count.times;
    counts.push_back(any);
  }
  return counts;
}

properties::FailureClass failure_class_of(const user::Violation& violation) {
  if (violation.is_crash || violation.judge == user::kNoException)
    return properties::FailureClass::kCrash;
  return violation.at_end ? properties::FailureClass::kLiveness : properties::FailureClass::kSafety;
}

}  // namespace

ProtocolSubject::ProtocolSubject(const testing::Protocol& protocol)
    : protocol_(protocol),
      code_digest_(program_digest()),
      summary_("requests:") {
  for (const testing::ProtocolJudge& judge : protocol.judges) {
    properties_.push_back({.name = judge.name,
                           .statement = "this judge of the protocol never objects",
                           .reference = kReference,
                           .impact = judge.impact});
  }
  for (const testing::Check& check : protocol.checks)
    properties_.push_back(
        {.name = check.name, .statement = check.statement, .reference = kReference});
  for (const testing::EndCondition& condition : protocol.end_conditions) {
    properties_.push_back({.name = condition.name,
                           .modality = properties::Modality::kEventually,
                           .failure = properties::FailureClass::kLiveness,
                           .statement = "the condition holds when the faults have ended",
                           .reference = kReference});
  }
  if (!protocol.calls.empty()) {
    properties_.push_back(
        {.name = user::kCallsSucceed,
         .failure = properties::FailureClass::kLiveness,
         .statement = "after the faults have ended, each kind of call succeeds again",
         .reference = kReference,
         .impact = "clients wait although no fault is left"});
  }
  properties_.push_back({.name = user::kTimePasses,
                         .failure = properties::FailureClass::kLiveness,
                         .statement = "events do not go on forever while time stands still",
                         .reference = kReference,
                         .impact = "a process uses a whole processor, and may serve nobody"});
  properties_.push_back({.name = user::kNoException,
                         .failure = properties::FailureClass::kCrash,
                         .statement = "no process and no judge throws an exception",
                         .reference = kReference});
  for (const testing::ProtocolRequest& request : user::operations_of(protocol))
    summary_ += " " + request.name;
  scenario_ = {.name = protocol.name, .summary = summary_};
}

std::vector<const properties::PropertyInfo*> ProtocolSubject::properties() const {
  std::vector<const properties::PropertyInfo*> all;
  for (const properties::PropertyInfo& info : properties_)
    all.push_back(&info);
  return all;
}

std::vector<std::string> ProtocolSubject::left_out() const {
  std::vector<std::string> all;
  all.reserve(protocol_.without.size() + 2);
  for (const sim::FaultKind kind : protocol_.without)
    all.push_back(fmt::format("the fault {}", sim::info(kind).name));
  if (protocol_.wipes == 0) all.emplace_back("lost disks");
  if (protocol_.may_read_real_clock) all.emplace_back("the ban on the real clock");
  return all;
}

std::string_view ProtocolSubject::impact_of(std::string_view property) const {
  const auto info = std::ranges::find(properties_, property, &properties::PropertyInfo::name);
  return info == properties_.end() ? std::string_view() : info->impact;
}

RunPlan ProtocolSubject::draw(const scenarios::Scenario&,
                              std::uint64_t seed,
                              sim::Profile profile) const {
  RunPlan plan = user::draw_plan(protocol_, seed);
  plan.world.profile = profile;
  plan.subject = this;
  return plan;
}

void ProtocolSubject::redraw(const RunPlan&, RunPlan& plan) const {
  user::draw_items(protocol_, plan);
}

scenarios::Leeway ProtocolSubject::leeway(const RunPlan&) const {
  return user::leeway_of(protocol_);
}

std::string ProtocolSubject::validate(const RunPlan& plan) const {
  if (plan.world.nodes != protocol_.nodes) {
    return fmt::format(
        "it has {} nodes, and {} has {} machines; only its description can change that",
        plan.world.nodes,
        protocol_.name,
        protocol_.nodes);
  }
  if (plan.world.profile != sim::Profile::kDefault) {
    return "only holdfast's own log has other profiles; leave out --profile";
  }
  if (!(plan.cluster == scenarios::ClusterOptions())) {
    return "a protocol has no settings of the log; the command `list` shows those that it has";
  }
  const std::vector<testing::ProtocolRequest> kinds = user::operations_of(protocol_);
  for (const scenarios::Operation& operation : plan.operations) {
    const bool is_known =
        std::ranges::count(kinds, operation.call, &testing::ProtocolRequest::name) > 0;
    if (operation.node.value > protocol_.nodes)
      return fmt::format("'{}': use node=1 to {}", to_string(operation), protocol_.nodes);
    if (!operation.key.empty() && std::ranges::count(protocol_.keys, operation.key) == 0)
      return fmt::format(
          "'{}': no such key; use {}", to_string(operation), fmt::join(protocol_.keys, ", "));
    if (is_known) continue;
    return fmt::format("'{}' is not a request of {}; write it as 'ask at=1500ms node=1 call={}'",
                       to_string(operation),
                       protocol_.name,
                       kinds[0].name);
  }
  return "";
}

scenarios::RunResult ProtocolSubject::result_of(const user::RunSummary& summary) const {
  scenarios::RunResult result;
  result.fingerprint = summary.fingerprint;
  result.simulated = summary.simulated;
  result.counters = summary.counters;
  result.operations = summary.requests;
  result.calls = summary.calls;
  result.observations = observations_of(protocol_, summary.reported);
  result.note = summary.note;
  if (summary.undecided) result.outcome = scenarios::RunOutcome::kUndecided;
  if (!summary.violation) return result;
  const user::Violation& violation = *summary.violation;
  const auto info = std::ranges::find(
      properties_, std::string_view(violation.judge), &properties::PropertyInfo::name);
  result.outcome = scenarios::RunOutcome::kViolated;
  result.exit_code = exit_code(failure_class_of(violation));
  result.violations.push_back({.property = info->name,
                               .failure = failure_class_of(violation),
                               .seq = violation.event,
                               .time_ns = violation.at.ns(),
                               .node = violation.node,
                               .text = violation.text,
                               .where = properties::CheckSite::current()});
  return result;
}

user::RunSummary ProtocolSubject::play(const RunPlan& plan,
                                       user::Telling telling,
                                       const scenarios::RunHooks& hooks) const {
  const user::Variant variant{protocol_, {plan.switches.begin(), plan.switches.end()}};
  std::optional<user::RunRecorder> recorder;
  const auto guard = make_guard(
      {.allows_clock = protocol_.may_read_real_clock,
       .is_protocol = true,
       .prints_stack = !hooks.until_violation,
       .crash_text = [&](const std::string& place) { return crash_text(*recorder, place); }});
  GuardedEvents events(*guard, hooks.events);
  recorder.emplace(protocol_, telling, hooks.watcher, &events);
  recorder->before_checks([&] { guard->before_check(protocol_.keys.size()); });
  user::RunSummary summary;
  guard->watch([&] { summary = user::play(variant, plan, *recorder, hooks); });
  return summary;
}

scenarios::RunResult ProtocolSubject::run(const RunPlan& plan,
                                          StackPool&,
                                          const scenarios::RunHooks& hooks) const {
  using user::Telling;
  user::RunSummary summary =
      play(plan, hooks.keeps_timeline ? Telling::kStory : Telling::kNothing, hooks);
  scenarios::RunResult result = result_of(summary);
  if (summary.undecided && summary.note.empty()) result.note = "its events ran out";
  if (!summary.violation) return result;
  if (hooks.at_violation) hooks.at_violation(result.violations);
  // Recording a timeline is slow, so only a failed run is played again for it.
  if (hooks.until_violation) return result;
  if (!hooks.keeps_timeline) summary = play(plan, Telling::kStory, {.until_violation = true});
  if (summary.violation) result.story = timeline_of(summary);
  return result;
}

std::optional<scenarios::EventText> ProtocolSubject::event_text(
    const sim::TraceEvent& event) const {
  return user::event_text(event);
}

std::optional<std::string> ProtocolSubject::frame_text(std::string_view frame) const {
  return user::frame_text(protocol_, frame);
}

}  // namespace holdfast::tools

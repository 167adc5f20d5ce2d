#include "tools/testing/program/protocol_subject.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "tools/common/build.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/testing/program/guard.h"
#include "tools/testing/protocols/seeds.h"

namespace holdfast::tools {
namespace {

namespace user = testing::user;
using properties::FailureClass;
using scenarios::RunPlan;

constexpr std::string_view kReference = "docs/test/protocols.md";
// Of a longer timeline, only the end is shown.
constexpr std::size_t kLinesShown = 60;

// Tells a guard about each event of the world.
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

user::RunSummary play_guarded(const testing::Protocol& protocol,
                              const RunPlan& plan,
                              user::Telling telling,
                              scenarios::RunHooks hooks) {
  const user::Variant variant{protocol, {plan.switches.begin(), plan.switches.end()}};
  const auto guard =
      make_guard({.allows_clock = protocol.may_read_real_clock, .is_protocol = true});
  GuardedEvents events(*guard, hooks.events);
  hooks.events = &events;
  user::RunSummary summary;
  guard->watch([&] { summary = user::play(variant, plan, telling, hooks); });
  return summary;
}

// The last line shows the violation.
std::string timeline_of(const user::RunSummary& summary) {
  const std::vector<std::string> lines = story_lines(summary, false);
  const std::size_t first = lines.size() - std::min(lines.size(), kLinesShown);
  std::string text =
      first == 0 ? "" : fmt::format("... lines left out: {} (--trace shows all)\n", first);
  for (std::size_t i = first; i < lines.size(); ++i)
    text += (i + 1 == lines.size() ? "*" : " ") + printable_line(lines[i]) + "\n";
  return text;
}

FailureClass failure_class_of(const user::Violation& violation) {
  if (violation.judge == user::kNoException) return FailureClass::kCrash;
  return violation.at_end ? FailureClass::kLiveness : FailureClass::kSafety;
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
                           .impact = judge.impact.empty() ? judge.stake : judge.impact});
  }
  properties_.push_back({.name = user::kNoException,
                         .failure = FailureClass::kCrash,
                         .statement = "no process and no judge throws an exception",
                         .reference = kReference});
  for (const testing::ProtocolRequest& request : protocol.requests)
    summary_ += " " + request.name;
  scenario_ = {.name = protocol.name, .summary = summary_};
}

std::vector<const properties::PropertyInfo*> ProtocolSubject::properties() const {
  std::vector<const properties::PropertyInfo*> all;
  for (const properties::PropertyInfo& info : properties_)
    all.push_back(&info);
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

std::string ProtocolSubject::validate(const RunPlan& plan) const {
  if (plan.world.nodes != protocol_.nodes) {
    return fmt::format("it has {} nodes, and {} has {}; change `option nodes`",
                       plan.world.nodes,
                       protocol_.name,
                       protocol_.nodes);
  }
  if (plan.world.profile != sim::Profile::kDefault) {
    return "a protocol has only the default profile; choose its faults with Protocol::without";
  }
  if (!(plan.cluster == scenarios::ClusterOptions())) {
    return "a protocol has no settings of the log; the command `list` shows those that it has";
  }
  for (const scenarios::Operation& operation : plan.operations) {
    const bool is_known =
        std::ranges::count(protocol_.requests, operation.call, &testing::ProtocolRequest::name) > 0;
    if (is_known && operation.node.value <= protocol_.nodes) continue;
    return fmt::format("'{}' is not a request of {}; write it as 'ask at=1500ms node=1 call={}'",
                       to_string(operation),
                       protocol_.name,
                       protocol_.requests[0].name);
  }
  return "";
}

scenarios::RunResult ProtocolSubject::result_of(const user::RunSummary& summary) const {
  scenarios::RunResult result;
  result.fingerprint = summary.fingerprint;
  result.simulated = summary.simulated;
  result.counters = summary.counters;
  result.operations = summary.requests;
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

scenarios::RunResult ProtocolSubject::run(const RunPlan& plan,
                                          StackPool&,
                                          const scenarios::RunHooks& hooks) const {
  const user::RunSummary summary = play_guarded(protocol_, plan, user::Telling::kNothing, hooks);
  scenarios::RunResult result = result_of(summary);
  if (summary.undecided) {
    const bool was_stopped = hooks.until_event != 0 && summary.counters.events >= hooks.until_event;
    result.note = was_stopped ? "stopped at the event asked for" : "its events ran out";
  }
  if (!summary.violation) return result;
  if (hooks.at_violation) hooks.at_violation(result.violations);
  // Recording a timeline is slow, so only a failed run is played again for it.
  if (!hooks.until_violation)
    result.story = timeline_of(play_guarded(protocol_, plan, user::Telling::kStory, {}));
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

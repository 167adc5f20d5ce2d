// This file makes a user's protocol a subject of the `explore` command.

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "scenarios/subjects/protocols/plans.h"
#include "scenarios/subjects/protocols/schedules.h"
#include "scenarios/subjects/protocols/timeline.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/explore/bounds.h"
#include "tools/holdfast-sim/explore/picture.h"
#include "tools/holdfast-sim/picture/recorder.h"
#include "tools/testing/runner/explore.h"
#include "tools/testing/runner/numbering.h"
#include "tools/testing/runner/protocol_subject.h"

namespace holdfast::tools {
namespace {

namespace user = testing::user;

constexpr std::uint64_t kDefaultStates = 20'000'000;
// A longer timeline is cut to this number of lines at its end.
constexpr std::size_t kLinesShown = 60;

struct ProtocolModel final : ExploreModel {
  explicit ProtocolModel(const testing::Protocol& its_protocol)
      : protocol(its_protocol),
        subject(its_protocol) {}

  std::string describe_frame(const std::string& frame) const override {
    return user::frame_text(protocol, frame);
  }

  std::string timeline(const explore::Explored& explored, bool trace) const override {
    const user::RunSummary summary = user::summary_of(protocol, explored.counterexample);
    std::string text = timeline_text(
        trace ? whole_timeline_of(summary, user::SentFrames::kShown)
              : shortened(whole_timeline_of(summary, user::SentFrames::kHidden), kLinesShown));
    if (!summary.violation) return text;
    text += fmt::format("FAILED: {} ({}) at #{}: {}\n",
                        summary.violation->judge,
                        exit_name(exit_code_of(summary.violation->judge)),
                        summary.violation->event,
                        printable_line(summary.violation->text));
    const std::string impact(subject.impact_of(summary.violation->judge));
    return impact.empty() ? text : text + "  impact: " + impact + "\n";
  }

  std::string page(const ExploreReport& report, const std::string& replay) const override {
    PictureRecorder recorder(protocol.nodes, {}, subject);
    const user::RunSummary summary =
        user::summary_of(protocol, report.explored.counterexample, &recorder, &recorder);
    Picture picture = with_result(recorder.take(), report, replay);
    if (summary.violation && !picture.result.found.empty()) {
      picture.result.found.front().text = summary.violation->text;
      picture.result.found.front().node = summary.violation->node.value;
    }
    return page_of(picture);
  }

  // `violation` is the name of the invariant that failed.  It begins with kUndecidedPrefix instead
  // if a check gave up without a result.
  int exit_code_of(const std::string& violation) const override {
    if (violation.starts_with(user::kUndecidedPrefix)) return kExitUnfinished;
    return violation == user::kNoException ? kExitCrash : kExitSafety;
  }

  const testing::Protocol& protocol;
  const ProtocolSubject subject;
};

class ExplorableProtocol final : public Explorable {
 public:
  explicit ExplorableProtocol(const testing::Protocol& protocol) : protocol_(protocol) {}

  ExplorableInfo info() const override {
    const auto& switches = protocol_.switches;
    return {
        .noun = "protocol",
        .names = {{protocol_.name, fmt::format("{} nodes, all down at first", protocol_.nodes)}},
        .settings = {{"with",
                      "SWITCH,...",
                      fmt::format("turn a switch on; this protocol has: {}{}",
                                  fmt::join(switches, ", "),
                                  switches.empty() ? "none" : "")},
                     numbering_setting(),
                     {"out", "FOLDER", "where a schedule goes without --save (holdfast-failures)"}},
        .help = fmt::format("the actions are the protocol's requests; --states is {} by default\n",
                            kDefaultStates)};
  }

  std::vector<ModelSettings> searches(const ModelSettings& given) const override {
    return searches_by_numbering(*this, given, protocol_.requests.size());
  }

  MadeModel model(const ModelSettings& settings) const override {
    if (protocol_.judges.empty() && protocol_.checks.empty() && !protocol_.end_conditions.empty()) {
      return tl::unexpected(
          fmt::format("'{}' has only eventually(), which a search does not judge; add a judge",
                      protocol_.name));
    }
    user::Variant variant{protocol_};
    for (const std::string& name : settings.list("with")) {
      const std::string problem = turn_on(variant, name);
      if (!problem.empty()) return tl::unexpected("--with: " + problem);
    }
    auto model = std::make_unique<ProtocolModel>(protocol_);
    static_cast<explore::Model&>(*model) = user::model_of(variant);
    model->name = protocol_.name;
    for (const testing::ProtocolRequest& request : user::operations_of(protocol_))
      model->operations.push_back(budget_name_of(request.name));
    model->assumptions = {"time advances only when an alarm fires, to the time of that alarm",
                          "a save reaches the disk whole or not at all",
                          "digest() has all that the future of a process depends on",
                          "a lost frame is modelled as one that is never delivered"};
    if (!protocol_.calls.empty())
      model->assumptions.emplace_back("each call has one attempt, and the first key");
    for (const testing::EndCondition& condition : protocol_.end_conditions)
      model->assumptions.push_back(condition.name + " is off, because only `run` judges the end");
    model->hidden_state =
        "look for a static, the real clock, an order by address, or state that digest() leaves "
        "out\n";
    model->is_users_code = true;
    model->left_out = model->subject.left_out();
    model->default_save = fmt::format(
        "{}/{}-explored.plan", settings.get("out", "holdfast-failures"), protocol_.name);
    model->default_states = kDefaultStates;
    if (settings.has("with")) model->schedule_settings["with"] = settings.get("with");
    if (std::string problem = apply_common_settings(settings, *model); !problem.empty()) {
      return tl::unexpected(std::move(problem));
    }
    const auto numbering = apply_numbering(settings, *model, protocol_.requests.size());
    if (!numbering) return tl::unexpected(numbering.error());
    model->code = user::model_of(variant, *numbering).code;
    // A replay lifts all limits on operations and faults, so that a saved schedule still plays
    // after the user has lowered the protocol's limits.
    if (settings.is_replay) {
      constexpr std::uint8_t kMost = 255;
      model->bounds.budget.operations.fill(kMost);
      for (const auto fault : explore::kFaultBudgets)
        model->bounds.budget.*fault = kMost;
    }
    return model;
  }

 private:
  const testing::Protocol& protocol_;
};

}  // namespace

std::shared_ptr<const Explorable> explorable_protocol(const testing::Protocol& protocol) {
  return std::make_shared<ExplorableProtocol>(protocol);
}

}  // namespace holdfast::tools

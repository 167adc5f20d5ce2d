// These tests cover features of the simulator for a user's own protocol: clients' calls with
// answers, named timers, faults aimed at a node's role, kinds of links, and scaling by a timeout.

#include <algorithm>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scenarios/subjects/protocols/schedules.h"
#include "scenarios/subjects/protocols/seeds.h"
#include "scenarios/subjects/protocols/timeline.h"

namespace holdfast::testing::user {
namespace {

constexpr NodeId kKeeper{2};

// Node 2 keeps a list.  Node 1 redirects to it, and sends it a heartbeat with a rising number.
class Keeper final : public ProtocolProcess {
 public:
  explicit Keeper(NodeContext& context) : context_(context), list_(context.saved()) {}

  void start() override {
    context_.role(context_.self() == kKeeper ? "keeper" : "guide");
    if (context_.self() == kKeeper) return;
    context_.set_timer("cancelled", Duration::milliseconds(1));
    context_.set_timer("beat", Duration::milliseconds(20));
    context_.cancel_timer("cancelled");
  }

  void on_timer(const std::string& name) override {
    if (name != "beat") throw std::logic_error(name);
    if (context_.has("spins")) return context_.set_timer(name, Duration::nanoseconds(1));
    context_.send(kKeeper, context_.has("counts") ? std::to_string(++beats_) : "beat");
    context_.set_timer(name, Duration::milliseconds(20));
  }

  void on_frame(const Frame& frame) override {
    if (*frame != "beat" && std::exchange(beats_, std::stoi(*frame)) >= std::stoi(*frame))
      throw std::logic_error("out of order");
  }

  void on_call(const Call& asked) override {
    if (context_.self() != kKeeper) return context_.redirect(asked, kKeeper);
    if (context_.has("stops")) return context_.stop("at each call");
    Call call = asked;
    call.returns(call.role == Role::kRead ? list_ : "");
    if (list_.find(call.input) == std::string::npos || context_.has("doubles")) {
      if (context_.has("between")) {
        context_.save_and_wait(list_);
        context_.answer(call);
      }
      list_ += call.input;
      context_.has("early") ? context_.save(list_) : context_.save_and_wait(list_);
    }
    context_.answer(call);
  }

  std::optional<std::string> digest() const override { return list_; }

  std::string progress_note() override { return "has " + list_; }

 private:
  NodeContext& context_;
  std::string list_;
  int beats_ = 0;
};

Protocol keeper() {
  return {.name = "keeper",
          .nodes = 2,
          .make = [](NodeContext& context) { return std::make_unique<Keeper>(context); },
          .switches = {"early", "doubles", "stops", "counts", "between", "spins"},
          .settle = Duration::seconds(10),
          .calls = {{.name = "add", .role = Role::kWrite, .repeats = true}, {"get", Role::kRead}},
          .keys = {"a"},
          .checks = {exactly_once(), linearizable(list_model)},
          .roles = {"keeper"}};
}

// Returns the first run that fails, or else the last.
RunSummary search(const Variant& variant, std::uint64_t seeds) {
  for (std::uint64_t seed = 1;; ++seed) {
    const scenarios::RunPlan plan = draw_plan(variant.protocol, seed);
    if (play(variant, plan, Telling::kNothing).violation || seed == seeds)
      return play(variant, plan, Telling::kStory);
  }
}

TEST(ProtocolCalls, ClientsFindTheNodeAndABlockingSaveHoldsItsAnswer) {
  const RunSummary summary = search({keeper()}, 200);
  EXPECT_FALSE(summary.violation) << summary.violation->text;
  EXPECT_GT(summary.calls.at(0).ok, 1u);
  EXPECT_GT(summary.reported.at("keeper"), 0u);
}

TEST(ProtocolCalls, EachCheckFindsItsBug) {
  EXPECT_EQ(search({keeper(), {"early"}}, 200).violation.value().judge, "linearizable");
  EXPECT_EQ(search({keeper(), {"doubles"}}, 200).violation.value().judge, "exactly_once");
  EXPECT_EQ(search({keeper(), {"between"}}, 200).violation.value().judge, "linearizable");
  const RunSummary stuck = search({keeper(), {"stops"}}, 1);
  EXPECT_EQ(stuck.violation.value().judge, kCallsSucceed);
  EXPECT_THAT(stuck.note, ::testing::StartsWith("node 1: has"));
}

TEST(ProtocolCalls, ARunWhoseTimeStandsStillFails) {
  scenarios::RunPlan quiet;
  quiet.world.nodes = 2;
  EXPECT_EQ(play({keeper(), {"spins"}}, quiet, Telling::kNothing).violation.value().judge,
            kTimePasses);
}

TEST(ProtocolCalls, TheCheckerAppliesTheChecks) {
  const Protocol protocol = keeper();
  EXPECT_EQ(explore_model(model_of({protocol}), {}, {}).result.ending, explore::Ending::kExhausted);
  const explore::Explored found = explore_model(model_of({protocol, {"early"}}), {}, {});
  EXPECT_EQ(summary_of(protocol, found.counterexample).violation.value().judge, "linearizable");
}

TEST(ProtocolCalls, ATimelineKeepsWhatTheViolationNamesAndFoldsHeartbeats) {
  const RunSummary summary = search({keeper(), {"early"}}, 200);
  const std::vector<scenarios::TimelineLine> lines = timeline_of(summary).lines;
  EXPECT_GT(summary.story.size(), 100u);
  EXPECT_EQ(lines.size(), 39u);
  for (const std::uint64_t call : summary.violation.value().calls) {
    EXPECT_TRUE(std::ranges::any_of(lines, [&](const scenarios::TimelineLine& line) {
      return line.mark == scenarios::LineMark::kFailure && line.name == "called" &&
             line.words.starts_with("call " + std::to_string(call) + ":");
    })) << call;
  }
  const Protocol protocol = keeper();
  scenarios::RunPlan quiet;
  quiet.world.nodes = 2;
  RunSummary idle = play({protocol}, quiet, Telling::kStory);
  idle.violation.emplace();
  EXPECT_TRUE(std::ranges::any_of(timeline_of(idle).lines, [](const scenarios::TimelineLine& line) {
    return line.name == "frame delivered" && line.words == "beat" && line.times >= 100;
  }));
}

TEST(ProtocolLinks, OnlyOrderedOnesKeepTheOrder) {
  Protocol protocol = keeper();
  // Crashes and disk errors are left out, because a restarted sender would count from 1 again.
  for (const sim::FaultInfo& kind : sim::kFaultCatalogue)
    if (kind.fault_class == sim::FaultClass::kCrashes ||
        kind.fault_class == sim::FaultClass::kDisks)
      protocol.without.push_back(kind.kind);
  EXPECT_TRUE(search({protocol, {"counts"}}, 20).violation);
  protocol.links = LinkKind::kOrdered;
  EXPECT_FALSE(search({protocol, {"counts"}}, 300).violation);
}

TEST(ProtocolPlans, ScaleWithTheTimeout) {
  Protocol slow = keeper();
  slow.timeout = Duration::seconds(600);
  Protocol fast = keeper();
  fast.timeout = Duration::milliseconds(1);
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const Duration usual = draw_plan(keeper(), seed).world.length;
    EXPECT_EQ(draw_plan(fast, seed).world.length, usual / 100);
    const scenarios::RunPlan plan = draw_plan(slow, seed);
    EXPECT_EQ(plan.world.length, usual * 6000);
    for (const sim::Fault& fault : plan.faults)
      EXPECT_EQ(sim::validate(fault, 2), "");
  }
}

TEST(ProtocolPlans, AFaultHitsTheNodeWithTheRole) {
  scenarios::RunPlan plan;
  plan.world.nodes = 2;
  plan.faults = {
      {sim::FaultKind::kRestart, Duration::seconds(1), Duration::seconds(1), sim::Role{}}};
  EXPECT_TRUE(
      std::ranges::any_of(play({keeper()}, plan, Telling::kStory).story, [](const StoryLine& told) {
        return told.line.kind == scenarios::LineKind::kFault && told.line.node == kKeeper &&
               told.line.words.find(" target=keeper") != std::string::npos;
      }));
}

}  // namespace
}  // namespace holdfast::testing::user

#include <functional>
#include <stdexcept>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scenarios/subjects/protocols/plans.h"
#include "scenarios/subjects/protocols/schedules.h"
#include "scenarios/subjects/protocols/seeds.h"

namespace holdfast::testing::user {
namespace {

using ::testing::HasSubstr;

// This process counts requests on its disk, and calls `deed` for each request.
class Counter final : public ProtocolProcess {
 public:
  using Deed = std::function<void(NodeContext&, std::int64_t count)>;

  Counter(NodeContext& context, Deed deed, bool honest)
      : context_(context),
        deed_(std::move(deed)),
        honest_(honest) {}

  void start() override {
    count_ = context_.saved().empty() ? 0 : std::stoll(context_.saved());
    context_.emit("found", {count_});
  }

  void on_request(std::string_view, std::int64_t) override {
    context_.save(std::to_string(++count_));
    deed_(context_, count_);
  }

  void on_saved(const std::string& bytes) override { context_.emit("kept", {std::stoll(bytes)}); }

  void on_frame(const Frame&) override { context_.emit("heard", {++heard_}); }

  void on_alarm() override {}

  std::optional<std::string> digest() const override {
    return std::to_string(count_) + " " + std::to_string(honest_ ? heard_ : 0);
  }

 private:
  NodeContext& context_;
  Deed deed_;
  bool honest_;
  std::int64_t count_ = 0;
  std::int64_t heard_ = 0;
};

std::string durable(JudgeMemory& memory, const Observation& seen) {
  const std::string node = std::to_string(seen.node.value);
  if (seen.what == "kept") memory.set(node, seen.values[0]);
  return seen.what == "found" && seen.values[0] < memory.get(node) ? "a count is lost" : "";
}

void idle(NodeContext&, std::int64_t) {}

Protocol counter(const Counter::Deed& deed = idle, bool honest = true) {
  return {
      .name = "counter",
      .nodes = 2,
      .make =
          [=](NodeContext& context) { return std::make_unique<Counter>(context, deed, honest); },
      .requests = {{.name = "add", .nodes = {1}, .explored = 2}},
      .judges = {{"durable", "", durable}},
      .bounds = {.disk_errors = 1}};
}

std::optional<Violation> first_violation(const Protocol& protocol, std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const RunSummary summary = play({protocol}, draw_plan(protocol, seed), Telling::kNothing);
    EXPECT_FALSE(summary.undecided);
    if (summary.violation) return summary.violation;
  }
  return std::nullopt;
}

// Returns the violation of a shortest failing schedule, or nullopt if all schedules pass.
std::optional<Violation> explored_violation(const Protocol& protocol) {
  const explore::Explored found = explore_model(model_of({protocol}), {}, {.states = 100'000});
  if (found.result.ending != explore::Ending::kViolation) {
    EXPECT_EQ(found.result.ending, explore::Ending::kExhausted);
    return std::nullopt;
  }
  EXPECT_EQ(found.confirmed, found.result.violation.text);
  return summary_of(protocol, found.counterexample).violation;
}

TEST(UserProtocol, WhatIsSavedSurvivesAllButALostDisk) {
  Protocol protocol = counter();
  EXPECT_FALSE(first_violation(protocol, 200));
  EXPECT_FALSE(explored_violation(protocol));
  protocol.wipes = 1;
  EXPECT_THAT(first_violation(protocol, 200).value().text,
              HasSubstr("a count is lost ('1' was set at #"));
  EXPECT_EQ(explored_violation(protocol).value().text, "a count is lost ('1' was set at #3)");
}

TEST(UserProtocol, BothCheckTheStateOfAProcess) {
  struct Leaky final : ProtocolProcess {
    void start() override {}

    void on_frame(const Frame&) override {}

    void on_request(std::string_view, std::int64_t) override { ++open; }

    void check_state() const override {
      if (open > 1) throw std::logic_error("two are open");
    }

    int open = 0;
  };

  Protocol protocol = counter();
  protocol.make = [](NodeContext&) { return std::make_unique<Leaky>(); };
  EXPECT_THAT(first_violation(protocol, 20).value().text, HasSubstr("check_state(): two are open"));
  EXPECT_THAT(explored_violation(protocol).value().text, HasSubstr("check_state(): two are open"));
}

TEST(UserProtocol, TransformedPlansLackTheFaultsThatAreLeftOut) {
  Protocol protocol = counter();
  protocol.without = {sim::FaultKind::kCrashTorn, sim::FaultKind::kJump};
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    scenarios::RunPlan plan = draw_plan(protocol, seed);
    scenarios::transform(plan, leeway_of(protocol), scenarios::Transforms::kAll, {});
    for (const sim::Fault& fault : plan.faults) {
      using enum sim::FaultKind;
      EXPECT_THAT(fault.kind, ::testing::Not(::testing::AnyOf(kCrashTorn, kJump, kWipe, kBitFlip)));
    }
  }
}

TEST(UserProtocol, SavesFailInBoth) {
  Protocol protocol = counter();
  protocol.judges[0].check = [](JudgeMemory&, const Observation& seen) {
    return seen.what == "crashed" ? "gone" : "";
  };
  protocol.bounds.crashes = 0;
  for (const sim::FaultInfo& kind : sim::kFaultCatalogue)
    if (kind.fault_class == sim::FaultClass::kCrashes) protocol.without.push_back(kind.kind);
  EXPECT_TRUE(first_violation(protocol, 200));
  EXPECT_TRUE(explored_violation(protocol));
  protocol.bounds.disk_errors = 0;
  for (const sim::FaultInfo& kind : sim::kFaultCatalogue)
    if (kind.fault_class == sim::FaultClass::kDisks) protocol.without.push_back(kind.kind);
  EXPECT_FALSE(first_violation(protocol, 50));
  EXPECT_FALSE(explored_violation(protocol));
}

TEST(UserProtocol, MistakesOfAProcessAreToldInWords) {
  const std::pair<Counter::Deed, std::string> cases[] = {
      {[](NodeContext&, std::int64_t) { throw std::runtime_error("oops"); }, "node 1 threw: oops"},
      {[](NodeContext& context, std::int64_t) { context.send(NodeId{1}, "x"); },
       "another node of 1 to 2"},
      {[](NodeContext& context, std::int64_t) { context.send(NodeId{3}, "x"); },
       "another node of 1 to 2"},
      {[](NodeContext& context, std::int64_t) { context.emit("two words", {}); }, "not a word"},
      {[](NodeContext& context, std::int64_t) { context.has("bug"); }, "no such switch"}};
  for (const auto& [deed, words] : cases) {
    EXPECT_THAT(first_violation(counter(deed), 1).value().text, HasSubstr(words));
    EXPECT_THAT(explored_violation(counter(deed)).value().text, HasSubstr(words));
  }
}

TEST(UserProtocol, TheCheckerRefusesWhatItDoesNotModel) {
  const Protocol protocol = counter([](NodeContext& context, std::int64_t) {
    context.ports().disk.submit(
        Lane::kBulk, [&context] { context.files().exists("/x"); }, [] {});
  });
  EXPECT_FALSE(first_violation(protocol, 10));
  EXPECT_THAT(explored_violation(protocol).value().text, HasSubstr("neither files nor disk jobs"));
}

TEST(UserProtocol, ADigestThatLeavesSomethingOutIsNoticed) {
  const auto tell = [](NodeContext& context, std::int64_t) { context.send(NodeId{2}, "x"); };
  EXPECT_FALSE(explored_violation(counter(tell)));
  const Protocol careless = counter(tell, false);
  const explore::Explored explored = explore_model(model_of({careless}), {}, {});
  EXPECT_TRUE(explored.not_deterministic);
  EXPECT_THAT(explored.result.violation.text,
              HasSubstr("the steps of the other:\n    at its boot"));
}

TEST(UserProtocol, AJudgeMayObjectToTheEnd) {
  Protocol protocol = counter();
  protocol.judges[0].check = [](JudgeMemory&, const Observation& seen) {
    return seen.what == "ended" ? "stuck" : "";
  };
  EXPECT_TRUE(first_violation(protocol, 1).value().at_end);
}

TEST(UserProtocol, AWrongDescriptionIsRefused) {
  EXPECT_EQ(validate(counter()), "");
  const auto with_calls = [](const std::vector<ProtocolCall>& calls, const Check& check) {
    return [=](Protocol& p) {
      p.calls = calls;
      p.checks = {check};
    };
  };
  const std::pair<std::function<void(Protocol&)>, std::string> cases[] = {
      {[](Protocol& p) { p.nodes = 8; }, "use 1 to 7"},
      {[](Protocol& p) { p.name = "a/b"; }, "'a/b' is not a word"},
      {[](Protocol& p) { p.make = nullptr; }, "make is empty"},
      {[](Protocol& p) { p.requests[0].nodes = {3}; }, "goes to node 3"},
      {[](Protocol& p) { p.requests.push_back({"add"}); }, "comes twice"},
      {[](Protocol& p) { p.judges.clear(); }, "no run could fail"},
      {[](Protocol& p) { p.calls = {{"add"}}; }, "calls: 'add' comes twice"},
      {[](Protocol& p) { p.checks = {exactly_once()}; }, "add some to `calls`"},
      {with_calls({{"put"}, {"get"}}, linearizable(register_model)),
       "no call has the role \"write"},
      {with_calls({{"put", Role::kWrite}}, linearizable(list_model)),
       "no call has the role \"read"},
      {with_calls({{"put", Role::kWrite}}, nothing_lost()), "'nothing_lost' examines nothing"},
      {with_calls({{"get", Role::kRead}}, exactly_once()), "no call has the role \"write"},
      {[](Protocol& p) { p.timeout = Duration(); }, "use 1 ms to 10 minutes"},
      {[](Protocol& p) { p.keys = {"a b"}; }, "'a b' is not a word"},
      {[](Protocol& p) { p.bounds.crashes = -1; }, "use 0 to 100"}};
  for (const auto& [spoil, words] : cases) {
    Protocol protocol = counter();
    spoil(protocol);
    EXPECT_THAT(validate(protocol), HasSubstr(words));
  }
}

TEST(ProtocolChecks, AnOwnModelNeedsNoReads) {
  Protocol protocol = counter();
  protocol.calls = {{"swap", Role::kWrite}};
  protocol.checks = {linearizable(
      [](std::string& value, const Call& call) { return std::exchange(value, call.input); })};
  EXPECT_EQ(validate(protocol), "");
}

}  // namespace
}  // namespace holdfast::testing::user

#include "tools/holdfast-sim/explain/story.h"

#include <optional>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/model/text.h"

#include "scenarios/catalog/rare_scenarios.h"
#include "scenarios/run.h"
#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/service_text.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/explain/short_report.h"

namespace holdfast::tools {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

// Finds the first native append that is forwarded, the first vote of member 2, and the run's last
// event.
class ForwardedAppend final : public sim::Observer {
 public:
  void on_event(const sim::TraceEvent& event) override {
    last_event = event.sequence;
    if (first_vote_of_2 == 0 && event.kind == EventKind::kAccepted && event.node == NodeId{2})
      first_vote_of_2 = event.sequence;
  }

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote&) override {}

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override {}

  bool wants_frames() const override { return true; }

  void on_frame(const sim::FrameNote& note) override {
    const auto message = decode_service_message(*note.frame);
    if (digest || !message) return;
    if (message->kind == ServiceMessage::Kind::kRequest) requested_.insert(message->digest);
    if (message->kind == ServiceMessage::Kind::kForwarded && requested_.contains(message->digest))
      digest = message->digest;
  }

  std::optional<std::uint64_t> digest;
  std::uint64_t last_event = 0;
  std::uint64_t first_vote_of_2 = 0;

 private:
  std::set<std::optional<std::uint64_t>> requested_;
};

// A long run with clients, and a violation at its end that names an early, forwarded append.
class StoryOfTheService : public testing::Test {
 protected:
  void SetUp() override {
    Choice choice;
    choice.scenario = scenarios::find_scenario("clients");
    choice.sim_time = Duration::seconds(2);
    StackPool stacks;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      scenarios::RunPlan plan = *plan_of(choice, seed);
      plan.faults.clear();
      // Without operations no append is repeated.
      plan.operations.clear();
      ForwardedAppend found;
      scenarios::RunHooks hooks;
      hooks.watcher = &found;
      scenarios::run(plan, stacks, hooks);
      if (!found.digest || found.last_event < 500) continue;
      violation = {.event = found.last_event,
                   .text = fmt::format("append {:016x} is wrong", *found.digest)};
      append = "append " + hash_text(*found.digest);
      timeline = end_of_story(tell_story(plan, violation, stacks), violation);
      return;
    }
    FAIL() << "no seed forwards an append";
  }

  void expect_the_whole_way(const std::string& text) const {
    const std::string marked = "\\+ +[0-9.]+s +[0-9]+>[0-9]+  ";
    EXPECT_THAT(text, ContainsRegex(marked + "request +" + append + "[^\n]*may be forwarded"));
    EXPECT_THAT(text, ContainsRegex(marked + "forwarded request +" + append));
    EXPECT_THAT(text, ContainsRegex(marked + "answer +" + append + ": written at position"));
  }

  ViolationRecord violation;
  std::string append;
  scenarios::Timeline timeline;
};

TEST_F(StoryOfTheService, KeepsTheRequestsOfTheFailureInALongRun) {
  const std::string text = timeline_text(timeline);
  EXPECT_THAT(text, HasSubstr("lines left out"));
  EXPECT_LE(split_lines(text).size(), 200U);
  expect_the_whole_way(text);
  for (const scenarios::TimelineLine& line : timeline.lines) {
    if (line.mark != scenarios::LineMark::kRequest) continue;
    EXPECT_THAT(line.words, HasSubstr(append));
  }
  EXPECT_THAT(text, Not(ContainsRegex("request +status")));
}

TEST(Story, ShowsTheRequestBehindAVoteThatIsTheFailure) {
  StackPool stacks;
  const scenarios::RunPlan plan = scenarios::draw_late_run(1, sim::Profile::kDefault);
  ForwardedAppend seen;
  scenarios::run(plan, stacks, {.watcher = &seen});
  ASSERT_NE(seen.first_vote_of_2, 0U);
  EXPECT_THAT(timeline_text(tell_story(plan, {.event = seen.first_vote_of_2}, stacks)),
              ContainsRegex("\\+ +[0-9.]+s +1>2  write request +ballot [0-9.]+, position"));
}

TEST_F(StoryOfTheService, KeepsThemInTheShortReport) {
  const scenarios::Timeline brief = shorten_timeline(timeline, violation, 8);
  EXPECT_EQ(brief.lines.size(), 8U);
  expect_the_whole_way(timeline_text(brief));
}

TEST(Story, ReachesAnotherProcessWhateverItsWordsAre) {
  const scenarios::Timeline sent{
      .layout = scenarios::Timeline::Layout::kMarkedTrace,
      .lines =
          {{.node = NodeId{1}, .to = NodeId{2}, .event = 0, .name = "a\tb", .words = " c\n1 d"},
           {.at = Instant::at(5'000), .mark = scenarios::LineMark::kCause, .times = 3}},
      .left_out = 4,
      .hint = "look again"};
  const scenarios::Timeline received = unpack_timeline(pack_timeline(sent));
  EXPECT_EQ(received.lines.size(), 2U);
  EXPECT_EQ(split_lines(timeline_text(received)).size(), 4U);
  EXPECT_EQ(pack_timeline(received), pack_timeline(sent));
}

}  // namespace
}  // namespace holdfast::tools

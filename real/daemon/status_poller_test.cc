// These tests cover the consumers of the status poller: RecentEvents and ProgressLog.

#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "real/daemon/progress_log.h"
#include "real/daemon/recent_events.h"

namespace holdfast::real {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(RecentEvents, TellsWhatChangedAndWhenAMemberWasLastSeen) {
  RecentEvents recent_events;
  RecentEvents::Moment moment{.status = {.member = NodeId{1}, .status = Status::kVoting},
                              .list = {.members = {{{1}}, {{2}}, {{3}}}},
                              .connected = {NodeId{2}}};
  moment.status.version = "0.5.0";
  const auto later = [&] {
    moment.status.clock_ms += 1000;
    recent_events.note(moment);
  };
  moment.status.coordinator = NodeId{2};
  later();
  later();
  moment.connected.clear();
  moment.status.coordinator.reset();
  later();
  moment.status.disk = DiskStatus{.wanted_bytes = 1};
  later();

  std::vector<std::string> told;
  for (const RecentEvents::Event& event : recent_events.events())
    told.push_back(std::to_string(event.time_ms) + " " + event.text);
  EXPECT_THAT(told,
              ElementsAre("4000 The disk of member 1 is nearly full.",
                          "3000 No coordinator is known.",
                          "3000 The connection to member 2 was lost.",
                          "1000 Member 2 became the coordinator.",
                          "1000 Member 1 started, with version 0.5.0."));
  EXPECT_EQ(recent_events.last_seen_ms(NodeId{2}), 2000u);
  EXPECT_EQ(recent_events.last_seen_ms(NodeId{3}), std::nullopt);

  for (std::size_t i = 0; i < RecentEvents::kEventsMax; ++i) {
    moment.status.refuses_appends = !moment.status.refuses_appends;
    later();
  }
  EXPECT_EQ(recent_events.events().size(), RecentEvents::kEventsMax);
  EXPECT_EQ(recent_events.events().front().text, "Member 1 no longer refuses appends.");
}

class ProgressLogTest : public ::testing::Test, private Journal {
 protected:
  // Lets `seconds` seconds pass, in each of which the machine fetches `positions` positions.
  void run(int seconds, std::uint64_t positions) {
    for (int i = 0; i < seconds; ++i) {
      moment_.now = moment_.now + Duration::seconds(1);
      moment_.next.value += positions;
      moment_.fetches += positions;
      log_.note(moment_);
    }
  }

  void say(Level, std::string_view event, const Fields& fields) override {
    std::string& line = lines_.emplace_back(event);
    for (const Field& field : fields)
      line += " " + std::string(field.name) + "=" + field.value;
  }

  ProgressLog::Moment moment_{.now = {}, .begin = Position{1000}, .next = Position{1000}};
  Position furthest_{2000};
  int questions_ = 0;
  std::vector<std::string> lines_;
  ProgressLog log_{*this, [this] {
                     ++questions_;
                     return furthest_;
                   }};
};

TEST_F(ProgressLogTest, ALongCatchUpSaysHowFarItIs) {
  run(10, 100);
  run(100, 0);
  EXPECT_THAT(lines_,
              ElementsAre("catching_up learned=300 of=1000 percent=30 recovers=no",
                          "catching_up learned=800 of=1000 percent=80 recovers=no",
                          "caught_up took=9s"));
}

TEST_F(ProgressLogTest, AShortOneSaysNothingAndAsksNobody) {
  run(2, 100);
  run(100, 0);
  run(1, 100);
  EXPECT_THAT(lines_, IsEmpty());
  EXPECT_EQ(questions_, 0);
}

TEST_F(ProgressLogTest, ARecoveryKnowsItsGoalAndRepeatsItselfOnceAMinute) {
  moment_.recovers_to = Position{1400};
  run(1, 100);
  run(70, 0);
  const std::string line = "catching_up learned=100 of=400 percent=25 recovers=yes";
  EXPECT_THAT(lines_, ElementsAre(line, line));
  EXPECT_EQ(questions_, 0);
}

TEST_F(ProgressLogTest, AListenerThatKeepsUpAsksOnce) {
  moment_.listens = true;
  furthest_ = moment_.next;
  run(600, 100);
  EXPECT_THAT(lines_, IsEmpty());
  EXPECT_EQ(questions_, 1);
}

}  // namespace
}  // namespace holdfast::real

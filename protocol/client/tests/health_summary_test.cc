#include "protocol/client/health_summary.h"

#include <string_view>
#include <vector>

#include <gmock/gmock.h>

#include "protocol/client/health.h"
#include "protocol/client/notices.h"

namespace holdfast::protocol_client {
namespace {

using ::testing::HasSubstr;
using Level = HealthSummary::Level;

// Each letter describes one member: Coordinator, Voter, Recovering, Empty, Low on space, Stalled,
// or a coordinator whose disk is Full.  A member with - is down, and a member with ? is opening its
// directory.
std::vector<SeenMember> cluster(std::string_view letters) {
  std::vector<SeenMember> members;
  for (const char letter : letters) {
    const NodeId id{static_cast<std::uint8_t>(members.size() + 1)};
    MemberStatus status{.member = id, .status = Status::kVoting, .disk = DiskStatus{}};
    if (letter == 'C' || letter == 'F') status.role = MemberRole::kCoordinator;
    if (letter == 'R') status.status = Status::kRecovering;
    if (letter == 'E') status.status = Status::kEmpty;
    if (letter == 'L' || letter == 'F') status.disk->wanted_bytes = 1;
    if (letter == 'S') status.disk->silent = Duration::seconds(6);
    status.refuses_appends = letter == 'F';
    const bool answers = letter != '-' && letter != '?';
    members.push_back({id, answers ? std::optional(status) : std::nullopt, letter == '?'});
  }
  return members;
}

// `programs` has a letter for each member: p for a plain member, S for one that runs a replicated
// service, and U for one whose service has a client session.
Survey survey_of_programs(std::string_view roles, std::string_view programs) {
  std::vector<SeenMember> members = cluster(roles);
  Survey found;
  for (std::size_t i = 0; i < members.size(); ++i) {
    auto& status = members[i].status;
    if (!status) continue;
    if (programs[i] != 'p')
      status->service = ServiceStatus{.is_ready = true, .sessions = programs[i] == 'U' ? 1u : 0u};
    found.rows.push_back({{members[i].id, {}}, *status});
  }
  found.health_summary = health_summary_of(members);
  return found;
}

TEST(HealthSummary, BlamesTheMemberWithTheWrongProgram) {
  const struct {
    std::string_view roles;
    std::string_view programs;
    const char* answer;
    const char* notice;
  } cases[] = {
      {"CVV", "ppS", "Appends work.", "Member 3 runs a service that"},
      {"C-V", "ppS", "Appends work; one more", "Member 3 runs a service that"},
      {"CVV", "SSp", "Commands work.", "Member 3 does not run the service"},
      {"C-V", "SSp", "Commands work; one more", "Member 3 does not run the service"},
      {"CVV", "ppU", "Commands do not work now: member 1", "Member 1 does not run the service"}};

  for (const auto& one : cases) {
    const Survey found = survey_of_programs(one.roles, one.programs);
    EXPECT_THAT(found.health_summary.answer, HasSubstr(one.answer)) << one.programs;
    EXPECT_THAT(notices_of(found).at(0).text, HasSubstr(one.notice)) << one.programs;
  }
}

TEST(HealthSummary, SaysWhetherAppendsWorkAndWhatToDo) {
  const struct {
    std::string_view members;
    Level level;
    const char* answer;
    const char* step;
  } cases[] = {
      {"CVV", Level::kWell, "Appends work.", ""},
      {"C", Level::kWell, "Appends work; any failure stops them.", ""},
      {"CV-", Level::kAtRisk, "Appends work; one more failure stops them.", "Start member 3"},
      {"CVVV-", Level::kAtRisk, "Appends work, but only 4 of 5 members vote.", "new-member"},
      {"CVR", Level::kAtRisk, "Appends work; one more failure stops them.", "Wait for member 3"},
      {"CV?", Level::kAtRisk, "Appends work; one more failure stops them.", "3 to finish starting"},
      {"CSV", Level::kAtRisk, "Appends work; one more failure stops them.", "disk"},
      {"CLV", Level::kAtRisk, "Appends work, but the disk of member 2 is nearly full.", "truncate"},
      {"VVV", Level::kAtRisk, "Appends wait: no member that answers coordinates.", "election"},
      {"FLL",
       Level::kRefused,
       "Appends are refused: the disks of members 1, 2 and 3 are nearly full.",
       "Free space"},
      {"V--",
       Level::kStopped,
       "Appends do not work: 1 of 3 members votes, and 2 are needed.",
       "Start members 2 and 3"},
      {"VEE",
       Level::kStopped,
       "Appends do not work: 1 of 3 members votes, and 2 are needed.",
       "rescue"},
      {"EEE",
       Level::kStopped,
       "Appends do not work: 0 of 3 members vote, and 2 are needed.",
       "init"},
      {"---", Level::kStopped, "No member answers, so appends from here do not work.", "addresses"},
  };

  for (const auto& each : cases) {
    const HealthSummary health_summary = health_summary_of(cluster(each.members));
    EXPECT_EQ(health_summary.level, each.level) << each.members;
    EXPECT_EQ(health_summary.answer, each.answer) << each.members;
    EXPECT_THAT(health_summary.next_step, HasSubstr(each.step)) << each.members;
    EXPECT_EQ(health_summary.next_step.empty(), each.level == Level::kWell) << each.members;
  }
}

TEST(HealthSummary, ARepairIsNoReasonForARescue) {
  std::vector<SeenMember> members = cluster("?V-");
  members[0].is_repairing = true;
  EXPECT_EQ(health_summary_of(members).next_step,
            "Wait for the repair at member 1, and stop no other member. Start member 3, or repair "
            "the network.");
}

TEST(HealthSummary, SaysWhenARepairCannotEnd) {
  const auto step_for = [](std::string_view letters) {
    std::vector<SeenMember> members = cluster(letters);
    for (SeenMember& member : members)
      if (member.status) member.status->is_repairing = member.status->status == Status::kEmpty;
    return health_summary_of(members).next_step;
  };
  for (const char* const letters : {"EEV", "EE-", "EEE"}) {
    EXPECT_THAT(step_for(letters), HasSubstr("The repair cannot end")) << letters;
    EXPECT_THAT(step_for(letters), HasSubstr("Rescue the log")) << letters;
  }
  EXPECT_THAT(step_for("ERV"), HasSubstr("Bring back a disk that another member has lost"));
  EXPECT_THAT(step_for("EV-"), HasSubstr("Start member 3"));
  EXPECT_THAT(step_for("ECV"), HasSubstr("Wait for member 1 to recover"));
}

TEST(HealthSummary, PositionsThatNobodyHasAreNotSaidToBeFetched) {
  Survey found = survey_of_programs("CVV", "ppp");
  MemberStatus& status = *found.rows[0].status;
  status.lost = 4;
  EXPECT_THAT(notices_of(found).at(0).text, HasSubstr("has yet to fetch"));
  status.waits_for = "5 to 8 are gone";
  EXPECT_THAT(notices_of(found).at(0).text, HasSubstr("no running machine has supplied"));
  EXPECT_THAT(notices_of(found).at(0).next_step, HasSubstr("holdfast truncate"));
  EXPECT_THAT(why_unready(status, Branch{}), testing::Not(HasSubstr("damage")));
}

TEST(HealthSummary, NamesLostPositionsAlsoIfAllMembersRun) {
  std::vector<SeenMember> members = cluster("VVV");
  for (SeenMember& member : members) {
    member.status->lost = 1;
    member.status->out_of_touch = true;
    member.status->connected = 2;
  }
  EXPECT_THAT(health_summary_of(members).answer, HasSubstr("damage has destroyed entries"));
  EXPECT_THAT(health_summary_of(members).next_step, HasSubstr("Rescue the log"));
  members.back().status->connected = 0;
  EXPECT_THAT(health_summary_of(members).next_step, HasSubstr("Check the links"));
}

TEST(HealthSummary, AgreesWithTheExitCodesInEveryClusterOfFour) {
  constexpr std::string_view kLetters = "CV-RELSF";
  for (std::size_t number = 0; number < 8 * 8 * 8 * 8; ++number) {
    std::string letters;
    for (std::size_t rest = number; letters.size() < 4; rest /= 8)
      letters += kLetters[rest % 8];
    std::vector<ClientResult<MemberStatus>> answers;
    for (const SeenMember& member : cluster(letters))
      answers.push_back(member.status ? ClientResult<MemberStatus>(*member.status)
                                      : tl::unexpected(Failed{}));
    const Health health = health_of(answers);
    const HealthSummary health_summary = health_summary_of(cluster(letters));
    ASSERT_EQ(health_summary.level == Level::kStopped, !health.quorum_votes) << letters;
    ASSERT_EQ(health_summary.level == Level::kRefused,
              health.quorum_votes && health.appends_refused)
        << letters;
    ASSERT_EQ(health_summary.answer.starts_with("Appends work"), health.appends_work()) << letters;
  }
}

TEST(HealthSummary, AStalledCoordinatorNeedsASuccessorWithSpace) {
  for (const auto& [letters, level] :
       {std::pair("SLL", Level::kRefused), std::pair("SLV", Level::kAtRisk)}) {
    std::vector<SeenMember> members = cluster(letters);
    members[0].status->role = MemberRole::kCoordinator;
    EXPECT_EQ(health_summary_of(members).level, level) << letters;
  }
}

TEST(HealthSummary, AsksForNewAddressesOnlyIfTheMembersAreNotConnected) {
  for (const auto& [connected, step] : {std::pair(0u, "member move"), std::pair(2u, "too slow")}) {
    std::vector<SeenMember> members = cluster("VVV");
    for (SeenMember& member : members) {
      member.status->out_of_touch = true;
      member.status->connected = connected;
    }
    EXPECT_EQ(health_summary_of(members).level, Level::kStopped);
    EXPECT_THAT(health_summary_of(members).next_step, HasSubstr(step));
  }
}

TEST(HealthSummary, LostPositionsNeedTheMemberThatIsDown) {
  std::vector<SeenMember> members = cluster("V-V");
  members[0].status->out_of_touch = members[2].status->out_of_touch = true;
  members[0].status->lost = 1;
  EXPECT_THAT(health_summary_of(members).next_step, HasSubstr("Start member 2"));
}

TEST(HealthSummary, AnotherLogIsUnsafeOnceItHasACoordinator) {
  std::vector<SeenMember> members = cluster("CVV");
  for (SeenMember& member : members) {
    member.status->coordinator = NodeId{1};
    member.status->founding = Founding(NodeId{1}, member.id == NodeId{3} ? 8 : 7, Quorum(1));
  }
  EXPECT_EQ(health_summary_of(members).level, Level::kRefused);
  EXPECT_THAT(health_summary_of(members).answer, HasSubstr("members 1 and 3 lead to two clusters"));
  members[2].status->coordinator.reset();
  EXPECT_THAT(health_summary_of(members).answer, HasSubstr("Appends work"));
}

TEST(HealthSummary, AMemberAloneClaimsNoMoreThanItKnows) {
  MemberStatus own{.status = Status::kVoting, .coordinator = NodeId{2}, .connected = 2};
  EXPECT_EQ(health_summary_alone(own, 3).answer, "Appends seem to work.");
  own.disk = DiskStatus{.wanted_bytes = 1};
  EXPECT_EQ(health_summary_alone(own, 3).level, Level::kAtRisk);
  own.connected = 1;
  EXPECT_THAT(health_summary_alone(own, 3).answer,
              HasSubstr("but this member reaches 1 of the 2 others"));
  EXPECT_EQ(health_summary_alone(own, 5).level, Level::kStopped);
  own.coordinator.reset();
  EXPECT_EQ(health_summary_alone(own, 3).level, Level::kStopped);
  own.status = Status::kEmpty;
  EXPECT_THAT(health_summary_alone(own, 3).answer, HasSubstr("cannot tell"));
}

class NoticesTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t kNow = 1'800'000'000;
  static constexpr std::int64_t kDay = 86'400;

  NoticesTest() {
    for (SeenMember& member : cluster("CVV")) {
      member.status->version = "0.5.0";
      member.status->certificate_expires = kNow + 31 * kDay;
      member.status->clock_ms = kNow * 1000;
      found_.rows.push_back({{member.id, {}}, *member.status, 0, ClockReading{5000, 1}});
    }
    found_.begin = Position{100'000};
    found_.next = Position{200'000};
  }

  std::string said() const {
    std::string all;
    for (const Notice& notice : notices_of(found_)) {
      EXPECT_NE(notice.next_step, "") << notice.text;
      all += (all.empty() ? "" : " ") + notice.text;
    }
    return all;
  }

  Survey found_;
};

TEST_F(NoticesTest, AMemberThatDoesNotAnswerIsComparedWithNobody) {
  EXPECT_EQ(said(), "");
  found_.rows[0] = {found_.rows[0].member, tl::unexpected(Failed{})};
  EXPECT_EQ(said(), "");
}

TEST_F(NoticesTest, AMemberThatAnswersButLearnsNothing) {
  found_.rows[1].status->out_of_touch = true;
  EXPECT_EQ(said(), "Member 2 answers, but does not get the latest entries.");
}

TEST_F(NoticesTest, VersionsThatDiffer) {
  found_.rows[1].status->version = "0.4.0";
  EXPECT_EQ(said(), "The members run different versions: 0.4.0 on 2; 0.5.0 on 1, 3.");
}

TEST_F(NoticesTest, TheClockThatIsOffIsNamedUnlessASlowAnswerExplainsIt) {
  found_.rows[0].clock = {.offset_ms = 5000 - 7000, .uncertainty_ms = 1};
  EXPECT_EQ(said(), "The clock of member 1 is 7 s behind that of member 2.");
  found_.rows[0].clock->uncertainty_ms = 6000;
  EXPECT_EQ(said(), "");
}

TEST_F(NoticesTest, CertificatesThatExpire) {
  found_.rows[0].status->certificate_expires = kNow + 29 * kDay;
  found_.rows[2].status->certificate_expires = kNow - 600;
  EXPECT_EQ(said(),
            "The certificate of member 1 expires in 29 d. "
            "The certificate of member 3 expired 10 min ago.");
}

TEST_F(NoticesTest, HowFarAMemberIs) {
  found_.rows[1].lag = kFarBehind;
  EXPECT_EQ(said(), "");
  found_.rows[1].lag = 25'000;
  EXPECT_EQ(said(), "Member 2 is 25000 positions behind (it has 75% of the log).");
  found_.rows[1].status->status = Status::kRecovering;
  found_.rows[1].lag = 1;
  EXPECT_THAT(said(), HasSubstr("Member 2 recovers, and is 1 position behind (it has 99%"));
  // A member that has not learned of a truncation can lag by more positions than the log has.  The
  // text must then show 0%.
  found_.rows[1].lag = 200'000;
  EXPECT_THAT(said(), HasSubstr("(it has 0%"));
}

TEST_F(NoticesTest, ListenersInTroubleAreNamedOrCounted) {
  const Branch fed{.upstream = "a:1"};
  found_.listeners = {{"b:1", "member 2", 1, fed, 5}};
  EXPECT_EQ(said(), "");
  found_.listeners[0].branch->age = Duration::seconds(40);
  found_.listeners.push_back({"c:1", "b:1", 2, tl::unexpected(Failed{.text = "refused"})});
  EXPECT_EQ(said(),
            "Listener b:1 has had no news for 40 s. Listener c:1 does not answer: refused.");
  found_.listeners.resize(9, {"d:1", "b:1", 2, fed, 50'000});
  EXPECT_THAT(said(),
              HasSubstr("d:1 is 50000 positions behind (it has 50% of the log). 9 listeners"));
}

}  // namespace
}  // namespace holdfast::protocol_client

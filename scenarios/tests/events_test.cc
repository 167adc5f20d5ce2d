// Each trace event carries a few numbers, its words.  Members and clients must fill them in as
// protocol/model/events.h describes.

#include "protocol/model/events.h"

#include <set>
#include <string_view>

#include <gtest/gtest.h>

#include "protocol/model/read_error.h"
#include "protocol/model/replica_store.h"
#include "protocol/paxos/coordinator.h"

#include "properties/safety/conflict.h"
#include "scenarios/catalog/catalog.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

// In a short run that starts at 0, all ballots are above this number.
constexpr std::uint64_t kBallots = std::uint64_t{1} << Ballot::kRoundShift;

// Positions are below the ballots, or far above them after the gap of a restore.
bool is_position(std::uint64_t word) {
  return word < kBallots || (word >> 48 != 0 && word >> 56 == 0);
}

template <typename Enum>
bool is_between(std::uint64_t word, Enum first, Enum last) {
  return static_cast<std::uint64_t>(first) <= word && word <= static_cast<std::uint64_t>(last);
}

bool can_be(WordType type, std::uint64_t word) {
  switch (type) {
    case WordType::kYesOrNo:
      return word <= 1;
    case WordType::kPosition:
      return is_position(word);
    case WordType::kPositionOrNone:
      return is_position(word) || word == kNoPosition;
    case WordType::kBallot:
      // A ballot from an election is at least kBallots.  The only lower ones are 0 (no ballot) and
      // 1, which restoring a backup writes.
      return !is_position(word) || word <= 1;
    case WordType::kFlags:
      return word >> 8 <= static_cast<std::uint64_t>(ValueType::kTruncate) && (word & 0xf8) == 0;
    case WordType::kStatus:
      return is_between(word, Status::kVoting, Status::kEmpty);
    case WordType::kMember:
      return is_between(word, 1, 255);
    case WordType::kIncarnation:
      return word <= 0xffff;
    case WordType::kAnswer:
      return is_between(word, Answer::kReject, Answer::kTruncated);
    case WordType::kFailure:
      return is_between(word, Failure::kRejected, Failure::kBadMembers);
    case WordType::kStoreError:
      return is_between(word, StoreError::Kind::kIo, StoreError::Kind::kConflict);
    case WordType::kOutcome:
      return is_between(word, Outcome::kOk, Outcome::kUnknown);
    case WordType::kReadError:
      return is_between(word, ReadError::Kind::kBadRange, ReadError::Kind::kNotCaughtUp);
    case WordType::kNumber:
    case WordType::kDigest:
    case WordType::kBootNonce:
    case WordType::kOperation:
      return true;
  }
  return false;
}

class Comparison final : public sim::Observer {
 public:
  void on_event(const sim::TraceEvent& event) override {
    const EventInfo* const info = find_event(event.kind);
    ASSERT_NE(info, nullptr) << static_cast<int>(event.kind);
    ASSERT_EQ(info->words.size(), event.words.size()) << info->name;
    const std::uint64_t* word = event.words.begin();
    for (const EventWord& expected : info->words) {
      EXPECT_TRUE(can_be(expected.type, *word))
          << info->name << ": " << expected.name << " is " << *word;
      ++word;
    }
    seen_.insert(info->name);
  }

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote&) override {}

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override {}

  const std::set<std::string_view>& seen() const { return seen_; }

 private:
  std::set<std::string_view> seen_;
};

TEST(Events, HaveNamesAndNumbersOfTheirOwn) {
  std::set<std::string_view> names;
  for (const EventInfo& event : all_events()) {
    EXPECT_TRUE(names.insert(event.name).second) << event.name;
    EXPECT_EQ(find_event(event.kind), &event) << event.name;
  }
  EXPECT_EQ(find_event(EventKind{}), nullptr);
  EXPECT_EQ(find_event(static_cast<EventKind>(999)), nullptr);
}

TEST(Events, AreRecordedWithTheWordsOfTheirKind) {
  Comparison comparison;
  StackPool stacks;
  const auto play = [&](RunPlan plan) {
    plan.cluster.first_position = 0;
    run(plan, stacks, {.watcher = &comparison});
  };
  for (const Scenario& scenario : scenarios()) {
    if (!scenario.planted) play(scenario.draw(1, sim::Profile::kDefault));
  }
  // For seed 1, the scenario that draws all options at random may have chosen simulated clients.  A
  // run in which operations are called directly on the members is therefore added.
  play(draw_members_only(1, sim::Profile::kDefault));
  RunPlan noticed = find_scenario("restored_backup")->draw(1, sim::Profile::kDefault);
  noticed.cluster.witness_deadline = Duration::milliseconds(200);
  play(noticed);
  // Not all damage destroys an entry.
  for (std::uint64_t seed = 2; seed < 100 && !comparison.seen().contains("restored_lost"); ++seed)
    play(find_scenario("damaged_disks")->draw(seed, sim::Profile::kDefault));
  for (const EventInfo& event : all_events()) {
    // The kinds from kAsked on are the events of users' state machines.  They are skipped here,
    // because the tests in scenarios/subjects/machines cover them.
    if (event.kind >= EventKind::kAsked) continue;
    // Few seeds destroy every copy of an old entry, so this kind is not demanded.
    if (event.kind == EventKind::kPassedLost) continue;
    EXPECT_TRUE(comparison.seen().contains(event.name)) << event.name << " was never recorded";
  }
}

}  // namespace
}  // namespace holdfast::scenarios

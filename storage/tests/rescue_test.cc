#include "storage/rescue.h"

#include <algorithm>
#include <deque>
#include <filesystem>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/files/overlay_env.h"
#include "storage/leveldb_store.h"
#include "storage/survivor.h"
#include "storage/test_records.h"

namespace holdfast::storage {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<ListedMember> seats(std::initializer_list<int> ids) {
  std::vector<ListedMember> all;
  for (const int id : ids)
    all.push_back({.id = NodeId{static_cast<std::uint8_t>(id)}});
  return all;
}

Value members(std::uint64_t version, std::vector<ListedMember> all) {
  return Value::members(MemberListPtr(MemberList{.version = version, .members = std::move(all)}));
}

// Imitates one surviving directory with its records.
struct Directory final : SurvivorRecords {
  StoreResult<std::optional<Action>> next() override {
    if (at == records.size()) return std::nullopt;
    return records[at++];
  }

  Survivor survivor;
  std::vector<Action> records;
  std::size_t at = 0;
};

// Returns the directory of `member`, in a log that the members 1 to `founders` founded.
Directory directory_of(int member, int founders, std::vector<Action> records) {
  Directory directory;
  Survivor& survivor = directory.survivor;
  survivor.name = fmt::format("m{}", member);
  survivor.metadata = {.status = Status::kVoting, .cluster = 5, .log = 1, .config = 9};
  survivor.metadata.member = NodeId{static_cast<std::uint8_t>(member)};
  for (int id = 1; id <= founders; ++id)
    survivor.founders.push_back(NodeId{static_cast<std::uint8_t>(id)});
  for (const Action& action : records) {
    survivor.end = action.position;
    if (const auto begin = begin_from(action)) survivor.begin.position = *begin;
    if (action.value && action.value->list) survivor.lists.push_back(action);
  }
  directory.records = std::move(records);
  return directory;
}

// Returns the directory of a listener, a machine without a vote.
Directory listener(std::vector<Action> records) {
  Directory directory = directory_of(0, 0, std::move(records));
  directory.survivor.name = "listener";
  directory.survivor.metadata.status = Status::kEmpty;
  directory.survivor.metadata.directory = {77};
  return directory;
}

std::vector<Survivor> survivors_of(const std::vector<Directory>& directories) {
  std::vector<Survivor> survivors;
  for (const Directory& directory : directories)
    survivors.push_back(directory.survivor);
  return survivors;
}

// Returns the merged log as a text such as "1 a, 2 b?; certain to 1; 2..2 voted", or the text of
// the error.
std::string merge(std::vector<Directory> directories, std::string* may_miss = nullptr) {
  std::vector<Rescue::Source> sources;
  for (Directory& directory : directories)
    sources.push_back({directory.survivor, &directory});
  Rescue rescue(std::move(sources));
  std::string text;
  while (true) {
    const auto next = rescue.next();
    if (!next) return next.error().text;
    if (!*next) break;
    const auto& [position, certainty, value] = **next;
    text += fmt::format("{}{} {}{}",
                        text.empty() ? "" : ", ",
                        position.value,
                        value.bytes ? *value.bytes : "-",
                        certainty == Certainty::kVoted ? "?" : "");
  }
  const RescueReport& report = rescue.report();
  if (report.certain_upto) text += fmt::format("; certain to {}", report.certain_upto->value);
  for (const UncertainRange& range : report.uncertain) {
    text += fmt::format("; {}..{} {}",
                        range.positions.first.value,
                        range.positions.last.value,
                        range.why == Certainty::kVoted ? "voted" : "unknown");
  }
  if (may_miss != nullptr) *may_miss = report.may_miss;
  return text;
}

struct Case {
  const char* name;
  std::vector<Directory> directories;
  std::string expected;
};

Directory settled(Directory directory, Ballot ballot, Position upto) {
  directory.survivor.metadata.settled = {ballot, upto};
  return directory;
}

std::vector<Case> cases() {
  const Action a = learned({0}, text("a"));
  Action promised_again = written({1}, {4}, text("old"));
  promised_again.promised = {9};
  return {
      {"what was learned wins, whatever the ballots",
       {directory_of(1, 5, {a, learned({1}, text("b"))}),
        directory_of(2, 5, {a, written({1}, {9}, text("x"))})},
       "0 a, 1 b; certain to 1"},
      {"of votes the highest ballot",
       {directory_of(1, 5, {a, written({1}, {4}, text("old"))}),
        directory_of(2, 5, {a, written({1}, {7}, text("new"))})},
       "0 a, 1 new?; certain to 0; 1..1 voted"},
      {"a later promise does not make a vote newer",
       {directory_of(1, 5, {a, promised_again}),
        directory_of(2, 5, {a, written({1}, {7}, text("new"))})},
       "0 a, 1 new?; certain to 0; 1..1 voted"},
      {"a void vote is none",
       {settled(directory_of(1, 5, {a}), {8}, {0}),
        directory_of(2, 5, {a, written({1}, {7}, text("void"))})},
       "0 a; certain to 0; 1..1 unknown"},
      {"a vote at the ballot of the pair, or below its end, is not void",
       {settled(directory_of(1, 5, {a}), {8}, {1}),
        directory_of(2, 5, {a, written({1}, {7}, text("b")), written({2}, {8}, text("c"))})},
       "0 a, 1 b?, 2 c?; certain to 0; 1..2 voted"},
      {"a lower pair counts as well",
       {settled(directory_of(1, 5, {a}), {8}, {5}),
        settled(directory_of(2, 5, {a, written({3}, {2}, text("void"))}), {3}, {1})},
       "0 a; certain to 0; 1..5 unknown"},
      {"gaps and promises",
       {directory_of(1, 5, {a, learned({3}, text("d")), promised({4}, {9})}),
        directory_of(2, 5, {learned({6}, text("g"))})},
       "0 a, 3 d, 6 g; certain to 0; 1..2 unknown; 4..5 unknown"},
      {"what was settled was chosen, and is missing",
       {settled(directory_of(1, 5, {a}), {8}, {3})},
       "0 a; certain to 0; 1..3 unknown"},
      {"the highest begin",
       {directory_of(1, 5, {a, learned({1}, text("b")), written({2}, {4}, text("c"))}),
        directory_of(2, 5, {learned({2}, text("c")), learned({3}, Value::truncate({2}))})},
       "2 c, 3 -; certain to 3"},
      {"a survivor that missed a truncation fills no gap below it",
       {directory_of(1, 5, {a, written({1}, {2}, text("b"))}),
        directory_of(2, 5, {learned({4}, Value::tombstone_for({6})), learned({6}, text("g"))})},
       "6 g; 5..5 unknown"},
      {"a truncation that was only voted for keeps everything",
       {directory_of(1, 5, {a, written({1}, {2}, Value::truncate({1}))})},
       "0 a, 1 -?; certain to 0; 1..1 voted"},
      {"a listener has what it learned",
       {listener({a, learned({1}, text("b"))}),
        directory_of(3, 3, {a, written({1}, {1}, text("b"))})},
       "0 a, 1 b; certain to 1"},
      {"nothing at all", {directory_of(1, 3, {})}, ""},
      {"all was truncated", {directory_of(1, 3, {learned({4}, Value::tombstone_for({4}))})}, ""},
      {"two values were learned",
       {directory_of(1, 5, {learned({0}, text("a"))}),
        directory_of(2, 5, {learned({0}, text("b"))})},
       "position 0: m"},
  };
}

TEST(Rescue, MergesWhatTheSurvivorsHaveInAnyOrder) {
  for (Case& one : cases()) {
    std::ranges::sort(one.directories, {}, [](const Directory& d) { return d.survivor.name; });
    for (int order = 0; order < 2; ++order) {
      const std::string merged = merge(one.directories);
      if (one.expected.starts_with("position")) {
        EXPECT_THAT(merged, AllOf(HasSubstr(one.expected), HasSubstr("m1"), HasSubstr("m2")));
      } else {
        EXPECT_EQ(merged, one.expected) << one.name;
      }
      std::ranges::reverse(one.directories);
    }
  }
}

TEST(Rescue, ReadsItsFilesSideBySide) {
  std::deque<Directory> directories;
  std::vector<Rescue::Source> sources;
  for (int member = 1; member <= 2; ++member) {
    std::vector<Action> records;
    for (std::uint64_t p = 0; p < 100; ++p)
      records.push_back(learned({p}, text("same")));
    directories.push_back(directory_of(member, 5, std::move(records)));
    sources.push_back({directories.back().survivor, &directories.back()});
  }
  Rescue rescue(std::move(sources));
  for (std::size_t taken = 1; taken <= 100; ++taken) {
    ASSERT_TRUE(rescue.next().value().has_value());
    for (const Directory& directory : directories)
      EXPECT_LE(directory.at, taken + 1) << "it holds more than one record of a directory";
  }
}

// --- what may be missing

std::string may_miss(std::vector<Directory> directories) {
  std::string text;
  maybe(merge(std::move(directories), &text).empty());
  return text;
}

TEST(Rescue, OfAnOddNumberOfMembersAMinorityNeverKnows) {
  EXPECT_THAT(
      may_miss({directory_of(2, 3, {learned({0}, text("a"))})}),
      HasSubstr("2 of the members 1, 2 and 3 were enough to acknowledge an entry, and there "
                "is no voting directory of 1 and 3 here"));
}

TEST(Rescue, OfAnEvenNumberHalfOfThemKnow) {
  const std::vector<Action> records{learned({0}, text("a"))};
  EXPECT_THAT(may_miss({directory_of(2, 4, records)}), HasSubstr("3 of the members 1, 2, 3 and 4"));
  EXPECT_EQ(may_miss({directory_of(2, 4, records), directory_of(3, 4, records)}), "");
  EXPECT_EQ(may_miss({directory_of(2, 2, records)}), "");

  Directory recovering = directory_of(3, 4, records);
  recovering.survivor.metadata.status = Status::kRecovering;
  EXPECT_NE(may_miss({directory_of(2, 4, records), recovering}), "") << "it lost its votes";
  EXPECT_NE(may_miss({directory_of(2, 4, records), listener(records)}), "") << "it never voted";

  Directory knows = directory_of(2, 4, records);
  knows.survivor.metadata.known.raise_voted(NodeId{3}, Incarnation{1});
  EXPECT_NE(may_miss({knows, directory_of(3, 4, records)}), "") << "a later one of member 3 voted";
}

TEST(Rescue, ListsThatWereOnlyVotedForMayBeInForce) {
  const std::vector<Action> plain{learned({0}, text("a"))};
  std::vector<Action> voted = plain;
  voted.push_back(written({1}, {3}, members(1, seats({1, 2, 3, 4, 5}))));
  EXPECT_THAT(may_miss({directory_of(1, 4, plain), directory_of(2, 4, voted)}),
              HasSubstr("of the members 1, 2, 3, 4 and 5"));
}

TEST(Rescue, TheListBeforeCountsWhereSomethingOfItsTimeIsMissing) {
  const Value list = members(1, seats({1, 2, 3, 4}));
  // Members 3 and 4 survive, and one of them is in every quorum of the four.  But before member 4
  // joined, the lost members 1 and 2 were a quorum, so position 0 is safe only if a survivor has
  // it.
  EXPECT_EQ(may_miss({directory_of(3, 3, {learned({0}, text("a")), learned({1}, list)}),
                      directory_of(4, 0, {learned({0}, text("a")), learned({1}, list)})}),
            "");
  EXPECT_THAT(may_miss({directory_of(3, 3, {learned({1}, list)}),
                        directory_of(4, 0, {learned({1}, list)})}),
              HasSubstr("2 of the members 1, 2 and 3"));
  EXPECT_THAT(may_miss({directory_of(4, 0, {learned({1}, list)}),
                        directory_of(2, 0, {learned({1}, list)})}),
              HasSubstr("who the members were before the last change"));
}

// --- what is refused

TEST(Rescue, AQuorumIsToBeStarted) {
  const std::vector<Action> records{learned({0}, text("a"))};
  const auto quorum = [](const std::vector<Directory>& directories) {
    return quorum_among(survivors_of(directories));
  };
  EXPECT_THAT(quorum({directory_of(1, 3, records), directory_of(3, 3, records)}),
              ElementsAre(NodeId{1}, NodeId{3}));
  EXPECT_THAT(quorum({directory_of(1, 3, records), listener(records)}), IsEmpty());
  EXPECT_THAT(quorum({directory_of(1, 4, records), directory_of(3, 4, records)}), IsEmpty());

  // The latest member list decides which directories are a quorum.  A machine without a vote counts
  // if that list names its directory, because it votes as soon as it hears of the list.
  auto seated = seats({1, 2});
  seated.push_back({.id = NodeId{3}, .first_life = {1}, .directory = {77}});
  const std::vector<Action> changed{learned({1}, members(2, seated))};
  EXPECT_THAT(quorum({directory_of(2, 5, changed), listener(records)}),
              ElementsAre(NodeId{2}, NodeId{3}));
  EXPECT_THAT(
      quorum(
          {directory_of(4, 5, changed), directory_of(5, 5, records), directory_of(2, 5, records)}),
      IsEmpty());
}

TEST(Rescue, DirectoriesMustBeOfOneLogAndDifferent) {
  const std::vector<Action> records{learned({0}, text("a"))};
  const auto refused = [](const std::vector<Directory>& directories) {
    const auto error = refuse_to_merge(survivors_of(directories));
    return error ? error->text : "";
  };
  Directory other = directory_of(2, 3, records);
  EXPECT_EQ(refused({directory_of(1, 3, records), other, listener(records)}), "");
  other.survivor.metadata.cluster = 6;
  EXPECT_THAT(refused({directory_of(1, 3, records), other}),
              AllOf(HasSubstr("m1 and m2 are of different logs"), HasSubstr("cluster 6")));
  other = directory_of(2, 3, records);
  other.survivor.metadata.log = 2;
  EXPECT_THAT(refused({directory_of(1, 3, records), other}), HasSubstr("log 2 of cluster 5"));
  other = directory_of(2, 3, records);
  other.survivor.metadata.config = 10;
  EXPECT_THAT(refused({directory_of(1, 3, records), other}),
              HasSubstr("different members founded"));
  std::vector founded_twice{directory_of(1, 3, records), directory_of(2, 3, records)};
  founded_twice[0].survivor.metadata.founding = {NodeId{1}, 7, Quorum(1)};
  founded_twice[1].survivor.metadata.founding = {NodeId{1}, 8, Quorum(1)};
  EXPECT_THAT(refused(founded_twice), HasSubstr("different logs with the same cluster id"));
  EXPECT_THAT(refused({directory_of(1, 3, records), directory_of(1, 3, records)}),
              HasSubstr("copies of one directory, of member 1"));
  EXPECT_EQ(refused({directory_of(1, 3, records), directory_of(1, 3, {})}), "")
      << "the second was started in the place of the first";
}

// --- a directory

std::optional<std::string> nobody(const std::string&) {
  return std::nullopt;
}

TEST(SurvivorDirectory, IsReadWithWhatOtherRecordsSay) {
  OverlayEnv env;
  {
    LevelDbStore store(env, "d", {});
    ASSERT_TRUE(store.open().has_value());
    WriteBatch batch = batch_of({written({0}, {3}, text("a")),
                                 written({1}, {3}, members(1, seats({1, 2}))),
                                 written({2}, {3}, text("c"))});
    batch.metadata.emplace().status = Status::kVoting;
    batch.metadata->cluster = 5;
    batch.metadata->member = {1};
    ASSERT_TRUE(store.write(batch).has_value());
    // The first two votes turn out to be chosen.  Their records are not rewritten: only the record
    // at position 3 says that they are.
    Action first = batch.actions[0].first;
    Action list = batch.actions[1].first;
    first.learned = list.learned = true;
    ASSERT_TRUE(store.write(batch_of({first, list, written({3}, {3}, text("d"))})).has_value());
  }
  const auto files = env.files();
  const auto directory = SurvivorDirectory::open(env, "d", nobody);
  ASSERT_TRUE(directory.has_value()) << directory.error().text;
  const Survivor& survivor = (*directory)->survivor();
  EXPECT_EQ(survivor.metadata.member, NodeId{1});
  EXPECT_EQ(survivor.end, Position{3});
  ASSERT_EQ(survivor.lists.size(), 1u);
  EXPECT_TRUE(survivor.lists[0].learned);
  std::string found;
  while (const auto next = (*directory)->next().value())
    found += fmt::format("{}{} ", next->position.value, next->learned ? "learned" : "voted");
  EXPECT_EQ(found, "0learned 1learned 2voted 3voted ");
  EXPECT_EQ(env.files(), files) << "it was changed";
}

TEST(SurvivorDirectory, RefusesWhatIsInUseOrNoLog) {
  OverlayEnv env;
  const auto in_use = SurvivorDirectory::open(env, "d", [](const std::string&) {
    return std::optional<std::string>("process 7 has it open");
  });
  ASSERT_FALSE(in_use.has_value());
  EXPECT_EQ(in_use.error().kind, StoreError::Kind::kLocked);
  const auto empty = SurvivorDirectory::open(env, "d", nobody);
  ASSERT_FALSE(empty.has_value());
  EXPECT_EQ(empty.error().kind, StoreError::Kind::kForeign);
  {
    LevelDbStore store(env, "d", {});
    ASSERT_TRUE(store.open().has_value());
    ASSERT_TRUE(store.write(batch_of({learned({0}, text("a"))})).has_value());
  }
  const auto nameless = SurvivorDirectory::open(env, "d", nobody);
  ASSERT_FALSE(nameless.has_value());
  EXPECT_EQ(nameless.error().kind, StoreError::Kind::kForeign);
}

// Returns a survivor that knows one member list with the given retention.
Survivor survivor_with(std::uint64_t version, Retention retention, Certainty certainty) {
  const Value list = Value::members(MemberListPtr(
      MemberList{.version = version, .members = seats({1, 2, 3}), .retention = retention}));
  Action action = learned({version}, list);
  action.learned = certainty == Certainty::kLearned;
  return directory_of(1, 3, {action}).survivor;
}

TEST(RescuedRetention, IsThatOfTheLatestChosenList) {
  const Retention older{.age_ms = 9000, .holds = {{"released", {1}}}};
  const Retention newer{.bytes = 5, .holds = {{"billing", {7}}}};
  EXPECT_EQ(retention_among({survivor_with(3, newer, Certainty::kLearned),
                             survivor_with(2, older, Certainty::kLearned),
                             survivor_with(3, older, Certainty::kVoted)}),
            newer);
  EXPECT_EQ(retention_among({directory_of(1, 3, {}).survivor}), Retention());
}

TEST(RescuedRetention, KeepsWhatALaterVoteKeeps) {
  const Retention chosen{.age_ms = 1000, .bytes = 5, .holds = {{"b", {7}}, {"c", {3}}}};
  const Retention voted{.age_ms = 2000, .holds = {{"a", {9}}, {"b", {8}}}};
  EXPECT_EQ(retention_among({survivor_with(2, chosen, Certainty::kLearned),
                             survivor_with(3, voted, Certainty::kVoted)}),
            (Retention{.age_ms = 2000, .holds = {{"a", {9}}, {"b", {7}}, {"c", {3}}}}));
}

TEST(Rescue, SaysThatALostEntryAfterTheLastRecordIsMissing) {
  const Action a = learned({0}, text("a"));
  std::vector<Directory> directories{directory_of(1, 3, {a}), directory_of(2, 3, {a})};
  directories[0].survivor.metadata.lost.add(Position{1});
  std::string may_miss;
  EXPECT_EQ(merge(directories, &may_miss), "0 a; certain to 0; 1..1 unknown");
  EXPECT_THAT(may_miss, HasSubstr("destroyed the chosen entry of position 1 in m1"));
}

}  // namespace
}  // namespace holdfast::storage

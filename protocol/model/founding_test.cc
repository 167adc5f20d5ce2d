#include "protocol/model/founding.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace holdfast {
namespace {

using namespace std::string_literals;

// Returns a Founding, the random numbers that identify a log, for each initial member of a new log.
// A different `salt` gives a different log.
std::vector<Founding> initialised(std::size_t founders, std::uint32_t salt) {
  std::vector<Founding> all;
  for (std::size_t i = 0; i < founders; ++i) {
    const NodeId id{static_cast<std::uint8_t>(255 - i * 20)};
    all.emplace_back(id, salt << 8 | id.value, Quorum(founders));
  }
  return all;
}

// Lets the founders exchange random frames, and then sends one frame from each founder to the
// first.
void exchange_frames(std::vector<Founding>& all) {
  for (int frames = *rc::gen::inRange(0, 20); frames > 0; --frames) {
    const Founding sent = *rc::gen::elementOf(all);
    all[*rc::gen::inRange<std::size_t>(0, all.size())].learn(sent);
  }
  for (const Founding& sent : std::vector(all))
    all.front().learn(sent);
}

RC_GTEST_PROP(Founding, OnlyCompleteOnesOfDifferentLogsContradictEachOther, ()) {
  const auto founders = *rc::gen::inRange<std::size_t>(1, 10);
  std::vector<Founding> earlier = initialised(founders, 1);
  std::vector<Founding> later = initialised(founders, 2);
  exchange_frames(earlier);
  exchange_frames(later);
  RC_ASSERT(earlier.front().is_complete() && later.front().is_complete());
  for (const Founding& one : earlier) {
    RC_ASSERT(Founding::of_bytes(one.bytes()) == one);
    for (const Founding& same : earlier)
      RC_ASSERT(!one.contradicts(same));
    for (const Founding& other : later)
      RC_ASSERT(one.contradicts(other) == (one.is_complete() && other.is_complete()));
  }
}

TEST(Founding, AFounderThatIsInitialisedAgainTakesTheNumbersOfTheLog) {
  std::vector<Founding> log = initialised(3, 1);
  EXPECT_TRUE(log[1].learn(log[0]));
  EXPECT_TRUE(log[2].learn(log[0]));
  Founding again = initialised(3, 2)[0];
  EXPECT_TRUE(again.learn(log[1]));
  EXPECT_FALSE(again.learn(log[2])) << "it is complete";
  EXPECT_FALSE(again.contradicts(log[2]));
}

TEST(Founding, NumbersStayProvisionalUntilTheFoundingIsComplete) {
  const std::vector<Founding> log = initialised(5, 1);
  const Founding begun = log[0].as_provisional().without_provisional_numbers();
  EXPECT_EQ(Founding::of_bytes("\x83"), begun);
  EXPECT_FALSE(begun.empty() || begun.is_complete());

  Founding founding = log[1];
  EXPECT_FALSE(founding.learn(begun));
  EXPECT_EQ(founding.without_provisional_numbers(), log[1]);
  EXPECT_TRUE(founding.learn(log[0].as_provisional()));
  EXPECT_EQ(Founding::of_bytes(founding.bytes()), founding);
  EXPECT_EQ(founding.without_provisional_numbers(), begun);
  EXPECT_TRUE(founding.learn(log[2].as_provisional()));
  EXPECT_TRUE(founding.is_complete());
  EXPECT_EQ(founding.as_provisional().without_provisional_numbers(), founding);
}

TEST(Founding, MalformedBytesAreRefused) {
  EXPECT_EQ(Founding::of_bytes("\2\1abc"), Founding(NodeId{1}, 0x636261, Quorum(3)));
  EXPECT_EQ(Founding::of_bytes(""), Founding());
  for (const std::string& bytes : {"\2"s,
                                   "\x80"s,
                                   "\x81\1xyz"s,
                                   "\2\1xy"s,
                                   "\0\1xyz"s,
                                   "\2\0xyz"s,
                                   "\1\1xyz\2xyz"s,
                                   "\2\2xyz\1xyz"s,
                                   "\2\1xyz\1xyz"s})
    EXPECT_EQ(Founding::of_bytes(bytes), std::nullopt) << testing::PrintToString(bytes);
}

}  // namespace
}  // namespace holdfast

// Mistakes in the second release of a service, and bad commands.  Each must be found.

#include <array>
#include <cstdlib>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/testing/gtest.h"
#include "tools/testing/rapidcheck.h"

namespace holdfast::testing {
namespace {

using ::testing::HasSubstr;

enum class Slip : std::uint8_t {
  kNone,
  kAnswersTooEarly,
  kSavesTooEarly,
  kReadsOnlyItsOwn,
  kCountsTooEarly,
  kForgetsNewField,
  kCutsText,
};

struct FirstTill {
  std::int64_t sum = 0;

  std::string apply(const Command& command) {
    std::int32_t amount = 0;
    if (!(std::istringstream(std::string(command.bytes)) >> amount)) return "error";
    return std::to_string(sum += amount);
  }

  std::string query(std::string_view) const { return std::to_string(sum); }

  void save(Sink& out) const { out.write(sum); }

  void restore(Source& in) { in.read(sum); }
};

// Version 2 numbers the receipts.
struct Till : FirstTill {
  static constexpr ServiceInfo info{.newest = 2};

  explicit Till(Slip its) : slip(its) {}

  Slip slip;
  std::uint64_t receipts = 0;

  std::string apply(const Command& command) {
    const std::string_view shown = command.bytes.substr(0, 8);
    if (slip == Slip::kCutsText && shown.ends_with('\xc3')) throw std::runtime_error("not UTF-8");
    const std::string answer = FirstTill::apply(command);
    receipts += command.version >= 2 || slip == Slip::kCountsTooEarly ? 1 : 0;
    if (command.version < 2 && slip != Slip::kAnswersTooEarly) return answer;
    return answer + " on receipt " + std::to_string(receipts);
  }

  void save(Sink& out) const {
    FirstTill::save(out);
    if (slip == Slip::kForgetsNewField) return;
    if (out.version() >= 2 || slip == Slip::kSavesTooEarly) out.write(receipts);
  }

  void restore(Source& in) {
    FirstTill::restore(in);
    if (slip == Slip::kForgetsNewField) return;
    if (in.version() >= 2 || slip == Slip::kSavesTooEarly || slip == Slip::kReadsOnlyItsOwn)
      in.read(receipts);
  }
};

Simulation<Till> till_with(Slip slip) {
  Simulation<Till> till("till", slip);
  till.client("pay", [](Session& s) {
    const bool is_numbered = s.version() >= 2;
    const std::string answer = s.submit(std::to_string(1 + s.draw(9)));
    s.expect(!is_numbered || answer.find("receipt") != answer.npos, "version 2 stays");
  });
  till.client("look", [](Session& s) {
    const std::string before = s.query("");
    s.expect(std::stoll(s.watch("", before)) > std::stoll(before), "the sum rises");
  });
  return till.upgrades_from<FirstTill>();
}

TEST(Releases, TheCorrectUpgradePasses) {
  EXPECT_TRUE(holds(till_with(Slip::kNone), 40));
}

TEST(Releases, EachMistakeIsFoundAndNamed) {
  for (const auto& [slip, text] :
       {std::pair(Slip::kAnswersTooEarly, "unless command.version is higher"),
        std::pair(Slip::kSavesTooEarly, "the earlier and the later class save"),
        std::pair(Slip::kReadsOnlyItsOwn, "reads more than the 1 values"),
        std::pair(Slip::kCountsTooEarly, "a state that its snapshot of version 1 lacks"),
        std::pair(Slip::kForgetsNewField, "restore_undoes_save"),
        std::pair(Slip::kCutsText, "throws \"not UTF-8\"")}) {
    EXPECT_THAT(holds(till_with(slip), 20).message(), HasSubstr(text));
  }
}

TEST(Releases, GeneratedCasesCompareTheTwoClasses) {
  const auto correct = till_with(Slip::kNone);
  EXPECT_TRUE(holds(play_cases(correct, any_lines(correct), 10)));
  const auto early = till_with(Slip::kAnswersTooEarly);
  EXPECT_THAT(play_cases(early, any_lines(early), 10).text,
              HasSubstr("unless command.version is higher"));
}

TEST(Releases, TheModelCheckerComparesTheTwoClasses) {
  const std::string flags = "--members 1 --budget pay=1";
  const Result correct = play_schedules(till_with(Slip::kNone), flags);
  EXPECT_TRUE(correct) << correct;
  for (const char* const words : {"exactly_once, upgrades,",
                                  "the log has version 1",
                                  "the log has version 2",
                                  "a few damaged copies"})
    EXPECT_THAT(correct.text, HasSubstr(words));
  const auto early = till_with(Slip::kAnswersTooEarly);
  const Result result = play_schedules(early, flags);
  EXPECT_THAT(result.text, HasSubstr("unless command.version is higher"));
  EXPECT_THAT(play_file(early, result.file).text, HasSubstr("unless command.version is higher"));
}

TEST(Releases, RefusesClassesOfDifferentServices) {
  struct ThirdTill : Till {
    using Till::Till;
  };

  Simulation<FirstTill> back("back");
  back.client([](Session& s) { s.submit("1"); }).upgrades_from<ThirdTill>(Slip::kNone);
  EXPECT_THAT(holds(back, 1).message(), HasSubstr("give both one info.name"));
}

struct Trail {
  std::string all;

  std::string apply(const Command& command) { return all += command.bytes; }

  std::string query(std::string_view) const { return all; }

  void save(Sink& out) const { out.write(all); }

  void restore(Source& in) { in.read(all); }
};

struct TickingTrail : Trail {
  void tick(Leader& leader) const {
    if (all == "a") leader.submit("t");
  }
};

TEST(Releases, ASearchSpeaksOfTheUsersConditionsClientsAndTicks) {
  Simulation<TickingTrail> trail("ticking");
  trail.client("work", [](Session& s) { s.submit("a"); });
  trail.always("no_tick", [](const TickingTrail& state) { return state.all != "at"; });
  EXPECT_THAT(play_schedules(trail, "--members 1 --budget work=1").text,
              HasSubstr("judged by: no_tick, "));
  const std::string text = play_schedules(trail, "--members 1 --budget work=1,tick=1").text;
  for (const char* const words : {"member 1 is contacted by client 1 (work)",
                                  R"(member 1 answers client 1: submit "a" -> "a")",
                                  R"(member 1 applies "t" from tick() -> "at")",
                                  "releases_test.cc:"})
    EXPECT_THAT(text, HasSubstr(words));
  for (const char* const words : {"<1>", "commands before and after"})
    EXPECT_THAT(text, ::testing::Not(HasSubstr(words)));
}

// Searches for this order of the commands of two clients, and exits with 12 if it is reached.
void explore_order(const std::string& order, const char* clients = "slow") {
  Simulation<Trail> trail("trail");
  for (const std::string commands : {"aA", "bB"}) {
    trail.client(commands.substr(0, 1), [commands](Session& s) {
      for (const char command : commands)
        s.submit({command});
    });
  }
  trail.always("never", [order](const Trail& state) { return state.all != order; });
  std::array words{"trail_test", "explore", "--budget", "a=1,b=1", "--clients", clients};
  std::exit(main_of(words.size(), const_cast<char**>(words.data()), {trail}));
}

TEST(Releases, TheModelCheckerReachesAllSixOrdersOfTwoClients) {
  for (const char* const order : {"aAbB", "abAB", "abBA", "baAB", "baBA", "bBaA"})
    EXPECT_EXIT(explore_order(order), ::testing::ExitedWithCode(12), "") << order;
  // Without an event for each request, one client never overtakes the other.
  EXPECT_EXIT(explore_order("abBA", "eager"), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace holdfast::testing

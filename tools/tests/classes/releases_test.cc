// Mistakes in the second release of a service, and bad commands.  Each must be found.

#include <array>
#include <cstdlib>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/testing/gtest.h"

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
  return till.upgrades_from<FirstTill>().mutate_commands();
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

TEST(Releases, ACommandKeepsItsFourBindings) {
  const auto [bytes, position, time_ms, is_from_tick] = Command{"pay", 7, 9, true, 2};
  EXPECT_EQ(std::tuple(bytes, position, time_ms, is_from_tick), std::tuple("pay", 7u, 9u, true));
}

}  // namespace
}  // namespace holdfast::testing

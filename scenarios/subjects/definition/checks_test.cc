#include "scenarios/subjects/definition/checks.h"

#include <algorithm>
#include <cstdio>
#include <ctime>  // lint: allow(clock) the time is only printed
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scenarios/subjects/definition/history_text.h"

namespace holdfast::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// This model has puts and appends, and a write returns the previous length of the value.  So
// linearizable() can use none of its shortcuts for lists and registers.
std::string mixed_model(std::string& value, const Call& call) {
  if (call.role == Role::kRead) return value;
  const std::string length = std::to_string(value.size());
  value = call.name == "put" ? call.input : value + call.input;
  return length;
}

struct Workload {
  Model model;
  std::uint64_t calls = 0;
  std::uint64_t keys = 1;
  // About this number of calls run at the same time.
  std::uint64_t overlap = 4;
  // These are the percentages of calls that fail, and of calls that get no answer.
  std::uint64_t failed = 0;
  std::uint64_t unknown = 0;
  // This limits the number of different inputs.  With 0, all inputs differ.
  std::uint64_t inputs = 0;
};

// Returns a history of a correct state machine.  An unanswered call takes effect in time, late or
// never.
History play_workload(const Workload& load, Call& dice) {
  History history(load.calls);
  std::multimap<std::uint64_t, Call*> happenings;
  for (std::uint64_t i = 0; i < load.calls; ++i) {
    Call& call = history[i];
    call.number = i + 1;
    call.key = std::to_string(dice.draw(load.keys));
    call.role = dice.draw(2) == 0 ? Role::kRead : Role::kWrite;
    call.name = call.role == Role::kRead ? "get" : dice.draw(4) == 0 ? "put" : "append";
    if (call.role == Role::kWrite)
      call.input = '<' + std::to_string(load.inputs > 0 ? dice.draw(load.inputs) : i + 1) + '>';
    std::uint64_t at = i * 10 + dice.draw(load.overlap * 10);
    const std::uint64_t end = at + dice.draw(load.overlap * 10);
    const std::uint64_t fate = dice.draw(100);
    call.called = Instant::at(static_cast<std::int64_t>(i * 10));
    if (fate < load.unknown) {
      if (dice.draw(2) == 0) continue;
      if (dice.draw(2) == 0) at += dice.draw(load.overlap * 100);
    } else {
      call.outcome = fate < load.unknown + load.failed ? Outcome::kFailed : Outcome::kOk;
      call.returned = Instant::at(static_cast<std::int64_t>(end));
    }
    if (call.outcome != Outcome::kFailed) happenings.emplace(at, &call);
  }
  std::map<std::string, std::string> values;
  for (const auto& [at, call] : happenings) {
    const std::string output = load.model(values[call->key], *call);
    if (call->outcome == Outcome::kOk) call->output = output;
  }
  return history;
}

// This is linearizability by its definition: some order of the answered calls, together with any of
// the unanswered calls, explains the answers.
bool has_order(std::vector<const Call*> left, const std::string& value, const Model& model) {
  if (std::ranges::count(left, Outcome::kOk, &Call::outcome) == 0) return true;
  for (const Call* call : left) {
    const auto precedes = [&](const Call* other) { return other->returned < call->called; };
    if (std::ranges::any_of(left, precedes)) continue;
    std::string after = value;
    if (model(after, *call) != call->output && call->outcome == Outcome::kOk) continue;
    std::vector<const Call*> rest = left;
    std::erase(rest, call);
    if (has_order(std::move(rest), after, model)) return true;
  }
  return false;
}

// Returns true if the history is linearizable, by trying every order of the calls.  Calls that were
// answered after `until` count as unanswered.
bool by_brute_force(History history, const Model& model, Instant until = Instant::never()) {
  std::map<std::string, std::vector<const Call*>> keys;
  for (Call& call : history) {
    if (call.outcome == Outcome::kFailed) continue;
    if (call.returned > until) call.outcome = Outcome::kUnknown, call.returned = Instant::never();
    if (call.role == Role::kWrite || call.outcome == Outcome::kOk) keys[call.key].push_back(&call);
  }
  return std::ranges::all_of(keys, [&](auto& key) { return has_order(key.second, "", model); });
}

void spoil_a_call(History& history, Call& dice) {
  Call& call = history[dice.draw(history.size())];
  const Call& other = history[dice.draw(history.size())];
  if (call.outcome != Outcome::kOk) return;
  const std::vector<std::string> outputs = {
      other.output, other.input, call.output + other.input, other.input + call.output};
  if (call.role == Role::kWrite && dice.draw(4) > 0) {
    call.outcome = Outcome::kFailed;
  } else {
    call.output = outputs[dice.draw(outputs.size())];
  }
}

std::optional<Objection> ask(const Check& check, std::string_view text) {
  return check.find(parse_history(text).value());
}

TEST(Linearizable, AgreesWithBruteForceOn100000SmallHistories) {
  const std::vector<Model> models = {register_model, list_model, mixed_model};
  int objections = 0;
  for (std::uint64_t seed = 0; seed < 100'000; ++seed) {
    Call dice{.seed = seed};
    const Workload load{.model = models[seed % 3],
                        .calls = 3 + dice.draw(5),
                        .keys = 1 + dice.draw(4) / 3,
                        .overlap = 1 + dice.draw(4),
                        .failed = 5,
                        .unknown = dice.draw(3) * 15,
                        .inputs = dice.draw(2) * 2};
    History history = play_workload(load, dice);
    for (std::uint64_t i = dice.draw(3); i > 0; --i)
      spoil_a_call(history, dice);
    const auto objection = linearizable(load.model).find(history);
    ASSERT_EQ(!objection, by_brute_force(history, load.model)) << seed << '\n' << to_text(history);
    if (!objection) continue;
    ++objections;
    ASSERT_LE(objection->calls.size(), 3u);
    // The objection must name the first answer that is impossible.
    const Instant at = history.at(objection->calls.at(0) - 1).returned;
    ASSERT_FALSE(by_brute_force(history, load.model, at)) << seed;
    ASSERT_TRUE(by_brute_force(history, load.model, Instant::at(at.ns() - 1))) << seed;
  }
  std::printf("%d of them are not linearizable\n", objections);
  EXPECT_GT(objections, 20'000);
  EXPECT_LT(objections, 80'000);
}

std::optional<Objection> timed(const char* what, const Check& check, const History& history) {
  const auto now = [] { return std::clock(); };  // lint: allow(clock) as above
  const std::clock_t start = now();
  auto objection = check.find(history);
  const double ms = 1000.0 * static_cast<double>(now() - start) / CLOCKS_PER_SEC;
  std::printf("%s, %s: %.0f ms\n", check.name.c_str(), what, ms);
  return objection;
}

TEST(Checks, Judge10000CallsOn10Keys) {
  const std::map<std::string, Model> models = {
      {"register", register_model}, {"list", list_model}, {"own model", mixed_model}};
  for (const auto& [name, model] : models) {
    Call dice;
    History history = play_workload(
        {.model = model, .calls = 10'000, .keys = 10, .overlap = 30, .failed = 2, .unknown = 5},
        dice);
    EXPECT_FALSE(timed(name.c_str(), linearizable(model), history));
    if (name == "list") {
      EXPECT_FALSE(timed("list", exactly_once(), history));
      EXPECT_FALSE(timed("list", nothing_lost(), history));
    }
    if (name == "own model") continue;
    Call& stale = *std::find_if(history.begin() + 9000, history.end(), [](const Call& call) {
      return call.role == Role::kRead && call.outcome == Outcome::kOk;
    });
    stale.output.clear();
    const auto objection =
        timed((name + " with a stale read").c_str(), linearizable(model), history);
    ASSERT_TRUE(objection);
    EXPECT_EQ(objection->calls.at(0), stale.number) << objection->text;
    EXPECT_LT(objection->text.size(), 400u) << objection->text;
  }
}

TEST(Linearizable, NamesTheAnswerWhatWasPossibleAndTheWriteThatIsMissing) {
  const auto objection = ask(linearizable(list_model), R"(
      1 append write a 1 10 20 ok <1> ""
      2 append write b 1 21 22 ok <2> ""
      3 append write a 1 30 40 ok <3> ""
      4 get read a 2 50 60 ok "" <1>
      5 get read a 2 70 80 ok "" "")");
  ASSERT_TRUE(objection);
  EXPECT_EQ(objection->text,
            R"(call 4 (get a at member 2) returned "<1>", but only "<1><3>" was possible; )"
            R"(call 3 (append a "<3>") was acknowledged before)");
  EXPECT_THAT(objection->calls, ElementsAre(4, 3));
}

TEST(Linearizable, NamesTheReadThatMadeAnUnknownWriteCertain) {
  const auto objection = ask(linearizable(register_model), R"(
      1 put write a 1 10 - unknown <1> ""
      2 get read a 1 20 30 ok "" <1>
      3 get read a 3 40 50 ok "" "")");
  ASSERT_TRUE(objection);
  EXPECT_THAT(objection->text, HasSubstr(R"(call 2 (get a at member 1) had returned "<1>")"));
  EXPECT_THAT(objection->calls, ElementsAre(3, 1, 2));
}

TEST(Linearizable, GivesUpInWords) {
  History history;
  for (std::uint64_t i = 1; i <= 14; ++i)
    history.push_back({.number = i, .role = Role::kWrite, .input = '<' + std::to_string(i) + '>'});
  history.push_back({.number = 15,
                     .role = Role::kRead,
                     .outcome = Outcome::kOk,
                     .output = "?",
                     .returned = Instant::at(1)});
  const auto objection = linearizable(mixed_model).find(history);
  ASSERT_TRUE(objection);
  EXPECT_THAT(objection->text, HasSubstr("cannot decide whether the 15 calls"));
  EXPECT_TRUE(objection->is_undecided);
}

TEST(Linearizable, DoesNotBlameALaterWriteOfTheSameValue) {
  const auto objection = ask(linearizable(register_model), R"(
      1 put write a 1 10 20 ok x ""
      2 get read a 2 30 40 ok "" ""
      3 put write a 1 50 60 ok x "")");
  ASSERT_TRUE(objection);
  EXPECT_THAT(objection->calls, ElementsAre(2, 1));
  EXPECT_FALSE(objection->is_undecided);
}

TEST(ExactlyOnce, ObjectsToAWriteThatShowsTwiceOrFailed) {
  const std::string writes = R"(
      1 append write a 1 10 - unknown <1> ""
      2 append write a 1 20 30 failed <2> ""
      3 get read a 2 40 50 ok "" )";
  EXPECT_FALSE(ask(exactly_once(), writes + "<1>"));
  EXPECT_EQ(
      ask(exactly_once(), writes + "<1><1>").value().text,
      R"(call 3 (get a at member 2) returned "<1><1>", which shows call 1 (append a "<1>") twice)");
  EXPECT_THAT(ask(exactly_once(), writes + "<1><2>").value().calls, ElementsAre(3, 2));
}

TEST(NothingLost, ObjectsOnlyToWritesThatWereAcknowledgedBeforeTheRead) {
  const std::string writes = R"(
      1 append write a 1 10 20 ok <1> ""
      2 append write a 1 21 - unknown <2> ""
      3 append write a 1 22 45 ok <3> ""
      4 append write b 1 23 24 ok <4> ""
      5 get read a 2 30 35 failed "" ""
      6 get read a 2 40 50 ok "" )";
  EXPECT_FALSE(ask(nothing_lost(), writes + "<1>"));
  EXPECT_THAT(ask(nothing_lost(), writes + "<2><3>").value().calls, ElementsAre(6, 1));
}

TEST(Sightings, AreCountedAsOccurrencesDoes) {
  const Sightings one_by_one = [](const Call& w, const Call& r) { return occurrences(w, r); };
  int objections = 0;
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    Call dice{.seed = seed};
    History history =
        play_workload({.model = list_model, .calls = 6, .overlap = 1, .failed = 10}, dice);
    // Short texts from two letters often overlap or contain each other, which makes counting hard.
    for (Call& call : history) {
      std::string& text = call.role == Role::kWrite ? call.input : call.output;
      text.resize(call.role == Role::kWrite ? 1 + dice.draw(3) : dice.draw(7));
      std::ranges::generate(text, [&] { return "aab"[dice.draw(3)]; });
    }
    for (const auto make : {exactly_once, nothing_lost}) {
      const Objection fast = make(occurrences).find(history).value_or(Objection{});
      ASSERT_EQ(fast.text, make(one_by_one).find(history).value_or(Objection{}).text) << seed;
      objections += !fast.text.empty();
    }
  }
  EXPECT_GT(objections, 500);
}

TEST(HistoryText, ComesBackAsItWasWritten) {
  Call dice;
  History history =
      play_workload({.model = list_model, .calls = 40, .failed = 20, .unknown = 20}, dice);
  history[0].key = "";
  history[0].name = "two words";
  history[0].member = NodeId{255};
  for (int byte = 0; byte < 256; ++byte)
    history[0].input += static_cast<char>(byte);
  const auto parsed = parse_history(to_text(history));
  ASSERT_TRUE(parsed) << parsed.error();
  const auto fields = [](const Call& c) {
    return std::tie(c.number,
                    c.name,
                    c.role,
                    c.key,
                    c.member,
                    c.called,
                    c.returned,
                    c.outcome,
                    c.input,
                    c.output);
  };
  EXPECT_TRUE(std::ranges::equal(*parsed, history, {}, fields, fields));
}

TEST(HistoryText, SaysWhichLineIsWrongAndWhy) {
  const std::map<std::string, std::string> mistakes = {
      {"2 get read a 1 5 6 ok x", "9 fields instead of these 10"},
      {"1 get read a 1 5 6 ok x y", "must ascend"},
      {"2 get look a 1 5 6 ok x y", "\"look\" is not a role"},
      {"2 get read a 256 5 6 ok x y", "is not a member"},
      {"2 get read a 1 5.5 6 ok x y", "whole nanoseconds"},
      {"2 get read a 1 5 4 ok x y", "after the beginning"},
      {"2 get read a 1 5 - ok x y", "whole nanoseconds"},
      {"2 get read a 1 5 6 unknown x y", "although the outcome is unknown"},
      {"2 get read a 1 5 6 fine x y", "is not an outcome"},
      {"2 get read a 1 5 6 ok x \"y", "closing quote"},
      {R"(2 get read a 1 5 6 ok x "\x4")", "unknown escape"}};
  for (const auto& [line, why] : mistakes) {
    const auto parsed = parse_history("# a remark\r\n1 get read a 1 1 2 ok x y\r\n" + line);
    ASSERT_FALSE(parsed) << line;
    EXPECT_THAT(parsed.error(),
                ::testing::AllOf(::testing::StartsWith("line 3: "), HasSubstr(why)));
  }
}

}  // namespace
}  // namespace holdfast::testing

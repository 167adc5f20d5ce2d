// Bugs of a service that no client's request shows, and mistakes in the conditions of its test.

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tools/testing/gtest.h"

namespace holdfast::testing {
namespace {

enum class Flaw : std::uint8_t {
  kNone,
  kParsesCarelessly,
  kKeepsView,
  kComparesKeptView,
  kFieldUnset,
  kStaticLimit,
  kStaticForQuery,
  kQueryNeedsIndex,
  kSaveFlushes,
  kSaveThrows,
  kLateTickNeedsIndex,
  kLateTickThrows,
  kTickThrowsAfterOddCommand,
  kClaimThrowsAfterOddCommand,
  kSkipsLastAttempt,
  kReportThrows,
  kReportNeedsIndex,
  kReportChanges,
  kMetricName,
  kMetricLabel,
  kMetricTwice,
  kCounterFalls,
};

// `add N` adds a job of N milliseconds, and `claim` starts the oldest one.  tick() ends it.
class Jobs {
 public:
  explicit Jobs(Flaw flaw) : flaw_(flaw) {
    if (flaw != Flaw::kFieldUnset) *rank_ = 0;
  }

  std::string apply(const Command& command) {
    if (command.is_from_tick) return finish();
    if (flaw_ == Flaw::kKeepsView && !view_.empty()) return std::string(view_);
    if (flaw_ == Flaw::kComparesKeptView && view_ == command.bytes) return "again";
    view_ = command.bytes;
    if (flaw_ == Flaw::kStaticForQuery) last_of_all = command.bytes;
    if (command.bytes == "claim") return claim(command.time_ms);
    if (flaw_ == Flaw::kParsesCarelessly) std::stoi(std::string(command.bytes.substr(4)));
    std::istringstream words{std::string(command.bytes)};
    std::string verb;
    std::uint32_t length_ms = 0;
    if (!(words >> verb >> length_ms) || verb != "add") return "error";
    if (flaw_ == Flaw::kStaticLimit) limit_of_all = length_ms;
    waiting_.push_back(length_ms);
    is_indexed_ = true;
    return std::to_string(flaw_ == Flaw::kSaveFlushes ? ++unsaved_ : *rank_);
  }

  std::string query(std::string_view) const {
    if (flaw_ == Flaw::kStaticForQuery) return last_of_all;
    return flaw_ == Flaw::kQueryNeedsIndex && !is_indexed_ ? "0" : std::to_string(waiting_.size());
  }

  void tick(Leader& leader) const {
    for (const std::uint32_t length_ms : waiting_)
      if (flaw_ == Flaw::kTickThrowsAfterOddCommand && length_ms < 10)
        throw std::range_error("odd");
    if (flaw_ == Flaw::kLateTickNeedsIndex && !is_indexed_) return;
    if (flaw_ == Flaw::kSkipsLastAttempt && waiting_.empty()) return;
    if (end_ms_ != 0 && end_ms_ <= leader.time_ms()) leader.submit("finish");
  }

  void report(ServiceMetrics& metrics) const {
    if (flaw_ == Flaw::kReportThrows && claims_ > 0) metrics.gauge("next_ms", "", waiting_.at(0));
    if (flaw_ == Flaw::kReportNeedsIndex && !waiting_.empty() && !is_indexed_)
      throw std::out_of_range("no index");
    if (flaw_ == Flaw::kReportChanges) claims_ = 0;
    if (flaw_ == Flaw::kMetricName) metrics.gauge("jobs-waiting", "", 1);
    if (flaw_ == Flaw::kMetricLabel) metrics.gauge("jobs", "", 1, {{"member", "a"}});
    if (flaw_ == Flaw::kMetricTwice) metrics.counter("claims_total", "", 1);
    metrics.counter("claims_total", "", flaw_ == Flaw::kCounterFalls ? waiting_.size() : claims_);
  }

  void save(Sink& out) const {
    if (flaw_ == Flaw::kSaveThrows && end_ms_ != 0) throw std::length_error("no room");
    unsaved_ = 0;
    out.write(waiting_, end_ms_, claims_);
  }

  void restore(Source& in) { in.read(waiting_, end_ms_, claims_); }

  bool is_idle() const { return end_ms_ == 0; }

 private:
  std::string claim(std::uint64_t now_ms) {
    if (waiting_.empty()) return "none";
    if (flaw_ == Flaw::kClaimThrowsAfterOddCommand && std::ranges::min(waiting_) < 10)
      throw std::range_error("odd");
    end_ms_ = now_ms + (flaw_ == Flaw::kStaticLimit ? limit_of_all : waiting_.front());
    waiting_.erase(waiting_.begin());
    ++claims_;
    return "ok";
  }

  std::string finish() {
    if (flaw_ == Flaw::kLateTickThrows) throw std::logic_error("no owner");
    end_ms_ = 0;
    return "ok";
  }

  static inline std::string last_of_all;
  static inline std::uint32_t limit_of_all = 0;

  Flaw flaw_;
  std::vector<std::uint32_t> waiting_;
  std::uint64_t end_ms_ = 0;
  mutable std::uint64_t claims_ = 0;
  // save() leaves these out.
  std::string_view view_;
  std::unique_ptr<std::uint32_t> rank_ = std::make_unique_for_overwrite<std::uint32_t>();
  mutable std::uint64_t unsaved_ = 0;
  bool is_indexed_ = false;
};

struct SecondJobs : Jobs {
  using Jobs::Jobs;
  static constexpr ServiceInfo info{.newest = 2};
};

// The client asks no question.  Its jobs outlast the run if they take an hour.
Simulation<Jobs> jobs_with(Flaw flaw, std::uint32_t length_ms = 3'600'000) {
  Simulation<Jobs> jobs("jobs", flaw);
  return jobs.client("work", [length_ms](Session& s) {
    for (const std::uint32_t more_ms : {0, 1, 2})
      s.submit("add " + std::to_string(length_ms + more_ms));
    for (int left = 3; left > 0; --left)
      s.submit("claim");
  });
}

Result play_one_client(const Definition& jobs) {
  return play_lines(jobs, {"operation ask at=500ms node=1 call=work"});
}

TEST(HiddenBugs, TheCorrectClassPasses) {
  EXPECT_TRUE(holds(jobs_with(Flaw::kNone, 100).eventually("idle", &Jobs::is_idle), 10));
}

TEST(HiddenBugs, EachIsFoundWithoutAFaultAndNamed) {
  for (const auto& [flaw, pattern] : std::map<Flaw, const char*>{
           {Flaw::kParsesCarelessly, "survives_bad_commands.*damaged command.*throws"},
           {Flaw::kKeepsView, "deterministic.*std::string_view of a command or a question"},
           {Flaw::kComparesKeptView, "kept std::string_view"},
           {Flaw::kFieldUnset, "deterministic.*without an initial value"},
           {Flaw::kStaticLimit, "deterministic.*static variable"},
           {Flaw::kStaticForQuery, "deterministic.*query.*two calls of one object"},
           {Flaw::kQueryNeedsIndex, "restore_undoes_save.*in query"},
           {Flaw::kSaveFlushes, "reads_only.*only the first was saved"},
           {Flaw::kSaveThrows, "keeps_running[^:]*save.. throws \"no room\""},
           {Flaw::kLateTickNeedsIndex, "restore_undoes_save.*tick.. a day later"},
           {Flaw::kLateTickThrows, "keeps_running.*from tick.*throws \"no owner\""},
           {Flaw::kTickThrowsAfterOddCommand, "survives_bad_commands.*tick.. throws \"odd\""},
           {Flaw::kReportThrows, "reports_metrics.*after \"claim\", report.. throws"},
           {Flaw::kReportNeedsIndex, "reports_metrics.*no index"},
           {Flaw::kReportChanges, "reads_only.*before and after report"},
           {Flaw::kMetricName, "reports_metrics.*no valid name"},
           {Flaw::kMetricLabel, "reports_metrics.*the label member"},
           {Flaw::kMetricTwice, "reports_metrics.*comes twice"},
           {Flaw::kCounterFalls, "reports_metrics.*falls from 3 to 2"}}) {
    EXPECT_THAT(play_one_client(jobs_with(flaw)).text, ::testing::ContainsRegex(pattern));
  }
}

TEST(HiddenBugs, AnOrdinaryCommandFollowsADamagedOneThatWasAccepted) {
  std::vector<std::string> clients;
  for (int at_ms = 500; at_ms < 2000; at_ms += 100)
    clients.push_back("operation ask at=" + std::to_string(at_ms) + "ms node=1 call=work");
  EXPECT_THAT(play_lines(jobs_with(Flaw::kClaimThrowsAfterOddCommand), clients).text,
              ::testing::ContainsRegex("of \"claim\" .*after apply.. of the damaged.*throws"));
}

// Keeps the last command, which is too long for a std::string without an allocation.
class Note {
 public:
  enum class Way : std::uint8_t {
    kRethrows,
    kNeverThrows,
    kDoesWithout,
    kApplyCatches,
    kStreamCatches,
    kSaveCatches,
    kRestoreCatches,
  };

  explicit Note(Way way) : way_(way) {}

  std::string apply(const Command& command) {
    if (way_ == Way::kStreamCatches) std::istringstream(std::string(command.bytes)) >> text_;
    if (way_ != Way::kStreamCatches)
      attempt(Way::kApplyCatches, [&] { text_ = std::string(command.bytes); });
    return "ok";
  }

  std::string query(std::string_view) const { return text_; }

  void save(Sink& out) const {
    std::string copy;
    attempt(Way::kSaveCatches, [&] { copy = text_; });
    out.write(copy);
  }

  void restore(Source& in) {
    attempt(Way::kRestoreCatches, [&] { in.read(text_); });
  }

 private:
  template <typename Code>
  void attempt(Way swallowing, const Code& code) const {
    if (way_ == Way::kNeverThrows) return [&]() noexcept { code(); }();
    try {
      code();
    } catch (const std::exception&) {
      if (way_ == Way::kDoesWithout && swallowing != Way::kRestoreCatches) return code();
      if (way_ != swallowing) throw std::runtime_error("no memory");
    }
  }

  Way way_;
  std::string text_;
};

Result play_notes(Note::Way way) {
  Simulation<Note> notes("notes", way);
  notes.client("work", [](Session& s) {
    for (char letter = 'a'; letter <= 'z'; ++letter)
      s.submit(std::string(40, letter));
  });
  return play_one_client(notes);
}

TEST(HiddenBugs, ASwallowedBadAllocIsFoundAndItsFunctionNamed) {
  for (const auto& [way, function] :
       std::map<Note::Way, std::string>{{Note::Way::kApplyCatches, "apply"},
                                        {Note::Way::kStreamCatches, "apply"},
                                        {Note::Way::kSaveCatches, "save"},
                                        {Note::Way::kRestoreCatches, "restore"}}) {
    EXPECT_THAT(play_notes(way).text,
                ::testing::ContainsRegex("lets_bad_alloc_through.*" + function +
                                         "\\(\\) [^,]*, whose allocation.*`catch`"));
  }
}

TEST(HiddenBugs, AClassMayStopOrRecoverWhenAnAllocationFails) {
  for (const auto way : {Note::Way::kRethrows, Note::Way::kNeverThrows, Note::Way::kDoesWithout})
    EXPECT_TRUE(holds(play_notes(way)));
}

// `set N` rings after N milliseconds, up to a day.  save() casts N to `Saved`.
template <typename Saved>
class Alarm {
 public:
  std::string apply(const Command& command) {
    std::uint64_t delay_ms = 0;
    const std::string_view number = command.bytes.substr(command.bytes.find(' ') + 1);
    std::from_chars(number.data(), number.data() + number.size(), delay_ms);
    if (delay_ms > 86'400'000) return "error";
    set_ms_ = command.time_ms;
    delay_ms_ = delay_ms;
    return "ok";
  }

  std::string query(std::string_view) const { return ""; }

  void tick(Leader& leader) const {
    if (delay_ms_ != 0 && set_ms_ + delay_ms_ <= leader.time_ms()) leader.submit("set 0");
  }

  void save(Sink& out) const { out.write(set_ms_, static_cast<Saved>(delay_ms_)); }

  void restore(Source& in) { in.read(set_ms_, delay_ms_); }

 private:
  std::uint64_t set_ms_ = 0;
  std::uint64_t delay_ms_ = 0;
};

template <typename Saved>
Result play_alarms() {
  Simulation<Alarm<Saved>> alarms("alarms");
  alarms.client("work", [](Session& s) {
    for (int delay_ms = 1; delay_ms < 100; ++delay_ms)
      s.submit("set " + std::to_string(delay_ms));
  });
  return play_one_client(alarms);
}

TEST(HiddenBugs, AFieldThatSaveNarrowsIsFoundWithSmallNumbersOfClients) {
  const auto is_named = ::testing::ContainsRegex("restore_undoes_save.*tick.*narrower");
  EXPECT_THAT(play_alarms<std::uint8_t>().text, is_named);
  EXPECT_THAT(play_alarms<std::uint16_t>().text, is_named);
  EXPECT_TRUE(holds(play_alarms<std::uint32_t>()));
}

TEST(HiddenBugs, BadRequestsCanBeTurnedOffByName) {
  const Result result =
      play_seeds(jobs_with(Flaw::kParsesCarelessly, 100).without(Faults::kBadRequests), 2);
  EXPECT_TRUE(holds(result));
  EXPECT_THAT(result.text, ::testing::HasSubstr("damaged commands and questions"));
}

TEST(HiddenBugs, OlderVersionsAreTestedOrTurnedOffByName) {
  Simulation<SecondJobs> jobs("jobs", Flaw::kNone);
  jobs.client("work", [](Session& s) { s.submit("claim"); });
  EXPECT_THAT(play_one_client(jobs).text, ::testing::HasSubstr("only 2 would be tested"));
  EXPECT_TRUE(holds(play_one_client(jobs.without(Faults::kUpgrades))));
  EXPECT_THAT(play_one_client(jobs.upgrades_from<Jobs>(Flaw::kNone)).text,
              ::testing::HasSubstr("remove one"));
}

TEST(Eventually, WaitsForTicksAfterTheClientsHaveEnded) {
  EXPECT_TRUE(
      holds(play_one_client(jobs_with(Flaw::kNone, 20'000).eventually("idle", &Jobs::is_idle))));
}

TEST(Eventually, FindsAJobThatIsStuckAndShowsItsCommands) {
  const Result result =
      play_one_client(jobs_with(Flaw::kSkipsLastAttempt, 100).eventually("idle", &Jobs::is_idle));
  EXPECT_THAT(result.text, ::testing::ContainsRegex("idle .liveness.*still false; save"));
  EXPECT_THAT(result.text, ::testing::ContainsRegex("submit \"claim\" at position [0-9]+ -> \"ok"));
  EXPECT_THAT(result.text, ::testing::Not(::testing::HasSubstr("the test's own")));
}

TEST(Conditions, AnExceptionNamesTheConditionAndItsLine) {
  const auto throws = [](const Jobs&, const AppliedCommands& all) {
    return all.at(1000).answer.empty();
  };
  const Site site{"mine.cc", 17};
  for (const Simulation<Jobs>& jobs : {jobs_with(Flaw::kNone).always("mine", throws, site),
                                       jobs_with(Flaw::kNone).eventually("mine", throws, site)}) {
    const std::string text = play_one_client(jobs).text;
    EXPECT_THAT(text, ::testing::ContainsRegex("mine .*condition at mine.cc:17 throws"));
    EXPECT_THAT(text, ::testing::Not(::testing::HasSubstr("apply()")));
  }
}

}  // namespace
}  // namespace holdfast::testing

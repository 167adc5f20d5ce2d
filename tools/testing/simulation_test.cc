#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>
#include <random>
#include <thread>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <poll.h>
#include <rapidcheck/gtest.h>
#include <sys/socket.h>
#include <threads.h>
#include <unistd.h>

#include "protocol/follower.h"

#include "tools/testing/gtest.h"
#include "tools/testing/rapidcheck.h"
#include "tools/testing/runner/system_calls.h"

namespace holdfast::testing {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr Duration kPatience = Duration::milliseconds(400);

// This state machine has one list for all keys, and rebuilds it from the log at every boot.
class List final : public StateMachine {
 public:
  explicit List(Host& host) : host_(host), changed_(host.scheduler()) {}

  void run() override {
    Follower follower(host_.node(), Position{});
    while (true) {
      for (const Entry& entry : follower.next(kPatience).entries)
        items_ += *entry.bytes;
      next_ = follower.position();
      changed_.notify_all();
    }
  }

  Outcome append(const std::string& item, IdempotencyKey id) {
    host_.note("appending");
    const auto bytes = std::make_shared<const std::string>(item);
    const Outcome outcome = host_.log().current_writer().append(bytes, id).outcome;
    host_.moment("appended");
    return outcome;
  }

  std::optional<std::string> get() {
    const auto end = host_.log().reader().barrier(kPatience);
    const auto is_applied = [&] { return !*end || next_ > **end; };
    if (!end || !changed_.await_until(host_.scheduler().now() + kPatience, is_applied)) return {};
    return items_;
  }

  Host& host() { return host_; }

  Applied applied() const { return {next_, items_}; }

 private:
  Host& host_;
  Event changed_;
  Position next_;
  std::string items_;
};

using Body = Simulation<List>::Body;

void append(List& list, Call& call) {
  call.outcome = list.append(call.input, call.id());
}

void get(List& list, Call& call) {
  call.returns(list.get());
}

Simulation<List> simulation(Body write = append, Body read = get) {
  Simulation<List> list("list");
  list.keys({"a"}).write("append", std::move(write)).read("get", std::move(read));
  list.check(linearizable(list_model)).standbys_agree(&List::applied);
  return list;
}

const std::string kAppend = "operation ask at=600ms node=1 call=append key=a";

// Returns the report of a run in which one call performs `deed`.
std::string text_after(const std::function<void(List&)>& deed) {
  const auto list = simulation().call("act", To::kAnyMember, [deed](List& on, Call&) { deed(on); });
  return play_lines(list, {"operation ask at=600ms node=1 call=act"}).text;
}

// Each test runs in a temporary folder, because failures are written below the working directory.
class Plays : public ::testing::Test {
 protected:
  Plays() {
    std::string name = ::testing::TempDir() + "holdfast-plays-XXXXXX";
    folder_ = ::mkdtemp(name.data());
    std::filesystem::current_path(folder_);
  }

  ~Plays() override {
    for (const char* name : {"HOLDFAST_REPLAY", "HOLDFAST_SEEDS"})
      ::unsetenv(name);
    std::filesystem::current_path(before_);
    std::filesystem::remove_all(folder_);
  }

 private:
  const std::filesystem::path before_ = std::filesystem::current_path();
  std::filesystem::path folder_;
};

TEST_F(Plays, ACorrectMachinePasses) {
  EXPECT_TRUE(holds(simulation(), 30));
}

TEST_F(Plays, ACallThatNeverSucceedsFails) {
  const auto list = simulation().call(
      "compact", To::kCoordinator, [](List&, Call& call) { call.outcome = Outcome::kFailed; });
  const Result one = play_seeds(list, 1);
  EXPECT_TRUE(one) << one;
  EXPECT_THAT(one.text, HasSubstr("the call 'compact' never succeeded in 1 seed,"));
  EXPECT_FALSE(play_cases(list, any_lines(list), 3));
  const Result result = play_seeds(list, 19);
  EXPECT_FALSE(result);
  EXPECT_THAT(result.text, HasSubstr("the call 'compact' never succeeded in 19 seeds"));
  EXPECT_THAT(result.text, ContainsRegex("call compact +0 ok, [1-9][0-9]* failed"));
  EXPECT_THAT(result.text, ContainsRegex("call append +[1-9][0-9]* ok"));
}

TEST_F(Plays, AFewUndecidedSeedsPassAndManyDoNot) {
  const auto undecided_one_in = [](std::size_t count) {
    const auto find = [count](const History& history) -> std::optional<Objection> {
      if (history.size() % count != 0) return std::nullopt;
      return Objection::undecided("the history is too long");
    };
    return simulation().check({.name = "own", .statement = "it holds", .find = find});
  };
  // By chance, a count may leave none of the seeds undecided.
  Result few = play_seeds(undecided_one_in(17), 24);
  for (std::size_t count = 18; count < 30 && !::testing::Value(few.text, HasSubstr("undecided"));)
    few = play_seeds(undecided_one_in(count++), 24);
  EXPECT_TRUE(few) << few;
  EXPECT_THAT(few.text, HasSubstr("undecided: the check own cannot decide"));
  EXPECT_THAT(play_seeds(undecided_one_in(4), 24).text, HasSubstr("undecided, which is a failure"));
  EXPECT_FALSE(play_cases(undecided_one_in(1), any_lines(simulation()), 3));
  const Result many = play_seeds(undecided_one_in(1), 3);
  EXPECT_FALSE(many);
  EXPECT_THAT(many.text, HasSubstr("3 of 3 seeds are undecided"));
  EXPECT_THAT(many.text, HasSubstr("the history is too long"));
  EXPECT_EQ(many.file, "");
  EXPECT_TRUE(play_lines(undecided_one_in(1), {}).is_undecided);
}

TEST_F(Plays, CallsWaitForTheirTurn) {
  const auto slow = [](List& list, Call& call) {
    list.host().scheduler().sleep_for(Duration::milliseconds(20));
    call.outcome = Outcome::kOk;
  };
  const auto find = [](const History& history) -> std::optional<Objection> {
    if (history.at(2).name != "slow") return Objection{"a call is missing"};
    if (history[2].called < history[0].returned) return Objection{"three calls overlap"};
    if (history[1].called > history[0].returned) return Objection{"no calls overlap"};
    return std::nullopt;
  };
  auto list = simulation().call("slow", To::kAnyMember, slow);
  list.check({.name = "two", .statement = "two calls overlap", .find = find});
  const std::vector<std::string> lines(3, "operation ask at=600ms node=1 call=slow");
  EXPECT_THAT(play_lines(list, lines).text, HasSubstr("three calls overlap"));
  EXPECT_TRUE(holds(play_lines(list.calls_at_a_time(2), lines)));
}

TEST_F(Plays, AClientNumbersItsWritesUnlessItIsBusyOrTheLineNamesNone) {
  const auto find = [](const History& history) {
    std::string ids;
    for (const Call& call : history)
      ids += std::to_string(call.id().client) + "." + std::to_string(call.id().sequence) + " ";
    return Objection{ids};
  };
  auto list = simulation().check({.name = "ids", .statement = "shows ids", .find = find});
  const auto write = [](const std::string& rest) {
    return "operation ask node=1 call=append key=a " + rest;
  };
  const std::vector<std::string> lines{write("at=600ms client=7"),
                                       write("at=600ms client=7"),
                                       write("at=700ms"),
                                       write("at=800ms"),
                                       write("at=900ms client=7")};
  EXPECT_THAT(play_lines(list, lines).text, HasSubstr("1.1 2.1 3.1 4.1 1.2 "));
  EXPECT_THAT(play_lines(list.client_for_each_write(), lines).text,
              HasSubstr("1.1 2.1 3.1 4.1 5.1 "));
}

TEST_F(Plays, AFailureIsShrunkToldAndReplayed) {
  const auto forgetful = simulation([](List& list, Call& call) {
    call.outcome = list.append(call.input, {});  // a repeated write is appended again
  });
  const Result result = play_seeds(forgetful, 30);
  ASSERT_FALSE(result);
  EXPECT_THAT(result.text, HasSubstr("linearizable"));
  EXPECT_THAT(result.text, HasSubstr("call 1 again"));
  EXPECT_THAT(result.text, Not(HasSubstr("left out")));
  EXPECT_THAT(result.text, HasSubstr("simulation_test.cc:"));
  EXPECT_TRUE(std::filesystem::exists(result.file + ".html"));

  ::setenv("HOLDFAST_REPLAY", result.file.c_str(), 1);
  EXPECT_THAT(play_seeds(forgetful, 30).text, HasSubstr("the failure that was recorded"));
  const Result corrected = play_seeds(simulation(), 30);
  EXPECT_TRUE(corrected) << corrected;
  EXPECT_THAT(corrected.text, HasSubstr("this run does not fail"));
}

TEST_F(Plays, AReadThatNeverSucceedsIsAFailureOfLiveness) {
  const auto mute = simulation(append, [](List&, Call& call) { call.returns(std::nullopt); });
  EXPECT_THAT(play_lines(mute, {}).text, HasSubstr("get a has not succeeded at member"));
}

TEST_F(Plays, InvariantsSeeAllLiveInstances) {
  const auto list = simulation().always("empty", [](const std::vector<const List*>& all) {
    const auto has = [](const List* each) { return !each->applied().state.empty(); };
    return std::ranges::count_if(all, has) == 3 ? "all three have an item" : "";
  });
  EXPECT_THAT(play_lines(list, {kAppend}).text, HasSubstr("all three have an item"));
}

TEST_F(Plays, StandbysThatDifferAreNoticed) {
  const auto list = simulation().standbys_agree([](const List& of) {
    const Applied applied = of.applied();
    const auto id = const_cast<List&>(of).host().node().options().self.value;
    return Applied{applied.next, applied.state.empty() ? "" : std::to_string(id)};
  });
  EXPECT_THAT(play_lines(list, {kAppend}).text, HasSubstr("standbys_agree"));
}

TEST_F(Plays, ACrashAtAMomentTakesWhatWasNotSynced) {
  const auto save = [](bool syncs) {
    return [syncs](List& list, Call&) {
      OwnFiles& files = list.host().files();
      if (!(syncs ? files.replace("file", "whole") : files.write("file", "whole"))) std::abort();
      list.host().moment("saved");
    };
  };
  const auto load = [](List& list, Call&) {
    if (list.host().files().read("file").value() != "whole") list.host().stop("the file is gone");
  };
  const auto play = [&](bool syncs) {
    return play_lines(
        simulation().call("save", To::kAnyMember, save(syncs)).call("load", To::kAnyMember, load),
        {"operation strike at=500ms node=2 arg=1",
         "operation ask at=600ms node=2 call=save",
         "operation ask at=900ms node=2 call=load"});
  };
  EXPECT_TRUE(holds(play(true)));
  const Result lost = play(false);
  EXPECT_THAT(lost.text, HasSubstr("member 2 loses power at the crash point \"saved\""));
  EXPECT_THAT(lost.text, HasSubstr("member 2 stops: \"the file is gone\""));
}

TEST_F(Plays, WhatLeavesTheWorldIsToldInWords) {
  const std::string thread = text_after([](List&) { std::thread([] {}).join(); });
  EXPECT_THAT(thread, HasSubstr("starts a thread"));
  EXPECT_THAT(text_after([](List&) { std::chrono::steady_clock::now(); }), HasSubstr("real clock"));
  EXPECT_THAT(text_after([](List&) { std::this_thread::sleep_for(std::chrono::seconds(1)); }),
              HasSubstr("sleeps in real time"));
  EXPECT_THAT(text_after([](List&) { std::random_device()(); }), HasSubstr("no seed decides"));
  EXPECT_THAT(text_after([](List&) { std::ofstream("file") << 1; }), HasSubstr("a real file"));
}

using Deeds = std::map<std::string, std::function<void()>>;

void expect_said(const Deeds& deeds, const std::string& words) {
  for (const auto& [name, deed] : deeds) {
    const std::string text = text_after([&deed = deed](List&) { deed(); });
    EXPECT_THAT(text, HasSubstr(words)) << name;
  }
}

template <typename Value>
void use(Value value) {
  [[maybe_unused]] const volatile Value used = value;
}

// These tests need no source lines, so an empty PATH hides addr2line, which would take most of
// their time.
class PlaysWithoutLines : public Plays {
 protected:
  PlaysWithoutLines() { ::setenv("PATH", "", 1); }

  ~PlaysWithoutLines() override { ::setenv("PATH", path_.c_str(), 1); }

 private:
  const std::string path_ = std::getenv("PATH");
};

TEST_F(PlaysWithoutLines, EachWayToTimeChanceAndThreadsIsNoticed) {
  timespec time{};
  thrd_t thread{};
  char byte = 0;
  expect_said({{"timespec_get", [&] { use(std::timespec_get(&time, TIME_UTC)); }},
               {"clock", [] { use(std::clock()); }}},
              "real clock");
  expect_said({{"clock_nanosleep", [&] { ::clock_nanosleep(CLOCK_MONOTONIC, 0, &time, nullptr); }},
               {"poll", [] { ::poll(nullptr, 0, -1); }}},
              "sleeps in real time");
  expect_said({{"random", [] { use(::random()); }},
               {"drand48", [] { use(::drand48()); }},
               {"arc4random", [] { use(::arc4random()); }},
               {"getentropy", [&] { use(::getentropy(&byte, 1)); }},
               {"urandom", [&] { std::ifstream("/dev/urandom").get(byte); }}},
              "no seed decides");
  const auto idle = [](void*) { return 0; };
  expect_said({{"thrd_create", [&] { ::thrd_create(&thread, idle, nullptr); }}}, "starts a thread");
  expect_said({{"system", [] { use(std::system("true")); }}}, "starts a process");
  expect_said({{"socket", [] { ::socket(AF_UNIX, SOCK_STREAM, 0); }}}, "opens a socket");
}

TEST_F(PlaysWithoutLines, RealFilesMayBeReadAndStayAsTheyAre) {
  std::ofstream("kept") << "text";
  std::string pattern = "madeXXXXXX";
  expect_said({{"creat", [] { ::creat("made", 0600); }},
               {"openat", [] { ::openat(AT_FDCWD, "kept", O_RDONLY | O_TRUNC); }},
               {"create_directory", [] { std::filesystem::create_directory("made"); }},
               {"rename", [] { std::filesystem::rename("kept", "made"); }},
               {"remove", [] { std::filesystem::remove("kept"); }}},
              "a real file");
  // mkstemp() may ask for random bytes before it creates the file.  Both are forbidden, so the test
  // expects only the beginning that the two error messages share.
  expect_said({{"mkstemp", [&] { use(::mkstemp(pattern.data())); }}}, "The state machine ");
  std::filesystem::remove_all("holdfast-failures");
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator("."), {}), 1);
  const auto read = [] {
    std::string text;
    if (!(std::ifstream("kept") >> text) || text != "text") std::abort();
  };
  expect_said({{"read", read}}, "passed");
}

TEST_F(PlaysWithoutLines, EachWayToEndTheProcessFails) {
  expect_said({{"exit", [] { std::exit(0); }},
               {"quick_exit", [] { std::quick_exit(0); }},
               {"SIGKILL", [] { std::raise(SIGKILL); }},
               {"SIGTERM", [] { ::kill(::getpid(), SIGTERM); }}},
              "ends the process");
  expect_said({{"abort", [] { std::abort(); }}, {"trap", [] { __builtin_trap(); }}}, "has aborted");
}

TEST_F(PlaysWithoutLines, EachWayToBlockFails) {
  const auto wait = [] {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable().wait(lock, [] { return false; });
  };
  const auto read = [] {
    std::array<int, 2> ends{};
    if (char byte = 0; ::pipe(ends.data()) == 0) use(::read(ends[0], &byte, 1));
  };
  expect_said({{"condition variable", wait}, {"read", read}}, "A step is blocked");
}

TEST_F(Plays, AnExitAndAnExceptionAreShownByTheirLines) {
  const auto here = [](int line) {
    return HasSubstr("simulation_test.cc:" + std::to_string(line));
  };
  EXPECT_THAT(text_after([](List&) { ::_exit(0); }), here(__LINE__));
  const std::string thrown = text_after([](List&) { throw std::runtime_error("no funds"); });
  EXPECT_THAT(thrown, here(__LINE__ - 1));
  EXPECT_THAT(thrown, HasSubstr("no funds"));
}

// Linux gives a thread that waits for a processor the same state as a running thread.
TEST(Waits, AThreadThatCanRunIsNotBlocked) {
  std::atomic<pid_t> id = 0;
  std::atomic<bool> spins = true;
  std::mutex mutex;
  std::unique_lock held(mutex);
  std::thread thread([&] {
    id = ::gettid();
    while (spins)
      std::this_thread::yield();
    const std::lock_guard lock(mutex);
  });
  while (id == 0)
    std::this_thread::yield();
  for (int i = 0; i < 100; ++i)
    EXPECT_EQ(tools::wait_of(id), tools::Wait::kNone);
  spins = false;
  while (tools::wait_of(id) != tools::Wait::kLock)
    std::this_thread::yield();
  held.unlock();
  thread.join();
}

TEST_F(Plays, TheRealClockCanBeAllowed) {
  const auto timed = [](List& list, Call& call) {
    std::chrono::steady_clock::now();
    append(list, call);
  };
  EXPECT_TRUE(holds(play_lines(simulation(timed).allow_real_clock(), {kAppend})));
}

TEST_F(Plays, AStepThatDoesNotEndIsShownByItsLine) {
  const auto list = simulation([](List&, Call& call) {
    for (volatile bool spins = true; spins;)
      call.outcome = Outcome::kFailed;
  });
  const std::string text = play_lines(list, {kAppend}).text;
  EXPECT_THAT(text, HasSubstr("A step does not end"));
  EXPECT_THAT(text, HasSubstr("simulation_test.cc:"));
}

TEST_F(Plays, WhatOutlivesARunIsNoticedWhenASeedIsPlayedTwice) {
  int calls = 0;
  const auto list = simulation().call("count", To::kAnyMember, [&calls](List&, Call& call) {
    call.returns(std::to_string(++calls));
  });
  EXPECT_THAT(play_seeds(list, 200).text,
              ContainsRegex("The same seed must give the same run.*replay: HOLDFAST_SEED=[0-9]+ "));
}

TEST_F(Plays, MistakesInATestAreNamed) {
  EXPECT_THAT(play_seeds(Simulation<List>("no name"), 1).text, HasSubstr("is not a name"));
  EXPECT_THAT(play_seeds(Simulation<List>("list"), 1).text, HasSubstr("it has no calls"));
  EXPECT_THAT(play_seeds(Simulation<List>("list").read("get", get), 1).text,
              HasSubstr("it promises nothing"));
  EXPECT_THAT(play_seeds(simulation().read("get", get), 1).text, HasSubstr("\"get\" already"));
  EXPECT_THAT(play_seeds(simulation(), 0).text, HasSubstr("test nothing"));
  EXPECT_THAT(play_lines(simulation(), {"operation ask at=1s node=1 call=put key=a"}).text,
              HasSubstr("no such call"));
  EXPECT_THAT(play_lines(simulation(), {"operation append at=1s node=1"}).text,
              HasSubstr("use ask or strike"));
  EXPECT_THAT(play_file(simulation(), "missing.plan").text, HasSubstr("missing.plan"));
  ::setenv("HOLDFAST_SEEDS", "many", 1);
  EXPECT_THAT(play_seeds(simulation(), 1).text, HasSubstr("HOLDFAST_SEEDS is 'many'"));
}

TEST_F(Plays, ACheckThatCanNeverObjectIsRefused) {
  Simulation<List> dropping("dropping");
  dropping.write("append", [](List&, Call& call) { call.outcome = Outcome::kOk; });
  dropping.check(nothing_lost()).digest([](const List& list) { return list.applied().state; });
  const auto idle = Simulation<List>(dropping).call("get", To::kAnyMember, get);
  for (const Result& result : {play_seeds(idle, 2),
                               play_lines(idle, {kAppend}),
                               play_cases(idle, any_lines(idle), 2),
                               play_schedules(idle)}) {
    EXPECT_FALSE(result);
    EXPECT_THAT(result.text, HasSubstr("the check 'nothing_lost' examines nothing"));
  }
  dropping.read("get", get);
  EXPECT_THAT(play_seeds(dropping, 2).text, HasSubstr("nothing_lost (safety)"));
  const Result without_reads = play_schedules(dropping, "--members 1 --budget append=1");
  EXPECT_THAT(without_reads.text, HasSubstr("nothing_lost is off, because --budget lacks"));
  EXPECT_THAT(without_reads.text, Not(HasSubstr("judged by: nothing_lost")));
}

Simulation<List> searchable(Body read = get) {
  return simulation(append, std::move(read)).digest([](const List& list) {
    return std::to_string(list.applied().next.value) + list.applied().state;
  });
}

TEST_F(Plays, EachVerdictNamesWhatTheTestTurnsOff) {
  const auto lax = searchable().without(Faults::kWipes).allow_real_clock();
  for (const Result& result : {play_seeds(lax, 1),
                               play_cases(lax, any_lines(lax), 1),
                               play_lines(lax, {kAppend}),
                               play_schedules(lax, "--members 1 --budget append=1")}) {
    EXPECT_THAT(result.text,
                HasSubstr("turned off by the test: lost disks, the ban on the real clock\n"));
  }
  EXPECT_THAT(play_seeds(simulation(), 1).text, Not(HasSubstr("turned off")));
}

void get_without_barrier(List& list, Call& call) {
  call.returns(list.applied().state);
}

TEST_F(Plays, ASearchPassesOnlyIfItIsComplete) {
  const Result complete = play_schedules(searchable(), "--members 2 --budget append=1,get=1");
  EXPECT_TRUE(complete) << complete;
  EXPECT_THAT(complete.text, HasSubstr("exhausted: list, append=1 get=1"));
  const Result cut_short = play_schedules(searchable(), "--states 50");
  EXPECT_FALSE(cut_short);
  EXPECT_THAT(cut_short.text, HasSubstr("--budget append=1,get=1,crash=1\n"));
  EXPECT_THAT(play_schedules(searchable(), "--budget put=1").text, HasSubstr("is not a call"));
  const auto crashing = searchable([](List&, Call&) { std::abort(); });
  const Result crash = play_schedules(crashing, "--members 1 --budget get=1");
  EXPECT_THAT(crash.text, HasSubstr("no_abort"));
  EXPECT_FALSE(play_file(crashing, crash.file));
}

TEST_F(Plays, TheScheduleOfASearchIsReplayed) {
  const auto stale = searchable(get_without_barrier);
  const Result result = play_schedules(stale, "--members 2 --budget append=1,get=1");
  ASSERT_FALSE(result);
  EXPECT_THAT(result.text, HasSubstr("HOLDFAST_REPLAY=holdfast-failures/list.schedule and this"));

  ::setenv("HOLDFAST_REPLAY", result.file.c_str(), 1);
  for (const Result& again : {play_schedules(stale), play_seeds(stale, 1)}) {
    EXPECT_FALSE(again);
    EXPECT_THAT(again.text, ContainsRegex("after event [0-9]+ .*: linearizable"));
  }
  Definition other = simulation();
  other.name = "other";
  EXPECT_THAT(play_seeds(other, 1).text, HasSubstr("1 seed passed"));
}

// Returns the number of calls and faults in a plan file.
std::size_t items_in(const std::string& path) {
  std::ifstream file(path);
  std::size_t items = 0;
  for (std::string line; std::getline(file, line);)
    items += line.starts_with("operation ") || line.starts_with("fault ") ? 1 : 0;
  return items;
}

TEST_F(Plays, AFailureUnderRapidCheckLeavesASmallPlanFile) {
  const auto dropping = simulation([](List&, Call& call) { call.outcome = Outcome::kOk; });
  const Result result = play_cases(dropping, any_lines(dropping), 10);
  ASSERT_FALSE(result);
  EXPECT_EQ(items_in(result.file), 1);
  EXPECT_THAT(play_file(dropping, result.file).text, HasSubstr("the failure that was recorded"));
  EXPECT_TRUE(holds(play_file(simulation(), result.file)));

  EXPECT_FALSE(rc::check([&] {
    const Result each = play_lines(dropping, *rc::gen::resize(8, any_lines(dropping)));
    if (!each) RC_FAIL(each.text);
  }));
  const std::string file = "holdfast-failures/list-linearizable.plan";
  EXPECT_EQ(items_in(file), 1);
  EXPECT_THAT(play_file(dropping, file).text, HasSubstr("the failure that was recorded"));
}

RC_GTEST_PROP(Lines, ThatRapidCheckDrawsAreSurvived, ()) {
  const auto list = simulation();
  const Result result = play_lines(list, *rc::gen::scale(0.2, any_lines(list)));
  if (!result) RC_FAIL(result.text);
}

}  // namespace
}  // namespace holdfast::testing

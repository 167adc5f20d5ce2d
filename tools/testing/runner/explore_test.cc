#include "tools/testing/runner/explore.h"

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "protocol/follower.h"

#include "real/program/files.h"

#include "scenarios/subjects/definition/checks.h"
#include "scenarios/subjects/definition/simulation.h"
#include "scenarios/subjects/machines/explore/folder.h"
#include "scenarios/subjects/services/simulation.h"
#include "tools/holdfast-sim/cli_explore.h"

namespace holdfast::tools {
namespace {

namespace checker = testing::checker;

using testing::Call;
using ::testing::ContainsRegex;
using testing::Definition;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using testing::To;
using ::testing::UnorderedElementsAre;

// This state machine keeps a list.  Tests add hooks for its start and for the end of each batch.
struct List final : StateMachine {
  using Hook = std::function<void(List&)>;

  List(Host& its_host, Hook first, Hook each)
      : host(its_host),
        follower(host.node()),
        changed(host.scheduler()),
        at_start(std::move(first)),
        after_batch(std::move(each)) {}

  void run() override {
    if (at_start) at_start(*this);
    while (true)
      follow();
  }

  void follow() {
    for (const Entry& entry : follower.next().entries)
      text += *entry.bytes;
    changed.notify_all();
    if (after_batch) after_batch(*this);
  }

  void lead() override { has_led = true; }

  Outcome append(const std::string& bytes, IdempotencyKey id) {
    return host.log().current_writer().append(std::make_shared<std::string>(bytes), id).outcome;
  }

  std::optional<std::string> get() {
    const auto end = host.log().reader().barrier(Duration::seconds(1));
    if (!end) return std::nullopt;
    changed.await([&] { return !*end || follower.position() > **end; });
    return text;
  }

  Host& host;
  Follower follower;
  Event changed;
  const Hook at_start;
  const Hook after_batch;
  std::string text;
  std::set<std::string> flags;
  bool has_led = false;
  // The digest by which the model checker tells states apart leaves this field out on purpose.
  std::string hidden;
};

using Simulation = testing::Simulation<List>;

Simulation list_simulation(List::Hook at_start = nullptr, List::Hook after_batch = nullptr) {
  Simulation simulation("list", std::move(at_start), std::move(after_batch));
  simulation.write("append", [](List& l, Call& c) { c.outcome = l.append(c.input, c.id()); })
      .read("get", [](List& l, Call& c) { c.returns(l.get()); })
      .check(testing::linearizable(testing::list_model))
      .standbys_agree([](const List& l) {
        return testing::Applied{l.follower.position(), l.text};
      })
      .digest([](const List& l) {
        std::string all = l.text + std::to_string(l.follower.position().value);
        for (const std::string& flag : l.flags)
          all += " " + flag;
        return all + (l.has_led ? "!" : "");
      });
  return simulation;
}

// Returns the simulation of the list with a further call, "act".
Simulation acting(std::function<void(List&)> act, List::Hook at_start = nullptr) {
  return list_simulation(std::move(at_start))
      .call("act", To::kAnyMember, [act = std::move(act)](List& l, Call& c) {
        act(l);
        c.outcome = Outcome::kOk;
      });
}

// Adds the calls "a" and "b", which each set a flag.  Their order is kept only in `hidden`, which
// the state's hash leaves out.
Simulation with_flags(Simulation simulation) {
  for (const std::string name : {"a", "b"}) {
    simulation.call(name, To::kAnyMember, [name](List& l, Call& c) {
      l.flags.insert(name);
      l.hidden += name;
      l.changed.notify_all();
      c.outcome = Outcome::kOk;
    });
  }
  return simulation;
}

class ExploreOwn : public ::testing::Test {
 protected:
  ~ExploreOwn() override { std::filesystem::remove_all(folder_); }

  int explore(const Definition& definition, const std::string& arguments) {
    return explore(explorable_state_machine(definition), arguments);
  }

  int explore(const std::shared_ptr<const Explorable>& subject, const std::string& arguments) {
    CLI::App app;
    const auto run = add_explore(app, {subject}, "list_test");
    return aloud([&] {
      try {
        app.parse("explore --save " + file_ + " " + arguments);
      } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : 2;
      }
      return run();
    });
  }

  int replay(const Definition& definition) {
    return aloud([&] {
      return replay_schedule_file({explorable_state_machine(definition)}, {.path = file_});
    });
  }

  nlohmann::json certificate(const Definition& definition, const std::string& arguments) {
    const std::string json = folder_ + "/certificate.json";
    EXPECT_EQ(explore(definition, arguments + " --json " + json), 0) << said_;
    return nlohmann::json::parse(read_file(json).value());
  }

  int aloud(const std::function<int()>& command) {
    if (!captures_) return command();
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    const int code = command();
    said_ = ::testing::internal::GetCapturedStderr();
    said_ += ::testing::internal::GetCapturedStdout();
    return code;
  }

  const std::string folder_ = ::testing::TempDir() + "explore-own-" + std::to_string(::getpid());
  const std::string file_ = folder_ + "/list.schedule";
  std::string said_;
  // A death test sets this to false, because GoogleTest already captures the output there.
  bool captures_ = true;
};

// Describes each folder that a crash can leave, as "a=x b=y", or as "none" if the folder is gone.
std::vector<std::string> left_of(const checker::Folder& folder) {
  std::vector<std::string> all;
  for (const std::string& bytes : folder.survivors(100)) {
    const checker::Folder left = checker::Folder::of(bytes);
    EXPECT_THAT(left.survivors(100), ElementsAre(bytes));
    all.emplace_back(left.exists() ? "" : "none");
    for (const auto& [name, file] : left.names())
      all.back() += (all.back().empty() ? "" : " ") + name + "=" + left.contents(file);
  }
  return all;
}

TEST(Folder, LosesWhatIsNotSynced) {
  checker::Folder folder;
  folder.make();
  const checker::Folder::File file = folder.create("f");
  folder.append(file, "abcd", 1);
  EXPECT_THAT(left_of(folder), ElementsAre("f=abcd", "f=ab", "f=", "", "none"));
  EXPECT_EQ(left_of(checker::Folder::of(folder.bytes())), left_of(folder));
  folder.sync(file);
  folder.sync_parent();
  EXPECT_THAT(left_of(folder), ElementsAre("f=abcd", ""));
  folder.sync_names();
  folder.append(file, "xyz", 2);
  EXPECT_THAT(left_of(folder), ElementsAre("f=abcdxyz", "f=abcdxy", "f=abcdx", "f=abcd"));
  folder.sync(file);
  folder.shorten(file, 0);
  folder.append(file, "12", 1);
  EXPECT_THAT(left_of(folder), ElementsAre("f=12", "f=1", "f=", "f=abcdxyz"));
}

TEST(Folder, RenamesWholeOrNotAtAll) {
  checker::Folder folder;
  folder.make();
  folder.sync_parent();
  const auto put = [&](const std::string& name, std::string_view bytes) {
    const checker::Folder::File file = folder.create(name);
    folder.append(file, bytes, 1);
    folder.sync(file);
  };
  put("f", "old");
  folder.sync_names();
  put("g", "new");
  folder.rename("g", "f");
  EXPECT_THAT(left_of(folder), UnorderedElementsAre("f=new", "f=old", "f=old g=new"));
  folder.sync_names();
  folder.remove("f");
  EXPECT_THAT(left_of(folder), ElementsAre("", "f=new"));
}

TEST_F(ExploreOwn, EndsWithACertificate) {
  const std::string json = folder_ + "/certificate.json";
  EXPECT_EQ(explore(list_simulation(), "--members 2 --audit --json " + json), 0) << said_;
  EXPECT_THAT(said_, HasSubstr("exhausted: list, append=2 get=1 crash=1\n"));
  EXPECT_THAT(said_, HasSubstr("judged by: linearizable, standbys_agree"));
  EXPECT_THAT(read_file(json).value(), HasSubstr("\"ending\": \"exhausted\""));
  EXPECT_FALSE(is_schedule(file_));
}

// A resent write tells a restarted member which member coordinates, and changes nothing else.
// --audit checks that states with equal hashes behave alike, so it fails unless the hash includes
// the coordinator.
TEST_F(ExploreOwn, NamesWhomAMemberTakesForTheCoordinator) {
  const Simulation reads =
      list_simulation([](List& l) { maybe(l.host.files().read("f").has_value()); });
  const std::string budget = "--budget append=1,crash=1,alarm=1 --where crash=2,alarm=1";
  EXPECT_EQ(explore(reads, budget + " --members 2 --audit"), 0) << said_;
}

TEST_F(ExploreOwn, BothEnginesFindTheSameStates) {
  const Simulation simulation = acting([](List& l) {
    maybe(l.host.files().write("f", l.text).has_value());
    l.host.moment("written");
  });
  for (const char* const line : {"--members 1 --budget append=1,act=1,crash=1",
                                 "--members 2 --budget append=1,retry=1 --files eager"}) {
    const nlohmann::json memo = certificate(simulation, line);
    const nlohmann::json all = certificate(simulation, line + std::string(" --engine replay"));
    EXPECT_GT(memo.at("states").get<int>(), 10);
    EXPECT_EQ(memo.at("states"), all.at("states")) << line;
    EXPECT_EQ(memo.at("states_sum"), all.at("states_sum")) << line;
  }
}

TEST_F(ExploreOwn, EveryKindOfSearchFindsABugAndSavesASchedule) {
  const Simulation simulation = list_simulation(nullptr, [](List& l) {
    if (l.text == "<1>" && l.has_led) l.text += "!";
  });
  const std::string files = " --junit " + folder_ + "/junit.xml --html " + folder_ + "/page.html";
  for (const std::string how : {"--order depth",
                                "--walks 200",
                                "--walks 200 --engine replay",
                                "--fewest-faults",
                                "--histories --links any --trace"}) {
    std::filesystem::remove_all(folder_);
    EXPECT_EQ(explore(simulation, "--members 2 --budget append=2,crash=1 " + how + files), 12)
        << how << said_;
    EXPECT_THAT(read_file(folder_ + "/junit.xml").value(), HasSubstr("&quot;&lt;1&gt;!&quot;"));
    EXPECT_THAT(read_file(folder_ + "/page.html").value(), HasSubstr("standbys_agree"));
    EXPECT_EQ(replay(simulation), 12) << how << said_;
  }
}

TEST_F(ExploreOwn, GoesOnWhereItWasStopped) {
  const std::string search = "--members 2 --budget append=2,get=2,crash=1 --order depth";
  const std::string resume = " --resume " + folder_ + "/kept";
  const nlohmann::json whole = certificate(list_simulation(), search);
  EXPECT_EQ(explore(list_simulation(), search + resume + " --time 1ns"), 14) << said_;
  EXPECT_EQ(explore(list_simulation(), search + resume + " --files eager"), 2) << said_;
  const nlohmann::json rest = certificate(list_simulation(), search + resume);
  EXPECT_EQ(rest.at("sessions").get<int>(), 2);
  EXPECT_EQ(rest.at("states_sum"), whole.at("states_sum"));
}

TEST_F(ExploreOwn, AnAbortLeavesAScheduleThatAbortsAgain) {
  const Simulation aborts = acting([](List& l) {
    if (!l.text.empty()) std::abort();
  });
  for (const std::string how : {"", " --walks 100", " --engine replay"}) {
    std::filesystem::remove_all(folder_);
    const std::string arguments = "--members 1 --budget append=1,act=1" + how;
    captures_ = false;
    EXPECT_EXIT(explore(aborts, arguments), ::testing::ExitedWithCode(10), "");
    EXPECT_THAT(read_file(file_).value(), ContainsRegex("\nact 1 +# act at 1\n$")) << how;
    EXPECT_EXIT(replay(aborts), ::testing::ExitedWithCode(10), "");
    EXPECT_EQ(replay(acting([](List&) {})), 0) << said_;
  }
}

// Stops the member if the file exists but is incomplete.
void expect_whole_file(List& l) {
  const auto file = l.host.files().read("f");
  if (file && *file && **file != "abcd") l.host.stop("the file is damaged");
}

TEST_F(ExploreOwn, CrashesWithinAJobAndSavesTheSchedule) {
  // The file is synced when the job ends, so only a crash within the job can damage it.
  const Simulation in_place = acting(
      [](List& l) {
        const auto job = [](Files& files, const std::string& folder) {
          std::unique_ptr<OpenFile> file;
          return files.make_directory(folder) ||
                 files.open(folder + "/f", Opening::kEmpty, &file) || file->write(0, "abcd") ||
                 file->sync();
        };
        maybe(l.host.files().run("save", job).has_value());
      },
      expect_whole_file);
  const Simulation replaced = acting(
      [](List& l) { maybe(l.host.files().replace("f", "abcd").has_value()); }, expect_whole_file);
  for (const std::string files : {"eager", "slow"}) {
    const std::string arguments = "--members 1 --files " + files + " --budget act=1,crash=";
    EXPECT_EQ(explore(replaced, arguments + "2"), 0) << said_;
    EXPECT_EQ(explore(in_place, arguments + "1"), 12) << said_;
    EXPECT_THAT(said_, HasSubstr("the crash came in a job that makes its folder, creates 'f'"));
    ASSERT_TRUE(is_schedule(file_));
    EXPECT_EQ(replay(in_place), 12) << said_;
    EXPECT_THAT(said_, ContainsRegex("no_stop: member 1 stops .*: the file is damaged"));
  }
  EXPECT_EQ(replay(replaced), 0) << said_;
  EXPECT_THAT(said_, HasSubstr("starts again; 'f.new' holds"));
}

// The first crash only kills the process, so the file is still there but unsynced.  A second crash,
// a loss of power, must then be able to lose it.
TEST_F(ExploreOwn, AKilledProcessLeavesFilesUnsynced) {
  const Simulation trusting =
      acting([](List& l) { maybe(l.host.files().write("f", "abcd").has_value()); },
             [](List& l) {
               const bool is_there = l.host.files().read("f").value() == "abcd";
               const bool was_there = l.host.files().read("seen").value().has_value();
               if (was_there && !is_there) l.host.stop("the file has gone");
               if (is_there) maybe(l.host.files().replace("seen", "").has_value());
             });
  const std::string arguments = "--members 1 --after act --budget crash=";
  EXPECT_EQ(explore(trusting, arguments + "1"), 0) << said_;
  EXPECT_EQ(explore(trusting, arguments + "2"), 12) << said_;
}

TEST_F(ExploreOwn, CrashesAtAMomentBeforeTheAnswer) {
  Simulation simulation = list_simulation();
  simulation.write("marked", [](List& l, Call& c) {
    c.outcome = l.append(c.input, c.id());
    l.host.moment("before_answer");
  });
  simulation.check({"answered", "A write that is read was answered.", [](const auto& history) {
                      const bool is_wrong = history.size() == 2 && !history[1].output.empty() &&
                                            history[0].outcome != Outcome::kOk;
                      return is_wrong ? std::optional(testing::Objection{"no"}) : std::nullopt;
                    }});
  EXPECT_EQ(explore(simulation, "--members 1 --budget marked=1,get=1,elect=1"), 0) << said_;
  EXPECT_THAT(said_, HasSubstr("crash points reached: before_answer"));
  EXPECT_EQ(explore(simulation, "--members 1 --budget marked=1,get=1,elect=1,crash=1"), 12)
      << said_;
  EXPECT_THAT(said_, HasSubstr("member 1 crashes at the crash point 'before_answer'"));
}

TEST_F(ExploreOwn, RepeatsAWriteUnderItsId) {
  Simulation simulation = list_simulation();
  simulation.write("keyless", [](List& l, Call& c) { c.outcome = l.append(c.input, {}); });
  EXPECT_EQ(explore(simulation, "--members 2 --budget append=1,retry=1,get=1"), 0) << said_;
  EXPECT_EQ(explore(simulation, "--members 2 --budget keyless=1,retry=1,get=1"), 12) << said_;
  EXPECT_THAT(said_, HasSubstr("gets call 1 again: keyless(a, <1>)"));
  EXPECT_THAT(said_, HasSubstr("linearizable: "));
}

TEST_F(ExploreOwn, AsksInvariantsOfAllLiveInstances) {
  Simulation simulation = list_simulation();
  simulation.always("one_leader", [](const std::vector<const List*>& all) {
    return std::ranges::count(all, true, &List::has_led) > 1 ? "two have led" : "";
  });
  EXPECT_EQ(explore(simulation, "--members 2 --budget append=1,crash=1"), 0) << said_;
  EXPECT_EQ(explore(simulation, "--members 2 --budget elect=1"), 12) << said_;
  EXPECT_THAT(said_, HasSubstr("one_leader: two have led\n"));
  EXPECT_THAT(said_, HasSubstr("member 2 becomes the coordinator\npromised at "));
  EXPECT_THAT(said_, HasSubstr("explore_test.cc:"));
  EXPECT_EQ(replay(simulation), 12) << said_;
}

TEST_F(ExploreOwn, CallsTheStateCheckOfAMachine) {
  struct Checked final : StateMachine {
    explicit Checked(Host&) {}

    void run() override {}

    void check_state() const {
      if (calls > 1) throw std::logic_error("two calls are counted");
    }

    int calls = 0;
  };

  testing::Simulation<Checked> simulation("checked");
  simulation
      .call("act",
            To::kAnyMember,
            [](Checked& machine, Call& c) {
              ++machine.calls;
              c.outcome = Outcome::kOk;
            })
      .digest([](const Checked& machine) { return std::to_string(machine.calls); });
  EXPECT_EQ(explore(simulation, "--members 1 --budget act=1"), 0) << said_;
  EXPECT_EQ(explore(simulation, "--members 1 --budget act=2"), 12) << said_;
  EXPECT_THAT(said_, HasSubstr("check_state() of member 1 throws: two calls are counted"));
}

TEST_F(ExploreOwn, FindsAStandbyThatDiffers) {
  const Simulation simulation = list_simulation(nullptr, [](List& l) {
    if (l.text == "<1>" && l.has_led) l.text += "!";
  });
  EXPECT_EQ(explore(simulation, "--members 2 --budget append=2"), 12) << said_;
  EXPECT_THAT(
      said_,
      HasSubstr(R"(holds "<1>", but an instance that had applied the same positions held "<1>!")"));
}

// The search must not merge two states that differ only in a local variable, whichever of them it
// meets first.
TEST_F(ExploreOwn, TellsLocalVariablesApart) {
  int missed_on_trust = 0;
  for (const std::string wrong : {"a", "b"}) {
    const Simulation simulation = with_flags(list_simulation([wrong](List& l) {
      l.follow();
      l.changed.await([&] { return !l.flags.empty(); });
      const std::string first = *l.flags.begin();
      const bool is_early = l.text.empty();
      l.follow();
      if (is_early && l.flags.size() == 2 && first == wrong) l.host.stop(first + " came first");
    }));
    const std::string arguments = "--members 1 --budget a=1,b=1,append=1";
    EXPECT_EQ(explore(simulation, arguments), 12) << said_;
    EXPECT_THAT(said_, HasSubstr(wrong + " came first"));
    missed_on_trust += explore(simulation, arguments + " --trust-digest") != 12;
  }
  EXPECT_GT(missed_on_trust, 0);
}

TEST_F(ExploreOwn, AnAuditFindsWhatTheDigestLeavesOut) {
  Simulation simulation = with_flags(list_simulation());
  simulation.call("tell", To::kAnyMember, [](List& l, Call& c) { c.returns(l.hidden); });
  EXPECT_EQ(explore(simulation, "--members 1 --budget a=1,b=1,tell=1 --audit"), 13) << said_;
  EXPECT_THAT(said_, HasSubstr("a field that its digest leaves out"));
}

TEST_F(ExploreOwn, AMachineMayStopOnlyAfterAnErrorOfItsDisk) {
  const auto save = [](List& l) { return l.host.files().replace("f", "abcd").has_value(); };
  const Simulation stops = acting([save](List& l) {
    if (!save(l)) l.host.stop("cannot save");
  });
  EXPECT_EQ(explore(stops, "--members 1 --budget act=1,error=1"), 0) << said_;
  const Simulation throws = acting([save](List& l) {
    if (!save(l)) throw std::runtime_error("cannot save");
  });
  EXPECT_EQ(explore(throws, "--members 1 --budget act=1,error=1"), 12) << said_;
  EXPECT_THAT(said_, HasSubstr("no_exception: the machine on member 1 throws: cannot save"));
}

TEST_F(ExploreOwn, WhatIsNotModelledDoesNotPass) {
  const std::string arguments = "--members 1 --budget act=1";
  const Simulation locks = acting([](List& l) {
    const auto job = [](Files& files, const std::string& folder) {
      std::unique_ptr<HeldLock> lock;
      return files.lock(folder + "/lock", &lock);
    };
    maybe(l.host.files().run("lock", job).has_value());
  });
  EXPECT_EQ(explore(locks, arguments), 14) << said_;
  EXPECT_THAT(said_, HasSubstr("unmodelled: the machine on member 1 locks"));

  const Simulation unsynced = acting([](List& l) {
    for (const char* const name : {"f", "g", "h"})
      maybe(l.host.files().write(name, "abcd").has_value());
  });
  EXPECT_EQ(explore(unsynced, arguments + ",crash=1"), 14) << said_;
  EXPECT_THAT(said_, HasSubstr("so many unsynced changes"));

  const Simulation endless = acting([](List& l) {
    while (true)
      maybe(l.host.files().read("f").has_value());
  });
  EXPECT_EQ(explore(endless, arguments + " --files eager"), 14) << said_;
  EXPECT_THAT(said_, HasSubstr("without end"));

  const Simulation draws =
      list_simulation().call("act", To::kAnyMember, [](List&, Call& c) { c.draw(2); });
  EXPECT_EQ(explore(draws, arguments), 14) << said_;
  EXPECT_EQ(explore(draws, arguments + " --seed 7"), 0) << said_;

  const Simulation sleeps =
      acting([](List& l) { l.host.scheduler().sleep_for(Duration::milliseconds(1)); });
  EXPECT_EQ(explore(sleeps, arguments), 15) << said_;
  EXPECT_THAT(said_, HasSubstr("'act' never succeeded"));
  EXPECT_EQ(explore(sleeps, arguments + ",alarm=1"), 0) << said_;
}

using Orders = std::set<std::string>;

// This service remembers its commands.
struct Commands {
  std::string apply(const Command& command) { return all += command.bytes; }

  std::string query(std::string_view) const { return all; }

  void save(Sink& out) const { out.write(all); }

  void restore(Source& in) { in.read(all); }

  std::string all;
};

// Client `a` submits "a" and then "A", client `b` submits "b" and then "B", and client `w` submits
// its session's number.  `condition` must always hold.
testing::Simulation<Commands> commands_with(std::function<bool(const Commands&)> condition) {
  testing::Simulation<Commands> simulation("commands");
  for (const std::string letters : {"aA", "bB"}) {
    simulation.client(letters.substr(0, 1), [letters](testing::Session& s) {
      s.submit(letters.substr(0, 1));
      s.submit(letters.substr(1));
    });
  }
  simulation.client("w", [](testing::Session& s) { s.submit(std::to_string(s.number())); });
  return simulation.always("condition", std::move(condition));
}

testing::Simulation<Commands> collecting(Orders& orders, std::size_t length) {
  return commands_with([&orders, length](const Commands& state) {
    if (state.all.size() == length) orders.insert(state.all);
    return true;
  });
}

TEST_F(ExploreOwn, ReachesEveryOrderOfAServicesRequests) {
  const Orders all{"aAbB", "abAB", "abBA", "baAB", "baBA", "bBaA"};
  Orders orders;
  EXPECT_EQ(explore(collecting(orders, 4), "--budget a=1,b=1 --audit"), 0) << said_;
  EXPECT_EQ(std::exchange(orders, {}), all);
  EXPECT_EQ(explore(collecting(orders, 4), "--budget a=1,b=1 --members 1 --files eager"), 0);
  EXPECT_EQ(std::exchange(orders, {}), all);
  EXPECT_EQ(explore(collecting(orders, 6), "--after a --budget a=1,b=1 --members 2"), 0) << said_;
  EXPECT_EQ(std::exchange(orders, {}).size(), 6u);
  EXPECT_EQ(explore(collecting(orders, 4), "--budget a=1,b=1 --clients eager"), 0) << said_;
  EXPECT_EQ(orders.size(), 4u);
  EXPECT_THAT(said_, HasSubstr("some orders of requests are missing"));
}

TEST_F(ExploreOwn, BothEnginesPauseClientsAlike) {
  const auto simulation = commands_with([](const Commands&) { return true; });
  const std::string line = "--members 1 --budget a=1,b=1,crash=1";
  EXPECT_EQ(certificate(simulation, line).at("states_sum"),
            certificate(simulation, line + " --engine replay").at("states_sum"));
}

TEST_F(ExploreOwn, ReplaysSchedulesWithAndWithoutPauses) {
  const auto never = [](const std::string& order) {
    return commands_with([order](const Commands& state) { return state.all != order; });
  };
  EXPECT_EQ(explore(never("abBA"), "--budget a=1,b=1"), 12) << said_;
  EXPECT_EQ(replay(never("abBA")), 12) << said_;
  EXPECT_EQ(explore(never("aA"), "--budget a=1 --clients eager"), 12) << said_;
  // The setting `clients` is removed to imitate a file of release 0.3.0, which must still replay.
  std::string text = read_file(file_).value();
  const std::string setting = "clients eager\n";
  ASSERT_EQ(write_file(file_, text.erase(text.find(setting), setting.size())), "");
  EXPECT_EQ(replay(never("aA")), 12) << said_;
}

TEST_F(ExploreOwn, ReportsAViolationThatIsOverWhenTheSearchBegins) {
  const auto simulation = commands_with([](const Commands& state) { return state.all != "a"; });
  for (const std::string engine : {"", " --engine replay", " --walks 1"}) {
    EXPECT_EQ(explore(simulation, "--members 1 --after a --budget b=1" + engine), 12) << said_;
    EXPECT_EQ(replay(simulation), 12) << said_;
  }
}

TEST_F(ExploreOwn, SaysThatNotAllClientsCanPause) {
  const auto simulation = commands_with([](const Commands&) { return true; });
  const std::string line = "--members 1 --after w,b,snapshot,barrier --budget a=";
  EXPECT_EQ(explore(simulation, line + "3"), 0) << said_;
  EXPECT_THAT(said_, HasSubstr("at most 2 clients of a member pause"));
  EXPECT_EQ(explore(simulation, line + "2"), 0) << said_;
  EXPECT_THAT(said_, HasSubstr("anything may happen between two requests"));
}

TEST_F(ExploreOwn, BeginsClientsOfOneKindInEveryOrderIfAsked) {
  Orders orders;
  EXPECT_EQ(explore(collecting(orders, 3), "--members 1 --after w --budget w=2"), 0) << said_;
  EXPECT_THAT(orders, ElementsAre("123"));
  EXPECT_THAT(said_, HasSubstr("--numbering all tries each order"));
  EXPECT_EQ(explore(collecting(orders, 3), "--members 1 --after w --budget w=2 --numbering all"),
            0);
  EXPECT_THAT(orders, ElementsAre("123", "132"));
  const auto rising = commands_with([](const Commands& state) { return state.all != "312"; });
  EXPECT_EQ(explore(rising, "--members 1 --budget w=3 --numbering all"), 12) << said_;
  EXPECT_EQ(replay(rising), 12) << said_;
  for (const std::string wrong : {"w=2 --numbering w=1+1", "w=2 --numbering a=2+1"}) {
    EXPECT_EQ(explore(rising, "--budget " + wrong), 2);
    EXPECT_THAT(said_, HasSubstr("is no order of calls"));
  }
  EXPECT_EQ(explore(rising, "--budget w=7 --numbering all"), 2);
  EXPECT_THAT(said_, HasSubstr("over 1000 orders"));
}

TEST_F(ExploreOwn, ReachesEveryOrderOfAStateMachinesCalls) {
  Orders orders;
  const Simulation simulation = list_simulation(nullptr, [&](List& l) {
    if (l.text.size() == 12) orders.insert(l.text);
  });
  const std::string line = "--members 1 --budget append=2,append:b=2";
  EXPECT_EQ(explore(simulation, line), 0) << said_;
  EXPECT_EQ(orders.size(), 6u);
  EXPECT_EQ(explore(simulation, line + " --numbering all"), 0) << said_;
  EXPECT_EQ(orders.size(), 24u);
}

// This process remembers the numbers of its calls.
class Numbers final : public testing::ProtocolProcess {
 public:
  explicit Numbers(Orders& orders) : orders_(orders) {}

  void start() override {}

  void on_frame(const Frame&) override {}

  void on_call(const Call& call) override {
    all_ += std::to_string(call.number);
    if (all_.size() == 4) orders_.insert(all_);
  }

  std::optional<std::string> digest() const override { return all_; }

 private:
  Orders& orders_;
  std::string all_;
};

TEST_F(ExploreOwn, ReachesEveryOrderOfAProtocolsCalls) {
  Orders orders;
  const testing::Protocol protocol{
      .name = "numbers",
      .nodes = 1,
      .make = [&](testing::NodeContext&) { return std::make_unique<Numbers>(orders); },
      .calls = {{.name = "a", .explored = 2}, {.name = "b", .explored = 2}}};
  EXPECT_EQ(explore(explorable_protocol(protocol), ""), 0) << said_;
  EXPECT_EQ(orders.size(), 6u);
  EXPECT_EQ(explore(explorable_protocol(protocol), "--numbering all"), 0) << said_;
  EXPECT_EQ(orders.size(), 24u);
}

TEST_F(ExploreOwn, ALimitLeavesNoCertificate) {
  EXPECT_EQ(explore(list_simulation(), "--budget append=3,get=2,crash=1 --time 1ns"), 14) << said_;
  EXPECT_THAT(said_, HasSubstr("the time is up"));
  EXPECT_THAT(said_, Not(HasSubstr("covered")));
}

TEST_F(ExploreOwn, RefusesWhatItCannotDo) {
  Simulation simulation = list_simulation();
  simulation.keys({"a", "b", "c", "d"}).without(testing::Faults::kWipes);
  const std::pair<const char*, const char*> cases[] = {
      {"--budget put=1", "'put' is not a call of 'list'; use append, get"},
      {"--budget append:z=1", "a key among a, b, c, d"},
      {"--budget append", "not a valid budget"},
      {"--budget append=21", "not a valid budget"},
      {"--budget wipe=1", "does not promise to survive 'wipe'"},
      {"--budget retry=1", "'retry' repeats a write"},
      {"--budget cut=1 --links any", "--links any has none"},
      {"--after crash", "'crash' is not a call"},
      {"--after append,append:b,append:c,append:d,get,get:b,get:c,get:d", "7 kinds of calls"},
      {"--where crash=4", "members from 1 to 3"},
      {"--where cut=1", "cannot be limited"},
      {"--members 0", "not a number from 1 to 5"},
      {"--time", "--time"},
      {"--deep", "--deep"},
  };
  for (const auto& [arguments, message] : cases) {
    EXPECT_EQ(explore(simulation, arguments), 2) << arguments;
    EXPECT_THAT(said_, HasSubstr(message));
  }
  EXPECT_EQ(explore(Simulation("list", nullptr, nullptr), ""), 2);
  EXPECT_THAT(said_, HasSubstr("has no digest"));
  EXPECT_EQ(explore(simulation, "--help"), 0);
  EXPECT_THAT(said_, HasSubstr("default append=2,get=1,crash=1"));
}

TEST_F(ExploreOwn, RefusesADamagedSchedule) {
  const std::string head = "holdfast-own-schedule 1\nsimulation list\narguments --members 1\n";
  const std::pair<std::string, const char*> cases[] = {
      {"", "it is empty"},
      {"boot 1\n", "line 1: a schedule begins with"},
      {"holdfast-own-schedule 1\nsimulation other\n", "'other' is not a simulation"},
      {head, "has no events"},
      {head + "boot 1\ndo put 1\n", "line 5: 'do put 1' is not an event"},
      {head + "crash-in 0 boot 1\n", "line 4: .* is not an event"},
      {head + "boot 9\n", "line 4: .* not possible"},
      {head + "boot 1\ncrash 1 7\n", "line 5: .* not possible"},
  };
  for (const auto& [text, message] : cases) {
    ASSERT_EQ(write_file(file_, text), "");
    EXPECT_EQ(replay(list_simulation()), 2) << text;
    EXPECT_THAT(said_, ContainsRegex(message));
  }
  ASSERT_EQ(write_file(file_, head + "boot 1\r\n  crash 1 0  # why\n"), "");
  EXPECT_EQ(replay(list_simulation()), 0) << said_;
}

}  // namespace
}  // namespace holdfast::tools

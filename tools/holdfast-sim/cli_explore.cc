#include "tools/holdfast-sim/cli_explore.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "real/program/decimal.h"

#include "tools/holdfast-sim/explore/search.h"

namespace holdfast::tools {

namespace {

// Adds a flag whose value must be one of `words`.
template <typename Value>
void add_choice(CLI::App& app,
                const std::string& name,
                Value& value,
                const std::vector<std::pair<std::string, Value>>& words,
                const std::string& help) {
  add(
      app,
      name,
      [&value, words](const auto& flag, const auto& text) {
        std::string known;
        for (const auto& [word, each] : words) {
          known += (known.empty() ? "" : ", ") + word;
          if (word != text) continue;
          value = each;
          return;
        }
        refuse(flag, text, "is none of " + known);
      },
      help)
      ->type_name("WORD");
}

// Adds the flag for one setting of the model checker.  Its value is stored unparsed, because the
// same setting may also come from a saved counterexample (a schedule file).
void add_model_setting(CLI::App& explore, const ModelSetting& setting, ModelSettings& settings) {
  const std::string flag = "--" + setting.name;
  const auto set = [&settings, name = setting.name](const std::string& value) {
    settings.values[name] = value;
  };
  const auto add_all = [&settings, name = setting.name](const std::vector<std::string>& items) {
    for (const std::string& item : items)
      settings.add_to_list(name, item);
  };
  if (setting.value.empty()) {
    explore.add_flag_callback(
        flag, [set] { set(""); }, setting.help);
  } else if (setting.is_list()) {
    explore.add_option_function<std::vector<std::string>>(flag, add_all, setting.help)
        ->type_name(setting.value)
        ->delimiter(',')
        ->take_all();
  } else {
    explore.add_option_function<std::string>(flag, set, setting.help)->type_name(setting.value);
  }
}

void add_walks(CLI::App& explore, ExploreCommand& command) {
  add(
      explore,
      "--walks",
      [&command](const auto& flag, const auto& text) {
        command.options.walks.walks = count_of(flag, text);
      },
      "take this many random walks instead of exploring all schedules; with --engine replay the "
      "code runs at each step, which is faster if states rarely repeat")
      ->type_name("N");
  add(
      explore,
      "--seed",
      [&command](const auto& flag, const auto& text) {
        command.options.walks.seed = seed_of(flag, text);
        command.settings.values["seed"] = std::to_string(command.options.walks.seed);
      },
      "the seed of the walks (default 1), and of the numbers that a state machine's calls draw")
      ->type_name("S");
  explore
      .add_option_function<std::uint32_t>(
          "--bug-depth",
          [&command](const std::uint32_t& depth) {
            command.options.walks.choice = explore::Choice::kPriorities;
            command.options.walks.bug_depth = depth;
          },
          "choose each step of a walk by random priorities of links and members, which change D - "
          "1 times per walk")
      ->type_name("D")
      ->transform(decimal())
      ->check(CLI::Range(1u, 100u));
}

void add_limits(CLI::App& explore, ExploreCommand& command) {
  add(
      explore,
      "--time",
      [&command](const auto& flag, const auto& text) {
        command.limits.real_ns = duration_of(flag, text).ns();
      },
      "stop after this much real time; without it, each search of your own code stops after "
      "2m of processor time")
      ->type_name("T");
  explore
      .add_option_function<std::uint64_t>(
          "--memory",
          [&command](const std::uint64_t& megabytes) {
            command.limits.bytes = megabytes * 1'000'000;
          },
          "stop when visited states and frontier use this many megabytes")
      ->type_name("MB")
      ->transform(decimal())
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1'000'000}));
  add(
      explore,
      "--states",
      [&command](const auto& flag, const auto& text) { command.states = count_of(flag, text); },
      "stop after this many states")
      ->type_name("N");
}

void add_files(CLI::App& explore, ExploreCommand& command) {
  explore
      .add_option("--resume",
                  command.resume,
                  "depth first: continue the search saved in this file, if it exists, and save it "
                  "there when --time, --memory or Ctrl-C ends it")
      ->type_name("FILE");
  explore.add_option("--json", command.json, "write the certificate to this file, as JSON")
      ->type_name("FILE");
  explore.add_option("--junit", command.junit, "write the result to this file, as JUnit XML")
      ->type_name("FILE");
  explore
      .add_option(
          "--html", command.html, "write the events of a violation as an HTML page to this file")
      ->type_name("FILE");
  explore.add_option("--save", command.save, "write the events of a violation to this file")
      ->type_name("FILE");
  explore
      .add_option("--replay",
                  command.replay,
                  "replay the events of a file that --save wrote, which may have been edited")
      ->type_name("FILE");
}

}  // namespace

std::function<int()> add_explore(CLI::App& app, Explorables subjects, std::string program) {
  const auto shared = std::make_shared<ExploreCommand>();
  ExploreCommand& command = *shared;
  command.program = std::move(program);
  CLI::App& explore = *app.add_subcommand(
      "explore", "check every schedule of a small configuration (model checking)");
  explore.option_defaults()->take_last();
  std::string help;
  for (const auto& subject : subjects)
    if (const std::string its = subject->info().help; !help.ends_with(its)) help += its;
  explore.footer(
      help +
      "\nexit codes: 0 exhausted without a violation, 2 bad usage, 10 the code aborts or hangs,\n"
      "11 a state is stuck, 12 a violation, 13 a member is not deterministic, or the engines "
      "disagree,\n"
      "or LevelDB and the disk of the search do, 14 stopped by a limit or by something that is not "
      "modelled,\n"
      "15 exhausted, but a call never succeeded, 130 interrupted");
  const ExplorableInfo info = subjects.front()->info();
  explore.add_option("NAME", command.settings.name, "the " + info.noun + " to explore (--list)");
  explore.add_flag("--list", command.list, "describe the " + info.noun + "s");
  for (const ModelSetting& setting : common_settings())
    add_model_setting(explore, setting, command.settings);
  // The setting "seed" is skipped, because the flags for random walks (add_walks()) always include
  // --seed.
  for (const ModelSetting& setting : info.settings)
    if (setting.name != "seed") add_model_setting(explore, setting, command.settings);
  add_choice(explore,
             "--engine",
             command.options.engine,
             {{"memo", explore::Engine::kMemo}, {"replay", explore::Engine::kReplay}},
             "memo (caches the members' steps), or replay (the slower reference engine)");
  add_choice(explore,
             "--order",
             command.options.order,
             {{"breadth", explore::Order::kBreadthFirst}, {"depth", explore::Order::kDepthFirst}},
             "breadth first (finds the shortest counterexamples) or depth first");
  explore.add_flag("--fewest-faults",
                   command.fewest_faults,
                   "explore smaller budgets of faults first, so that a violation needs the fewest "
                   "faults, and then the fewest events");
  add_walks(explore, command);
  add_limits(explore, command);
  explore.add_flag("--liveness",
                   command.options.liveness,
                   "check from each state that the cluster works again once faults stop");
  explore.add_flag("--trace", command.trace, "print every event and frame of a violation");
  add_files(explore, command);
  return [shared, all = std::move(subjects)] { return explore_command(all, *shared); };
}

void add_calibrate(CLI::App& app, CalibrateCommand& command) {
  CLI::App& calibrate = *app.add_subcommand(
      "calibrate",
      "count the states of well-known models, and compare with their published figures");
  calibrate.footer("exit codes: 0 every figure is exact, 2 bad usage, 16 a figure differs");
  calibrate.add_option("NAME", command.names, "models (default: all)");
  calibrate.add_option("--json", command.json, "write the report to this file, as JSON")
      ->type_name("FILE");
}

}  // namespace holdfast::tools

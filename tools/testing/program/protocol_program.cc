#include "tools/testing/program/protocol_program.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "real/trace/stack_overflow.h"
#include "sim/plan/text.h"

#include "scenarios/plan/plan_items.h"
#include "scenarios/shrink.h"
#include "tools/common/files.h"
#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/testing/program/protocol_page.h"
#include "tools/testing/protocols/case_file.h"
#include "tools/testing/protocols/seeds.h"

namespace holdfast::tools {
namespace {

namespace own = testing::own;
using Error = tl::unexpected<std::string>;

constexpr std::string_view kUsage =
    R"(usage: {0} run [--seed FIRST] [--seeds COUNT] [--out FOLDER]
       {0} explore [--states MOST] [--out FOLDER]
       {0} replay SEED|FILE

  run       plays seeds (1 to 1000) until one fails, and makes that run small
  explore   goes through every schedule within the protocol's bounds (at most 20000000 states)
  replay    plays one seed, or a file that run or explore wrote into FOLDER (holdfast-failures)

  --with SWITCH   turns a switch on; a file has its own. This protocol has: {1}
  --html FILE     writes the story as a page for a browser
  --trace         prints the whole story, with every frame

exit codes: 0 passed, 2 bad usage, 10 an exception or a crash, 11 a judge objects to the end of a
run, 12 to anything else, 13 not deterministic, 14 not finished
)";

// Of a longer story the end is shown.
constexpr std::size_t kLinesShown = 60;
// One of so many seeds is played twice.
constexpr std::uint64_t kTwiceEvery = 20;
// A run with so many faults and requests is small enough; else so many more failures are shrunk.
constexpr std::size_t kFewItems = 4;
constexpr int kOtherFailuresMax = 5;

struct Command {
  std::string name;
  std::string what;
  std::vector<std::string> with;
  std::uint64_t seed = 1;
  std::uint64_t seeds = 1000;
  std::uint64_t states = 20'000'000;
  std::string out = "holdfast-failures";
  std::string html;
  bool trace = false;
};

// What is wrong, or nothing.
std::string take_flag(Command& command, const std::string& flag, const std::string* value) {
  std::map<std::string, std::uint64_t*> numbers;
  std::map<std::string, std::string*> texts{{"--html", &command.html}};
  if (command.name == "run") numbers = {{"--seed", &command.seed}, {"--seeds", &command.seeds}};
  if (command.name == "explore") numbers = {{"--states", &command.states}};
  if (command.name != "replay") texts["--out"] = &command.out;
  if (flag == "--with") texts[flag] = &command.with.emplace_back();
  if (!numbers.contains(flag) && !texts.contains(flag)) {
    return fmt::format("'{}' is not an argument of {}; see --help", flag, command.name);
  }
  if (value == nullptr || value->empty()) return flag + " needs a value; see --help";
  if (texts.contains(flag)) {
    *texts[flag] = *value;
    return "";
  }
  const std::uint64_t least = flag == "--seed" ? 0 : 1;
  const auto number = sim::parse_unsigned(*value);
  if (!number || *number < least)
    return fmt::format("{} is '{}'; use a number from {}", flag, *value, least);
  *numbers[flag] = *number;
  return "";
}

tl::expected<Command, std::string> parse(std::span<const std::string> words) {
  if (words.empty() || (words[0] != "run" && words[0] != "explore" && words[0] != "replay")) {
    return Error("the first argument must be run, explore or replay; see --help");
  }
  Command command{.name = words[0]};
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i] == "--trace") {
      command.trace = true;
    } else if (command.name == "replay" && command.what.empty() && !words[i].starts_with("--")) {
      command.what = words[i];
    } else {
      std::string problem =
          take_flag(command, words[i], i + 1 < words.size() ? &words[i + 1] : nullptr);
      if (!problem.empty()) return Error(std::move(problem));
      ++i;
    }
  }
  if (command.name == "replay" && command.what.empty())
    return Error("replay needs a seed or a file");
  return command;
}

// While it lives, a process that dies of its user's code says where.  A signal handler can only
// find that in a static.
class LastWords {
 public:
  LastWords() {
    real::use_signal_stack();
    struct sigaction action = {};
    action.sa_sigaction = &say;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    for (const int signal : kSignals)
      ::sigaction(signal, &action, nullptr);
  }

  ~LastWords() {
    for (const int signal : kSignals)
      std::signal(signal, SIG_DFL);
  }

  LastWords(const LastWords&) = delete;
  LastWords& operator=(const LastWords&) = delete;

  void are(std::string_view text) { last_size = text.copy(last_text, sizeof last_text); }

 private:
  static constexpr std::array kSignals{SIGABRT, SIGSEGV, SIGFPE, SIGILL, SIGBUS};

  static void write_error(std::string_view text) {
    maybe(::write(STDERR_FILENO, text.data(), text.size()) < 0);
  }

  static void say(int /*signal*/, siginfo_t* info, void* context) {
    if (real::is_stack_overflow(*info, context)) write_error(real::kStackOverflowText);
    write_error({last_text, last_size});
    ::_exit(kExitCrash);
  }

  static inline char last_text[1024];
  static inline std::size_t last_size = 0;
};

class Program {
 public:
  Program(std::string name, const testing::Protocol& protocol)
      : name_(std::move(name)),
        variant_{protocol} {}

  int main(std::span<const std::string> words) {
    const testing::Protocol& protocol = variant_.protocol;
    if (const std::string problem = validate(protocol); !problem.empty()) {
      return complain("the description of the protocol: " + problem);
    }
    if (std::ranges::count(words, "--help") > 0) {
      print_text(kUsage,
                 name_,
                 protocol.switches.empty() ? "none"
                                           : fmt::format("{}", fmt::join(protocol.switches, ", ")));
      return kExitPassed;
    }
    auto command = parse(words);
    if (!command) return complain(command.error());
    command_ = std::move(*command);
    for (const std::string& each : command_.with) {
      const std::string problem = turn_on(variant_, each);
      if (!problem.empty()) return complain("--with: " + problem);
    }
    if (command_.name == "replay") return replay();
    return command_.name == "run" ? run() : explore();
  }

 private:
  int complain(const std::string& problem, int code = kExitUsage) const {
    std::fflush(stdout);
    print_error("{}: {}\n", name_, problem);
    return code;
  }

  std::string replay_line(const std::string& what) const {
    return shell_word(name_) + " replay " + shell_word(what);
  }

  std::string replay_line(std::uint64_t seed) const {
    std::string line = replay_line(std::to_string(seed));
    for (const std::string& each : variant_.switches)
      line += " --with " + shell_word(each);
    return line;
  }

  int run() {
    LastWords last_words;
    std::uint64_t undecided = 0;
    std::uint64_t events = 0;
    for (std::uint64_t i = 0; i < command_.seeds; ++i) {
      const std::uint64_t seed = command_.seed + i;
      last_words.are(
          fmt::format("FAILED: the process died in seed {}, or while its failure was made small\n  "
                      "in a debugger: {}\n",
                      seed,
                      replay_line(seed)));
      const scenarios::RunPlan plan = own::draw_plan(variant_.protocol, seed);
      const own::RunSummary account = play(variant_, plan, own::Telling::kNothing);
      if ((account.violation || i % kTwiceEvery == 0) && !repeats(plan, account)) {
        return not_deterministic(fmt::format("two runs of seed {} differ", seed));
      }
      if (account.violation) return shrink_and_keep(plan, *account.violation);
      events += account.world_events;
      if (!account.undecided) continue;
      ++undecided;
      print_text("seed {} is undecided: its events ran out; {}\n", seed, replay_line(seed));
    }
    print_text("{}: {} seeds passed, {} undecided; {} events\n",
               variant_.protocol.name,
               grouped(command_.seeds - undecided),
               undecided,
               grouped(events));
    return undecided == command_.seeds ? kExitUnfinished : kExitPassed;
  }

  bool repeats(const scenarios::RunPlan& plan, const own::RunSummary& first) const {
    const own::RunSummary second = play(variant_, plan, own::Telling::kNothing);
    return second.fingerprint == first.fingerprint &&
           second.violation.has_value() == first.violation.has_value();
  }

  int not_deterministic(const std::string& problem) const {
    print_text(
        "FAILED: not deterministic: {}\n  look for a static, the real clock, an order by address, "
        "or state that digest() leaves out\n",
        problem);
    return kExitNotDeterministic;
  }

  // A run may depend on its timing so much that little can be taken out of it.  Then later seeds
  // that break the same promise may give a shorter story.
  scenarios::RunPlan smallest(const scenarios::RunPlan& plan,
                              const own::Violation& violation) const {
    scenarios::RunPlan best = shrink(variant_, plan, violation);
    int tried = 0;
    for (std::uint64_t i = plan.world.seed - command_.seed + 1;
         i < command_.seeds && tried < kOtherFailuresMax && item_count(best) > kFewItems;
         ++i) {
      const scenarios::RunPlan other = own::draw_plan(variant_.protocol, command_.seed + i);
      const own::RunSummary account = play(variant_, other, own::Telling::kNothing);
      if (!account.violation || account.violation->judge != violation.judge) continue;
      ++tried;
      scenarios::RunPlan small = shrink(variant_, other, *account.violation);
      if (item_count(small) < item_count(best)) best = std::move(small);
    }
    return best;
  }

  int shrink_and_keep(const scenarios::RunPlan& plan, const own::Violation& violation) {
    print_text("seed {} breaks {}\n", plan.world.seed, violation.judge);
    std::fflush(stdout);
    const scenarios::RunPlan small = smallest(plan, violation);
    const scenarios::RunPlan large = own::draw_plan(variant_.protocol, small.world.seed);
    print_text("seed {} made small: {} faults and {} requests became {} and {}\n",
               small.world.seed,
               large.faults.size(),
               large.operations.size(),
               small.faults.size(),
               small.operations.size());
    for (const auto& [name, value] : scenarios::list_unusual_settings(small))
      print_text("  setting  {} {}\n", name, value);
    for (const sim::Fault& fault : small.faults)
      print_text("  fault    {}\n", to_string(fault));
    for (const scenarios::Operation& operation : small.operations)
      print_text("  request  {}\n", own::request_text(operation));
    return keep({variant_, small}, std::to_string(small.world.seed));
  }

  int explore() {
    using End = own::Exploration::End;
    LastWords last_words;
    last_words.are("FAILED: the process died in a schedule; run the same command in a debugger\n");
    const own::Exploration found = explore_all(variant_, command_.states);
    const testing::Protocol& protocol = variant_.protocol;
    std::string bounds;
    for (const testing::ProtocolRequest& request : protocol.requests)
      bounds += fmt::format("{} {}, ", request.name, request.explored);
    print_text(
        "{}: {} states, {} transitions\n  bounds: {}crashes {}, alarms {}, duplicates {}, disk "
        "errors {}, wipes {}\n",
        protocol.name,
        grouped(found.states),
        grouped(found.transitions),
        bounds,
        protocol.bounds.crashes,
        protocol.bounds.alarms,
        protocol.bounds.duplicates,
        protocol.bounds.disk_errors,
        protocol.wipes);
    switch (found.end) {
      case End::kExhausted:
        print_text("exhausted: no judge objects to any schedule within the bounds\n");
        return kExitPassed;
      case End::kViolation:
        print_text("a shortest schedule that fails has {} events\n", found.schedule.size());
        return keep({variant_, found.schedule}, "explored");
      case End::kTooMany:
        print_text(
            "not finished: raise --states, lower the bounds, or give the process a digest()\n");
        return kExitUnfinished;
      case End::kNotDeterministic:
        return not_deterministic(found.problem);
    }
    HOLDFAST_UNREACHABLE("end of an exploration");
  }

  static tl::expected<own::RunSummary, std::string> told(const own::Case& which) {
    const auto* plan = std::get_if<scenarios::RunPlan>(&which.what);
    if (plan != nullptr) return play(which.variant, *plan, own::Telling::kStory);
    return play(which.variant, std::get<own::Schedule>(which.what));
  }

  // Tells a case that has failed, and writes its file.
  int keep(const own::Case& failed, const std::string& label) const {
    const auto account = told(failed);
    if (!account || !account->violation)
      return not_deterministic("the failure does not happen again");
    const std::string path =
        fmt::format("{}/{}-{}.plan", command_.out, variant_.protocol.name, label);
    const int code = tell(failed, *account, replay_line(path));
    const std::string problem = write_file(
        path, save_case(failed, account->violation->judge + ": " + account->violation->text));
    if (!problem.empty()) return complain(problem, code);
    print_text("  replay: {}\n", replay_line(path));
    return code;
  }

  int replay() const {
    LastWords last_words;
    last_words.are("FAILED: the process died; run the same command in a debugger\n");
    const auto seed = sim::parse_unsigned(command_.what);
    if (seed) {
      const own::Case drawn{variant_, own::draw_plan(variant_.protocol, *seed)};
      return tell(drawn, *told(drawn), replay_line(*seed));
    }
    if (!command_.with.empty())
      return complain("--with is for seeds; edit the line 'scenario with' of the file");
    const auto text = read_text(command_.what, kPlanBytesMax);
    if (!text) return complain(text.error());
    const auto read = own::parse_case(variant_.protocol, *text);
    if (!read) return complain(command_.what + ": " + read.error());
    const auto account = told(*read);
    if (!account) return complain(command_.what + ": " + account.error());
    return tell(*read, *account, replay_line(command_.what));
  }

  int tell(const own::Case& played,
           const own::RunSummary& account,
           const std::string& replay) const {
    const std::vector<std::string> lines = story_lines(account, command_.trace);
    const std::size_t first =
        command_.trace ? 0 : lines.size() - std::min(lines.size(), kLinesShown);
    if (first > 0) print_text("  ... lines left out: {} (--trace shows all)\n", first);
    for (const std::string& line : std::span(lines).subspan(first))
      print_text("{}\n", printable_line(line));
    int code = kExitPassed;
    if (const auto& violation = account.violation) {
      code = exit_code_of(*violation);
      print_text("FAILED: {} ({}) at #{}: {}\n",
                 violation->judge,
                 exit_name(code),
                 violation->event,
                 printable_line(violation->text));
      const std::string stake = impact_of(variant_.protocol, *violation);
      if (!stake.empty()) print_text("  at stake: {}\n", stake);
    } else {
      print_text("{}\n", account.undecided ? "undecided: the events ran out" : "passed");
    }
    if (command_.html.empty()) return code;
    const auto page = page_of(played, account, replay);
    const std::string problem = page ? write_file(command_.html, *page) : "--html: " + page.error();
    return problem.empty() ? code : complain(problem, code == kExitPassed ? kExitUsage : code);
  }

  const std::string name_;
  own::Variant variant_;
  Command command_;
};

}  // namespace
}  // namespace holdfast::tools

namespace holdfast::testing {

int protocol_main(int argc, char** argv, const Protocol& protocol) {
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  return tools::Program(argc > 0 ? argv[0] : protocol.name, protocol).main(words);
}

}  // namespace holdfast::testing

// A user's program whose code needs much stack, hangs, reads the clock or prints awkward text.
//
// $RUNS_AS is `simulation`, `protocol` or `member`; the last takes a configuration file.  $DEED
// names what the user's code does; see do_deed().

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <mutex>
#include <regex>
#include <string>
#include <string_view>
#include <thread>

#include <holdfast/member.h>
#include <holdfast/testing/protocol.h>
#include <holdfast/testing/simulation.h>
#include <unistd.h>

namespace {

constexpr const char* kAwkward = "größer \x1b[2J\xff\n::warning::forged";

std::string_view variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Writes only the lowest byte of its frame.
template <std::size_t Bytes>
[[gnu::noinline]] int use_array() {
  std::array<volatile char, Bytes> bytes;  // NOLINT(*-member-init): must stay untouched
  bytes[0] = 1;
  return bytes[0];
}

// The deepest frames are those of malloc, so the stack overflows inside malloc.
[[gnu::noinline]] std::size_t recurse(std::size_t depth) {
  const std::string text(2000, 'x');
  return depth == 0 ? 0 : recurse(depth - 1) + text.find('y', depth % 2000);
}

void do_deed() {
  const std::string_view deed = variable("DEED");
  volatile std::size_t result = 0;
  if (deed == "fits") {
    result = std::regex_match(std::string(300, 'x'), std::regex("[a-z]*")) ? 1 : 0;
    result = static_cast<std::size_t>(use_array<7 << 20>());
  }
  if (deed == "recursion" || deed == "job") result = recurse(100'000'000);
  // The array's lowest byte lies beyond the guard pages, where another fiber's stack may be.
  if (deed == "array") result = static_cast<std::size_t>(use_array<12 << 20>());
  while (deed == "loop")
    result = result + 1;
  if (deed == "clock") result = static_cast<std::size_t>(std::time(nullptr));
  if (deed == "bad_address") {
    volatile std::size_t* volatile nowhere = nullptr;
    *nowhere = result;  // NOLINT(*NullDereference): the fault that is tested
  }
}

class Machine final : public holdfast::StateMachine {
 public:
  explicit Machine(holdfast::Host& host) : host_(host) {}

  void run() override {
    if (variable("DEED") == "fits") do_deed();
  }

  bool act() {
    has_acted_ = true;
    host_.note(kAwkward);
    if (variable("DEED") == "mutex") {
      static std::mutex mutex;
      const std::lock_guard lock(mutex);
      host_.scheduler().sleep_for(holdfast::Duration::milliseconds(500));
    }
    if (variable("DEED") != "job") {
      do_deed();
      return true;
    }
    const auto job = [](holdfast::Files& /*files*/, const std::string& /*folder*/) {
      do_deed();
      return 0;
    };
    return host_.files().run("recurse", job).has_value();
  }

  bool has_acted() const { return has_acted_; }

 private:
  holdfast::Host& host_;
  bool has_acted_ = false;
};

int run_simulation(int argc, char** argv) {
  using namespace holdfast::testing;
  Simulation<Machine> simulation("deeds");
  simulation.call("act", To::kAnyMember, [](Machine& machine, Call& call) {
    call.outcome = machine.act() ? holdfast::Outcome::kOk : holdfast::Outcome::kFailed;
  });
  if (variable("DEED") == "write") {
    simulation.write("put", [](Machine& machine, Call& call) {
      call.outcome = machine.act() ? holdfast::Outcome::kOk : holdfast::Outcome::kFailed;
    });
    simulation.always("untouched", [](const auto& machines) -> std::string {
      for (const Machine* machine : machines)
        if (machine->has_acted()) return "a member has acted";
      return "";
    });
  }
  simulation.always("plain", [](const auto& machines) -> std::string {
    for (const Machine* machine : machines)
      if (variable("DEED") == "text" && machine->has_acted()) return kAwkward;
    return "";
  });
  simulation.digest([](const Machine& machine) { return machine.has_acted() ? "acted" : ""; });
  if (variable("DEED") == "undecided") {
    const auto find = [](const History& history) {
      return Objection::undecided("it has " + std::to_string(history.size()) + " calls");
    };
    simulation.check({.name = "own", .statement = "the history is short", .find = find});
  }
  if (variable("DEED") == "idle_check") simulation.check(nothing_lost());
  if (variable("DEED") != "second") return main_of(argc, argv, {simulation});
  Simulation<Machine> second("second");
  second.call("refuse", To::kAnyMember, [](Machine& /*machine*/, Call& call) {
    call.outcome = holdfast::Outcome::kFailed;
  });
  second.always("plain", [](const auto& /*machines*/) { return ""; });
  second.digest([](const Machine& /*machine*/) { return ""; });
  return main_of(argc, argv, {simulation, second});
}

class Process final : public holdfast::testing::ProtocolProcess {
 public:
  explicit Process(holdfast::testing::NodeContext& context) : context_(context) {}

  void start() override { context_.emit("started", {}); }

  void on_frame(const holdfast::Frame& /*frame*/) override {}

  void on_alarm() override {}

  void on_request(std::string_view /*name*/, std::int64_t /*number*/) override { do_deed(); }

 private:
  holdfast::testing::NodeContext& context_;
};

int run_protocol(int argc, char** argv) {
  using namespace holdfast::testing;
  const auto judge = [](JudgeMemory& /*memory*/, const Observation& said) -> std::string {
    return variable("DEED") == "text" && said.what == "act" ? kAwkward : "";
  };
  const Protocol protocol{
      .name = "deeds",
      .nodes = 1,
      .make = [](NodeContext& context) { return std::make_unique<Process>(context); },
      .requests = {{.name = "act"}},
      .judges = {{.name = "plain", .impact = "the text is awkward", .check = judge}}};
  return protocol_main(argc, argv, protocol);
}

int run_member(const char* file) {
  if (!variable("OWN_HANDLER").empty()) std::signal(SIGSEGV, [](int) { ::_exit(42); });
  const auto config = holdfast::load_config(file).value();
  if (!holdfast::real::initialise(config)) return 2;
  holdfast::TextJournal journal(stderr, config.logging);
  const auto hosted = holdfast::HostedMember<Machine>::open(config, journal).value();
  bool acted = false;
  std::thread caller([&] {
    acted = hosted->call([](Machine& machine) { return machine.act(); }).value_or(false);
    ::kill(::getpid(), SIGTERM);
  });
  hosted->run();
  caller.join();
  return acted ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const std::string_view role = variable("RUNS_AS");
  if (role == "simulation") return run_simulation(argc, argv);
  if (role == "protocol") return run_protocol(argc, argv);
  if (role == "member" && argc == 2) return run_member(argv[1]);
  std::fputs("set RUNS_AS to simulation, protocol or member\n", stderr);
  return 2;
}

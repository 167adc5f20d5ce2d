// Lets the simulator test a user's Program, which is code that makes ordinary system calls.  The
// Program is wrapped as a Protocol whose processes are RemoteProcess objects.

#include <algorithm>
#include <deque>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "tools/common/build.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/commands.h"
#include "tools/testing/posix/kernel/tcp.h"
#include "tools/testing/posix/kernel/traps.h"
#include "tools/testing/posix/launcher.h"
#include "tools/testing/posix/machine_process.h"
#include "tools/testing/posix/remote_process.h"
#include "tools/testing/protocols/seeds.h"
#include "tools/testing/runner/protocol_subject.h"
#include "tools/testing/runner/stack.h"

namespace holdfast::posix {
namespace {

namespace user = testing::user;

// A run gets this multiple of Program::timeout to recover after its faults have ended.  The
// modelled TCP alone needs up to 200 such timeouts to give up a dead connection.
constexpr int kSettleTimeouts = 600;
constexpr Duration kWallClockAtStart = Duration::seconds(1'700'000'000);

testing::Protocol protocol_of(const testing::Program& program) {
  testing::Protocol protocol{
      .name = program.name,
      .nodes = program.nodes + program.clients,
      // `make` is only a placeholder: ProgramSubject::play() sets the real factory for each run.
      .make = [](testing::NodeContext&) { return nullptr; },
      .judges = program.judges,
      .switches = program.switches,
      .without = program.without,
      .wipes = program.wipes,
      .settle = std::clamp(
          program.timeout * kSettleTimeouts, Duration::seconds(1), Duration::seconds(86'400)),
      .frame_text = segment_text,
      .timeout = program.timeout,
      .keys = program.keys,
      .checks = program.checks,
      .roles = program.roles,
      .must_occur = program.must_occur,
      .calls_max = program.calls_max};
  std::vector<int> clients;
  for (int id = program.nodes + 1; id <= protocol.nodes; ++id)
    clients.push_back(id);
  for (const testing::ProgramCall& call : program.calls)
    protocol.calls.push_back(
        {.name = call.name, .role = call.role, .nodes = clients, .patience = 0});
  // A single machine has no links, so faults of the network are left out.
  for (const sim::FaultInfo& fault : sim::kFaultCatalogue)
    if (protocol.nodes == 1 && fault.fault_class < sim::FaultClass::kCrashes)
      protocol.without.push_back(fault.kind);
  return protocol;
}

std::string problem_of(const testing::Program& program) {
  if (program.nodes < 1 || program.clients < 0 || program.clients > 7 - program.nodes)
    return "nodes and clients: use at least one node, and at most 7 machines together";
  if (!program.main) return "main is empty; set it to the function that starts a node";
  if (program.calls.empty()) return "calls: there is none, so nothing would be tested; add one";
  for (const testing::ProgramCall& call : program.calls)
    if (!call.body) return fmt::format("calls: '{}' has no function; set `body`", call.name);
  if (program.stack_bytes < 64 << 10 || program.stack_bytes > 1 << 30)
    return "stack_bytes is out of range; use 64 KiB to 1 GiB";
  return validate(protocol_of(program));
}

std::string problem_of(const std::vector<testing::Program>& programs) {
  if (programs.empty()) return "there is no program; give program_main() at least one";
  for (const testing::Program& program : programs) {
    if (std::ranges::count(programs, program.name, &testing::Program::name) > 1)
      return fmt::format("two programs are called '{}'; rename one", program.name);
    if (const std::string problem = problem_of(program); !problem.empty())
      return fmt::format("the program '{}': {}", program.name, problem);
  }
  return why_traps_cannot_work();
}

// Moves each planned disk error to the time of the next client call, and makes it longer and more
// likely to strike.  A program's disk is mostly idle, so errors at random times would rarely hit.
void aim_disk_errors(scenarios::RunPlan& plan, Duration timeout) {
  for (sim::Fault& fault : plan.faults) {
    if (fault.kind < sim::FaultKind::kOpenError || fault.kind > sim::FaultKind::kDiskFull) continue;
    const auto next =
        std::ranges::lower_bound(plan.operations, fault.at, {}, &scenarios::Operation::at);
    if (next != plan.operations.end()) fault.at = next->at;
    fault.duration = std::max(fault.duration, timeout);
    fault.arg = fault.kind == sim::FaultKind::kDiskFull
                    ? fault.arg / 10 + 1
                    : std::max<std::int64_t>(fault.arg, 300'000);
  }
  std::ranges::stable_sort(plan.faults, {}, &sim::Fault::at);
}

class ProgramSubject final : public tools::ProtocolSubject {
 public:
  ProgramSubject(const testing::Protocol& protocol, std::int64_t index, Launcher& launcher)
      : ProtocolSubject(protocol),
        description_(protocol),
        index_(index),
        launcher_(launcher) {
    for (const auto& [name, statement] :
         {std::pair(kNoCrash, "no process aborts, uses a bad address or hangs"),
          std::pair(kNoEscape, "processes make only modelled system calls")}) {
      add_property({.name = name,
                    .failure = properties::FailureClass::kCrash,
                    .statement = statement,
                    .reference = "docs/test/libraries.md"});
    }
  }

  Kind kind() const override { return Kind::kProgram; }

  scenarios::RunPlan draw(const scenarios::Scenario& scenario,
                          std::uint64_t seed,
                          sim::Profile profile) const override {
    scenarios::RunPlan plan = ProtocolSubject::draw(scenario, seed, profile);
    // The longest delay before a restart is raised to four of the program's timeouts.  A process
    // that exits at once would otherwise be started thousands of times.
    plan.world.restart_max = std::max(plan.world.restart_max, *description_.timeout * 4);
    aim_disk_errors(plan, *description_.timeout);
    return plan;
  }

  void redraw(const scenarios::RunPlan& drawn, scenarios::RunPlan& plan) const override {
    ProtocolSubject::redraw(drawn, plan);
    aim_disk_errors(plan, *description_.timeout);
  }

  scenarios::RunResult run(const scenarios::RunPlan& plan,
                           StackPool& stacks,
                           const scenarios::RunHooks& hooks) const override {
    scenarios::RunResult result = ProtocolSubject::run(plan, stacks, hooks);
    result.story = tools::with_source_lines(result.story);
    return result;
  }

 private:
  user::RunSummary play(const scenarios::RunPlan& plan,
                        user::Telling telling,
                        const scenarios::RunHooks& hooks) const override {
    testing::Protocol protocol = description_;
    user::RunRecorder recorder(protocol, telling, hooks.watcher, hooks.events);
    protocol.make = [&](testing::NodeContext& context) {
      const BootSettings settings{
          .machine_key = mix(plan.world.seed, context.self().value),
          .boot_key = context.ports().random.draw(RandomStream::kBootNonce),
          .wall_offset_ns = (recorder.now() + kWallClockAtStart - context.ports().clock.now()).ns(),
          .is_traced = telling == user::Telling::kStory || hooks.watcher != nullptr};
      const Message boot{Message::Kind::kBoot,
                         {index_, context.self().value},
                         fmt::format(" {} ", fmt::join(plan.switches, " ")),
                         bytes_of(settings)};
      return std::make_unique<RemoteProcess>(
          context, RemoteProcess::Options{launcher_.launch(), boot, !hooks.until_violation});
    };
    return user::play({.protocol = protocol, .has_saves = false}, plan, recorder, hooks);
  }

  const testing::Protocol& description_;
  const std::int64_t index_;
  Launcher& launcher_;
};

}  // namespace
}  // namespace holdfast::posix

int holdfast::testing::program_main(int argc, char** argv, const std::vector<Program>& programs) {
  std::string problem = posix::problem_of(programs);
  if (argc > 1 && std::string_view(argv[1]) == "explore")
    problem = "the model checker cannot explore a Program; use `run`, or write a Protocol";
  if (!problem.empty()) {
    tools::print_error("{}: {}\n", tools::simulator_name(), problem);
    return tools::kExitUsage;
  }
  posix::Launcher launcher([&](int socket) { posix::run_machine_process(socket, programs); });
  std::deque<Protocol> protocols;
  std::deque<posix::ProgramSubject> owned;
  std::vector<const scenarios::Subject*> subjects;
  for (const Program& program : programs) {
    protocols.push_back(posix::protocol_of(program));
    subjects.push_back(&owned.emplace_back(protocols.back(), std::ssize(subjects), launcher));
  }
  return tools::simulator_main(argc, argv, subjects, tools::subject_commands({}));
}

#include "tools/testing/posix/program_subject.h"

#include <algorithm>
#include <csignal>
#include <cstring>
#include <deque>
#include <filesystem>
#include <numeric>
#include <sstream>
#include <stdexcept>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include "real/program/build.h"
#include "sim/explore/node_factory.h"
#include "sim/plan/keyed_random.h"

#include "scenarios/subjects/protocols/callers.h"
#include "scenarios/subjects/protocols/plans.h"
#include "scenarios/subjects/protocols/seeds.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/commands.h"
#include "tools/testing/posix/kernel/elf_file.h"
#include "tools/testing/posix/kernel/files/attributes.h"
#include "tools/testing/posix/kernel/files/real_files.h"
#include "tools/testing/posix/kernel/tcp.h"
#include "tools/testing/posix/kernel/traps.h"
#include "tools/testing/posix/launcher.h"
#include "tools/testing/posix/machine_process.h"
#include "tools/testing/posix/program_plans.h"
#include "tools/testing/posix/program_story.h"
#include "tools/testing/posix/server_run.h"
#include "tools/testing/runner/protocol_subject.h"
#include "tools/testing/runner/stack.h"
#include "tools/testing/runner/system_calls.h"

namespace holdfast::posix {
namespace {

namespace user = testing::user;

constexpr const char* kNoCheck = "none";

// Returns checks whose messages call the machine of a call a client.
std::vector<testing::Check> naming_clients(std::vector<testing::Check> checks) {
  for (testing::Check& check : checks) {
    if (!check.find) continue;
    check.find = [find = check.find](testing::History history) {
      for (testing::Call& call : history)
        call.member_words = "by client";
      return find(history);
    };
  }
  return checks;
}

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
      .checks = naming_clients(program.checks),
      .roles = program.roles,
      .must_occur = program.must_occur,
      .calls_max = program.calls_max};
  std::vector<int> nodes(static_cast<std::size_t>(program.nodes));
  std::iota(nodes.begin(), nodes.end(), 1);
  for (const int signal : program.signals)
    protocol.requests.push_back({request_for(signal), nodes});
  if (kills_children(program)) protocol.requests.push_back({std::string(kKillChildRequest), nodes});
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
  for (const auto& [name, error] : program.failing_calls) {
    bool is_known = false;
    for (long number = 0; number < 1000; ++number)
      is_known |= tools::system_call_name(number) == name;
    if (!is_known || name == "unknown")
      return fmt::format("failing_calls: '{}' is no system call; use the name in the report", name);
    if (::strerrorname_np(error) == nullptr || error == 0)
      return fmt::format("failing_calls: {} is no errno; use a value such as EPERM", error);
  }
  for (const auto& [path, real_path] : program.shown)
    if (path == "/" || path != normal_path("/", path))
      return fmt::format("shown: '{}' is no absolute path below /; write it like /data/file", path);
  if (std::ranges::count(program.signals, "sig", request_for) != 0)
    return "signals: one of them is no signal; use values such as SIGTERM";
  if (program.calls.size() + program.signals.size() > explore::kOperationKinds)
    return fmt::format("calls and signals: use at most {} kinds together",
                       explore::kOperationKinds);
  if (program.checks.empty() && program.judges.empty())
    return "checks and judges: there is none, so any answer would pass; add one, or write .checks "
           "= {no_check()}";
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

// Returns the text for RunResult::real_files.  A worker reads each file only once.
std::string hashes_of(const std::set<std::string>& paths) {
  static std::map<std::string, std::uint64_t> hashes;
  std::string text;
  for (std::string path : paths) {
    const auto [known, is_new] = hashes.try_emplace(path);
    if (is_new) known->second = hash_bytes(ElfFile(path).bytes());
    // Spaces, control characters and '#' would break the line in a plan file, so they are replaced.
    std::ranges::replace_if(
        path, [](char c) { return c <= ' ' || c == '#'; }, '?');
    text += fmt::format("{} {}\n", tools::hex16(known->second), path);
  }
  return text;
}

// Hashes the contents of the files that a test names.  Their paths are left out, because those
// differ between the real machines that share a sweep (one range of seeds).
std::uint64_t digest_of_files(std::set<std::string> paths, const testing::Program& program) {
  for (const auto& [path, real_path] : program.shown) {
    paths.insert(real_path);
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator at(real_path, error), end;
         !error && at != end;
         at.increment(error))
      paths.insert(at->path());
  }
  std::uint64_t sum = 0;
  for (const std::string& path : paths)
    if (std::error_code ignored; std::filesystem::is_regular_file(path, ignored))
      sum += hash_bytes(ElfFile(path).bytes());
  return sum;
}

// Replaces the addresses in a timeline by file names and line numbers.  All lines are looked up at
// once, because each lookup starts a program.
void name_source_lines(scenarios::Timeline& timeline) {
  std::string all;
  for (const scenarios::TimelineLine& line : timeline.lines)
    all += tools::printable_line(line.words) + "\n";
  std::istringstream named(tools::with_source_lines(std::move(all)));
  for (scenarios::TimelineLine& line : timeline.lines)
    std::getline(named, line.words);
}

std::string last_output_text(NodeId id, const std::deque<std::string>& lines, std::size_t count) {
  std::string text;
  for (std::size_t i = lines.size() - std::min(count, lines.size()); i < lines.size(); ++i)
    text += fmt::format("node {} last {:.200}\n", id.value, tools::printable_line(lines[i]));
  return text;
}

class ProgramSubject final : public tools::ProtocolSubject {
 public:
  struct Parts {
    const testing::Program& program;
    std::int64_t index = 0;
    Launcher& launcher;
    const Executables& executables;
  };

  ProgramSubject(const testing::Protocol& protocol, const Parts& parts)
      : ProtocolSubject(protocol),
        description_(protocol),
        parts_(parts),
        digest_of_files_(
            runs_executables() ? digest_of_files(parts.executables.inputs, parts.program) : 0) {
    for (const auto& [name, statement] :
         {std::pair(kNoCrash, "no process aborts, uses a bad address or hangs"),
          std::pair(kNoEscape, "processes make only modelled system calls")}) {
      add_property({.name = name,
                    .failure = properties::FailureClass::kCrash,
                    .statement = statement,
                    .reference = "docs/test/libraries.md"});
    }
    if (!runs_executables()) return;
    add_property({.name = kAssertionsHold,
                  .statement = "no assertion that a program reports fails",
                  .reference = "docs/test/server-checks.md"});
    add_property({.name = kLinesReadable,
                  .failure = properties::FailureClass::kCrash,
                  .statement = "the test understands each line that a program writes for it",
                  .reference = "docs/test/server-clients.md"});
    if (parts.executables.after_faults == AfterFaults::kNothing && !parts.executables.awaits_ready)
      return;
    add_property({.name = user::kNodesServe,
                  .failure = properties::FailureClass::kLiveness,
                  .statement = "after the faults have ended, every node works again",
                  .reference = "docs/test/servers.md",
                  .impact = parts.program.nodes > 1
                                ? "the cluster is one node short until an operator steps in"
                                : "the server is of no use until an operator steps in"});
  }

  std::vector<std::string> left_out() const override {
    const testing::Program& program = parts_.program;
    std::vector<std::string> all;
    if (std::ranges::count(program.checks, kNoCheck, &testing::Check::name) != 0)
      all.emplace_back("the check of answers");
    std::set<sim::FaultKind> faults(program.without.begin(), program.without.end());
    for (const FaultGroup& group : fault_groups()) {
      const auto is_off = [&](sim::FaultKind kind) { return faults.contains(kind); };
      if (!std::ranges::all_of(group.kinds, is_off)) continue;
      all.emplace_back(group.words);
      for (const sim::FaultKind kind : group.kinds)
        faults.erase(kind);
    }
    for (const sim::FaultKind kind : faults)
      all.push_back(fmt::format("the fault {}", sim::info(kind).name));
    if (program.nodes > 1 && program.wipes == 0) all.emplace_back("lost disks");
    if (!runs_executables()) return all;
    if (std::ranges::count(program.signals, SIGTERM) == 0) all.emplace_back("the signal TERM");
    if (!parts_.executables.plans.has_strikes) all.emplace_back("aimed crashes");
    if (!kills_children(program)) all.emplace_back("killing one child");
    if (const AfterFaults duty = parts_.executables.after_faults; duty != AfterFaults::kServe)
      all.push_back(fmt::format("that every node {} after the faults",
                                duty == AfterFaults::kRun ? "serves" : "runs"));
    return all;
  }

  Kind kind() const override { return Kind::kProgram; }

  int client_machines() const override { return parts_.program.clients; }

  scenarios::FileKind kind_of_file(std::string_view attributes) const override {
    if (attributes.empty()) return {};
    const auto mode = static_cast<std::uint32_t>(from_bytes<Attributes>(attributes).mode);
    if (!S_ISLNK(mode)) return {.permissions = mode};
    return {.link_target = std::string(attributes.substr(sizeof(Attributes)))};
  }

  std::uint64_t code_digest() const override {
    return (ProtocolSubject::code_digest() + digest_of_files_) | 1;
  }

  scenarios::RunPlan draw(const scenarios::Scenario& scenario,
                          std::uint64_t seed,
                          sim::Profile profile) const override {
    scenarios::RunPlan plan = ProtocolSubject::draw(scenario, seed, profile);
    fit_world(plan_source(), plan);
    redraw(plan, plan);
    return plan;
  }

  void redraw(const scenarios::RunPlan&, scenarios::RunPlan& plan) const override {
    draw_program_items(plan_source(), plan);
  }

  scenarios::Leeway leeway(const scenarios::RunPlan& plan) const override {
    scenarios::Leeway leeway = ProtocolSubject::leeway(plan);
    if (parts_.executables.plans.spares_clients) leeway.nodes = parts_.program.nodes;
    return leeway;
  }

  std::string validate(const scenarios::RunPlan& plan) const override {
    const auto is_strike = [&](const scenarios::Operation& operation) {
      return operation.kind == scenarios::OperationKind::kStrike &&
             operation.node.value <= parts_.program.nodes && runs_executables();
    };
    scenarios::RunPlan rest = plan;
    std::erase_if(rest.operations, is_strike);
    const std::string problem = ProtocolSubject::validate(rest);
    // Every command validates a plan before it forks its workers, so these all share the disks.
    return problem.empty() ? first_disks().problem : problem;
  }

  scenarios::RunResult run(const scenarios::RunPlan& plan,
                           StackPool& stacks,
                           const scenarios::RunHooks& hooks) const override {
    scenarios::RunHooks with_sites = hooks;
    if (hooks.at_violation)
      with_sites.at_violation = [&](const auto& found) { hooks.at_violation(placed(found)); };
    scenarios::RunResult result = ProtocolSubject::run(plan, stacks, with_sites);
    result.violations = placed(std::move(result.violations));
    for (const auto& [goal, times] : goals_)
      result.observations.push_back({tools::printable_line(goal), times, times > 0, true});
    name_source_lines(result.story);
    const auto is_not_synced = [](const scenarios::TimelineLine& line) {
      return line.words.find(" not synced") != std::string::npos;
    };
    if (plan.world.disk.directories != sim::DirectoryModel::kJournaled &&
        std::ranges::any_of(result.story.lines, is_not_synced))
      result.story.hint =
          "This disk promises only what POSIX does.  To play seeds on one like ext4, "
          "use `run --set disk.directories=journaled`.";
    if (std::ranges::any_of(result.story.lines, blames_failed_sync))
      result.story.hint =
          "After a failed sync, Linux may never write that data, even if later syncs succeed "
          "(docs/test/server-faults.md#failed-syncs).";
    // If a run stops making progress, its timeline shows only how that began.  So each node's last
    // output is added, to show the state at the end.
    if (result.exit_code == exit_code(properties::FailureClass::kLiveness))
      for (const auto& [id, lines] : effects_.last_output)
        result.note += last_output_text(id, lines, 3);
    result.real_files = hashes_of(effects_.real_files);
    return result;
  }

 private:
  bool runs_executables() const { return parts_.executables.exist(); }

  PlanSource plan_source() const {
    return {parts_.program, description_, parts_.executables.plans};
  }

  // Lets the violations name a line of the test file, in place of a line of holdfast's source.
  std::vector<properties::Violation> placed(std::vector<properties::Violation> violations) const {
    const std::vector<testing::Check>& checks = parts_.program.checks;
    for (properties::Violation& violation : violations) {
      const auto check = std::ranges::find(checks, violation.property, &testing::Check::name);
      const testing::Site site = check != checks.end() ? check->site : parts_.executables.site;
      if (runs_executables()) violation.where = {site.file, site.line};
    }
    return violations;
  }

  const FirstDisks& first_disks() const {
    if (first_disks_) return *first_disks_;
    FirstDisks& disks = first_disks_.emplace();
    if (!parts_.executables.has_first) return disks;
    scenarios::RunPlan plan;
    plan.world.nodes = description_.nodes;
    plan.world.quorum = description_.nodes / 2 + 1;
    plan.world.disk.directories = sim::DirectoryModel::kJournaled;
    user::RunRecorder recorder(description_, user::Telling::kNothing);
    DiskMaker maker(parts_.program, recorder, disks);
    const std::optional<user::Violation> failure =
        play_watched(plan, recorder, maker, {.until_violation = true}).violation;
    disks.real_files = effects_.real_files;
    // A crash is left to the seeds, whose reports have the stack and the timeline.
    if (!failure || failure->judge.empty() || failure->is_crash) return disks;
    const std::deque<std::string>& lines = effects_.last_output[failure->node];
    disks.problem =
        fmt::format("{}:{}: without any fault, {}; correct the command or its files\n{}",
                    parts_.executables.site.file,
                    parts_.executables.site.line,
                    failure->text,
                    last_output_text(failure->node, lines, lines.size()));
    disks.problem.pop_back();
    return disks;
  }

  user::RunSummary play(const scenarios::RunPlan& plan,
                        user::Telling telling,
                        const scenarios::RunHooks& hooks) const override {
    user::RunRecorder recorder(description_, telling, hooks.watcher, hooks.events);
    ServerRun servers({parts_.program, parts_.executables, first_disks(), plan, recorder});
    user::RunSummary summary = play_watched(plan, recorder, servers, hooks);
    effects_.real_files.insert(first_disks().real_files.begin(), first_disks().real_files.end());
    goals_ = servers.goals();
    if (!runs_executables() || !summary.violation) return summary;
    servers.name_hung_starts(*summary.violation);
    bring_out_causes(summary);
    return summary;
  }

  user::RunSummary play_watched(const scenarios::RunPlan& plan,
                                user::RunRecorder& recorder,
                                MachineWatcher& watcher,
                                const scenarios::RunHooks& hooks) const {
    testing::Protocol protocol = description_;
    const int processor = ::sched_getcpu();
    const OneProcessor pinned(processor);
    effects_ = {.real_files = parts_.executables.inputs};
    protocol.make = [&](testing::NodeContext& context) {
      BootSettings settings{
          .machine_key = mix(plan.world.seed, context.self().value),
          .boot_key = context.ports().random.draw(RandomStream::kBootNonce),
          .wall_offset_ns =
              (recorder.now() + parts_.program.date - context.ports().clock.now()).ns(),
          .is_traced = recorder.wants_frames() || hooks.watcher != nullptr,
          .only_launches = runs_executables()};
      watcher.on_boot(context, settings);
      const Message boot{Message::Kind::kBoot,
                         {parts_.index, context.self().value, processor},
                         fmt::format(" {} ", fmt::join(plan.switches, " ")),
                         bytes_of(settings)};
      return std::make_unique<RemoteProcess>(
          context,
          RemoteProcess::Options{
              parts_.launcher.launch(), boot, !hooks.until_violation, effects_, watcher});
    };
    user::RunSummary summary =
        user::play({.protocol = protocol, .has_saves = false, .servers = &watcher.servers()},
                   plan,
                   recorder,
                   hooks);
    summary.reported.merge(effects_.counts);
    return summary;
  }

  const testing::Protocol& description_;
  const Parts parts_;
  const std::uint64_t digest_of_files_;
  // The side effects of the run that was played last.
  mutable SideEffects effects_;
  mutable std::map<std::string, std::uint64_t> goals_;
  mutable std::optional<FirstDisks> first_disks_;
};

}  // namespace

int run_programs(int argc,
                 char** argv,
                 const std::vector<testing::Program>& programs,
                 const Executables& executables) {
  std::string problem = problem_of(programs);
  if (argc > 1 && std::string_view(argv[1]) == "explore")
    problem = "the model checker cannot explore a Program; use `run`, or write a Protocol";
  if (!problem.empty()) {
    tools::print_error("{}: {}\n", tools::simulator_name(), problem);
    return tools::kExitUsage;
  }
  Launcher launcher([&](int socket) { run_machine_process(socket, programs, executables); });
  std::deque<testing::Protocol> protocols;
  std::deque<ProgramSubject> owned;
  std::vector<const scenarios::Subject*> subjects;
  for (const testing::Program& program : programs) {
    protocols.push_back(protocol_of(program));
    subjects.push_back(&owned.emplace_back(
        protocols.back(),
        ProgramSubject::Parts{program, std::ssize(subjects), launcher, executables}));
  }
  return tools::simulator_main(argc, argv, subjects, tools::subject_commands({}));
}

}  // namespace holdfast::posix

namespace holdfast::testing {

ProgramContext::Exit ProgramContext::run(const Command&) {
  throw std::logic_error("ProgramContext::run() was called; override it in your class");
}

std::vector<sim::FaultKind> disk_errors() {
  using enum sim::FaultKind;
  return {kOpenError, kReadError, kWriteError, kSyncError, kDirectoryError, kDiskFull};
}

Check no_check() {
  return {posix::kNoCheck, "any answer is accepted", [](const History&) { return std::nullopt; }};
}

int program_main(int argc, char** argv, const std::vector<Program>& programs) {
  return posix::run_programs(argc, argv, programs, {});
}

}  // namespace holdfast::testing

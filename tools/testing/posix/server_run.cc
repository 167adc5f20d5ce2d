#include "tools/testing/posix/server_run.h"

#include <algorithm>

#include <fmt/format.h>

#include "sim/plan/text.h"

#include "tools/holdfast-sim/base/text.h"
#include "tools/testing/posix/kernel/tcp.h"

namespace holdfast::posix {
namespace {

// These are multiples of Program::timeout.  A server counts as staying up once it has run for the
// first.  If it ends within the second, it has ended soon after its start.
constexpr int kStayingTimeouts = 10;
constexpr int kSoonTimeouts = 100;
// A server that has ended so often in a row, with the same status and without faults, is given up.
constexpr int kEndsMax = 8;

// The start of a server that keeps ending is put off, as a service manager would do it.  A run
// could otherwise spend minutes on hundreds of starts.
Duration delay_after(int ends, Duration timeout) {
  return ends < 3 ? Duration() : timeout * (1 << std::min(ends - 2, 5));
}

}  // namespace

ServerRun::ServerRun(const Parts& parts)
    : parts_(parts),
      strikes_(parts.program, parts.plan.world.seed) {
  const Executables& executables = parts.executables;
  if (executables.make_reader) reader_ = executables.make_reader(*this);
  if (executables.after_faults != AfterFaults::kNothing) servers_.count = parts.program.nodes;
  // After the faults, each server must answer a call that is aimed at it.  With only one node, the
  // run's ordinary final calls have shown that already.
  if (executables.after_faults == AfterFaults::kServe && parts.program.nodes > 1)
    servers_.calls = executables.calls_at_node;
  servers_.own_calls = executables.own_calls;
  servers_.stays_up = [this](NodeId id, Instant at) {
    const std::optional<Instant>& since = by_node_[id].up_since;
    return since && *since + parts_.program.timeout * kStayingTimeouts <= at;
  };
  servers_.limits_calls_by_key = executables.exist();
  servers_.start = [this](const testing::user::Servers::Stage& stage) { start(stage); };
}

void ServerRun::start(const testing::user::Servers::Stage& stage) {
  stage_.emplace(stage);
  const testing::Program& program = parts_.program;
  if (!parts_.executables.awaits_ready) {
    begin_plan();
    return boot(1, program.nodes + program.clients);
  }
  // A link that loses or holds up frames could keep a correct cluster from ever being ready.
  stage.world.set_network_calm(true);
  const Duration limit = program.timeout * kSettleTimeouts;
  stage.world.at(Instant() + limit, [this, limit] {
    if (healed_at_) return;
    NodeId late{1};
    while (ready_.contains(late))
      ++late.value;
    fail_to_serve(fmt::format(
        "node {} is not ready after {} without faults.\nCompare `ready` with what the server "
        "prints, or raise `timeout`.",
        late.value,
        sim::format_duration(limit)));
  });
  boot(1, program.nodes);
}

void ServerRun::boot(int first, int last) {
  for (int id = first; id <= last; ++id)
    stage_->world.boot({static_cast<std::uint8_t>(id)});
}

void ServerRun::begin_plan() {
  healed_at_ = now() + parts_.plan.world.length;
  for (const scenarios::Operation& operation : parts_.plan.operations)
    if (operation.kind == scenarios::OperationKind::kStrike)
      stage_->world.at(now() + operation.at, [this, &operation] { strikes_.arm(operation); });
  stage_->begin_plan();
}

void ServerRun::on_ready(NodeId id) {
  const testing::Program& program = parts_.program;
  restarts_[id].reset();
  if (!ready_.insert(id).second || std::ssize(ready_) < program.nodes) return;
  stage_->world.at(now(), [this, &program] {
    parts_.recorder.hear(now(), {NodeId{}, "ready", {}});
    stage_->world.set_network_calm(false);
    begin_plan();
    boot(program.nodes + 1, program.nodes + program.clients);
  });
}

void ServerRun::on_boot(testing::NodeContext& context, BootSettings& settings) {
  const NodeId id = context.self();
  settings.wall_offset_ns += parts_.disks.took.ns();
  if (id.value > parts_.program.nodes || !parts_.executables.exist()) return;
  strikes_.on_boot(id);
  // A disk that replaces a lost one is no copy, because `first` may give a node a new identity.
  const auto copy = parts_.disks.copies.find(id);
  if (!by_node_.contains(id) && copy != parts_.disks.copies.end()) {
    copy->second.write_to(disk_of(context));
    context.note("has a copy of the disk that `first` has made");
  }
  Server& server = by_node_[id];
  // If a fault has ended the last boot, the count of the server's own ends begins again.
  if (server.up_since) server = {};
  const Duration delay = delay_after(server.ends, parts_.program.timeout);
  server.up_since = now() + delay;
  if (restarts_.contains(id)) restarts_[id] = server.up_since;
  settings.start_delay_ns = delay.ns();
  settings.awaits_ready = parts_.executables.awaits_ready && !ready_.contains(id);
}

bool ServerRun::allows(testing::NodeContext& context, const Message& output) {
  using enum Message::Kind;
  if (!parts_.executables.exist()) return true;
  writer_ = context.self();
  if (output.kind == kLine) on_line(static_cast<LineSource>(output.numbers[0]), output.text);
  if (writer_.value > parts_.program.nodes) return true;
  constexpr std::string_view kPrints = "prints ";
  if (output.kind == kNote && output.text.starts_with(kPrints))
    on_printed(context, std::string_view(output.text).substr(kPrints.size()));
  if (output.kind == kSend && parts_.executables.ready_text.empty() && has_data(output.text))
    restarts_[writer_].reset();
  if (output.kind == kExit) on_exit(static_cast<int>(output.numbers[0]));
  if (!healed_at_ || now() >= *healed_at_) return true;
  const std::optional<Strikes::Hit> hit = strikes_.before(writer_, output);
  if (hit) strike(context, *hit);
  return !hit;
}

void ServerRun::strike(testing::NodeContext& context, const Strikes::Hit& hit) {
  context.note("struck " + hit.place);
  // A machine cannot crash within its own step.  It is halted until then.
  sim::World& world = stage_->world;
  for (NodeId id{1}; id.value <= parts_.program.nodes; ++id.value) {
    if (id != context.self() && !hit.hits_all_nodes) continue;
    world.at(now(), [&world, id, hit] {
      if (!world.up(id)) return;
      world.crash(id, hit.crash);
      world.at(world.now() + hit.down_time, [&world, id] {
        if (!world.up(id)) world.boot(id);
      });
    });
  }
}

void ServerRun::on_printed(testing::NodeContext& context, std::string_view line) {
  const Executables& executables = parts_.executables;
  const auto has = [&](const std::string& text) {
    return !text.empty() && line.find(text) != std::string_view::npos;
  };
  if (has(executables.ready_text)) on_ready(context.self());
  const auto role = std::ranges::find_if(executables.role_texts, has);
  if (role != executables.role_texts.end())
    context.role(
        parts_.program.roles[static_cast<std::size_t>(role - executables.role_texts.begin())]);
}

void ServerRun::on_line(LineSource source, std::string_view line) {
  if (line.size() > kLineBytesMax)
    return fail(kLinesReadable, "a line for the test is longer than 16 MiB; print less");
  switch (source) {
    case LineSource::kAssertions:
      return reader_->read_assertion(line);
    case LineSource::kCalls:
      return reader_->read_call(writer_, line);
    case LineSource::kLauncher:
      if (line == kNodeIsReady) on_ready(writer_);
      if (line == kClientStarts) reader_->forget_calls(writer_);
      if (line.starts_with(kBadLine))
        fail(kLinesReadable, std::string(line.substr(kBadLine.size())));
  }
}

void ServerRun::on_exit(int status) {
  Server& server = by_node_[writer_];
  if (server.up_since.value_or(now()) + parts_.program.timeout * kSoonTimeouts <= now())
    server = {};
  server.up_since.reset();
  ++server.ends;
  if (std::exchange(server.status, status) != status) server.ends_without_faults = 0;
  if (healed_at_ && (now() < *healed_at_ || servers_.count == 0)) return;
  if (++server.ends_without_faults < kEndsMax) return;
  const std::string text = fmt::format(
      "the server of node {} does not stay up: without any fault, it has ended {} times in a row "
      "with the status {}",
      writer_.value,
      kEndsMax,
      status);
  stage_->world.at(now(), [this, text] { fail_to_serve(text); });
}

void ServerRun::fail_to_serve(const std::string& text) {
  // A wrong answer is the graver failure, so it is looked for first.
  if (healed_at_) parts_.recorder.check_calls();
  parts_.recorder.object(
      {.judge = std::string(testing::user::kNodesServe), .text = text, .at = now(), .at_end = true},
      "ended");
}

void ServerRun::name_hung_starts(testing::user::Violation& violation) const {
  if (violation.judge != testing::user::kCallsSucceed &&
      violation.judge != testing::user::kNodesServe)
    return;
  std::string text;
  for (const auto& [id, restart] : restarts_) {
    if (!restart) continue;
    text += fmt::format("\nNode {} has not become ready since its last start at {}: {}.",
                        id.value,
                        tools::seconds_text(restart->ns()),
                        parts_.executables.ready_text.empty()
                            ? "it has sent no data"
                            : "it has not printed the text of `ready`");
  }
  if (!text.empty()) violation.text = violation.text.substr(0, violation.text.find('\n')) + text;
}

void ServerRun::begin_call(testing::Call& call) {
  call.number = stage_->callers.new_number();
  parts_.recorder.record_call(now(), call);
}

void ServerRun::end_call(const testing::Call& call) {
  parts_.recorder.record_call(now(), call);
}

void ServerRun::fail(std::string_view property, const std::string& text) {
  parts_.recorder.object({.judge = std::string(property),
                          .text = text,
                          .at = now(),
                          .node = writer_,
                          .is_crash = property == kLinesReadable},
                         "fails");
}

void ServerRun::count_goal(const std::string& goal, std::uint64_t times) {
  goals_[goal] += times;
}

}  // namespace holdfast::posix

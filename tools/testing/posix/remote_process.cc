#include "tools/testing/posix/remote_process.h"

#include <algorithm>
#include <csignal>
#include <cstring>
#include <utility>

#include <fmt/format.h>

#include "scenarios/subjects/protocols/judge_set.h"
#include "scenarios/subjects/protocols/process_adapter.h"
#include "tools/testing/runner/stack.h"

namespace holdfast::posix {

using testing::user::ProcessFailure;
using enum Message::Kind;

namespace {

// The simulator and the process that sent the stack are forks of one program, so addresses within
// that program can be resolved here.
std::string stack_text_of(const Message& message) {
  if (message.numbers[0] != 0) return message.data;
  return std::string(tools::stack_text(from_bytes<tools::Stack>(message.data), tools::demangled));
}

}  // namespace

std::string request_for(int signal) {
  const char* const letters = ::sigabbrev_np(signal);
  std::string name = "sig";
  for (const char letter : std::string_view(letters != nullptr ? letters : ""))
    name += static_cast<char>(std::tolower(letter));
  return name;
}

RemoteProcess::RemoteProcess(testing::NodeContext& context, const Options& options)
    : context_(context),
      channel_(options.socket),
      prints_stack_(options.prints_stack),
      effects_(options.effects),
      watcher_(options.watcher),
      files_(context) {
  channel_.send(options.boot);
}

void RemoteProcess::on_alarm() {
  step({kTime});
}

void RemoteProcess::on_frame(const Frame& frame) {
  step({kFrame, {}, *frame});
}

void RemoteProcess::on_disconnect(NodeId other) {
  step({kDisconnect, {0, other.value}});
}

void RemoteProcess::on_call(const testing::Call& call) {
  step({kCall,
        {0, static_cast<std::int64_t>(call.number), static_cast<std::int64_t>(call.seed)},
        call.name,
        call.key});
}

void RemoteProcess::on_request(std::string_view name, std::int64_t) {
  if (name == kKillChildRequest) step({kKillChild});
  for (int signal = 1; signal < NSIG; ++signal)
    if (name == request_for(signal)) step({kSignal, {0, signal}});
}

std::string RemoteProcess::progress_note() {
  constexpr std::size_t kStacksMax = 6;
  if (is_halted_) return "";
  channel_.send({kInspect});
  std::vector<Message> stacks;
  std::optional<Message> reply = channel_.receive();
  for (; reply && reply->kind == kStack; reply = channel_.receive())
    stacks.push_back(*reply);
  // Beside executables, the test program only waits for them.
  const auto is_of_test = [](const Message& stack) { return stack.numbers[0] == 0; };
  if (!std::ranges::all_of(stacks, is_of_test)) std::erase_if(stacks, is_of_test);
  std::string text;
  for (std::size_t i = 0; i < kStacksMax && !stacks.empty(); ++i) {
    const Message first = stacks.front();
    const std::string all = stack_text_of(first);
    std::string_view lines = all;
    // The innermost frames of an executable are mostly in its C library and say little, so they are
    // skipped.
    while (lines.starts_with("  in libc.") && std::ranges::count(lines, '\n') > 1)
      lines.remove_prefix(lines.find('\n') + 1);
    // The note shows only the innermost frame with a source line, which best tells where a thread
    // waits.
    if (const std::size_t at = lines.find(" at "); at != std::string_view::npos)
      lines.remove_prefix(lines.rfind('\n', at) + 1);
    if (lines.empty()) lines = "  in the test itself";
    const std::size_t count =
        std::erase_if(stacks, [&](const Message& each) { return each.data == first.data; });
    text += fmt::format("\n{:>4} {}", count, lines.substr(2, lines.find('\n') - 2));
  }
  if (reply && reply->numbers[1] > 0)
    text += "\n  Its calls wait for `main` to return.  Serve on another thread, or set `clients`.";
  return text.empty() ? text : "its waiting threads" + text;
}

void RemoteProcess::step(Message input) {
  if (is_halted_) return;
  Clock& clock = context_.ports().clock;
  input.numbers[0] = clock.now().ns();
  input.numbers[3] = files_.may_fail() ? 1 : 0;
  channel_.send(input);
  while (std::optional<Message> output = channel_.receive()) {
    is_halted_ = !watcher_.allows(context_, *output);
    if (is_halted_) return;
    if (output->kind == kLine) continue;
    if (output->kind == kIdle) return clock.set_alarm(Instant::at(output->numbers[0]));
    if (output->kind == kExit)
      return context_.stop(fmt::format("with exit status {}", output->numbers[0]));
    perform(std::move(*output));
  }
  throw ProcessFailure(
      kNoCrash,
      "The process has vanished.  It has overwritten memory that it does not own, or the real "
      "machine has\nkilled it or could not start it.  If a replay passes, use fewer --jobs.");
}

void RemoteProcess::perform(Message output) {
  const auto& [kind, numbers, text, data] = output;
  if (kind == kSend) {
    context_.send(NodeId{static_cast<std::uint8_t>(numbers[0])}, std::move(output.text));
  } else if (kind == kAnswer) {
    context_.answer({.number = static_cast<std::uint64_t>(numbers[0]),
                     .input = data,
                     .outcome = static_cast<Outcome>(numbers[1]),
                     .output = text});
  } else if (kind == kEmit) {
    context_.emit(text, testing::user::observation_of({}, data).values);
  } else if (kind == kRole) {
    context_.role(text);
  } else if (kind == kNote) {
    if (text.starts_with("prints ") || text.starts_with("ends ") || text.starts_with("refuses ")) {
      constexpr std::size_t kLinesKept = 10;
      std::deque<std::string>& lines = effects_.last_output[context_.self()];
      std::erase(lines, text);
      lines.push_back(text);
      if (lines.size() > kLinesKept) lines.pop_front();
    }
    const auto* const address = reinterpret_cast<const void*>(numbers[0]);
    context_.note(text + (address != nullptr ? " at " + tools::place_of(address) : "") + data);
  } else if (kind == kCrashed || kind == kRefused) {
    throw ProcessFailure(kind == kCrashed ? kNoCrash : kNoEscape,
                         fmt::format("{}\n{}", text, prints_stack_ ? stack_text_of(output) : ""));
  } else if (kind == kCounted) {
    ++effects_.counts[text];
  } else if (kind == kRealFile) {
    effects_.real_files.insert(text);
  } else if (kind == kDiskWait || kind == kSync || kind == kSyncDirectory ||
             kind == kSyncEverything) {
    submit_job(output);
  } else if (const std::optional<Message> result = files_.perform(output)) {
    channel_.send(*result);
  }
}

void RemoteProcess::submit_job(const Message& request) {
  const auto error = std::make_shared<int>(0);
  context_.ports().disk.submit(
      request.kind == kDiskWait ? Lane::kBulk : Lane::kCommit,
      [error, job = files_.job_of(request)] { *error = job(); },
      [this, error, request] {
        watcher_.on_done(context_.self(), request);
        step({kDiskDone, {0, request.numbers[0], *error}});
      });
}

}  // namespace holdfast::posix

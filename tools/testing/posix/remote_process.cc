#include "tools/testing/posix/remote_process.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <dirent.h>
#include <fmt/format.h>

#include "tools/testing/protocols/judge_set.h"
#include "tools/testing/protocols/process_adapter.h"
#include "tools/testing/runner/stack.h"

namespace holdfast::posix {

using testing::user::ProcessFailure;
using enum Message::Kind;

RemoteProcess::RemoteProcess(testing::NodeContext& context, const Options& options)
    : context_(context),
      channel_(options.socket),
      prints_stack_(options.prints_stack) {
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

std::string RemoteProcess::progress_note() {
  constexpr std::size_t kStacksMax = 6;
  channel_.send({kInspect});
  std::vector<std::string> stacks;
  std::optional<Message> reply = channel_.receive();
  for (; reply && reply->kind == kStack; reply = channel_.receive())
    stacks.push_back(reply->data);
  std::string text;
  for (std::size_t i = 0; i < kStacksMax && !stacks.empty(); ++i) {
    const std::string bytes = stacks.front();
    std::string_view lines = tools::stack_text(from_bytes<tools::Stack>(bytes));
    // The note shows only the innermost frame with a source line, which best tells where a thread
    // waits.
    if (const std::size_t at = lines.find(" at "); at != std::string_view::npos)
      lines.remove_prefix(lines.rfind('\n', at) + 1);
    if (lines.empty()) lines = "  in the test itself";
    const std::size_t count = std::erase(stacks, bytes);
    text += fmt::format("\n{:>4} {}", count, lines.substr(2, lines.find('\n') - 2));
  }
  if (reply && reply->numbers[1] > 0)
    text += "\n  Its calls wait for `main` to return.  Serve on another thread, or set `clients`.";
  return text.empty() ? text : "its waiting threads" + text;
}

void RemoteProcess::step(Message input) {
  Clock& clock = context_.ports().clock;
  input.numbers[0] = clock.now().ns();
  channel_.send(input);
  while (std::optional<Message> output = channel_.receive()) {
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
    const auto* const address = reinterpret_cast<const void*>(numbers[0]);
    context_.note(text + (address != nullptr ? " at " + tools::place_of(address) : "") + data);
  } else if (kind == kCrashed || kind == kRefused) {
    // The simulator and the child process that sent this stack are forks of one program, so the
    // stack's addresses can be resolved here.
    const std::string_view stack =
        prints_stack_ ? tools::stack_text(from_bytes<tools::Stack>(data)) : "";
    throw ProcessFailure(kind == kCrashed ? kNoCrash : kNoEscape,
                         fmt::format("{}\n{}", text, stack));
  } else if (kind == kClose) {
    files_.erase(numbers[0]);
  } else if (kind == kDiskWait || kind == kSync || kind == kSyncDirectory) {
    submit_job(output);
  } else {
    Message result{kResult};
    result.numbers[0] = use_files(output, result);
    channel_.send(result);
  }
}

void RemoteProcess::submit_job(const Message& request) {
  const auto error = std::make_shared<int>(0);
  const std::shared_ptr<OpenFile> file =
      request.kind == kSync ? files_.at(request.numbers[1]) : nullptr;
  context_.ports().disk.submit(
      request.kind == kDiskWait ? Lane::kBulk : Lane::kCommit,
      [this, error, file, request] {
        if (request.kind == kSync) *error = file->sync();
        if (request.kind == kSyncDirectory) *error = context_.files().sync_directory(request.text);
      },
      [this, error, ticket = request.numbers[0]] {
        step({kDiskDone, {0, ticket, *error}});
      });
}

// The simulated file system does not report how much of a failed write took effect.  So this
// function reads the range back to see how far the file has grown.  It retries, because reads may
// fail too, and stops the process if they all do.
int RemoteProcess::write(const Message& request, Message& result) {
  constexpr int kAttempts = 1000;
  const auto [handle, at, size] = request.numbers;
  OpenFile& file = *files_.at(handle);
  const int error = file.write(static_cast<std::uint64_t>(at), request.text);
  result.numbers[1] = error == 0 ? std::ssize(request.text) : 0;
  if (error == 0) return 0;
  std::string found(request.text.size(), '\0');
  std::size_t got = 0;
  for (int i = 0; i < kAttempts; ++i) {
    if (file.read(static_cast<std::uint64_t>(at), found.size(), found.data(), &got) != 0) continue;
    const auto written = static_cast<std::int64_t>(got);
    if (at + written > size) result.numbers[1] = written;
    return error;
  }
  context_.stop("because its disk can neither be written nor read");
  return error;
}

int RemoteProcess::use_files(const Message& request, Message& result) {
  const auto& [kind, numbers, text, data] = request;
  Files& files = context_.files();
  const auto offset = static_cast<std::uint64_t>(numbers[1]);
  if (kind == kWrite) return write(request, result);
  if (kind == kTruncate) return files_.at(numbers[0])->truncate(offset);
  if (kind == kRemove) return files.remove(text);
  if (kind == kRename) return files.rename(text, data);
  if (kind == kMakeDirectory) return files.make_directory(text);
  if (kind == kRemoveDirectory) return files.remove_directory(text);
  int error = 0;
  if (kind == kRead) {
    std::size_t got = 0;
    result.text.resize(static_cast<std::size_t>(numbers[2]));
    error = files_.at(numbers[0])->read(offset, result.text.size(), result.text.data(), &got);
    result.text.resize(got);
  } else if (kind == kOpen) {
    std::unique_ptr<OpenFile> file;
    error = files.open(text, numbers[0] != 0 ? Opening::kEmpty : Opening::kKeep, &file);
    if (error == 0) files_[result.numbers[1] = ++opened_] = std::move(file);
  } else if (kind == kList) {
    std::vector<std::string> names;
    error = files.list(text, &names);
    // Linux lists a directory in no particular order, so the seed shuffles the names.
    const std::uint64_t order = context_.ports().random.draw(RandomStream::kWorkload);
    std::ranges::sort(
        names, {}, [&](const std::string& name) { return mix(order, hash_bytes(name)); });
    for (const std::string& name : names) {
      std::uint64_t size = 0;
      const int of_size = files.size(text + '/' + name, &size);
      if (of_size == EIO) return EIO;
      result.text += static_cast<char>(of_size == 0 ? DT_REG : DT_DIR) + name + '/';
    }
  } else {
    HOLDFAST_CHECK(kind == kLookUp, kind);
    if (!files.exists(text)) return ENOENT;
    std::uint64_t size = 0;
    error = files.size(text, &size);
    // Files::size() fails with ENOENT for a directory, which the reply marks with the size -1.
    result.numbers[1] = error == ENOENT ? -1 : static_cast<std::int64_t>(size);
    if (error == ENOENT) return 0;
  }
  return error;
}

}  // namespace holdfast::posix

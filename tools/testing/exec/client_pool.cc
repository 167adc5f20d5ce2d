#include "tools/testing/exec/client_pool.h"

#include <array>
#include <chrono>
#include <cstdio>
#include <thread>

#include <fmt/format.h>
#include <poll.h>

#include "protocol/env/check.h"

#include "protocol/text/units.h"

#include "real/wire/descriptor.h"

#include "scenarios/subjects/definition/history_text.h"
#include "tools/testing/posix/kernel/line_source.h"

namespace holdfast::exec {
namespace {

void report_bad_line(std::string_view printed, std::string_view problem) {
  tell_simulator(
      fmt::format("{}the client {}: {}.  It must answer each call with one line, which "
                  "begins with ok, fail or unknown, and log to its standard error",
                  posix::kBadLine,
                  problem,
                  testing::in_quotes(printed.substr(0, 100))));
}

ClientPool::Answer answer_in(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  const std::string_view word = line.substr(0, line.find(' '));
  if (word == "ok")
    return {Outcome::kOk, std::string(line.substr(std::min(word.size() + 1, line.size())))};
  if (word != "fail" && word != "unknown") report_bad_line(line, "has printed no answer, but");
  // The timeline shows the reason that the client has given.
  if (line != word) std::fprintf(stderr, "%s\n", std::string(line).c_str());
  return {word == "fail" ? Outcome::kFailed : Outcome::kUnknown};
}

}  // namespace

void tell_simulator(std::string_view line) {
  const real::Descriptor file =
      real::open_descriptor(path_of(posix::LineSource::kLauncher), O_WRONLY);
  HOLDFAST_CHECK(real::write_all(file.get(), std::string(line) + "\n") == 0, line);
}

// Destroying a Client closes the pipe of its answers, which kills its process.
class ClientPool::Client {
 public:
  Client(testing::ProgramContext& context, testing::ProgramContext::Command command)
      : calls_(real::make_pipe().value()),
        limit_(std::exchange(command.limit, Duration::max())) {
    real::Pipe answers = real::make_pipe().value();
    answers_ = std::move(answers.read_end);
    // `calls_` keeps both ends open, so that writing to a process that has ended raises no SIGPIPE.
    real::Descriptor input(::dup(calls_.read_end.get()));
    command.input = input.get();
    command.output = answers.write_end.get();
    std::thread([&context, command, in = std::move(input), out = std::move(answers.write_end)] {
      context.run(command);
    }).detach();
  }

  // Returns false if the process has ended, or has printed something since its last answer.
  bool is_waiting() {
    if (unread_.empty()) receive(Duration());
    if (!unread_.empty()) report_bad_line(unread_, "has printed a line although it had no call");
    return unread_.empty() && !has_ended_;
  }

  // Returns nullopt if the process ends or its time is over.
  std::optional<std::string> ask(const std::string& line) {
    using std::chrono::steady_clock;
    if (real::write_all(calls_.write_end.get(), line + "\n") != 0) return std::nullopt;
    const auto deadline = steady_clock::now() + std::chrono::nanoseconds(limit_.ns());
    for (std::size_t searched = 0; !has_ended_;) {
      if (const std::size_t end = unread_.find('\n', searched); end != std::string::npos) {
        const std::string answer = unread_.substr(0, end);
        unread_.erase(0, end + 1);
        return answer;
      }
      searched = unread_.size();
      if (searched > posix::kLineBytesMax) {
        report_bad_line(unread_, "has printed a line of more than 16 MiB");
        break;
      }
      if (receive(Duration::nanoseconds((deadline - steady_clock::now()).count()))) continue;
      std::fprintf(stderr,
                   "the client is killed after %s without an answer; does it flush each line?\n",
                   protocol_text::write_duration(limit_).c_str());
      break;
    }
    return std::nullopt;
  }

 private:
  // Returns false if nothing happens within `time`.
  bool receive(Duration time) {
    pollfd entry{answers_.get(), POLLIN, 0};
    if (::poll(&entry, 1, static_cast<int>(std::max(time.ns() / 1'000'000, 0L))) != 1) return false;
    std::array<char, 16 << 10> bytes;
    const ssize_t got = ::read(entry.fd, bytes.data(), bytes.size());
    has_ended_ = got <= 0;
    if (got > 0) unread_.append(bytes.data(), static_cast<std::size_t>(got));
    return true;
  }

  const real::Pipe calls_;
  const Duration limit_;
  real::Descriptor answers_;
  std::string unread_;
  bool has_ended_ = false;
};

std::shared_ptr<ClientPool::Client> ClientPool::take() {
  std::shared_ptr<Client> client;
  {
    const std::lock_guard lock(mutex_);
    if (busy_ == options_.processes_max) return nullptr;
    ++busy_;
    if (!idle_.empty()) {
      client = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  if (client && client->is_waiting()) return client;
  return std::make_shared<Client>(context_, options_.command);
}

ClientPool::Answer ClientPool::ask(const std::string& line) {
  constexpr int kAttempts = 8;
  std::shared_ptr<Client> client = take();
  for (int attempt = 0; !client && attempt < kAttempts; ++attempt) {
    std::this_thread::sleep_for(std::chrono::nanoseconds(options_.patience.ns() / kAttempts));
    client = take();
  }
  if (!client) return {Outcome::kFailed};
  const std::optional<std::string> reply = client->ask(line);
  {
    const std::lock_guard lock(mutex_);
    --busy_;
    if (reply) idle_.push_back(std::move(client));
  }
  return reply ? answer_in(*reply) : Answer{};
}

}  // namespace holdfast::exec

#include "real/cli/catchup.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <future>
#include <memory>
#include <string>

#include <fmt/format.h>

#include "protocol/client/causes.h"

#include "real/cli/call.h"
#include "real/cli/read.h"
#include "real/config/exit_code.h"
#include "real/program/progress_line.h"

namespace holdfast::tools {
namespace {

using real::Address;
using real::Client;
using real::ExitCode;

constexpr const char* kCatchupFooter =
    "A machine that is far behind may need a longer --deadline; it keeps learning after the "
    "command ends.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused, 7 no member answered in time,\n"
    "11 the disk of standard output is full, 141 broken pipe on standard output.";

constexpr std::chrono::milliseconds kCatchupLook(100);

// Returns the highest position that any member has learned.
Position furthest(Client& client) {
  Position most;
  for (const real::ClientOptions::Member& member : client.options().members)
    if (const auto status = client.status(member.id, kFirstAnswerTime))
      most = std::max(most, status->learned.value_or(Position{}));
  return most;
}

// Shows the progress of the machine at `at` until `over` is ready.
void show_progress(const real::ClientOptions& options,
                   const Address& at,
                   const std::future<void>& over,
                   ProgressLine& line) {
  Client client(options);
  Position goal;
  while (over.wait_for(kCatchupLook) == std::future_status::timeout) {
    if (!line.is_due()) continue;
    const auto status = client.status(at, kFirstAnswerTime);
    if (!status) {
      line.show(fmt::format("catch-up of {}: no answer", at.text()));
      continue;
    }
    const Position learned = status->learned.value_or(status->begin);
    if (goal <= learned) goal = furthest(client);
    line.show(goal <= learned
                  ? fmt::format("catch-up of {}: waiting for the other members", at.text())
                  : fmt::format("catch-up of {}: position {} of {}, {}%",
                                at.text(),
                                learned.value,
                                goal.value,
                                100 * status->gaps.count(status->begin, learned) /
                                    status->gaps.count(status->begin, goal)));
  }
}

// Tries again until `end` while the machine does not listen or is not ready, as just after its
// start.
real::ClientResult<std::optional<Position>> catch_up_patiently(Client& client,
                                                               const Address& at,
                                                               Duration patience,
                                                               Instant end) {
  while (true) {
    auto upto = catch_up_visibly(client, at, patience);
    const bool may_pass = !upto && (upto.error().kind == real::ErrorKind::kUnreachable ||
                                    upto.error().kind == real::ErrorKind::kNotReady);
    if (!may_pass || client.dialer().now() + client.options().pause > end) return upto;
    client.dialer().sleep_until(client.dialer().now() + client.options().pause);
  }
}

int catch_up(const Reading& arguments, const CLI::App& command) {
  auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  std::optional<Address> at;
  if (!find_wanted(arguments, command, *call, at)) return static_cast<int>(ExitCode::kUsage);
  Client client(call->client);
  // An unreachable member is tried again only if --deadline was given, because scripts without that
  // flag expect the command to fail at once.
  const Instant end =
      client.dialer().now() + (command.count("--deadline") != 0 ? call->patience : Duration());
  const auto print = [](const std::string& name, const std::optional<Position>& upto) {
    std::printf("%s\t%s\n", name.c_str(), upto ? std::to_string(upto->value).c_str() : "-");
  };
  if (!arguments.at.empty()) {
    const auto upto = catch_up_patiently(client, *at, call->patience, end);
    if (!upto) return complain(upto.error());
    print(arguments.at, *upto);
    return 0;
  }
  if (!at) learn_members(*call);
  int code = 0;
  for (const real::ClientOptions::Member& each : call->client.members) {
    if (at && each.address != *at) continue;
    const std::string name = std::to_string(int{each.id.value});
    const auto upto = catch_up_patiently(client, each.address, call->patience, end);
    if (upto) {
      print(name, *upto);
    } else {
      code = complain(protocol_client::prefixed("member " + name + ": ", upto.error()));
    }
  }
  return code;
}

}  // namespace

real::ClientResult<std::optional<Position>> catch_up_visibly(Client& client,
                                                             const Address& at,
                                                             Duration patience) {
  ProgressLine line;
  if (!line.is_on_terminal()) return client.catchup(at, patience);
  std::promise<void> over;
  // A second thread shows the progress until `over` is set.  The destructor of `showing` waits for
  // that thread.
  const auto showing =
      std::async(std::launch::async, [&, options = client.options(), until = over.get_future()] {
        show_progress(options, at, until, line);
      });
  auto upto = client.catchup(at, patience);
  over.set_value();
  return upto;
}

void add_catchup_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<Reading>();
  CLI::App* command =
      add_command(app,
                  "catchup",
                  "Make members learn every acknowledged entry; print the last position of each",
                  *arguments);
  add_places(*command, *arguments, "all");
  command->footer(kCatchupFooter);
  command->callback([=] { done(catch_up(*arguments, *command)); });
}

}  // namespace holdfast::tools

#include "real/cli/service.h"

#include <algorithm>
#include <memory>
#include <set>

#include <fmt/format.h>

#include "protocol/client/service_snapshot.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

namespace holdfast::tools {
namespace {

using real::ServiceRequest;

struct SnapshotArguments : CommonArguments {
  unsigned accepted = 0;
  std::uint64_t discards_from = 0;
};

constexpr const char* kSnapshotFooter =
    "Suspended machines restore the snapshot, and serve again.  --accept is refused if the member\n"
    "may contradict answers that clients have got.  Exit codes: 0 done, 2 bad usage or\n"
    "configuration, 6 refused, 7 not done in time, 8 outcome unknown.  It can be repeated.";

int write_snapshot(const SnapshotArguments& arguments, const CLI::App& command) {
  auto call = prepare(arguments);
  if (!call) return static_cast<int>(real::ExitCode::kUsage);
  const bool accepts = command.count("--accept") != 0;
  const auto member = accepts ? find_member(*call, arguments.accepted, "--accept") : std::nullopt;
  if (accepts && !member) return static_cast<int>(real::ExitCode::kUsage);
  real::ClientOptions options = call->client;
  // write_service_snapshot() waits a third of `silence` for each member's status, so this gives
  // each member kFirstAnswerTime.
  options.silence = kFirstAnswerTime * 3;
  real::Client client(options);
  std::optional<Position> discards_from;
  if (command.count("--discard-from") != 0) discards_from = Position{arguments.discards_from};
  const auto done = real::write_service_snapshot(client, member, call->patience, discards_from);
  if (!done) return complain(done.error());
  const real::ServiceStatus service = done->service.value_or(real::ServiceStatus());
  fmt::print("member {} has written a snapshot of {} at position {}\n",
             done->member.value,
             real::size_text(service.snapshot_bytes),
             service.snapshot.value);
  return 0;
}

}  // namespace

void add_service_commands(CLI::App& app, const std::function<void(int exit_code)>& done) {
  CLI::App* const service = app.add_subcommand("service", "Operate the cluster's service");
  service->require_subcommand(1);
  const auto arguments = std::make_shared<SnapshotArguments>();
  arguments->deadline = "60s";
  CLI::App* const command =
      add_command(*service, "snapshot", "Write a snapshot of the service now", *arguments);
  CLI::Option* const accept = command->add_option(
      "--accept",
      arguments->accepted,
      "Make this member coordinate and write its state, even if others are suspended");
  command
      ->add_option(
          "--discard-from",
          arguments->discards_from,
          "The position that a refused --accept has named: give up the answers from there on")
      ->check(CLI::Range(std::uint64_t{0}, Position::max().value))
      ->needs(accept);
  command->footer(kSnapshotFooter);
  command->callback([=] { done(write_snapshot(*arguments, *command)); });
}

ServiceUpgrade plan_service_upgrade(real::Client& client, const real::Survey& found) {
  std::vector<std::pair<std::string, std::optional<real::ServiceStatus>>> machines;
  const auto add = [&](std::string name, const real::ClientResult<real::MemberStatus>& status) {
    machines.emplace_back(std::move(name), status ? status->service : std::nullopt);
  };
  for (const real::Survey::Row& row : found.rows)
    add(fmt::format("member {}", row.member.id.value), row.status);
  for (const real::Survey::Listener& listener : found.listeners) {
    if (const auto at = real::Address::parse(listener.client_address))
      add("listener " + listener.address, client.status(*at, kFirstAnswerTime));
  }
  ServiceUpgrade plan;
  std::uint32_t highest = 0;
  std::set<std::string> names;
  for (const auto& [machine, service] : machines) {
    if (!service) continue;
    plan.present = std::max(plan.present, service->version);
    highest = std::max(highest, service->newest);
    if (!service->name.empty()) names.insert(real::terminal_text(service->name));
  }
  if (names.size() > 1) {
    plan.other_names = fmt::format("the machines run different services: {}; see `holdfast status`",
                                   fmt::join(names, ", "));
  }
  plan.possible = highest;
  for (const auto& [machine, service] : machines) {
    const bool is_sound = service && !service->is_suspended && !service->differs;
    const std::uint32_t newest = is_sound ? service->newest : 0;
    if (highest <= plan.present || newest == highest) continue;
    plan.possible = std::max(plan.present, std::min(plan.possible, newest));
    plan.obstacles.push_back(real::terminal_text(
        fmt::format("{}: {}, so the service cannot use version {}",
                    machine,
                    !service                ? "does not answer, or runs no service"
                    : service->is_suspended ? "is suspended"
                    : service->differs      ? "differs from other members in its answers"
                                       : fmt::format("its program has versions up to {}", newest),
                    highest)));
  }
  return plan;
}

int raise_service_version(const Call& call, const ServiceUpgrade& plan) {
  if (plan.possible > 1) {
    const ServiceRequest request{.purpose = ServiceRequest::Purpose::kRaiseVersion,
                                 .version = plan.possible};
    const auto done = real::Client(call.client).administer(request, call.patience);
    if (!done) return complain(done.error());
    fmt::print("the service uses version {}, and there is no way back to programs without it\n",
               plan.possible);
  }
  for (const std::string& line : plan.obstacles)
    complain(line, real::ExitCode::kRefused);
  return static_cast<int>(plan.obstacles.empty() ? real::ExitCode::kDone
                                                 : real::ExitCode::kRefused);
}

}  // namespace holdfast::tools

#include "real/cli/call.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include <strings.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "protocol/client/causes.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

#include "real/cli/config.h"

namespace holdfast::tools {

using real::ErrorKind;
using real::ExitCode;
using real::Failed;

namespace {

// Returns false for a script that redirects standard input, output or error, or that runs in the
// background, because a question would get no answer.
bool has_person_at_terminal() {
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1 &&
         ::isatty(STDERR_FILENO) == 1 && (foreground < 0 || foreground == ::getpgrp());
}

}  // namespace

int complain(const std::string& text, ExitCode code) {
  std::fprintf(stderr, "holdfast: %s\n", real::terminal_text(text).c_str());
  return static_cast<int>(code);
}

void warn(const std::string& text) {
  complain("warning: " + text, ExitCode::kDone);
}

bool is_confirmed(const std::string& consequence) {
  if (!has_person_at_terminal()) {
    complain(consequence + (consequence.empty() ? "" : "; ") +
                 "nothing was changed; add --yes if you mean it",
             ExitCode::kUsage);
    return false;
  }
  if (!consequence.empty()) complain(consequence + ".", ExitCode::kDone);
  std::fputs("Go on? [y/N] ", stderr);
  std::array<char, 16> typed{};
  const bool is_yes =
      std::fgets(typed.data(), typed.size(), stdin) != nullptr &&
      (::strcasecmp(typed.data(), "y\n") == 0 || ::strcasecmp(typed.data(), "yes\n") == 0);
  if (!is_yes) complain("not confirmed, so nothing was changed", ExitCode::kUsage);
  return is_yes;
}

ExitCode exit_code_for(ErrorKind kind) {
  switch (kind) {
    case ErrorKind::kUnknown:
      return ExitCode::kUnknown;
    case ErrorKind::kUnreachable:
    case ErrorKind::kDeadline:
    case ErrorKind::kLostElection:
    case ErrorKind::kTooFewVoters:
    case ErrorKind::kNotCoordinator:
    case ErrorKind::kNotReady:
    case ErrorKind::kOverloaded:
    case ErrorKind::kStopping:
    case ErrorKind::kBroken:
    case ErrorKind::kNotCaughtUp:
    case ErrorKind::kNoQuorum:
      return ExitCode::kNoAnswer;
    case ErrorKind::kNotVoting:
    case ErrorKind::kTooLarge:
    case ErrorKind::kBadTruncate:
    case ErrorKind::kBadRange:
    case ErrorKind::kTruncated:
    case ErrorKind::kPastEnd:
    case ErrorKind::kPending:
    case ErrorKind::kMissing:
    case ErrorKind::kBadRequest:
    case ErrorKind::kDiskLow:
    case ErrorKind::kChangeRefused:
    case ErrorKind::kNewcomerWaits:
    case ErrorKind::kNotAllowed:
    case ErrorKind::kRefused:
      return ExitCode::kRefused;
  }
  HOLDFAST_UNREACHABLE("error kind");
}

int complain(const Failed& failed) {
  const int code = complain(std::string(real::error_name(failed.kind)) + ": " + failed.text,
                            exit_code_for(failed.kind));
  if (failed.kind == ErrorKind::kDiskLow)
    complain("if a hold prevents a truncation, `holdfast status` names it", ExitCode::kDone);
  // If another cluster has answered, a hint says that ours may have been restored from a backup.
  if (real::is_other_cluster(failed))
    complain(std::string(real::kClusterHasChanged), ExitCode::kDone);
  return code;
}

std::optional<Duration> patience_or_complain(const CommonArguments& common) {
  const auto patience = real::parse_duration(common.deadline);
  if (patience && *patience >= Duration::milliseconds(1)) return *patience;
  complain("--deadline: " + (patience ? "must be at least 1ms" : patience.error()),
           ExitCode::kUsage);
  return std::nullopt;
}

std::optional<Call> prepare(const CommonArguments& common) {
  const auto file = common.config.empty() ? default_config_or_complain() : common.config;
  auto config = file ? load_or_complain(*file) : std::nullopt;
  if (!config) return std::nullopt;
  const auto patience = patience_or_complain(common);
  if (!patience) return std::nullopt;
  auto client = config->client_options();
  if (!client) {
    complain("tls: " + client.error(), ExitCode::kUsage);
    return std::nullopt;
  }
  return Call{std::move(*config), std::move(*client), *patience};
}

Duration page_time_max(const CLI::App& command, const Call& call) {
  return command.count("--deadline") != 0 ? call.patience : real::Client::kWhileMoving;
}

Duration optional_answer_time(const Call& call) {
  constexpr Duration kLeast = Duration::milliseconds(500);
  return std::min(call.patience, std::clamp(call.patience / 8, kLeast, kFirstAnswerTime));
}

void learn_members(Call& call) {
  real::Client client(call.client);
  if (client.members(call.patience)) call.client = client.options();
}

std::optional<NodeId> find_member(Call& call, unsigned id, const char* flag) {
  // The current member list is fetched from the cluster first, because the id may have belonged to
  // another machine when the configuration file was written.
  learn_members(call);
  std::string ids;
  for (const real::ClientOptions::Member& member : call.client.members) {
    if (member.id.value == id) return member.id;
    ids += (ids.empty() ? "" : ", ") + std::to_string(int{member.id.value});
  }
  complain(
      std::string(flag) + ": there is no member " + std::to_string(id) + "; the members are " + ids,
      ExitCode::kUsage);
  return std::nullopt;
}

CLI::App* add_command(CLI::App& app, const char* name, const char* what, CommonArguments& common) {
  CLI::App* command = app.add_subcommand(name, what);
  command->add_option("--config",
                      common.config,
                      "The configuration file of any member, or of a client, or its folder "
                      "(default: $HOLDFAST_CONFIG, else the one in /etc/holdfast)");
  command->add_option("--deadline", common.deadline, "How long to keep trying")
      ->capture_default_str();
  return command;
}

}  // namespace holdfast::tools

#pragma once

// Helpers shared by the commands of `holdfast` that contact a running cluster.

#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "protocol/client/messages.h"

#include "real/config/config.h"
#include "real/config/exit_code.h"

namespace holdfast::tools {

// How long a command waits for a machine that it can do without.  A first answer over TLS takes
// four round trips, and the machine may be in another region.
inline constexpr Duration kFirstAnswerTime = Duration::seconds(2);

struct CommonArguments {
  std::string config;
  std::string deadline = "10s";
  bool json = false;
};

// The parsed form of CommonArguments: the configuration, the client's options and the timeout.
struct Call {
  real::Config config;
  real::ClientOptions client;
  Duration patience;
};

// How long a command waits for each answer that it needs only for a warning.
Duration optional_answer_time(const Call& call);

real::ExitCode exit_code_for(real::ErrorKind kind);

// These two print an error on stderr, as one line with control characters escaped, and return the
// exit code for it.
int complain(const std::string& text, real::ExitCode code);
int complain(const real::Failed& failed);

// Prints a warning in the same way, for a problem that does not stop the command.
void warn(const std::string& text);

// For a command without --yes.  Shows `consequence`, and asks a person at a terminal whether to go
// on; a script is refused.  After false, the command should exit with kUsage.
bool is_confirmed(const std::string& consequence);

// The first function parses --deadline, and the second also loads the configuration.  On failure
// they print the error and return nullopt, and the command should exit with kUsage.
std::optional<Duration> patience_or_complain(const CommonArguments& common);
std::optional<Call> prepare(const CommonArguments& common);

// Returns the time limit for receiving one page of entries whose bytes keep arriving.  This is
// --deadline only if the user has given that flag to `command`, and otherwise Client::kWhileMoving.
Duration page_time_max(const CLI::App& command, const Call& call);

// Asks the cluster for its current members.  If a member answers, the members that it lists replace
// the members from the configuration file in `call.client`.
void learn_members(Call& call);

// Calls learn_members() and returns the member with this `id`.  If there is none, prints an error
// that names the command-line option `flag`, and returns nullopt.
std::optional<NodeId> find_member(Call& call, unsigned id, const char* flag);

// Adds a subcommand with the description `what` and the options --config and --deadline, which are
// stored in `common`.
CLI::App* add_command(CLI::App& app, const char* name, const char* what, CommonArguments& common);

}  // namespace holdfast::tools

#pragma once

// What the commands of `holdfast` that call a running cluster have in common.

#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "protocol/client/messages.h"

#include "real/config/config.h"
#include "real/config/exit_code.h"

namespace holdfast::tools {

struct CommonArguments {
  std::string config;
  std::string deadline = "10s";
  bool json = false;
};

// The arguments, understood.
struct Call {
  real::Config config;
  real::ClientOptions client;
  Duration patience;
};

// Say what is wrong on stderr, as one line with control characters escaped; the exit code.
int complain(const std::string& text, real::ExitCode code);
int complain(const real::Failed& failed);

// The same for what does not stop the command.
void warn(const std::string& text);

// None: what is wrong was said, and the exit code is kUsage.
std::optional<Duration> patience_or_complain(const CommonArguments& common);
std::optional<Call> prepare(const CommonArguments& common);

// Asks any member who the members are today; if one answers, `call` has those instead of the
// file's.
void learn_members(Call& call);

// The member with this id, after learn_members().  None: there is no such member, which was said;
// `flag` named it.
std::optional<NodeId> find_member(Call& call, unsigned id, const char* flag);

// With --config and --deadline.
CLI::App* add_command(CLI::App& app, const char* name, const char* what, CommonArguments& common);

}  // namespace holdfast::tools

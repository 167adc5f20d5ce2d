#include "real/cli/program/command_line.h"

#include <cstdio>
#include <functional>
#include <sstream>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <signal.h>

#include "protocol/text/terminal_text.h"

#include "real/cli/apply/commands.h"
#include "real/cli/backup.h"
#include "real/cli/call.h"
#include "real/cli/catchup.h"
#include "real/cli/client.h"
#include "real/cli/directory.h"
#include "real/cli/doctor.h"
#include "real/cli/input/mistyped.h"
#include "real/cli/listeners.h"
#include "real/cli/load.h"
#include "real/cli/machine/install_command.h"
#include "real/cli/members.h"
#include "real/cli/output.h"
#include "real/cli/read.h"
#include "real/cli/rescue.h"
#include "real/cli/restore/command.h"
#include "real/cli/retention.h"
#include "real/cli/revoke.h"
#include "real/cli/roles.h"
#include "real/cli/service.h"
#include "real/cli/upgrade.h"
#include "real/config/exit_code.h"
#include "real/program/build.h"
#include "real/program/command_groups.h"
#include "real/program/decimal.h"
#include "real/program/files.h"
#include "real/program/manual.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;

constexpr const char* kFooter =
    "Exit codes: 0 done (or intact), 2 bad usage or configuration, 3 damaged, 4 the wrong\n"
    "directory, 5 in use, 6 the cluster refused, 7 no answer in time, 8 outcome unknown, 10 the\n"
    "disk failed, 11 the disk is full, 12 what was rescued contradicts itself, 13 doctor found\n"
    "a problem, 15 no thread can be started, 141 broken pipe on standard output.\n"
    "docs/reference/exit-codes.md says what to do.";

std::vector<CommandGroup> command_groups() {
  return {{"Start a cluster",
           {"new-cluster", "apply", "new-client", "install", "init", "import-mesos"}},
          {"Use the log, or its service",
           {"append", "read", "tail", "truncate", "submit", "query", "changes"}},
          {"Watch a cluster", {"status", "doctor", "listeners", "bench"}},
          {"Change a cluster",
           {"member",
            "new-member",
            "new-listener",
            "hand-over",
            "retention",
            "roles",
            "service",
            "renew-certificates",
            "revoke",
            "upgrade"}},
          {"Back up and restore", {"backup", "check-backup", "restore"}},
          {"Examine and repair", {"check", "dump", "catchup", "rescue"}}};
}

Manual manual() {
  return {
      .section = 1,
      .description =
          "Reads and writes a log through its members, shows the status of a cluster "
          "and measures it, creates the directories of members, backs up logs, and "
          "inspects the log directory of a stopped member.",
      .see_also = "holdfastd(8), /usr/share/doc/holdfast/operate/deploy.md",
      .examples = {
          {"Write the files of a cluster of three, with certificates:",
           "holdfast new-cluster --name orders db1 db2 db3"},
          {"Start it, or bring a change of its folder to the machines:", "holdfast apply orders"},
          {"See whether appends work, and refresh every second:", "holdfast status --watch"},
          {"Look for present and upcoming problems:", "holdfast doctor"},
          {"Append the lines of a file, many at a time:",
           "holdfast append --lines events.txt --in-flight 256"},
          {"Print what was appended since 02:10, with times:",
           "holdfast read --since 02:10 --times"},
          {"See what would be deleted if the log kept seven days:",
           "holdfast retention set --age 7d --dry-run"},
          {"Let a new machine take the place of member 3:",
           "holdfast new-member orders db4 --replaces 3 && holdfast apply orders"},
          {"Back the log up through a pipe:",
           "holdfast backup --output - | gzip > orders.backup.gz"},
      }};
}

// Makes every text option refuse an empty value, so that an unset variable in a script does not
// silently select the default.  Entries, and the commands and queries of a service, are exempt.
void refuse_empty_values(CLI::App& app) {
  for (CLI::Option* const option : app.get_options()) {
    const std::string name = option->get_name();
    const bool is_data =
        name == "ENTRY" || name == "COMMAND" || name == "QUESTION" || name == "--submit";
    if (is_data || !option->get_type_name().starts_with("TEXT")) continue;
    option->check(
        [](const std::string& value) { return value.empty() ? "the value is empty" : ""; });
  }
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; }))
    refuse_empty_values(*command);
}

void add_raw_flags(CLI::App& app, Output& output) {
  for (const char* const name : {"read", "tail", "submit", "query", "changes"}) {
    app.get_subcommand(name)
        ->add_flag_callback(
            "--raw",
            [&output] { output.print_bytes_raw(); },
            "Give a pipe or a file the bytes as they are, also newlines")
        ->excludes("--json");
  }
}

}  // namespace

int holdfast_main(int argc, char** argv) {
  open_standard_files();
  CLI::App app("holdfast: a replicated log", "holdfast");
  app.set_version_flag("--version", version_line("holdfast"));
  app.require_subcommand(1);
  app.footer(kFooter);
  // Writing to a closed connection must fail only that call, and not kill the process.
  ::signal(SIGPIPE, SIG_IGN);
  // With SIGXFSZ ignored, a write beyond the limit on file sizes (ulimit -f) fails instead of
  // killing the process, and is reported like a full disk.
  ::signal(SIGXFSZ, SIG_IGN);
  Output output;
  int code = 0;
  const auto done = [&code](int of_command) { code = of_command; };
  add_client_commands(app, output, done);
  add_read_commands(app, output, done);
  add_catchup_command(app, done);
  add_retention_commands(app, done);
  add_roles_commands(app, done);
  add_revoke_command(app, done);
  add_service_commands(app, done);
  add_member_commands(app, done);
  add_upgrade_command(app, done);
  add_listener_commands(app, done);
  add_bench_command(app, done);
  add_directory_commands(app, done);
  add_backup_commands(app, done);
  add_restore_commands(app, done);
  add_rescue_commands(app, done);
  add_new_cluster_command(app, done);
  add_folder_commands(app, done);
  add_install_command(app, done);
  add_doctor_command(app, done);
  add_manual(app, manual());
  add_raw_flags(app, output);
  refuse_empty_values(app);
  make_integers_decimal(app);
  group_commands(app, command_groups());
  if (argc <= 1) {
    std::fputs(app.help().c_str(), stderr);
    return output.end(static_cast<int>(ExitCode::kUsage));
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    const std::string mistyped = mistyped_text(app);
    if (error.get_exit_code() != 0 && !mistyped.empty())
      return output.end(complain(mistyped, ExitCode::kUsage));
    std::ostringstream help;
    std::ostringstream problem;
    code = app.exit(error, help, problem) == 0 ? 0 : static_cast<int>(ExitCode::kUsage);
    std::fputs(help.str().c_str(), stdout);
    std::fputs(real::terminal_lines(problem.str()).c_str(), stderr);
  }
  return output.end(code);
}

}  // namespace holdfast::tools

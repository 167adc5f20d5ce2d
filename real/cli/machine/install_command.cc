#include "real/cli/machine/install_command.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/text/terminal_text.h"

#include "real/cli/machine/installation.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/config/folder.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

constexpr const char* kInstallFooter =
    "Checks FILE, puts it at /etc/holdfast/NAME.toml with its certificates inside, creates the\n"
    "data directory, and starts, reloads or restarts the unit holdfastd@NAME if that is needed.\n"
    "It can be repeated.  It does not look at the other members: change one machine at a time, or\n"
    "use `holdfast apply`.  Exit codes: 0 done, 2 bad usage or configuration, 4 the machine "
    "belongs\n"
    "to another cluster or member, 6 systemd has failed, 10 the disk failed, 11 the disk is full.";

struct InstallArguments {
  std::string file;
  std::string name;
  std::string etc = "/etc";
  std::string step;
  bool only_looks = false;
  bool prints_json = false;
  bool has_no_systemd = false;
  InstallRequest request;
};

// Reads byte by byte, because a backup may follow the zero byte.  With --step that byte must come,
// since the first part of a file from a broken connection could be a valid configuration.
SetupResult<std::string> text_from_input(const InstallArguments& arguments) {
  std::string text;
  char byte = 1;
  ssize_t got = 0;
  while (text.size() < real::Pem::kFileBytesMax &&
         (got = TEMP_FAILURE_RETRY(::read(STDIN_FILENO, &byte, 1))) == 1 && byte != 0)
    text.push_back(byte);
  if (arguments.step.empty() ? got == 0 : byte == 0) return text;
  return bad_usage("standard input does not hold a whole configuration; nothing was changed");
}

SetupResult<real::Config> machine_config_in(const std::string& text, const std::string& file) {
  auto config = real::parse_config(text, file);
  if (config && config->self) return std::move(*config);
  if (config) return bad_usage(file + ": has no [member] table; use the machine's own file");
  std::vector<std::string> mistakes;
  for (const real::ConfigError& error : config.error())
    mistakes.push_back(error.to_text());
  return bad_usage(fmt::format("{}; nothing was changed", fmt::join(mistakes, "; ")));
}

SetupResult<real::Config> given_config(const InstallArguments& arguments, const fs::path& folder) {
  if (arguments.file == "-") {
    return text_from_input(arguments).and_then([&](const std::string& text) {
      return machine_config_in(text, folder / "(standard input)");
    });
  }
  const auto file = real::member_configuration_at(arguments.file);
  if (!file) return bad_usage(file.error());
  return read_setup_file(*file).and_then(
      [&](const std::string& text) { return machine_config_in(text, *file); });
}

// Completes `arguments.request`, and carries it out.
SetupResult<MachineReport> install_given(InstallArguments& arguments) {
  std::error_code ignored;
  const fs::path etc = fs::absolute(arguments.etc, ignored);
  const auto given = given_config(arguments, etc / "holdfast");
  if (!given) return tl::unexpected(given.error());
  std::string name = arguments.name;
  if (name.empty())
    name = arguments.file == "-" ? given->cluster_name : fs::path(given->file).stem().string();
  if (!consists_of(name, "._-") || name.starts_with('.') || name == "example")
    return bad_usage(name + ": cannot name a machine's file and unit; give another with --name");
  InstallRequest& request = arguments.request;
  request.target = etc / "holdfast" / (name + ".toml");
  request.units = etc / "systemd/system";
  if (arguments.has_no_systemd) request.supervisor = Supervisor::kNobody;
  if (arguments.only_looks) request.step = InstallStep::kLook;
  if (!arguments.step.empty()) {
    request.step = static_cast<InstallStep>(
        std::find(kInstallSteps.begin(), kInstallSteps.end(), arguments.step) -
        kInstallSteps.begin());
  }
  if (request.step > InstallStep::kStop && request.ids.new_cluster == 0)
    return bad_usage("--step: this step needs --new-cluster");
  const auto config = with_pem_inside(*given, request.target).and_then([&](const File& whole) {
    return machine_config_in(whole.text, request.target);
  });
  if (!config) return tl::unexpected(config.error());
  if (config->self->data_directory != given->self->data_directory)
    return bad_usage(given->file + ": give member.data_directory as an absolute path");
  return carry_out(*config, request);
}

const char* action_words(MachineReport::Action action) {
  switch (action) {
    case MachineReport::Action::kNothing:
      return "nothing to do";
    case MachineReport::Action::kWrite:
      return "install";
    case MachineReport::Action::kReload:
      return "install, and reload the member";
    case MachineReport::Action::kStart:
      return "install, and start the member";
    case MachineReport::Action::kRestart:
      return "install, and restart the member";
  }
  return "";
}

void print_report(const MachineReport& report, const InstallRequest& request) {
  for (const std::string& note : report.notes)
    fmt::print(stderr, "holdfast: warning: {}\n", real::terminal_text(note));
  std::string line = request.target.string() + ": ";
  if (report.action != MachineReport::Action::kNothing)
    line += request.step == InstallStep::kLook ? "to do: " : "done: ";
  line += action_words(report.action);
  if (!report.changed_keys.empty())
    line += fmt::format(" (changed: {})", fmt::join(report.changed_keys, ", "));
  fmt::print("{}\n", real::terminal_text(line));
}

int run_install(InstallArguments& arguments) {
  const bool lacks_root = arguments.etc == "/etc" && ::geteuid() != 0;
  if (lacks_root && !arguments.step.empty()) return kExitNeedsRoot;
  // The member's user must be able to enter the folders that this command creates.
  ::umask(022);
  const SetupResult<MachineReport> outcome =
      lacks_root ? SetupResult<MachineReport>(bad_usage("install: run it as root, with sudo"))
                 : install_given(arguments);
  if (arguments.prints_json)
    fmt::print("{}\n", report_json(outcome));
  else if (!outcome)
    fmt::print(stderr, "holdfast: {}\n", real::terminal_text(outcome.error().text));
  else if (arguments.step.empty())
    print_report(*outcome, arguments.request);
  return outcome ? 0 : static_cast<int>(outcome.error().code);
}

}  // namespace

void add_install_command(CLI::App& app, const std::function<void(int exit_code)>& done) {
  const auto arguments = std::make_shared<InstallArguments>();
  InstallRequest& request = arguments->request;
  CLI::App* const command = app.add_subcommand("install", "Make this machine run with a file");
  command->add_option("FILE", arguments->file, "The machine's configuration; - is standard input")
      ->required();
  command->add_flag("--found",
                    request.founds,
                    "The cluster is new: its log begins once all members are installed with this "
                    "flag.  A member that has lost its disk recovers all the same");
  command->add_option("--program",
                      request.program,
                      "The program of a service, unless a drop-in of the unit names one already");
  command->add_option(
      "--name", arguments->name, "NAME; the default is the name of FILE, or for - the cluster's");
  CLI::Option* const dry_run =
      command->add_flag("--dry-run", arguments->only_looks, "Only say what would be done");
  command->add_flag("--json", arguments->prints_json, "Print one JSON object");
  command->add_flag(
      "--no-systemd", arguments->has_no_systemd, "Only write the files, as for an image");
  command
      ->add_option("--etc",
                   arguments->etc,
                   "Use this folder in place of /etc, and make all files for the present user")
      ->envname("HOLDFAST_ETC");
  // The empty group hides the options that only `apply` and `restore` pass.
  command->add_option("--step", arguments->step)
      ->check(CLI::IsMember(std::vector<std::string>(kInstallSteps.begin(), kInstallSteps.end())))
      ->excludes(dry_run)
      ->group("");
  command->add_option("--old-cluster", request.ids.old_cluster)->group("");
  command->add_option("--new-cluster", request.ids.new_cluster)->group("");
  command->footer(kInstallFooter);
  command->callback([=] { done(run_install(*arguments)); });
}

}  // namespace holdfast::tools

#include "real/holdfastd/command_line.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <signal.h>
#include <unistd.h>

#include "protocol/text/terminal_text.h"

#include "real/config/config.h"
#include "real/config/exit_code.h"
#include "real/config/folder.h"
#include "real/config/text_journal.h"
#include "real/config/tunables.h"
#include "real/daemon/daemon.h"
#include "real/daemon/preflight.h"
#include "real/daemon/service_runner.h"
#include "real/endpoints/grpc/grpc_endpoint.h"
#include "real/holdfastd/replay_backup.h"
#include "real/member/data_directory.h"
#include "real/member/service_mark.h"
#include "real/program/build.h"
#include "real/program/files.h"
#include "real/program/manual.h"
#include "real/record/recording.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;

constexpr const char* kFooter =
    "SIGTERM and SIGINT end it cleanly; SIGHUP reloads certificates and the log\n"
    "level.  Log lines go to stderr.\n"
    "Exit codes: 0 ended by a signal, 2 bad usage or configuration, 3 damaged directory, 4\n"
    "directory of another member, 5 directory in use, 9 cannot listen, 10 the disk failed, 11\n"
    "the disk is full, 12 its log differs from the other members' logs";

int exit_with(ExitCode code) {
  return static_cast<int>(code);
}

// The text is escaped, because the names and paths in it may hold any bytes.
void complain(const std::string& name, const std::string& text) {
  std::fprintf(stderr, "%s\n", real::terminal_text(name + ": " + text).c_str());
}

// Prints an error and returns nullopt unless `place` holds a member's valid configuration.
std::optional<real::Config> load_member(const std::string& name, const std::string& place) {
  const auto file = real::member_configuration_at(place);
  if (!file) {
    complain(name, file.error());
    return std::nullopt;
  }
  auto config = real::load_config(*file);
  if (!config) {
    for (const auto& error : config.error())
      complain(name, error.to_text());
    return std::nullopt;
  }
  if (config->self) return std::move(*config);
  complain(name,
           *file +
               ": has no [member] table, so it is a client's configuration; to run "
               "a member, add [member] with id and data_directory");
  return std::nullopt;
}

int check(const std::string& name, const real::Config& config, const real::MemberExtras& extras) {
  if (const auto plain = real::check_no_service(config.self->data_directory);
      !plain && !extras.runs_service) {
    complain(name, plain.error().text);
    return exit_with(ExitCode::kForeign);
  }
  const auto looked = real::check_before_start(config);
  if (!looked) {
    complain(name, looked.error().text);
    return exit_with(looked.error().code);
  }
  for (const std::string& warning : real::warnings_before_start(config))
    complain(name, "warning: " + warning);
  const int id = config.self->id.value;
  const std::string line = config.file + ": " +
                           (id == 0 ? "a machine without an id" : "member " + std::to_string(id)) +
                           " of cluster " + config.cluster_name + "; " + looked->text;
  std::puts(real::terminal_text(line).c_str());
  return exit_with(std::fflush(stdout) == 0 ? ExitCode::kDone : ExitCode::kStorage);
}

int run(const real::Config& config, real::DaemonOptions options) {
  // Writing to a closed connection must fail only that connection, and not kill the process.
  ::signal(SIGPIPE, SIG_IGN);
  // A file that may not grow (ulimit -f) is reported like any other disk error.
  ::signal(SIGXFSZ, SIG_IGN);
  real::TextJournal journal(stderr, config.logging);
  options.open_door = real::open_grpc_endpoint;
  options.reread = [&](const auto& now) { journal.set_level(now.logging.lowest); };
  return exit_with(real::run_daemon(config, journal, options));
}

void add_help(CLI::App& app, const real::ServiceRunner* service) {
  const std::string& name = app.get_name();
  app.description(name + ": one member of a holdfast " + (service == nullptr ? "log" : "service"));
  std::string version = version_line(service == nullptr ? name : name + " with holdfast");
  if (service != nullptr && service->type().has_info) {
    const ServiceInfo& info = service->type().info;
    version += "\nservice " + real::terminal_text(info.name) + ", versions " +
               std::to_string(info.oldest) + " to " + std::to_string(info.newest);
  }
  app.set_version_flag("--version", version);
  app.footer(
      std::string(kFooter) + (service == nullptr ? "" : ", 14 the service failed") +
      ", 15 no thread can be started.\ndocs/reference/exit-codes.md says what to do." +
      (service == nullptr ? "" : "\nAfter `--`, each NAME=VALUE is a setting of the service."));
  if (service != nullptr) return;
  add_manual(
      app,
      {.section = 8,
       .description =
           "Runs the member that the configuration describes, until a signal ends it or its disk "
           "fails.  The unit holdfastd@NAME runs the member of /etc/holdfast/NAME.toml.",
       .see_also = "holdfast(1), /usr/share/doc/holdfast/operate/deploy.md, "
                   "/etc/holdfast/example.toml",
       .examples = {{"See whether the member would start, also while it runs:",
                     "runuser -u holdfast -- holdfastd --check --config /etc/holdfast/orders.toml"},
                    {"Read changed certificates:", "systemctl reload holdfastd@orders"}}});
}

void add_settings_flag(CLI::App& app) {
  app.add_flag_callback(
         "--settings",
         [] {
           std::fputs(real::tunables_text().c_str(), stdout);
           throw CLI::Success();
         },
         "Only print all [tunables] that the configuration may have, with ranges and defaults")
      ->trigger_on_parse();
}

// Returns the index of the argument `--`, or `argc`.
int end_of_own_flags(int argc, char** argv) {
  return static_cast<int>(std::find(argv, argv + argc, std::string_view("--")) - argv);
}

// The flags that only the program of a service has.
struct ServiceFlags {
  std::vector<protocol_service::CommandSkip> skips;
  std::string backup;
  CLI::Option* replay = nullptr;

  void add_to(CLI::App& app) {
    const auto take = [this](const std::vector<std::string>& texts) {
      for (const std::string& text : texts) {
        const auto skip = protocol_service::CommandSkip::parse(text);
        if (!skip) throw CLI::ValidationError("--skip", "must be POSITION:HASH, as in the log");
        skips.push_back(*skip);
      }
    };
    app.add_option_function<std::vector<std::string>>(
        "--skip",
        take,
        "POSITION:HASH from the log: leave out a command that stops every member "
        "(docs/operate/services.md)");
    replay = app.add_option("--replay",
                            backup,
                            "Only apply the commands of this backup, and print each with its "
                            "answer; exit code 0: the answers are those that the log records; "
                            "16: the backup records none");
  }
};

int replay(const std::string& name, const ServiceFlags& flags, const ServiceType& type) {
  const auto summary = replay_backup(flags.backup, type, flags.skips, stdout);
  if (std::fflush(stdout) != 0) {
    complain(name, "--replay: cannot write to standard output");
    return exit_with(ExitCode::kStorage);
  }
  complain(name, summary ? summary->text() : summary.error().text);
  if (!summary) return exit_with(summary.error().code);
  return summary->compared == 0 ? kExitNothingCompared : exit_with(ExitCode::kDone);
}

// Returns true, with a message, if root would repair another user's directory.
bool refuses_repair(const std::string& name, const real::Config& config) {
  const std::string& path = config.self->data_directory;
  if (::geteuid() != 0 || !real::is_of_another_user(path)) return false;
  complain(name,
           "--repair: " + path +
               " belongs to another user, who could not use what root repairs; put `runuser -u "
               "USER --` before the command");
  return true;
}

// Parses the flags before `--`, and checks the settings after it.
void parse_for_service(CLI::App& app, int argc, char** argv, const ServiceFlags& flags) {
  const int own = end_of_own_flags(argc, argv);
  app.get_option("--config")->required(false);
  app.parse(own, argv);
  if (app.count("--config") + flags.replay->count() == 0) throw CLI::RequiredError("--config");
  for (int i = own + 1; i < argc; ++i) {
    if (std::string_view(argv[i]).find('=') == std::string_view::npos)
      throw CLI::ValidationError(real::terminal_text(argv[i]), "write a setting as NAME=VALUE");
  }
}

}  // namespace

std::map<std::string, std::string> settings_of(int argc, char** argv) {
  std::map<std::string, std::string> settings;
  const int own = end_of_own_flags(argc, argv);
  for (int i = 1; i < own; ++i) {
    const std::string flag = argv[i];
    const bool has_value = flag.starts_with("--config=");
    if (!has_value && (flag != "--config" || i + 1 == own)) continue;
    // A file with a mistake gives no settings here, and serve() then reports the mistake.
    const auto file =
        real::member_configuration_at(has_value ? flag.substr(flag.find('=') + 1) : argv[i + 1]);
    if (const auto config = real::load_config(file.value_or("")))
      settings = config->service_settings;
  }
  for (int i = own + 1; i < argc; ++i) {
    const std::string word = argv[i] + (std::string_view(argv[i]).starts_with("--") ? 2 : 0);
    if (const std::size_t at = word.find('='); at != std::string::npos)
      settings[word.substr(0, at)] = word.substr(at + 1);
  }
  return settings;
}

real::Build this_build() {
  return {.version = version(), .core = hex16(source_hash())};
}

int daemon_main(int argc, char** argv, const std::string& name, real::ServiceRunner* service) {
  open_standard_files();
  CLI::App app("", name);
  add_help(app, service);
  std::string file;
  app.add_option("--config", file, "The member's configuration (docs/reference/configuration.md)")
      ->required();
  real::DaemonOptions options{.extras = {.build = this_build(), .runs_service = service != nullptr},
                              .service = service};
  bool only_check = false;
  app.add_flag("--check",
               only_check,
               "Only check the configuration, the certificates and the directory; exit code 0: the "
               "member can start with them");
  add_settings_flag(app);
  app.add_option("--trace",
                 options.trace_file,
                 "Write every event of this run to a new file, for holdfast-sim judge");
  bool verifies = false;
  app.add_flag("--verify",
               verifies,
               "Check every stored entry before the member starts; slow for a long log");
  bool repairs = false;
  app.add_flag("--repair",
               repairs,
               "Repair a damaged directory at this start, whatever store.on_damage says");
  CLI::Option* const record = app.add_option(
      "--record",
      options.extras.recording_file,
      "Write the member's inputs and actions to a new file, for holdfast-sim replay");
  // The empty group hides the option.
  if (service != nullptr) record->group("");
  double clock_rate = 1;
  app.add_option(
      "--clock-rate",
      clock_rate,
      "Speed of the member's clock relative to the machine's, to test clock drift: 0.1 to 10");
  ServiceFlags flags;
  if (service != nullptr) flags.add_to(app);
  try {
    service == nullptr ? app.parse(argc, argv) : parse_for_service(app, argc, argv, flags);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : exit_with(ExitCode::kUsage);
  }
  if (service != nullptr && flags.replay->count() != 0) return replay(name, flags, service->type());
  if (service != nullptr && record->count() != 0) {
    complain(name,
             "--record: holdfast-sim cannot replay a member that runs a service; use --trace");
    return exit_with(ExitCode::kUsage);
  }
  options.extras.clock_rate.permille =
      std::isfinite(clock_rate) ? std::llround(clock_rate * 1000) : 0;
  if (!options.extras.clock_rate.is_valid()) {
    complain(name, "--clock-rate: must be 0.1 to 10");
    return exit_with(ExitCode::kUsage);
  }
  auto config = load_member(name, file);
  if (!config || (repairs && refuses_repair(name, *config))) return exit_with(ExitCode::kUsage);
  config->verifies_at_start = verifies;
  config->repairs_at_start = repairs;
  if (service != nullptr) service->skip(std::move(flags.skips));
  return only_check ? check(name, real::with_given_id(*config), options.extras)
                    : run(*config, std::move(options));
}

}  // namespace holdfast::tools

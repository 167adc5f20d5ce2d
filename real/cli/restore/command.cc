#include "real/cli/restore/command.h"

#include <cinttypes>
#include <cstdio>
#include <memory>
#include <string>

#include <fmt/format.h>

#include "protocol/text/terminal_text.h"

#include "real/backup/import_mesos.h"
#include "real/backup/replacement.h"
#include "real/cli/backup.h"
#include "real/cli/call.h"
#include "real/cli/config.h"
#include "real/cli/directory.h"
#include "real/cli/new_cluster_check.h"
#include "real/cli/restore/run.h"
#include "real/config/folder.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;

constexpr const char* kRestoreFooter =
    "With FOLDER, it checks all machines, says what will be dropped, and asks.  It then replaces\n"
    "the log on all machines, and puts the old cluster back if that fails.  If it is broken off,\n"
    "type it again.  Once it has succeeded, typing it again drops nothing.\n"
    "With --config, it only creates the data directory of a member of a NEW cluster.  Run that\n"
    "for each member, with the same file, and never for one that has been started: a member whose\n"
    "disk was lost starts with an empty directory (docs/operate/disasters.md).  Each restore "
    "needs\n"
    "a new cluster.id, the same for all members; `holdfast check-backup` prints one.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, or not confirmed, 3 the file is damaged or\n"
    "cannot be read, 4 a directory has other data, or cluster.id is wrong, 5 in use, 6 refused, 7\n"
    "a machine does not answer, 10 the disk failed, 11 the disk is full.";

constexpr const char* kImportFooter =
    "Stop all replicas of Mesos first.  Import each replica into a member of its own before any\n"
    "member is started, and never again: a second import would undo votes.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 3 DIR is damaged, 4 DIR is not a log of\n"
    "Mesos, or the member's directory is not empty, 5 in use, 6 the cluster is or may be in use\n"
    "already, 10 the disk failed, 11 the disk is full.";

struct RestoreArguments {
  // The arguments for a whole cluster.  One member needs only a few of them.
  RestoreOptions whole;
  std::string config;
  bool never_started = false;
  bool replaces = false;
  bool stages = false;
  std::string deadline = "60s";
};

int complain_of_usage(const std::string& text) {
  return complain(text, ExitCode::kUsage);
}

// Prints an error, and returns false, if the restore would drop roles without being told to.
bool can_keep_roles(const RestoreArguments& arguments, const real::Config& config) {
  const auto reader = real::BackupReader::open(arguments.whole.input);
  if (!reader || (*reader)->head().access.roles.empty() || config.tls) return true;
  if ((arguments.whole.drops_roles || arguments.whole.apply.yes) &&
      !(*reader)->head().has_checked_roles)
    return true;
  complain(fmt::format("{} has roles, which need TLS; add [tls] to {}, or add --drop-roles to "
                       "let everybody in",
                       arguments.whole.input,
                       config.file),
           ExitCode::kRefused);
  return false;
}

void report_roles(const real::BackupHead& head, const real::Config& config) {
  if (config.tls && !head.has_checked_roles && !head.access.roles.empty())
    fmt::print("{}", roles_to_confirm(head.access, "a member's file"));
}

int replace_directory(const RestoreArguments& arguments, Duration patience) {
  const auto file = real::member_configuration_at(arguments.config);
  if (!file) return complain_of_usage(file.error());
  // The data directory still belongs to the old cluster, so the configuration is loaded as it is,
  // without the member id and the founders that with_given_id() would take from the directory.
  const auto config = real::load_config(*file);
  if (!config) return complain_of_usage(config.error().front().to_text());
  if (!config->self)
    return complain_of_usage(*file + ": has no [member] table; use the machine's own file");
  const bool is_member = config->listed_ids().founders().contains(config->self->id);
  if (is_member && !arguments.never_started)
    return complain_of_usage(
        "--replace: add --never-started, if this member has never run in the restored cluster");
  if (is_member && !is_file_or_complain(arguments.whole.input))
    return static_cast<int>(ExitCode::kUsage);
  if (is_member && !can_keep_roles(arguments, *config)) return static_cast<int>(ExitCode::kRefused);
  if (arguments.stages) {
    if (!is_member) return 0;
    const auto staged =
        real::stage_directory(arguments.whole.input, *config, backup_progress("restoring"));
    return staged ? 0 : complain(staged.error().text, real::exit_code_of(staged.error().kind));
  }
  const std::string& directory = config->self->data_directory;
  const auto done = real::replace_directory(
      arguments.whole.input, *config, patience, backup_progress("restoring"));
  if (!done) return complain(done.error().text, real::exit_code_of(done.error().kind));
  give_to_owner_of_parent(directory);
  if (!done->old_folder.empty())
    fmt::print("the earlier data is in {}\n", real::terminal_text(done->old_folder));
  if (done->was_done)
    fmt::print("{} belongs to the restored cluster already\n", real::terminal_text(directory));
  if (done->was_done || !is_member || arguments.whole.input.empty()) return 0;
  const auto reader = real::BackupReader::open(arguments.whole.input);
  if (!reader) return complain(reader.error(), ExitCode::kDamaged);
  const real::BackupHead& head = (*reader)->head();
  fmt::print("member {} holds positions {} to {}, in {}\n",
             config->self->id.value,
             head.begin.value,
             head.end.value,
             real::terminal_text(directory));
  report_roles(head, *config);
  report_retention(head);
  return 0;
}

int restore_member(const RestoreArguments& arguments) {
  const auto config = load_member_or_complain(arguments.config);
  if (!config) return static_cast<int>(ExitCode::kUsage);
  if (!is_file_or_complain(arguments.whole.input)) return static_cast<int>(ExitCode::kUsage);
  const auto reader = real::BackupReader::open(arguments.whole.input);
  if (!reader) return complain(reader.error(), ExitCode::kDamaged);
  if (!can_keep_roles(arguments, *config)) return static_cast<int>(ExitCode::kRefused);
  // The configuration's cluster id is checked against the backup first.  With a wrong id, asking
  // the other members below whether the cluster is in use would prove nothing.
  const auto fits =
      real::check_restored_cluster(arguments.whole.input, *config, backup_progress("checking"));
  if (!fits) return complain(fits.error().text, real::exit_code_of(fits.error().kind));
  if (const auto refused = refuse_if_cluster_in_use(*config, arguments.never_started))
    return *refused;
  const auto made = real::restore(arguments.whole.input, *config, backup_progress("restoring"));
  if (!made) return complain(made.error().text, real::exit_code_of(made.error().kind));
  give_to_owner_of_parent(config->self->data_directory);
  const real::BackupHead& head = (*reader)->head();
  std::printf("member %d of cluster %s holds positions %" PRIu64 " to %" PRIu64
              " of cluster %s, in %s\n",
              int{config->self->id.value},
              config->cluster_name.c_str(),
              head.begin.value,
              head.end.value,
              real::terminal_text(head.cluster_name).c_str(),
              config->self->data_directory.c_str());
  report_roles(head, *config);
  report_retention(head);
  std::puts(real::resume_text(head, config->cluster).c_str());
  return 0;
}

int restore(RestoreArguments arguments) {
  const auto patience = patience_or_complain({.deadline = arguments.deadline});
  if (!patience) return static_cast<int>(ExitCode::kUsage);
  arguments.whole.apply.deadline = *patience;
  if (!arguments.whole.folder.empty()) return exit_code_after(restore_folder(arguments.whole));
  if (arguments.config.empty())
    return complain_of_usage("restore: name the cluster's folder, or give --config");
  if (arguments.replaces) return replace_directory(arguments, *patience);
  return arguments.whole.input.empty() ? complain_of_usage("--input is required")
                                       : restore_member(arguments);
}

int import(const RestoreArguments& arguments) {
  const auto config = load_member_or_complain(arguments.config);
  if (!config) return static_cast<int>(ExitCode::kUsage);
  if (const auto refused = refuse_if_cluster_in_use(*config, arguments.never_started))
    return *refused;
  const auto made = real::import_mesos(arguments.whole.input, *config);
  if (!made) return complain(made.error().text, real::exit_code_of(made.error().kind));
  give_to_owner_of_parent(config->self->data_directory);
  std::printf("member %d of cluster %s has the log of %s, in %s\n",
              int{config->self->id.value},
              config->cluster_name.c_str(),
              arguments.whole.input.c_str(),
              config->self->data_directory.c_str());
  return 0;
}

void add_never_started(CLI::App& command, RestoreArguments& arguments) {
  command.add_flag("--never-started",
                   arguments.never_started,
                   "Confirm that this member never ran in this cluster; needed where other members "
                   "do not answer");
}

void add_restore_folder_options(CLI::App& command, RestoreOptions& options) {
  CLI::Option* const folder = command.add_option("FOLDER", options.folder, "The cluster's folder");
  command.add_option("MEMBER",
                     options.members,
                     "The folders of the new members, such as member1 (default: the present ones)");
  CLI::Option* const input = command.add_option(
      "--input", options.input, "A file that backup wrote; not needed to go on with a restore");
  add_limit_options(command, options.limit);
  for (const char* const limit : {"--to", "--until"})
    command.get_option(limit)->needs(folder)->needs(input);
  command.add_option("--skip", options.apply.skip, "Leave this machine for later, such as member3")
      ->allow_extra_args(false)
      ->needs(folder);
  command
      .add_option("--instead-of",
                  options.instead_of,
                  "Replace the cluster with this id, although the backup is of another one")
      ->allow_extra_args(false)
      ->needs(folder);
  command.add_flag("--drop-roles", options.drops_roles, "Without TLS: drop the backup's roles");
  command
      .add_flag("--undo", options.undoes, "Give up an unfinished restore, if that is still safe")
      ->needs(folder)
      ->excludes(input);
  command.add_flag("--dry-run", options.apply.dry_run, "Only print the plan")->needs(folder);
  command.add_flag("--yes", options.apply.yes, "Do not ask.  With --config: like --drop-roles");
}

}  // namespace

void add_restore_commands(CLI::App& app, const std::function<void(int)>& done) {
  const auto restored = std::make_shared<RestoreArguments>();
  CLI::App* command = app.add_subcommand("restore", "Replace a cluster's log by a backup");
  add_restore_folder_options(*command, restored->whole);
  CLI::Option* const config =
      command
          ->add_option(
              "--config", restored->config, "Instead of FOLDER: the new member's configuration")
          ->excludes("FOLDER");
  add_never_started(*command, *restored);
  command
      ->add_flag("--replace",
                 restored->replaces,
                 "With --config: move the data of any other cluster into a folder old.N.  The "
                 "command can then be repeated, and asks no other member")
      ->needs(config);
  command
      ->add_flag("--stage",
                 restored->stages,
                 "With --config and --replace: only write the backup, beside the data of the "
                 "running member.  A later --replace then needs no --input")
      ->needs("--config", "--replace", "--input");
  command
      ->add_option(
          "--deadline", restored->deadline, "How long to wait for a machine to stop or to answer")
      ->capture_default_str();
  command->footer(kRestoreFooter);
  command->callback([=] { done(restore(*restored)); });

  const auto imported = std::make_shared<RestoreArguments>();
  command = app.add_subcommand("import-mesos", "Make a member from the log of a Mesos replica");
  command
      ->add_option(
          "DIR", imported->whole.input, "The replica's LevelDB directory; it is not changed")
      ->required();
  command->add_option("--config", imported->config, "The new member's configuration")->required();
  add_never_started(*command, *imported);
  command->footer(kImportFooter);
  command->callback([=] { done(import(*imported)); });
}

}  // namespace holdfast::tools

#include "real/cli/backup.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "protocol/client/backup.h"
#include "protocol/server/wanted_retention.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

#include "real/backup/backup.h"
#include "real/backup/backup_copy.h"
#include "real/backup/import_mesos.h"
#include "real/backup/replacement.h"
#include "real/cli/backup_limit.h"
#include "real/cli/call.h"
#include "real/cli/catchup.h"
#include "real/cli/config.h"
#include "real/cli/directory.h"
#include "real/cli/new_cluster_check.h"
#include "real/cli/restore_run.h"
#include "real/cli/setup/restored.h"
#include "real/client/client.h"
#include "real/config/exit_code.h"
#include "real/config/folder.h"
#include "real/program/progress_line.h"

namespace holdfast::tools {
namespace {

using real::BackupReader;
using real::BackupWriter;
using real::Client;
using real::ExitCode;

constexpr const char* kBackupFooter =
    "The backup holds every entry that was acknowledged before the command started, and the\n"
    "limits, holds, roles and revocations of the log.  FILE appears only when it is complete.\n"
    "With --output -, trust the stream only after exit code 0.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, or the file cannot be written, 6\n"
    "refused, 7 no member answered in time.";

constexpr const char* kRestoreFooter =
    "With FOLDER, it first writes the backup at all members.  Then it stops each machine, moves\n"
    "its data into a folder old.N, and starts it with the backup.  It uses ssh as root unless the\n"
    "machine is on loopback, and can be repeated at any moment.\n"
    "With --config, it only creates the data directory of a member of a NEW cluster.  Run that "
    "for\n"
    "each member, with the same file, and never for one that has been started: a member whose "
    "disk\n"
    "was lost starts with an empty directory (docs/operate/disasters.md).  Each restore needs a\n"
    "new cluster.id, the same for all members; `holdfast check-backup` prints one.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 3 the file is damaged or cannot be read,\n"
    "4 the directory is not empty, or cluster.id is wrong, 5 in use, 6 the cluster is or may be "
    "in\n"
    "use already, 7 a machine does not answer, 10 the disk failed, 11 the disk is full.";

constexpr const char* kImportFooter =
    "Stop all replicas of Mesos first.  Import each replica into a member of its own before any\n"
    "member is started, and never again: a second import would undo votes.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 3 DIR is damaged, 4 DIR is not a log of\n"
    "Mesos, or the member's directory is not empty, 5 in use, 6 the cluster is or may be in use\n"
    "already, 10 the disk failed, 11 the disk is full.";

constexpr const char* kCheckFooter =
    "Reads all of FILE, and contacts no member.\n"
    "Exit codes: 0 the backup is complete and intact, 2 bad usage, 3 FILE is damaged, is not a\n"
    "backup, or cannot be read; the message says which.";

struct BackupArguments : CommonArguments {
  std::string output;
  std::string at;
  // With --input, the command shortens this existing backup instead of backing up the running log.
  // `limit` says where the shortened copy ends.
  std::string input;
  LimitArguments limit;

  bool to_pipe() const { return output == "-"; }
};

struct CheckArguments {
  std::string file;
  bool json = false;
};

struct RestoreArguments {
  std::string config;
  std::string input;
  bool never_started = false;
  bool replaces = false;
  bool stages = false;
  bool drops_roles = false;
  std::string folder;
  std::string program = "holdfastd";
  std::string deadline = "60s";
};

int complain_of_file(const std::string& text) {
  return complain(text, ExitCode::kUsage);
}

void report_backup(const real::BackupHead& head,
                   const BackupWriter& out,
                   const BackupArguments& arguments) {
  std::FILE* const to = arguments.to_pipe() ? stderr : stdout;
  if (arguments.json) {
    const nlohmann::ordered_json said{{"schema", "holdfast/backup/1"},
                                      {"file", arguments.output},
                                      {"begin", head.begin.value},
                                      {"end", head.end.value},
                                      {"entries", out.entries()}};
    return print_backup_json(to, said, head.retention);
  }
  std::fprintf(
      to,
      "%" PRIu64 " entries of positions %" PRIu64 " to %" PRIu64 " in %s; retention: %s\n",
      out.entries(),
      head.begin.value,
      head.end.value,
      arguments.to_pipe() ? "the standard output" : real::terminal_text(arguments.output).c_str(),
      stored_retention_text(head.retention).c_str());
}

// The file or the pipe into which a backup goes.
class BackupOutput {
 public:
  BackupOutput(const Call& call, const BackupArguments& arguments)
      : call_(call),
        arguments_(arguments) {}

  bool begin(const real::BackupRange& range) {
    out_ = nullptr;
    head_ = {.cluster = call_.config.cluster,
             .log = call_.config.log,
             .cluster_name = call_.config.cluster_name,
             .begin = range.begin,
             .end = range.end,
             .taken = static_cast<std::uint64_t>(std::time(nullptr)),
             .retention = range.retention,
             .access = range.access,
             .format = range.format,
             .gaps = range.gaps};
    out_ = arguments_.to_pipe() ? BackupWriter::create(stdout, head_)
                                : BackupWriter::create(arguments_.output, head_);
    line_.emplace();
    return out_.has_value();
  }

  bool add(const real::Entries& page) {
    for (const real::ReadEntry& entry : page.entries) {
      const auto added = (*out_)->add(entry);
      if (added) continue;
      out_ = tl::unexpected(added.error());
      return false;
    }
    if (!page.next || !line_->is_due()) return true;
    const std::uint64_t all = head_.gaps.count(head_.begin, head_.end.next());
    line_->show(fmt::format("backup: position {} of {}, {}%",
                            page.next->value,
                            head_.end.value,
                            100 * head_.gaps.count(head_.begin, *page.next) / all));
    return true;
  }

  void hide_progress() { line_.reset(); }

  // Completes the backup, prints its summary or the error, and returns the exit code.
  int finish(const real::ClientResult<real::BackupEnd>& end) {
    hide_progress();
    if (!end) return complain(end.error());
    if (!out_) return complain_of_file(out_.error());
    if (*end == real::BackupEnd::kEmpty)
      return complain("the log is empty: there is nothing to back up", ExitCode::kRefused);
    if (*end == real::BackupEnd::kOvertaken) {
      return complain(
          "the log was truncated during every attempt; try again when it is truncated less often",
          ExitCode::kRefused);
    }
    if (const auto done = (*out_)->finish(); !done) return complain_of_file(done.error());
    report_backup(head_, **out_, arguments_);
    tell_members();
    return 0;
  }

 private:
  // Each member keeps its own note for `holdfast status`.  The backup is good without any note, so
  // a member that is down, or of an older release, is passed over.
  void tell_members() const {
    Call call = call_;
    call.patience = optional_answer_time(call);
    learn_members(call);
    Client client(call.client);
    for (const real::ClientOptions::Member& member : call.client.members)
      (void)client.note_backup(member.address, head_.end, call.patience);
  }

  const Call& call_;
  const BackupArguments& arguments_;
  real::BackupHead head_;
  // `out_` writes the backup, and is null until begin().  After a failure, it holds the error.
  real::BackupResult<std::unique_ptr<BackupWriter>> out_;
  std::optional<ProgressLine> line_;
};

int shorten(const BackupArguments& arguments) {
  if (arguments.input.empty() || !arguments.limit.is_set() || arguments.to_pipe())
    return complain_of_file(
        "--to and --until shorten a backup: give one of them, with a file each for --input and "
        "--output");
  if (!is_file_or_complain(arguments.input)) return static_cast<int>(ExitCode::kUsage);
  const auto chosen = choose_end(arguments.input, arguments.limit);
  if (!chosen) return complain(chosen.error().text, chosen.error().code);
  if (const auto done = real::copy_backup(arguments.input, arguments.output, {.end = chosen->end});
      !done)
    return complain_of_file(done.error());
  std::fputs(chosen->text.c_str(), stdout);
  return 0;
}

int back_up(const BackupArguments& arguments, const CLI::App& command) {
  if (!arguments.input.empty() || arguments.limit.is_set()) return shorten(arguments);
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  if (arguments.to_pipe() && ::isatty(STDOUT_FILENO) == 1)
    return complain_of_file("--output -: a backup is not text; send it to a pipe or a file");
  Client client(call->client);
  std::optional<real::Address> source;
  if (!arguments.at.empty()) {
    const auto parsed = real::Address::parse(arguments.at);
    if (!parsed) return complain("--at: " + parsed.error(), ExitCode::kUsage);
    source = *parsed;
  }
  BackupOutput output(*call, arguments);
  const auto catch_up = [&](const real::Address& at) {
    output.hide_progress();
    return catch_up_visibly(client, at, call->patience);
  };
  return output.finish(real::take_backup(client,
                                         {.timeout = call->patience,
                                          .can_begin_again = !arguments.to_pipe(),
                                          .catch_up = catch_up,
                                          .begin = std::bind_front(&BackupOutput::begin, &output),
                                          .add = std::bind_front(&BackupOutput::add, &output),
                                          .at = source,
                                          .page_time_max = page_time_max(command, *call)}));
}

// Returns a callback that shows the progress of reading a backup, until the callback is destroyed.
real::BackupProgress progress_of(const char* work) {
  return
      [work, line = std::make_shared<ProgressLine>()](const real::BackupHead& head, Position at) {
        if (!line->is_due()) return;
        line->show(fmt::format("{}: position {} of {}", work, at.value, head.end.value));
      };
}

int check_backup(const CheckArguments& arguments) {
  const bool is_piped = arguments.file == "-";
  if (is_piped && ::isatty(STDIN_FILENO) == 1)
    return complain_of_file("-: a backup is not text; send it through a pipe, or name its file");
  const auto survey =
      real::survey_backup(is_piped ? "/dev/stdin" : arguments.file, progress_of("check-backup"));
  if (!survey) return complain(survey.error(), ExitCode::kDamaged);
  const real::BackupHead& head = survey->head;
  const std::string taken =
      fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(static_cast<std::time_t>(head.taken)));
  if (arguments.json) {
    const nlohmann::ordered_json said{{"schema", "holdfast/check-backup/1"},
                                      {"file", arguments.file},
                                      {"cluster", head.cluster},
                                      {"cluster_name", head.cluster_name},
                                      {"log", head.log},
                                      {"begin", head.begin.value},
                                      {"end", head.end.value},
                                      {"entries", survey->entries},
                                      {"taken", taken},
                                      {"restored_cluster", survey->restored_cluster}};
    print_backup_json(stdout, said, head.retention);
    return 0;
  }
  std::puts(fmt::format("{}: intact, {} entries of positions {} to {} of cluster {} (id {}, log "
                        "{}), taken {}; retention: {}; without prepare-restore, a cluster restored "
                        "from it now has the id {}",
                        arguments.file,
                        survey->entries,
                        head.begin.value,
                        head.end.value,
                        real::terminal_text(head.cluster_name),
                        head.cluster,
                        head.log,
                        taken,
                        stored_retention_text(head.retention),
                        survey->restored_cluster)
                .c_str());
  return 0;
}

// Prints an error, and returns false, if the restore would drop roles without being told to.
bool can_keep_roles(const RestoreArguments& arguments, const real::Config& config) {
  const auto reader = BackupReader::open(arguments.input);
  if (!reader || (*reader)->head().access.roles.empty() || config.tls) return true;
  if (arguments.drops_roles && !(*reader)->head().has_checked_roles) return true;
  complain(fmt::format("{} has roles, which need TLS; add [tls] to {}, or add --yes to drop the "
                       "roles and let everybody in",
                       arguments.input,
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
  if (!file) return complain_of_file(file.error());
  // The data directory still belongs to the old cluster, so the configuration is loaded as it is,
  // without the member id and the founders that with_given_id() would take from the directory.
  const auto config = real::load_config(*file);
  if (!config) return complain_of_file(config.error().front().to_text());
  if (!config->self)
    return complain_of_file(*file + ": has no [member] table; use the machine's own file");
  const bool is_member = config->listed_ids().founders().contains(config->self->id);
  if (is_member && !arguments.never_started)
    return complain_of_file(
        "--replace: add --never-started, if this member has never run in the restored cluster");
  if (is_member && !is_file_or_complain(arguments.input)) return static_cast<int>(ExitCode::kUsage);
  if (is_member && !can_keep_roles(arguments, *config)) return static_cast<int>(ExitCode::kRefused);
  if (arguments.stages) {
    if (!is_member) return 0;
    const auto staged = real::stage_directory(arguments.input, *config, progress_of("restoring"));
    return staged ? 0 : complain(staged.error().text, real::exit_code_of(staged.error().kind));
  }
  const std::string& directory = config->self->data_directory;
  const auto done =
      real::replace_directory(arguments.input, *config, patience, progress_of("restoring"));
  if (!done) return complain(done.error().text, real::exit_code_of(done.error().kind));
  give_to_owner_of_parent(directory);
  if (!done->old_folder.empty())
    fmt::print("the earlier data is in {}\n", real::terminal_text(done->old_folder));
  if (done->was_done)
    fmt::print("{} belongs to the restored cluster already\n", real::terminal_text(directory));
  if (done->was_done || !is_member || arguments.input.empty()) return 0;
  const auto reader = BackupReader::open(arguments.input);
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
  if (!is_file_or_complain(arguments.input)) return static_cast<int>(ExitCode::kUsage);
  const auto reader = BackupReader::open(arguments.input);
  if (!reader) return complain(reader.error(), ExitCode::kDamaged);
  if (!can_keep_roles(arguments, *config)) return static_cast<int>(ExitCode::kRefused);
  // The configuration's cluster id is checked against the backup first.  With a wrong id, asking
  // the other members below whether the cluster is in use would prove nothing.
  const auto fits = real::check_restored_cluster(arguments.input, *config, progress_of("checking"));
  if (!fits) return complain(fits.error().text, real::exit_code_of(fits.error().kind));
  if (const auto refused = refuse_if_cluster_in_use(*config, arguments.never_started))
    return *refused;
  const auto made = real::restore(arguments.input, *config, progress_of("restoring"));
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

int restore(const RestoreArguments& arguments) {
  const auto patience = patience_or_complain({.deadline = arguments.deadline});
  if (!patience) return static_cast<int>(ExitCode::kUsage);
  if (!arguments.folder.empty())
    return restore_machines(
        {arguments.folder, arguments.input, arguments.program, arguments.replaces, *patience});
  if (arguments.config.empty())
    return complain_of_file(
        "restore: name the folder that `holdfast prepare-restore` wrote, or give --config");
  if (arguments.replaces) return replace_directory(arguments, *patience);
  return arguments.input.empty() ? complain_of_file("--input is required")
                                 : restore_member(arguments);
}

int import(const RestoreArguments& arguments) {
  const auto config = load_member_or_complain(arguments.config);
  if (!config) return static_cast<int>(ExitCode::kUsage);
  if (const auto refused = refuse_if_cluster_in_use(*config, arguments.never_started))
    return *refused;
  const auto made = real::import_mesos(arguments.input, *config);
  if (!made) return complain(made.error().text, real::exit_code_of(made.error().kind));
  give_to_owner_of_parent(config->self->data_directory);
  std::printf("member %d of cluster %s has the log of %s, in %s\n",
              int{config->self->id.value},
              config->cluster_name.c_str(),
              arguments.input.c_str(),
              config->self->data_directory.c_str());
  return 0;
}

void add_never_started(CLI::App& command, RestoreArguments& arguments) {
  command.add_flag("--never-started",
                   arguments.never_started,
                   "Confirm that this member never ran in this cluster; needed where other members "
                   "do not answer");
}

void add_restore_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto restored = std::make_shared<RestoreArguments>();
  CLI::App* const command =
      app.add_subcommand("restore", "Make the machines of a new cluster from a backup");
  CLI::Option* const folder =
      command->add_option("FOLDER",
                          restored->folder,
                          "The folder that prepare-restore wrote, or that of one machine in it");
  command
      ->add_option(
          "--config", restored->config, "Instead of FOLDER: the new member's configuration")
      ->excludes(folder);
  command->add_option(
      "--input", restored->input, "A file that backup wrote; with FOLDER only if it has moved");
  add_never_started(*command, *restored);
  command->add_flag("--replace",
                    restored->replaces,
                    "Move the data of any other cluster into a folder old.N.  With --config, the "
                    "command can then be repeated, and asks no other member");
  command
      ->add_flag("--stage",
                 restored->stages,
                 "With --config and --replace: only write the backup, beside the data of the "
                 "running member.  A later --replace then needs no --input")
      ->needs("--config", "--replace", "--input");
  command
      ->add_flag(
          "--yes", restored->drops_roles, "With --config without [tls]: drop the backup's roles")
      ->needs("--config");
  command->add_option("--program", restored->program, "What runs a machine on loopback")
      ->capture_default_str()
      ->needs(folder);
  command
      ->add_option(
          "--deadline", restored->deadline, "How long to wait for a machine to stop or to answer")
      ->capture_default_str();
  command->footer(kRestoreFooter);
  command->callback([=] { done(restore(*restored)); });
}

}  // namespace

void report_retention(const real::BackupHead& head) {
  if (!head.retention) {
    std::puts(
        "retention: the backup does not say, so the log keeps every entry; if the old log had "
        "holds, run `holdfast retention hold` for each before `holdfast retention set`");
    return;
  }
  const Retention kept = real::restored_retention(head);
  std::printf("retention: %s\n", stored_retention_text(kept).c_str());
  if (kept.age_ms != head.retention->age_ms) {
    std::puts(
        "the age limit is left out, because it might empty the log at once; run `holdfast "
        "retention set` when the readers have caught up");
  } else if (std::ranges::count(kept.holds, real::restored_hold()) != 0) {
    std::puts(
        "the hold restored keeps every entry, because the age limit might empty the log at "
        "once; run `holdfast retention release restored` when the readers have caught up");
  }
}

bool is_file_or_complain(const std::string& input) {
  std::error_code ignored;
  const auto found = std::filesystem::status(input, ignored);
  if (!std::filesystem::is_fifo(found) && (input != "-" || std::filesystem::exists(found)))
    return true;
  complain_of_file("--input: a restore reads the backup several times; save it in a file first");
  return false;
}

std::string stored_retention_text(const std::optional<Retention>& retention) {
  if (!retention) return "not in the backup";
  if (*retention == Retention()) return "no limits, no holds";
  const auto age = Duration::milliseconds(static_cast<std::int64_t>(retention->age_ms));
  std::string text = retention->age_ms == 0 ? "no age limit" : "age " + real::write_duration(age);
  text +=
      retention->bytes == 0 ? ", no size limit" : ", size " + real::write_size(retention->bytes);
  for (const Retention::Hold& hold : retention->holds)
    text += fmt::format(", hold {} from {}", hold.name, hold.from.value);
  return text;
}

// The field names are those of `holdfast retention show --json`.
void print_backup_json(std::FILE* to,
                       nlohmann::ordered_json summary,
                       const std::optional<Retention>& retention) {
  using Json = nlohmann::ordered_json;
  Json& kept = summary["retention"];
  if (retention) {
    const auto limit = [](std::uint64_t value) { return value == 0 ? Json() : Json(value); };
    kept = {{"age_ms", limit(retention->age_ms)},
            {"size_bytes", limit(retention->bytes)},
            {"holds", Json::array()}};
    for (const Retention::Hold& hold : retention->holds)
      kept["holds"].push_back({{"name", hold.name}, {"from", hold.from.value}});
  }
  // Invalid UTF-8 is replaced, because a file name may contain any bytes.
  std::fprintf(to, "%s\n", summary.dump(-1, ' ', false, Json::error_handler_t::replace).c_str());
}

void add_backup_commands(CLI::App& app, const std::function<void(int)>& done) {
  const auto backup = std::make_shared<BackupArguments>();
  CLI::App* command = add_command(app, "backup", "Copy the log into a file", *backup);
  command->add_option("--output", backup->output, "The file to create; - is the standard output")
      ->required();
  command->add_option(
      "--at",
      backup->at,
      "The client_address of the member or listener to read from (default: a voting member)");
  command->add_flag("--json", backup->json, "Print a summary as one JSON object");
  command
      ->add_option(
          "--input", backup->input, "Copy this backup instead of the log, up to --to or --until")
      ->excludes("--at", "--json");
  add_limit_options(*command, backup->limit);
  command->footer(kBackupFooter);
  command->callback([=] { done(back_up(*backup, *command)); });

  const auto checked = std::make_shared<CheckArguments>();
  command = app.add_subcommand("check-backup", "Verify a backup, and print what it holds");
  command->add_option("FILE", checked->file, "A file that backup wrote; - is the standard input")
      ->required();
  command->add_flag("--json", checked->json, "Print one JSON object");
  command->footer(kCheckFooter);
  command->callback([=] { done(check_backup(*checked)); });

  add_restore_command(app, done);

  const auto imported = std::make_shared<RestoreArguments>();
  command = app.add_subcommand("import-mesos", "Make a member from the log of a Mesos replica");
  command->add_option("DIR", imported->input, "The replica's LevelDB directory; it is not changed")
      ->required();
  command->add_option("--config", imported->config, "The new member's configuration")->required();
  add_never_started(*command, *imported);
  command->footer(kImportFooter);
  command->callback([=] { done(import(*imported)); });
}

}  // namespace holdfast::tools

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
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "protocol/client/backup.h"
#include "protocol/server/wanted_retention.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

#include "real/backup/backup.h"
#include "real/backup/backup_copy.h"
#include "real/cli/backup_limit.h"
#include "real/cli/call.h"
#include "real/cli/catchup.h"
#include "real/client/client.h"
#include "real/config/exit_code.h"
#include "real/program/progress_line.h"

namespace holdfast::tools {
namespace {

using real::BackupWriter;
using real::Client;
using real::ExitCode;

constexpr const char* kBackupFooter =
    "The backup holds every entry that was acknowledged before the command started, and the\n"
    "limits, holds, roles and revocations of the log.  FILE appears only when it is complete.\n"
    "With --output -, trust the stream only after exit code 0.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, or the file cannot be written, 6\n"
    "refused, 7 no member answered in time.";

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

int check_backup(const CheckArguments& arguments) {
  const bool is_piped = arguments.file == "-";
  if (is_piped && ::isatty(STDIN_FILENO) == 1)
    return complain_of_file("-: a backup is not text; send it through a pipe, or name its file");
  const auto survey = real::survey_backup(is_piped ? "/dev/stdin" : arguments.file,
                                          backup_progress("check-backup"));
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
                        "{}), taken {}; retention: {}; for `restore --config`, a cluster restored "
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

}  // namespace

real::BackupProgress backup_progress(const char* work) {
  return
      [work, line = std::make_shared<ProgressLine>()](const real::BackupHead& head, Position at) {
        if (!line->is_due()) return;
        line->show(fmt::format("{}: position {} of {}", work, at.value, head.end.value));
      };
}

std::string roles_to_confirm(const Access& access, const std::string& config) {
  std::string text = fmt::format(
      "The backup's roles may be out of date, so they are not in force.\n"
      "After the restore, repeat any later revocations that `holdfast revoke` does not list.\n"
      "Then let the clients in with `holdfast roles set ROLE CLIENT...`, using {}.\n",
      config);
  for (const auto& [role, names] : access.roles) {
    text += real::terminal_text(
                fmt::format("The backup gives {} to: {}", role, fmt::join(names, ", "))) +
            "\n";
  }
  return text;
}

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
}

}  // namespace holdfast::tools

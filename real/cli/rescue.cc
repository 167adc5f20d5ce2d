#include "real/cli/rescue.h"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "protocol/model/text.h"

#include "real/backup/backup.h"
#include "real/backup/survivor_file.h"
#include "real/cli/backup.h"
#include "real/cli/call.h"
#include "real/cli/directory.h"
#include "real/config/exit_code.h"
#include "real/disk/machine_files.h"
#include "real/member/data_directory.h"
#include "real/program/progress_line.h"
#include "storage/database.h"
#include "storage/files/file_env.h"
#include "storage/repair/damaged_survivor.h"
#include "storage/rescue.h"
#include "storage/survivor.h"

namespace holdfast::tools {
namespace {

using real::BackupWriter;
using real::ExitCode;
using real::SurvivorFile;
using real::SurvivorWriter;
using storage::Certainty;
using storage::Rescue;
using storage::RescueReport;

constexpr const char* kRescueReadFooter =
    "Changes nothing in DIR.  FILE appears only when it is complete.\n"
    "Exit codes: 0 done, 2 bad usage, or FILE cannot be written, 3 DIR is damaged (see\n"
    "--damaged), 4 not the directory of a member, 5 in use.";

constexpr const char* kMergeFooter =
    "Prints up to which position everything is certain, what is not, and whether acknowledged\n"
    "entries may be missing.  `holdfast restore` makes a new cluster from the output.\n"
    "Exit codes: 0 done, 2 bad usage, or the output cannot be written, 3 a file is damaged or\n"
    "cannot be read, 4 the files are of different logs, or two are of one directory, 6 nothing is\n"
    "lost, or nothing is left, 12 two files contradict each other.";

struct RescueReadArguments {
  std::string directory;
  std::string output;
  bool is_damaged = false;
};

struct MergeArguments {
  std::vector<std::string> files;
  std::string output;
  bool json = false;
};

int complain_of_store(const StoreError& error) {
  return tools::complain(error.text, real::exit_code_of(error.kind));
}

int complain_of_directory(const storage::Survivor& survivor, StoreError error) {
  const bool is_damage =
      error.kind == StoreError::Kind::kCorrupt || storage::is_device_error(error);
  if (is_damage && !survivor.is_damaged)
    error.text += "; repeat this command with --damaged, which saves all that verifies";
  return complain_of_store(error);
}

int complain_of_output(const std::string& text) {
  return tools::complain(text, ExitCode::kUsage);
}

std::string identity_beside(const std::string& log) {
  std::filesystem::path path = std::filesystem::absolute(log).lexically_normal();
  // A path with a trailing slash, such as "log/", has an empty file name.
  if (!path.has_filename()) path = path.parent_path();
  return (path.parent_path() / "identity").string();
}

std::string name_of(const storage::Survivor& survivor) {
  const Metadata& metadata = survivor.metadata;
  if (metadata.member == NodeId{}) return "a listener";
  const std::string name = "member " + std::to_string(int{metadata.member.value});
  if (metadata.status == Status::kVoting || survivor.is_damaged) return name;
  return name + fmt::format(" ({}, listener)", status_name(metadata.status));
}

// These count the directory's untruncated positions: `learned` where the value is known to be
// chosen, and `voted` where the member has only a vote.
struct Known {
  std::uint64_t learned = 0;
  std::uint64_t voted = 0;
};

// Copies all records of the directory to `out`, and returns the exit code.
int copy(const storage::Survivor& survivor,
         storage::SurvivorRecords& records,
         SurvivorWriter& out,
         Known& known) {
  ProgressLine line;
  while (true) {
    const auto action = records.next();
    if (!action) return complain_of_directory(survivor, action.error());
    if (!*action) break;
    const auto added = out.add(**action);
    if (!added) return complain_of_output(added.error());
    const Position position = (*action)->position;
    if (position >= survivor.begin.position && (*action)->value)
      ++((*action)->learned ? known.learned : known.voted);
    if (line.is_due())
      line.show(fmt::format("rescue: position {} of {}", position.value, survivor.end->value));
  }
  const auto done = out.finish();
  return done ? 0 : complain_of_output(done.error());
}

int save(storage::Survivor survivor,
         storage::SurvivorRecords& records,
         const RescueReadArguments& arguments) {
  const Metadata& metadata = survivor.metadata;
  survivor.founders = real::founders_in(identity_beside(survivor.name), metadata.config);
  const auto out = SurvivorWriter::create(
      arguments.output, survivor, static_cast<std::uint64_t>(std::time(nullptr)));
  if (!out) return complain_of_output(out.error());
  Known known;
  if (const int failed = copy(survivor, records, **out, known); failed != 0) return failed;
  std::puts(fmt::format("{} of cluster {}, log {}: {} positions learned and {} more voted for, "
                        "from {} on, in {}",
                        name_of(survivor),
                        metadata.cluster,
                        metadata.log,
                        known.learned,
                        known.voted,
                        (metadata.list ? metadata.list->gaps : RestoreGaps())
                            .position_of(survivor.begin.position)
                            .value,
                        arguments.output)
                .c_str());
  return 0;
}

int read_survivor(const RescueReadArguments& arguments) {
  storage::FileEnv files(real::machine_files());
  const auto directory = storage::SurvivorDirectory::open(
      files, log_in(arguments.directory), storage::posix_lock_probe);
  if (!directory) return complain_of_directory({}, directory.error());
  return save((*directory)->survivor(), **directory, arguments);
}

std::string range_text(const Interval& positions) {
  if (positions.first == positions.last) return fmt::format("position {}", positions.first.value);
  return fmt::format("positions {} to {}", positions.first.value, positions.last.value);
}

void report_damage(const storage::Salvage& salvage, const IntervalSet& unknown) {
  constexpr std::size_t kNamedMax = 20;
  const auto some_of = [](std::vector<std::string> names) {
    if (const std::size_t count = names.size(); count > kNamedMax) {
      names.resize(kNamedMax);
      names.push_back(fmt::format("and {} more", count - kNamedMax));
    }
    return names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", "));
  };
  std::vector<std::string> ranges;
  for (const Interval& range : unknown.list())
    ranges.push_back(range_text(range));
  std::puts(fmt::format("damaged files: {}\nunknown: {}{}",
                        some_of(salvage.damaged_files()),
                        some_of(std::move(ranges)),
                        salvage.state() != nullptr ? ""
                                                   : "; and the end of the log may be missing, "
                                                     "because the member did not save its state")
                .c_str());
}

int read_damaged(const RescueReadArguments& arguments) {
  const std::string log = log_in(arguments.directory);
  storage::FileEnv files(real::machine_files());
  const StoreError no_log{StoreError::Kind::kForeign, log + ": there is no log in this directory"};
  if (!files.FileExists(log)) return complain_of_store(no_log);
  if (const auto why = storage::posix_lock_probe(log))
    return complain_of_store({StoreError::Kind::kLocked, log + ": " + *why});
  const auto salvage = storage::Salvage::open(files, log);
  auto found =
      salvage.and_then([&](const auto& all) { return storage::survey_damaged(*all, log); });
  if (!found) return complain_of_store(found.error());
  Metadata& metadata = found->survivor.metadata;
  if (metadata.cluster == 0) {
    if (!found->survivor.end) return complain_of_store(no_log);
    const auto owner = real::owner_in(identity_beside(log));
    if (!owner) return complain_of_store(owner.error());
    if (!*owner) {
      return tools::complain(log +
                                 ": nothing says whose log this is; put it beside the file "
                                 "`identity` of its data directory",
                             ExitCode::kForeign);
    }
    metadata = **owner;
    metadata.status = Status::kRecovering;
  }
  const int code = save(found->survivor, *(*salvage)->records(), arguments);
  if (code == 0) report_damage(**salvage, found->unknown);
  return code;
}

std::string why_uncertain(Certainty why, bool is_complete) {
  if (why == Certainty::kVoted) {
    return is_complete ? "voted for, but perhaps never acknowledged"
                       : "voted for, but perhaps never acknowledged, or replaced";
  }
  return is_complete ? "empty: nothing was acknowledged" : "nothing is left";
}

// Converts the report from slots, the numbers under which members store entries, to the positions
// that users know.  The two differ after a restore (protocol/model/restore_gaps.h).
RescueReport in_positions(RescueReport report, const RestoreGaps& gaps) {
  if (report.certain_upto) report.certain_upto = gaps.position_of(*report.certain_upto);
  for (storage::UncertainRange& range : report.uncertain)
    range.positions = {gaps.position_of(range.positions.first),
                       gaps.position_of(range.positions.last)};
  return report;
}

void report(const Rescue& rescue,
            const real::BackupHead& head,
            const BackupWriter& out,
            const MergeArguments& arguments) {
  const RescueReport said = in_positions(rescue.report(), head.gaps);
  const bool is_complete = said.may_miss.empty();
  if (arguments.json) {
    nlohmann::ordered_json json{{"schema", "holdfast/rescue/1"},
                                {"file", arguments.output},
                                {"begin", head.begin.value},
                                {"end", head.end.value},
                                {"entries", out.entries()}};
    if (said.certain_upto) json["certain_upto"] = said.certain_upto->value;
    json["uncertain"] = nlohmann::ordered_json::array();
    for (const auto& [positions, why] : said.uncertain) {
      json["uncertain"].push_back({{"first", positions.first.value},
                                   {"last", positions.last.value},
                                   {"why", why == Certainty::kVoted ? "voted" : "nothing"}});
    }
    json["may_miss"] = !is_complete;
    if (!is_complete) json["why"] = said.may_miss;
    return print_backup_json(stdout, std::move(json), head.retention);
  }
  std::string text = fmt::format("{} entries of positions {} to {} in {}; retention: {}\n",
                                 out.entries(),
                                 head.begin.value,
                                 head.end.value,
                                 arguments.output,
                                 stored_retention_text(head.retention));
  text += said.certain_upto
              ? fmt::format("certain: everything up to position {}\n", said.certain_upto->value)
              : "certain: nothing\n";
  for (const auto& [positions, why] : said.uncertain)
    text +=
        fmt::format("uncertain: {}: {}\n", range_text(positions), why_uncertain(why, is_complete));
  const Position first = said.certain_upto ? said.certain_upto->next() : head.begin;
  text += is_complete
              ? "missing: no acknowledged entry"
              : fmt::format("missing: perhaps acknowledged entries, from position {} on; {}",
                            first.value,
                            said.may_miss);
  std::puts(text.c_str());
}

// Copies only the clients' entries, because other records mean nothing to a new cluster.
int copy(Rescue& rescue, const real::BackupHead& head, BackupWriter& out) {
  ProgressLine line;
  while (true) {
    const auto next = rescue.next();
    if (!next) return complain_of_store(next.error());
    if (!*next) break;
    const auto& [slot, certainty, value] = **next;
    if (value.type != ValueType::kAppend) continue;
    const Position position = head.gaps.position_of(slot);
    const auto added =
        out.add({position, value.bytes, value.key, value.stamp.time_ms, value.stamp.is_unsure()});
    if (!added) return complain_of_output(added.error());
    if (line.is_due())
      line.show(fmt::format("rescue: position {} of {}", position.value, head.end.value));
  }
  const auto done = out.finish();
  return done ? 0 : complain_of_output(done.error());
}

int merge(const MergeArguments& arguments) {
  std::vector<std::unique_ptr<SurvivorFile>> files;
  std::vector<storage::Survivor> survivors;
  std::vector<Rescue::Source> sources;
  // The backup gets the time of the latest file, so that the same files always give the same
  // backup.
  std::uint64_t taken = 0;
  for (const std::string& name : arguments.files) {
    auto file = SurvivorFile::open(name);
    if (!file) return tools::complain(file.error(), ExitCode::kDamaged);
    taken = std::max(taken, (*file)->taken());
    survivors.push_back((*file)->survivor());
    sources.push_back({survivors.back(), file->get()});
    files.push_back(std::move(*file));
  }
  if (const auto refused = refuse_to_merge(survivors)) return complain_of_store(*refused);
  if (const auto quorum = quorum_among(survivors); !quorum.empty()) {
    std::string ids;
    for (const NodeId id : quorum)
      ids += (ids.empty() ? "" : ", ") + std::to_string(int{id.value});
    return tools::complain(
        "members " + ids +
            " are a quorum: nothing is lost. Start them with their directories; they continue by "
            "themselves, and the others recover with empty directories",
        ExitCode::kRefused);
  }
  Rescue rescue(std::move(sources));
  if (!rescue.end() || *rescue.end() < rescue.begin()) {
    return tools::complain("the log is empty: there is nothing to rescue", ExitCode::kRefused);
  }
  const MemberList list = newest_list_among(survivors);
  const real::BackupHead head{.cluster = survivors.front().metadata.cluster,
                              .log = survivors.front().metadata.log,
                              .cluster_name = "rescued",
                              .begin = list.gaps.position_of(rescue.begin()),
                              .end = list.gaps.position_of(*rescue.end()),
                              .taken = taken,
                              .retention = retention_among(survivors),
                              .access = list.access,
                              .format = list.format,
                              .gaps = list.gaps};
  const auto out = BackupWriter::create(arguments.output, head);
  if (!out) return complain_of_output(out.error());
  const int code = copy(rescue, head, **out);
  if (code == 0) report(rescue, head, **out, arguments);
  return code;
}

}  // namespace

void add_rescue_commands(CLI::App& app, const std::function<void(int)>& done) {
  CLI::App* const rescue = app.add_subcommand(
      "rescue", "Save what is left of a log when a majority of its members is lost for good");
  rescue->require_subcommand(1);

  const auto from = std::make_shared<RescueReadArguments>();
  CLI::App* command =
      rescue->add_subcommand("read", "Copy one data directory's entries and votes into a file");
  command
      ->add_option("DIR", from->directory, "A member's data directory; no process may have it open")
      ->required();
  command->add_option("--output", from->output, "The file to create")->required();
  command->add_flag("--damaged", from->is_damaged, "Save all that verifies in a damaged directory");
  command->footer(kRescueReadFooter);
  command->callback([=] { done(from->is_damaged ? read_damaged(*from) : read_survivor(*from)); });

  const auto merged = std::make_shared<MergeArguments>();
  command =
      rescue->add_subcommand("merge", "Merge the files of all surviving directories into a backup");
  command->add_option("FILE", merged->files, "Files that `rescue read` wrote")->required();
  command->add_option("--output", merged->output, "The backup to create")->required();
  command->add_flag("--json", merged->json, "Print one JSON object");
  command->footer(kMergeFooter);
  command->callback([=] { done(merge(*merged)); });
}

}  // namespace holdfast::tools

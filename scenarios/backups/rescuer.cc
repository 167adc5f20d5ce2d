#include "scenarios/backups/rescuer.h"

#include <algorithm>
#include <deque>

#include "sim/disk/sim_files.h"
#include "storage/files/file_env.h"
#include "storage/inspect.h"
#include "storage/inspect_report.h"
#include "storage/repair/damaged_survivor.h"
#include "storage/repair/replacement.h"
#include "storage/restorer.h"
#include "storage/survivor.h"

#include "scenarios/backups/backup.h"

namespace holdfast::scenarios {
namespace {

using storage::Certainty;
using storage::Rescue;

// The search for lost values looks this far beyond the last position known to be in use, because a
// coordinator never has more positions in flight than this.
constexpr std::uint64_t kPositionsAhead = 2000;

std::string position_text(Position position) {
  return "position " + std::to_string(position.value);
}

std::optional<std::string> never_locked(const std::string&) {
  return std::nullopt;
}

// Runs `holdfast check` and `holdfast rescue read` on a copy of a directory.
struct ReadDirectory {
  ReadDirectory(const sim::FileSystemImage& files, const std::string& directory) {
    copy.restore(files);
    seen = storage::inspect(env, directory, never_locked);
    const auto opened = storage::SurvivorDirectory::open(env, directory, never_locked);
    survivor = opened.map([](const auto& each) { return each->survivor(); });
    while (survivor) {
      auto record = (*opened)->next();
      if (!record) survivor = tl::unexpected(record.error());
      if (!record || !*record) break;
      records.push_back(std::move(**record));
    }
  }

  sim::FileSystem copy{sim::DirectoryModel::kStrictPosix};
  sim::DiskFaultCounts no_faults;
  sim::SimFiles port{copy, 0, no_faults};
  const sim::RunningFiles running{port};
  storage::FileEnv env{port};
  storage::Inspection seen;
  StoreResult<storage::Survivor> survivor;
  std::vector<Action> records;
};

std::string disk_text(NodeId machine) {
  return "the disk of node " + std::to_string(int{machine.value});
}

std::string compare(const storage::Inspection& seen,
                    const storage::Survivor& survivor,
                    const std::vector<Action>& records) {
  if (exit_code(seen) != 0) return to_text(seen, storage::Detail::kSummary);
  const auto is_kept = [&](const Action& each) { return each.position >= survivor.begin.position; };
  const auto is_open = [&](const Action& each) { return is_kept(each) && !each.learned; };
  auto positions = static_cast<std::uint64_t>(std::ranges::count_if(records, is_kept));
  for (const Interval& hole : seen.holes)
    positions += hole.last.value - hole.first.value + 1;
  const Position after = survivor.end ? survivor.end->next() : Position{};
  const bool agrees =
      seen.metadata == survivor.metadata && seen.begin == survivor.begin &&
      seen.end == survivor.end && seen.records == records &&
      std::cmp_equal(seen.unlearned, std::ranges::count_if(records, is_open)) &&
      survivor.begin.position + positions == std::max(after, survivor.begin.position);
  return agrees ? "" : "`holdfast check` and `holdfast rescue read` find different contents";
}

// A merge must refuse a second copy of a directory, and a directory of another cluster or log.
std::string check_refusals(std::vector<storage::Survivor> survivors) {
  storage::Survivor& other = survivors.emplace_back(storage::Survivor(survivors.front()));
  if (other.end && !other.is_damaged && !refuse_to_merge(survivors))
    return "it merges two copies of one directory";
  other.end.reset();
  ++(survivors.size() % 2 == 0 ? other.metadata.cluster : other.metadata.log);
  return refuse_to_merge(survivors) ? "" : "it merges a directory of another log";
}

// A rescue merges the surviving disks into one log.  It must keep the retention settings of the
// newest member list in any disk's metadata.  If a disk's log has a record of a still newer list,
// the rescue may retain more, and nothing is checked.
std::string check_retention(const std::vector<storage::Survivor>& survivors,
                            const Retention& kept) {
  MemberList newest;
  std::uint64_t last_recorded = 0;
  for (const storage::Survivor& survivor : survivors) {
    const MemberListPtr& list = survivor.metadata.list;
    if (list && list->version > newest.version) newest = *list;
    for (const Action& record : survivor.lists)
      last_recorded = std::max(last_recorded, record.value->list->version);
  }
  if (last_recorded > newest.version || kept == newest.retention) return "";
  return "its limits and holds are not those of list " + std::to_string(newest.version);
}

}  // namespace

void Rescuer::add(NodeId machine, const storage::MemoryImage& image) {
  if (!image.metadata()) return;
  Disk disk;
  disk.survivor.metadata = *image.metadata();
  storage::Restorer restorer;
  for (const auto& [position, action] : image.records()) {
    restorer.add(action);
    disk.records.push_back(action);
    if (action.value && action.value->list) disk.survivor.lists.push_back(action);
  }
  const Restored restored = restorer.take(disk.survivor.metadata);
  disk.survivor.begin = restored.begin;
  disk.survivor.end = restored.end;
  add(machine, std::move(disk));
}

void Rescuer::add_damaged(NodeId machine,
                          const sim::FileSystemImage& files,
                          const std::string& directory) {
  ReadDirectory read(files, directory);
  if (!read.copy.exists(directory)) return;
  if (!read.survivor && read.seen.metadata && read.seen.metadata->cluster != 0 &&
      exit_code(read.seen) == 0)
    unreadable_ =
        "`holdfast check` passes " + disk_text(machine) + ": " + read.survivor.error().text;
  // An operator needs --damaged only if the plain command refuses, so both must be right.  The
  // folder that a repair has set aside always needs it: a merge refuses a plain copy of a member.
  if (read.survivor && read.records.size() % 2 == 0 &&
      !directory.ends_with(storage::kDamagedEnding))
    return add(machine, {*read.survivor, std::move(read.records)});
  const auto salvage = storage::Salvage::open(read.env, directory).value();
  Disk disk{.survivor = storage::survey_damaged(*salvage, "").value().survivor, .records = {}};
  // If damage has destroyed the metadata, it is made up here.  In production, the file `identity`
  // would say to which log and member the disk belongs.
  if (Metadata& metadata = disk.survivor.metadata; metadata.cluster == 0)
    metadata = {.status = Status::kRecovering,
                .promised = {},
                .cluster = founder_.cluster,
                .log = founder_.log,
                .member = machine,
                .incarnation = {},
                .known = {},
                .settled = {},
                .directory = {}};
  const auto records = salvage->records();
  while (auto record = records->next().value())
    disk.records.push_back(std::move(*record));
  if (read.copy.snapshot().files != files.files) unreadable_ = "it changes " + disk_text(machine);
  add(machine, std::move(disk));
}

void Rescuer::add(NodeId machine, const sim::FileSystemImage& files, const std::string& directory) {
  ReadDirectory read(files, directory);
  if (read.copy.snapshot().files != files.files) unreadable_ = "it changes " + disk_text(machine);
  const bool is_empty = !read.seen.metadata || read.seen.metadata->cluster == 0;
  if (is_empty && !read.survivor && read.survivor.error().kind == StoreError::Kind::kForeign &&
      (read.copy.exists(directory + "/CURRENT") || exit_code(read.seen) != 0))
    return;
  const std::string wrong =
      read.survivor ? compare(read.seen, *read.survivor, read.records) : read.survivor.error().text;
  if (wrong.empty()) return add(machine, {*read.survivor, std::move(read.records)});
  unreadable_ = disk_text(machine) + " is intact, but " + wrong;
}

void Rescuer::add(NodeId machine, Disk disk) {
  disk.survivor.name = "node " + std::to_string(int{machine.value});
  // In production the ids of the log's initial members (the founders) are in a file beside the log,
  // and only those members have that file.
  if (founder_.membership.founders().contains(machine))
    disk.survivor.founders = founder_.membership.founders().members;
  disks_.push_back(std::move(disk));
}

RescueCheck Rescuer::merge() const {
  if (!unreadable_.empty() || disks_.empty()) return {.wrong = unreadable_};
  std::vector<storage::Survivor> survivors;
  std::deque<storage::ListedRecords> records;
  std::vector<Rescue::Source> sources;
  for (const Disk& disk : disks_) {
    survivors.push_back(disk.survivor);
    sources.push_back({disk.survivor, &records.emplace_back(disk.records)});
  }
  if (const auto refused = refuse_to_merge(survivors)) return {.wrong = refused->text};
  Rescue rescue(std::move(sources));
  Merged merged;
  const RestoreGaps gaps = newest_list_among(survivors).gaps;
  Backup backup{.range = {.begin = gaps.position_of(rescue.begin()),
                          .end = {},
                          .retention = retention_among(survivors),
                          .gaps = gaps},
                .entries = {}};
  while (true) {
    const auto next = rescue.next();
    if (!next) return {.wrong = next.error().text};
    if (!*next) break;
    const auto& [position, certainty, value] =
        merged.emplace((*next)->position, **next).first->second;
    if (value.type == ValueType::kAppend)
      backup.entries.push_back({gaps.position_of(position),
                                value.bytes,
                                value.key,
                                value.stamp.time_ms,
                                value.stamp.is_unsure()});
  }
  const std::optional<Position> lost = first_lost(rescue, merged);
  RescueCheck check{.wrong = check_learned(rescue, merged),
                    .has_merged = true,
                    .has_quorum = !quorum_among(survivors).empty(),
                    .is_complete = rescue.report().may_miss.empty(),
                    .has_lost = lost.has_value()};
  if (check.wrong.empty()) check.wrong = check_certain(rescue, merged);
  if (check.wrong.empty()) check.wrong = check_retention(survivors, *backup.range.retention);
  if (check.wrong.empty()) check.wrong = check_refusals(survivors);
  if (check.wrong.empty() && lost && !has_older_copy_ && (check.has_quorum || check.is_complete))
    check.wrong = "it says that nothing is missing, but lacks the value of " + position_text(*lost);
  // The disk of a recovering member may not record yet where the log begins.  If no disk does, the
  // merged log begins at 0, and a restore would fill the billions of positions below the simulated
  // log's first one.  So the restore is not checked then.
  const bool knows_begin = std::ranges::any_of(
      survivors, [&](const storage::Survivor& each) { return each.begin.position >= first_; });
  if (check.wrong.empty() && rescue.end() >= rescue.begin() && knows_begin) {
    backup.range.end = gaps.position_of(*rescue.end());
    check.wrong = check_restore(backup, founder_);
  }
  return check;
}

// Checks that the log merged from the surviving disks has every value that any disk has learned,
// and that the merge reports those values as certainly chosen.
std::string Rescuer::check_learned(const Rescue& rescue, const Merged& merged) const {
  for (const Disk& disk : disks_) {
    for (const Action& record : disk.records) {
      if (record.position < rescue.begin() || !record.learned) continue;
      const auto at = merged.find(record.position);
      if (at == merged.end() || at->second.certainty != Certainty::kLearned ||
          at->second.value != *record.value) {
        return disk.survivor.name + " has learned " + position_text(record.position) +
               ", but the rescue is not certain of that value";
      }
    }
  }
  return "";
}

// Checks that each value that the merge of the surviving disks reports as certainly chosen was
// indeed chosen, and that the report lists all other positions as uncertain.
std::string Rescuer::check_certain(const Rescue& rescue, const Merged& merged) const {
  if (rescue.begin() > std::max(chosen_.truncated(), first_))
    return "it begins at " + position_text(rescue.begin()) + ", which no truncation has reached";
  const storage::RescueReport& report = rescue.report();
  std::optional<Position> certain_upto;
  bool is_all_certain = rescue.begin() >= first_;
  auto uncertain = report.uncertain.begin();
  for (Position p = std::max(rescue.begin(), first_); p <= rescue.end(); p = p.next()) {
    const auto at = merged.find(p);
    const Certainty is = at == merged.end() ? Certainty::kUnknown : at->second.certainty;
    while (uncertain != report.uncertain.end() && uncertain->positions.last < p)
      ++uncertain;
    const bool is_listed = uncertain != report.uncertain.end() && uncertain->positions.first <= p;
    if (is != (is_listed ? uncertain->why : Certainty::kLearned))
      return "its list of uncertain positions is wrong at " + position_text(p);
    is_all_certain = is_all_certain && is == Certainty::kLearned;
    if (is_all_certain) certain_upto = p;
    if (is == Certainty::kLearned && p >= chosen_.forgotten() &&
        !chosen_.chosen(p, at->second.value.digest())) {
      return "it is certain of a value at " + position_text(p) + " that was not chosen";
    }
  }
  return certain_upto == report.certain_upto ? "" : "it names a wrong last certain position";
}

std::optional<Position> Rescuer::first_lost(const Rescue& rescue, const Merged& merged) const {
  const Position last =
      std::max(rescue.end().value_or(Position{}), chosen_.frontier()) + kPositionsAhead;
  for (Position p = std::max({rescue.begin(), chosen_.forgotten(), first_}); p <= last;
       p = p.next()) {
    if (!chosen_.decided(p)) continue;
    // A missing position counts as a NOP, because a client never sees the difference.
    const auto at = merged.find(p);
    if (!chosen_.chosen(p, (at == merged.end() ? Value::nop() : at->second.value).digest()))
      return p;
  }
  return std::nullopt;
}

}  // namespace holdfast::scenarios

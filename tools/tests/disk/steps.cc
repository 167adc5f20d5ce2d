#include "tools/tests/disk/steps.h"

#include <algorithm>
#include <array>
#include <string_view>

#include <fmt/format.h>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::ext4 {
namespace {

using enum Step::Kind;

struct KindOfStep {
  std::string_view name;
  std::uint64_t weight;
};

// In the order of Step::Kind.
constexpr std::array<KindOfStep, 15> kKinds{{{"create", 8},
                                             {"mkdir", 2},
                                             {"rename", 10},
                                             {"link", 1},
                                             {"remove", 3},
                                             {"rmdir", 2},
                                             {"write", 18},
                                             {"truncate", 3},
                                             {"fsync", 3},
                                             {"fdatasync", 7},
                                             {"fsync", 1},
                                             {"fdatasync", 1},
                                             {"syncfs", 1},
                                             {"write back", 5},
                                             {"commit the journal", 2}}};

// Larger files have so many possible states that a search by chance misses some.
constexpr std::uint64_t kFileBytesMax = 2 * kPageBytes;

class StepDrawer {
 public:
  explicit StepDrawer(std::uint64_t seed) : key_(seed) {}

  std::vector<Step> draw() {
    std::vector<Step> steps;
    for (const std::uint64_t count = 4 + below(27); steps.size() < count;) {
      const Step step = draw_step();
      if (disk_.apply(step)) steps.push_back(step);
    }
    return steps;
  }

 private:
  std::uint64_t below(std::uint64_t bound) { return (key_ = mix(key_, 1)) % bound; }

  Step::Kind draw_kind() {
    while (true) {
      const std::uint64_t kind = below(kKinds.size());
      if (below(20) < kKinds.at(kind).weight) return static_cast<Step::Kind>(kind);
    }
  }

  Step draw_step() {
    std::vector<std::string> paths{""};
    std::vector<std::string> directories{""};
    for (const auto& [path, file] : disk_.state().names) {
      paths.push_back(path);
      if (file == kNoFile) directories.push_back(path);
    }
    const std::string directory = directories[below(directories.size())];
    const std::string name = directory + '/' + "abc"[below(3)];
    const std::string old = paths[below(paths.size())];
    const Step::Kind kind = draw_kind();
    if (kind == kCreate || kind == kMakeDirectory) return {kind, name};
    if (kind == kRename || kind == kLink) return {kind, old, name};
    if (kind == kRemove || kind == kRemoveDirectory) return {kind, old};
    if (kind == kFsyncDirectory || kind == kFdatasyncDirectory) return {kind, directory};
    if (kind == kSyncEverything || kind == kCommit) return {kind};
    return disk_.files().empty() ? Step{kCreate, name} : draw_step_of_file(kind);
  }

  Step draw_step_of_file(Step::Kind kind) {
    const std::uint64_t file = below(disk_.files().size());
    const std::uint64_t size = disk_.files()[file]->size();
    Step step{.kind = kind, .file = static_cast<FileNumber>(file)};
    std::vector<std::uint64_t>& sizes = earlier_sizes_[step.file];
    sizes.push_back(size);
    if (kind == kWriteBack) step.at = below(size + 1) / kPageBytes * kPageBytes;
    if (kind == kTruncate)
      step.at = below(2) == 0 ? below(size + 1) : std::min(size, sizes[below(sizes.size())]);
    if (kind != kWrite) return step;
    // Most writes append or overwrite.  The others may do both, or leave a hole.
    const std::uint64_t how = below(5);
    const bool overwrites = how < 2 && size > 0;
    step.at = overwrites ? below(size) : how < 4 ? size : below(kFileBytesMax);
    const std::uint64_t room = (overwrites ? size : kFileBytesMax) - step.at;
    step.bytes.assign(std::min(room, 1 + below(below(2) == 0 ? 60 : 5000)), ++letter_);
    return step;
  }

  std::uint64_t key_;
  ModelDisk disk_;
  std::map<FileNumber, std::vector<std::uint64_t>> earlier_sizes_;
  // Each write has a letter of its own.
  char letter_ = 'A' - 1;
};

}  // namespace

std::vector<Step> draw_steps(std::uint64_t seed) {
  return StepDrawer(seed).draw();
}

std::string text_of(const Step& step) {
  std::string text(kKinds.at(static_cast<std::size_t>(step.kind)).name);
  if (step.file != kNoFile) text += fmt::format(" file {}", step.file);
  if (!step.path.empty()) text += ' ' + step.path;
  if (step.kind == kFsyncDirectory || step.kind == kFdatasyncDirectory) text += " (directory)";
  if (!step.to.empty()) text += " to " + step.to;
  if (!step.bytes.empty()) text += fmt::format(", {} x {}", step.bytes.size(), step.bytes[0]);
  if (step.kind == kWrite || step.kind == kTruncate || step.kind == kWriteBack)
    text += fmt::format(" at {}", step.at);
  return text;
}

ModelDisk::ModelDisk(const std::vector<Step>& steps) {
  for (const Step& step : steps)
    HOLDFAST_REQUIRE(apply(step), text_of(step));
}

sim::FileError ModelDisk::change_names(const Step& step) {
  // Linux does nothing if both names belong to one file.
  const bool is_same = disk_.look_up(step.path) == disk_.look_up(step.to);
  if (step.kind == kRename)
    return is_same ? sim::FileError::kExists : disk_.rename(step.path, step.to);
  if (step.kind == kLink) return disk_.link(step.path, step.to);
  if (step.kind == kRemove) return disk_.remove(step.path);
  if (step.kind == kMakeDirectory) return disk_.make_directory(step.path);
  if (step.kind == kRemoveDirectory) return disk_.remove_directory(step.path);
  if (step.kind != kCreate) return disk_.sync_directory(step.path);
  if (disk_.exists(step.path)) return sim::FileError::kExists;
  return disk_.open(step.path, sim::FileSystem::Existing::kKeep, &files_.emplace_back());
}

bool ModelDisk::apply(const Step& step) {
  if (step.kind == kSyncEverything) disk_.sync_everything();
  if (step.kind == kSyncEverything || step.kind == kCommit) return true;
  if (step.file == kNoFile) return change_names(step) == sim::FileError::kNone;
  sim::File& file = *files_.at(static_cast<std::size_t>(step.file));
  if (step.kind == kWrite) disk_.write(file, step.at, step.bytes);
  if (step.kind == kTruncate) disk_.truncate(file, step.at);
  if (step.kind == kFsync || step.kind == kFdatasync) disk_.sync(file);
  if (step.kind == kFsync) disk_.sync_names_of(file);
  return step.kind != kWrite || !step.bytes.empty();
}

DiskState ModelDisk::state() const {
  const sim::FileSystemImage image = disk_.snapshot();
  DiskState state;
  for (const std::string& path : image.directories)
    state.names[path] = kNoFile;
  for (const auto& [path, bytes] : image.files) {
    const auto number = std::ranges::find(files_, disk_.find(path)) - files_.begin();
    state.names[path] = static_cast<FileNumber>(number);
    state.contents[static_cast<FileNumber>(number)] = bytes;
  }
  return state;
}

}  // namespace holdfast::ext4

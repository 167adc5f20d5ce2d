// Checks that the simulator's journaled disk is no kinder than ext4: whatever a real file system
// holds after a sequence of operations and a loss of power, the model must be able to hold too.
//
// usage: ext4_comparison FIRST_SEED SEQUENCES
// exit codes: 0 the model has every state; 1 it lacks one; 2 the comparison could not be made

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>

#include <fmt/format.h>
#include <unistd.h>

#include "protocol/env/hash.h"

#include "tools/tests/disk/ext4_image.h"
#include "tools/tests/disk/steps.h"

namespace holdfast::ext4 {
namespace {

// The searches play the model's own losses of power, with this many keys.
constexpr std::uint64_t kFewKeys = 2'000;
constexpr std::uint64_t kManyKeys = 2'000'000;
constexpr std::uint64_t kFailuresMax = 5;

bool model_has_names(const std::vector<Step>& steps, const Names& names) {
  for (std::uint64_t key = 0; key < kFewKeys; ++key) {
    ModelDisk disk(steps);
    disk.lose_power({.entries = sim::UnsyncedEntries::kPrefix}, mix(key, 1));
    if (disk.state().names == names) return true;
  }
  return false;
}

bool may_become(const sim::File& before,
                const std::string& bytes,
                sim::UnsyncedData kind,
                std::uint64_t keys) {
  sim::FileSystem disk(sim::DirectoryModel::kJournaled);
  std::shared_ptr<sim::File> file;
  disk.open("/file", sim::FileSystem::Existing::kKeep, &file);
  for (std::uint64_t key = 0; key < (before.unsynced.empty() ? 1 : keys); ++key) {
    *file = before;
    disk.lose_power({kind, sim::UnsyncedEntries::kKept}, mix(key, 2));
    if (file->bytes == bytes) return true;
  }
  return false;
}

// A loss of power has one kind for all files, but draws the details for the names and for each file
// independently.  So each of them can be searched for by itself.
bool model_has(const std::vector<Step>& steps, const DiskState& real) {
  const ModelDisk disk(steps);
  const auto has_contents = [&](sim::UnsyncedData kind, std::uint64_t keys) {
    return std::ranges::all_of(real.contents, [&](const auto& file) {
      return may_become(
          *disk.files().at(static_cast<std::size_t>(file.first)), file.second, kind, keys);
    });
  };
  using enum sim::UnsyncedData;
  return model_has_names(steps, real.names) &&
         (has_contents(kLost, 1) || has_contents(kSectors, kFewKeys) ||
          has_contents(kPrefix, kFewKeys) || has_contents(kStretched, kFewKeys) ||
          has_contents(kSectors, kManyKeys));
}

std::string runs_in(const std::string& bytes) {
  std::string text;
  for (std::size_t at = 0, end = 0; at < bytes.size(); at = end) {
    end = std::min(bytes.size(), bytes.find_first_not_of(bytes[at], at));
    text += fmt::format(", {} x {}", end - at, bytes[at] == '\0' ? '0' : bytes[at]);
  }
  return text;
}

void print_failure(std::uint64_t seed, const std::vector<Step>& steps, const DiskState& real) {
  fmt::print("seed {}: after these steps and a loss of power\n", seed);
  FileNumber created = 0;
  for (const Step& step : steps) {
    const bool creates = step.kind == Step::Kind::kCreate;
    fmt::print("  {}{}\n", text_of(step), creates ? fmt::format(" as file {}", created++) : "");
  }
  fmt::print("ext4 has {} that the model does not produce:\n",
             model_has_names(steps, real.names) ? "contents" : "names");
  for (const auto& [path, file] : real.names) {
    if (file == kNoFile) fmt::print("  {}/\n", path);
    if (file != kNoFile)
      fmt::print("  {}: file {}{}\n", path, file, runs_in(real.contents.at(file)));
  }
}

// Shows what the manual says about zeros at a file's end (docs/internals/simulation.md).
void print_lost_appends(Ext4Image& image) {
  using enum Step::Kind;
  for (const std::uint64_t synced : {std::uint64_t{100}, kPageBytes}) {
    const DiskState real = image.crash_after(
        {{.kind = kCreate, .path = "/log"},
         {.kind = kWrite, .file = 0, .bytes = std::string(synced, 'a')},
         {.kind = kFsync, .file = 0},
         {.kind = kWrite, .file = 0, .at = synced, .bytes = std::string(100, 'b')},
         {.kind = kCommit}});
    fmt::print("after an unsynced append to {} bytes, ext4 has{}\n",
               synced,
               runs_in(real.contents.at(0)).substr(1));
  }
}

int compare(const std::filesystem::path& folder, std::uint64_t first, std::uint64_t count) {
  Ext4Image image(folder);
  print_lost_appends(image);
  std::uint64_t played = 0;
  std::uint64_t with_loss = 0;
  std::uint64_t failures = 0;
  for (; played < count && failures < kFailuresMax; ++played) {
    const std::vector<Step> steps = draw_steps(first + played);
    const DiskState real = image.crash_after(steps);
    if (real != ModelDisk(steps).state()) ++with_loss;
    if (model_has(steps, real)) continue;
    ++failures;
    print_failure(first + played, steps, real);
  }
  fmt::print("{} sequences; ext4 lost something in {}; the model lacks the state of {}\n",
             played,
             with_loss,
             failures);
  if (failures == 0 && with_loss == 0)
    throw std::runtime_error("no loss of power had an effect; play more sequences");
  return failures == 0 ? 0 : 1;
}

std::uint64_t number_in(std::string_view word) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(word.begin(), word.end(), number);
  if (error != std::errc() || end != word.end())
    throw std::runtime_error(fmt::format("'{}' is not a number", word));
  return number;
}

class TemporaryFolder {
 public:
  TemporaryFolder() {
    if (::mkdtemp(path_.data()) == nullptr) throw std::runtime_error("cannot make " + path_);
  }

  ~TemporaryFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_ = std::filesystem::temp_directory_path() / "holdfast-ext4-XXXXXX";
};

}  // namespace
}  // namespace holdfast::ext4

int main(int count, char** words) {
  using namespace holdfast::ext4;
  try {
    if (count != 3) throw std::runtime_error("usage: ext4_comparison FIRST_SEED SEQUENCES");
    if (::geteuid() != 0)
      throw std::runtime_error("this mounts an image on a loop device, so run it as root");
    return compare(TemporaryFolder().path(), number_in(words[1]), number_in(words[2]));
  } catch (const std::exception& error) {
    std::fprintf(stderr, "ext4_comparison: %s\n", error.what());
    return 2;
  }
}

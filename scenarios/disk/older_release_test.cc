// A directory of an earlier release must survive a power failure at any change that its first start
// under this release makes: the opening, the migration, and the first run of entries.

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/test_records.h"

#include "scenarios/disk/store_machine.h"

namespace holdfast::scenarios {
namespace {

namespace fs = std::filesystem;

using Contents = std::map<std::string, std::string>;

Contents read_directory(const fs::path& directory) {
  Contents contents;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory)) {
    std::ifstream file(entry.path(), std::ios::binary);
    contents[entry.path().filename()] = std::string(std::istreambuf_iterator<char>(file), {});
  }
  return contents;
}

void put(sim::SimFiles& files, const Contents& contents) {
  const std::string directory = StoreMachine::kDirectory;
  ASSERT_EQ(files.make_directory(directory), 0);
  for (const auto& [name, bytes] : contents) {
    std::unique_ptr<OpenFile> file;
    ASSERT_EQ(files.open(directory + "/" + name, Opening::kEmpty, &file), 0);
    ASSERT_EQ(file->write(0, bytes), 0);
    ASSERT_EQ(file->sync(), 0);
  }
  ASSERT_EQ(files.sync_directory(directory), 0);
  ASSERT_EQ(files.sync_directory("/"), 0);
}

bool is_same_state(const Restored& found, const Restored& stored) {
  return found.metadata == stored.metadata && found.begin.position == stored.begin.position &&
         found.end == stored.end && found.learned == stored.learned &&
         found.unlearned == stored.unlearned;
}

struct FirstStart {
  std::vector<WriteBatch> batches;
  // What the directory holds before the first batch, and after each one.
  std::vector<Restored> states;
};

FirstStart first_start_of(const Contents& contents) {
  StoreMachine machine;
  put(machine.files(), contents);
  EXPECT_TRUE(machine.open()) << machine.error();
  Restored state = machine.found();
  FirstStart start{std::vector<WriteBatch>(2), {state}};
  state.metadata.confirmed_format = kFormat4;
  start.batches[0].metadata = state.metadata;
  start.states.push_back(state);
  for (int i = 0; i < 3; ++i) {
    state.end = state.end.value().next();
    state.learned.add(*state.end);
    start.batches[1].actions.push_back(storage::learned(*state.end, storage::text("new")));
  }
  start.states.push_back(state);
  return start;
}

// Cuts the power after `change` file changes of the first start, and checks that the store then
// opens with the written batches, and with all or nothing of the next one.  Returns false if the
// start needed fewer changes and was not interrupted.
bool fail_at(std::uint64_t change, const Contents& contents, const FirstStart& start) {
  constexpr std::uint64_t kKinds = 5;
  StoreMachine machine;
  put(machine.files(), contents);
  machine.files().die_after(change, change);
  const bool started = machine.open();
  std::size_t written = 0;
  while (started && written < start.batches.size() && machine.write(start.batches[written]) &&
         !machine.files().dead())
    ++written;
  machine.files().drain();
  const bool done = written == start.batches.size() && !machine.files().dead();
  machine.lose_power({.data = static_cast<sim::UnsyncedData>(change % kKinds),
                      .entries = sim::UnsyncedEntries::kLost},
                     change);
  EXPECT_TRUE(machine.open()) << "after " << change << " changes: " << machine.error();
  const bool may_have_next = started && written < start.batches.size();
  EXPECT_TRUE(is_same_state(machine.found(), start.states[written]) ||
              (may_have_next && is_same_state(machine.found(), start.states[written + 1])))
      << "after " << change << " changes and " << written << " batches";
  return !done;
}

class OlderRelease : public ::testing::Test {
 protected:
  void TearDown() override { fs::remove_all(folder_); }

  void fail_everywhere(const std::string& archive, const std::vector<std::string>& clusters) {
    folder_ = HOLDFAST_SCRATCH_DIR "-" + archive;
    fs::create_directories(folder_);
    const std::string data = HOLDFAST_STORED_DIR "/" + archive + "/data.tar.xz";
    ASSERT_EQ(std::system(("tar -xJf " + data + " -C " + folder_).c_str()), 0);
    for (const std::string& cluster : clusters) {
      for (const std::string member : {"1", "2", "3"}) {
        SCOPED_TRACE(cluster + ", member " + member);
        const Contents contents =
            read_directory(folder_ + "/" + cluster + "/data" + member + "/log");
        ASSERT_GT(contents.size(), 3u);
        const FirstStart start = first_start_of(contents);
        std::uint64_t change = 0;
        while (fail_at(change, contents, start) && !HasFailure())
          ++change;
        EXPECT_GT(change, 5u);
      }
    }
  }

  std::string folder_;
};

TEST_F(OlderRelease, ItsDirectoriesSurviveAPowerFailureInTheirFirstStart) {
  fail_everywhere("0.1.0", {"clean", "crashed"});
}

TEST_F(OlderRelease, SoDoThoseOfEveryOlderFormat) {
  fail_everywhere("0.4.0-older-formats", {"unfinished", "format2", "format3", "cut_short"});
}

}  // namespace
}  // namespace holdfast::scenarios

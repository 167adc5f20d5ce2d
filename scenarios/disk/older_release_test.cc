// A directory of an earlier release must survive a power failure at any change that its first start
// under this release makes.

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <string>

#include <gtest/gtest.h>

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

void expect_equal(const Restored& found, const Restored& stored) {
  EXPECT_EQ(found.metadata, stored.metadata);
  EXPECT_EQ(found.begin.position, stored.begin.position);
  EXPECT_EQ(found.end, stored.end);
  EXPECT_EQ(found.learned.list(), stored.learned.list());
  EXPECT_EQ(found.unlearned, stored.unlearned);
}

// Cuts the power after `change` file changes of the first start, and checks that the store then
// opens with `stored`.  Returns false if the start needed fewer changes and was not interrupted.
bool fail_at(std::uint64_t change, const Contents& contents, const Restored& stored) {
  constexpr std::uint64_t kKinds = 5;
  StoreMachine machine;
  put(machine.files(), contents);
  machine.files().die_after(change, change);
  const bool started = machine.open();
  machine.files().drain();
  const bool done = started && !machine.files().dead();
  machine.lose_power({.data = static_cast<sim::UnsyncedData>(change % kKinds),
                      .entries = sim::UnsyncedEntries::kLost},
                     change);
  EXPECT_TRUE(machine.open()) << "after " << change << " changes: " << machine.error();
  expect_equal(machine.found(), stored);
  return !done;
}

class OlderRelease : public ::testing::Test {
 protected:
  void SetUp() override {
    fs::create_directories(folder_);
    const std::string data = HOLDFAST_STORED_DIR "/0.1.0/data.tar.xz";
    ASSERT_EQ(std::system(("tar -xJf " + data + " -C " + folder_).c_str()), 0);
  }

  void TearDown() override { fs::remove_all(folder_); }

  const std::string folder_ = HOLDFAST_SCRATCH_DIR;
};

TEST_F(OlderRelease, ItsDirectoriesSurviveAPowerFailureInTheirFirstStart) {
  for (const std::string kind : {"clean", "crashed"}) {
    for (const std::string member : {"1", "2", "3"}) {
      SCOPED_TRACE(kind + ", member " + member);
      const Contents contents = read_directory(folder_ + "/" + kind + "/data" + member + "/log");
      ASSERT_GT(contents.size(), 3u);
      StoreMachine whole;
      put(whole.files(), contents);
      ASSERT_TRUE(whole.open()) << whole.error();
      ASSERT_TRUE(whole.found().end.has_value());
      std::uint64_t change = 0;
      while (fail_at(change, contents, whole.found()) && !HasFailure())
        ++change;
      EXPECT_GT(change, 5u);
    }
  }
}

}  // namespace
}  // namespace holdfast::scenarios

#include "real/disk/machine_files.h"

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include "protocol/model/replica_store.h"

#include "real/wire/test_folder.h"
#include "storage/durable_store.h"

namespace holdfast::real {
namespace {

using testing::UnorderedElementsAre;

class MachineFilesTest : public ::testing::Test {
 protected:
  std::string path(const std::string& name) const { return folder_.path(name); }

  Files& files_ = machine_files();
  TestFolder folder_{"files"};
};

TEST_F(MachineFilesTest, FilesReadBackAsWritten) {
  std::unique_ptr<OpenFile> file;
  ASSERT_EQ(files_.open(path("a"), Opening::kEmpty, &file), 0);
  EXPECT_EQ(file->write(0, "hello "), 0);
  EXPECT_EQ(file->write(6, "world"), 0);
  EXPECT_EQ(file->truncate(8), 0);
  EXPECT_EQ(file->sync(), 0);
  ASSERT_EQ(files_.open(path("a"), Opening::kKeep, &file), 0);
  EXPECT_EQ(file->write(8, "!"), 0);
  ASSERT_EQ(files_.open(path("a"), Opening::kRead, &file), 0);
  char found[10] = {};
  std::size_t got = 0;
  EXPECT_EQ(file->read(6, 9, found, &got), 0);
  EXPECT_EQ(std::string(found, got), "wo!");
  std::uint64_t size = 0;
  EXPECT_EQ(files_.size(path("a"), &size), 0);
  EXPECT_EQ(size, 9u);
}

TEST_F(MachineFilesTest, WhatIsWrittenCanGoToTheDiskInPieces) {
  for (const Opening how : {Opening::kEmpty, Opening::kPatient}) {
    std::unique_ptr<OpenFile> file;
    ASSERT_EQ(files_.open(path("a"), how, &file), 0);
    EXPECT_EQ(file->write(0, std::string(8192, 'x')), 0);
    EXPECT_EQ(file->write_back(0, 4096, WriteBack::kBegin), 0);
    EXPECT_EQ(file->write_back(0, 8192, WriteBack::kFinish), 0);
    EXPECT_EQ(file->sync(), 0);
  }
}

TEST_F(MachineFilesTest, ATableHasItsWholePiecesAndItsEnd) {
  std::string bytes;
  while (bytes.size() < 600'000)
    bytes += std::to_string(bytes.size());
  std::unique_ptr<OpenFile> file;
  ASSERT_EQ(files_.open(path("a"), Opening::kPatient, &file), 0);
  EXPECT_EQ(file->write(0, bytes), 0);
  EXPECT_EQ(file->write(bytes.size(), bytes), 0);
  EXPECT_EQ(file->sync(), 0);
  std::string read(3 * bytes.size(), ' ');
  std::size_t got = 0;
  EXPECT_EQ(file->read(0, read.size(), read.data(), &got), 0);
  EXPECT_TRUE(read.substr(0, got) == bytes + bytes);
}

TEST_F(MachineFilesTest, NamesAreThoseOfTheMachine) {
  std::unique_ptr<OpenFile> file;
  ASSERT_EQ(files_.make_directory(path("d")), 0);
  EXPECT_EQ(files_.make_directory(path("d")), EEXIST);
  ASSERT_EQ(files_.open(path("d/a"), Opening::kEmpty, &file), 0);
  ASSERT_EQ(files_.open(path("d/b"), Opening::kEmpty, &file), 0);
  std::vector<std::string> names;
  EXPECT_EQ(files_.list(path("d"), &names), 0);
  EXPECT_THAT(names, UnorderedElementsAre("a", "b"));
  EXPECT_EQ(files_.rename(path("d/a"), path("d/b")), 0);
  EXPECT_FALSE(files_.exists(path("d/a")));
  EXPECT_EQ(files_.open(path("d/a"), Opening::kRead, &file), ENOENT);
  EXPECT_EQ(files_.remove_directory(path("d")), ENOTEMPTY);
  EXPECT_EQ(files_.remove(path("d/b")), 0);
  EXPECT_EQ(files_.sync_directory(path("d")), 0);
  EXPECT_EQ(files_.remove_directory(path("d")), 0);
  EXPECT_EQ(files_.sync_directory(path("d")), ENOENT);
  EXPECT_EQ(files_.list(path("d"), &names), ENOENT);
}

TEST_F(MachineFilesTest, ALockIsHeldByOne) {
  std::unique_ptr<HeldLock> first;
  std::unique_ptr<HeldLock> second;
  ASSERT_EQ(files_.lock(path("LOCK"), &first), 0);
  EXPECT_NE(files_.lock(path("LOCK"), &second), 0);
  first.reset();
  EXPECT_EQ(files_.lock(path("LOCK"), &second), 0);
}

WriteBatch entries(std::uint64_t first, std::uint64_t count, std::size_t bytes) {
  WriteBatch batch;
  for (std::uint64_t i = 0; i < count; ++i) {
    batch.actions.push_back(
        Action{.position = Position{first + i},
               .promised = Ballot{1},
               .performed = Ballot{1},
               .learned = true,
               .value = Value::append(std::make_shared<const std::string>(bytes, 'x'), {})});
  }
  return batch;
}

// Call this function in a separate process, because it limits the size of files.
void write_until_full(const std::string& log) {
  std::signal(SIGXFSZ, SIG_IGN);
  const auto store = storage::make_durable_store(machine_files(), log);
  if (!store->open()) std::exit(1);
  constexpr rlim_t kLimit = 400 << 10;
  const rlimit limit{.rlim_cur = kLimit, .rlim_max = kLimit};
  if (::setrlimit(RLIMIT_FSIZE, &limit) != 0) std::exit(3);
  // The store extends its write-ahead log with zeros in advance.  The first extension fits within
  // the file size limit, and the second does not, but entries must still fill the remaining room.
  std::uint64_t next = 0;
  while (store->write(entries(next, 1, 4000)))
    ++next;
  std::exit(next > 90 ? 0 : 2);
}

TEST_F(MachineFilesTest, WhereZerosDoNotFitEntriesMay) {
  EXPECT_EXIT(write_until_full(path("log")), testing::ExitedWithCode(0), "");
  const auto store = storage::make_durable_store(machine_files(), path("log"));
  const auto restored = store->open();
  ASSERT_TRUE(restored.has_value()) << restored.error().text;
  EXPECT_TRUE(restored->learned.contains(Position{90}));
}

}  // namespace
}  // namespace holdfast::real

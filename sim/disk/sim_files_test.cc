#include "sim/disk/sim_files.h"

#include <cerrno>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::sim {
namespace {

using ::testing::ElementsAre;

class SimFilesTest : public ::testing::Test {
 protected:
  // If the file cannot be opened, the test fails and the result is null.
  std::unique_ptr<OpenFile> create(const std::string& path) {
    std::unique_ptr<OpenFile> file;
    EXPECT_EQ(port_.open(path, Opening::kEmpty, &file), 0);
    return file;
  }

  void create(const std::string& path, const std::string& bytes) {
    EXPECT_EQ(create(path)->write(0, bytes), 0);
  }

  std::string read(const std::string& path) {
    std::unique_ptr<OpenFile> file;
    std::uint64_t size = 0;
    if (port_.open(path, Opening::kRead, &file) != 0 || port_.size(path, &size) != 0) return "none";
    std::string bytes(size + 1, '\0');
    std::size_t got = 0;
    if (file->read(0, bytes.size(), bytes.data(), &got) != 0) return "error";
    return bytes.substr(0, got);
  }

  DiskFaultCounts faults_;
  FileSystem files_{DirectoryModel::kStrictPosix};
  SimFiles port_{files_, 42, faults_};
};

TEST_F(SimFilesTest, FilesReadBackAsWritten) {
  EXPECT_EQ(port_.make_directory("/d"), 0);
  const auto file = create("/d/b");
  EXPECT_EQ(file->write(0, "hello "), 0);
  EXPECT_EQ(file->write(6, "there"), 0);
  EXPECT_EQ(file->write(6, "wo"), 0);
  create("/d/a");
  std::vector<std::string> names;
  EXPECT_EQ(port_.list("/d", &names), 0);
  EXPECT_THAT(names, ElementsAre("a", "b"));
  std::uint64_t size = 0;
  EXPECT_EQ(port_.size("/d/b", &size), 0);
  EXPECT_EQ(size, 11u);
  EXPECT_EQ(read("/d/b"), "hello woere");
  EXPECT_EQ(port_.rename("/d/b", "/d/a"), 0);
  EXPECT_EQ(port_.size("/d/b", &size), ENOENT);
  EXPECT_EQ(port_.sync_directory("/d"), 0);
  EXPECT_EQ(port_.sync_directory("/none"), ENOENT);
  EXPECT_EQ(file->truncate(5), 0);
  EXPECT_EQ(file->write(7, "!"), 0);
  EXPECT_EQ(read("/d/a"), std::string("hello\0\0!", 8));

  std::unique_ptr<OpenFile> more;
  EXPECT_EQ(port_.open("/d/a", Opening::kKeep, &more), 0);
  char part[4] = "...";
  std::size_t got = 0;
  EXPECT_EQ(more->read(6, 3, part, &got), 0);
  EXPECT_EQ(std::string(part, 3), std::string("\0!.", 3));
  EXPECT_EQ(got, 2u);
  EXPECT_EQ(more->read(9, 3, part, &got), 0);
  EXPECT_EQ(got, 0u);
  EXPECT_EQ(port_.remove("/d/a"), 0);
  EXPECT_EQ(port_.remove_directory("/d"), 0);
  EXPECT_FALSE(port_.exists("/d"));
}

TEST_F(SimFilesTest, LocksExcludeEachOtherWithinALife) {
  std::unique_ptr<HeldLock> first;
  std::unique_ptr<HeldLock> second;
  EXPECT_EQ(port_.lock("/LOCK", &first), 0);
  EXPECT_EQ(port_.lock("/LOCK", &second), EAGAIN);
  port_.die();
  port_.begin_life();
  EXPECT_EQ(port_.lock("/LOCK", &second), 0) << "a lock dies with its process";
  first.reset();
  EXPECT_EQ(port_.lock("/LOCK", &first), EAGAIN) << "the dead life must not unlock it";
  second.reset();
  EXPECT_EQ(port_.lock("/LOCK", &first), 0);
}

TEST_F(SimFilesTest, ADeadLifeCannotWriteIntoTheNext) {
  const auto old_file = create("/f");
  EXPECT_EQ(old_file->write(0, "old"), 0);
  port_.die();
  EXPECT_EQ(old_file->write(3, "x"), EIO);
  EXPECT_FALSE(port_.exists("/f"));
  std::unique_ptr<OpenFile> refused;
  EXPECT_EQ(port_.open("/g", Opening::kEmpty, &refused), EIO);
  port_.begin_life();
  EXPECT_EQ(old_file->write(3, "y"), EIO);
  EXPECT_EQ(old_file->sync(), EIO);
  EXPECT_EQ(read("/f"), "old");
}

TEST_F(SimFilesTest, DiesAtTheChosenChangeAndTearsIt) {
  bool part = false;
  for (std::uint64_t tear = 0; !part; ++tear) {
    ASSERT_LT(tear, 100u);
    files_.wipe();
    port_.die();
    port_.begin_life();
    const auto file = create("/f");
    port_.die_after(2, tear);
    EXPECT_EQ(file->write(0, "first"), 0);
    EXPECT_EQ(file->sync(), 0);
    EXPECT_EQ(file->write(5, "second"), EIO);
    EXPECT_TRUE(port_.dead());
    EXPECT_EQ(file->write(11, "third"), EIO);
    const std::string found = files_.find("/f")->bytes;
    EXPECT_TRUE(std::string("firstsecond").starts_with(found)) << found;
    part = found.size() > 5 && found.size() < 11;
  }
}

TEST_F(SimFilesTest, InjectedErrorsAreReportedAndCounted) {
  const auto file = create("/f");
  port_.fail_nth(DiskOperation::kAppend, 2);
  EXPECT_EQ(file->write(0, "1"), 0);
  EXPECT_EQ(file->write(1, "2"), EIO);
  port_.fail_nth(DiskOperation::kSync, 1);
  EXPECT_EQ(file->sync(), EIO);
  EXPECT_EQ(file->sync(), 0);
  port_.fail_nth(DiskOperation::kOpen, 1);
  std::uint64_t size = 0;
  EXPECT_EQ(port_.size("/f", &size), EIO);
  port_.fail_nth(DiskOperation::kRead, 1);
  EXPECT_EQ(read("/f"), "error");
  port_.fail_nth(DiskOperation::kDirectory, 1);
  EXPECT_EQ(port_.sync_directory("/"), EIO);
  for (const DiskFault fault : {DiskFault::kAppendError,
                                DiskFault::kSyncError,
                                DiskFault::kOpenError,
                                DiskFault::kReadError,
                                DiskFault::kDirectoryError}) {
    EXPECT_EQ(faults_.of(fault), 1u) << name_of(fault);
  }
  port_.set_errors(DiskOperation::kSync, 250'000);
  int failed = 0;
  for (int i = 0; i < 1'000; ++i)
    failed += file->sync() == 0 ? 0 : 1;
  EXPECT_GT(failed, 200);
  EXPECT_LT(failed, 300);
  port_.clear_errors();
  EXPECT_EQ(file->sync(), 0);
}

TEST_F(SimFilesTest, AFullDiskSaysSoAndTakesBackFreedSpace) {
  create("/big", std::string(100, 'x'));
  port_.set_free_space(10);
  const auto file = create("/f");
  EXPECT_EQ(file->write(0, "12345678"), 0);
  EXPECT_EQ(file->write(8, "9abc"), ENOSPC);
  EXPECT_EQ(read("/f"), "123456789a") << "what fits is written, as a short write does";
  EXPECT_EQ(file->write(0, "over what is there"), ENOSPC);
  EXPECT_EQ(file->write(0, "over what "), 0);
  EXPECT_EQ(faults_.of(DiskFault::kFull), 2u);
  EXPECT_EQ(port_.remove("/big"), 0);
  EXPECT_EQ(file->write(10, std::string(100, 'y')), 0);
  EXPECT_EQ(file->write(110, "z"), ENOSPC);
  port_.clear_free_space();
  EXPECT_EQ(file->write(110, "z"), 0);
}

TEST_F(SimFilesTest, ARemovedFileKeepsItsSpaceWhileItIsOpen) {
  auto first = create("/f");
  auto second = create("/f");
  EXPECT_EQ(first->write(0, "12345"), 0);
  port_.set_free_space(2);
  EXPECT_EQ(port_.remove("/f"), 0);
  EXPECT_EQ(port_.free_bytes(), 2u);
  EXPECT_EQ(first->write(5, "678"), ENOSPC);
  first.reset();
  EXPECT_EQ(port_.free_bytes(), 0u);
  second.reset();
  EXPECT_EQ(port_.free_bytes(), 7u);
}

TEST_F(SimFilesTest, AReplacedFileKeepsItsSpaceUntilItsProcessEnds) {
  const auto file = create("/f");
  EXPECT_EQ(file->write(0, "12345"), 0);
  create("/new");
  port_.set_free_space(0);
  EXPECT_EQ(port_.rename("/new", "/f"), 0);
  EXPECT_EQ(port_.free_bytes(), 0u);
  port_.die();
  port_.begin_life();
  EXPECT_EQ(port_.free_bytes(), 5u);
}

TEST_F(SimFilesTest, ReservedSpaceBelongsToItsFile) {
  const auto file = create("/f");
  File& stored = *files_.find("/f");
  port_.set_free_space(10);
  EXPECT_EQ(port_.reserve(stored, 11), ENOSPC);
  EXPECT_EQ(port_.reserve(stored, 10), 0);
  EXPECT_EQ(port_.reserve(stored, 1), 0);
  EXPECT_EQ(read("/f"), "");
  EXPECT_EQ(create("/other")->write(0, "x"), ENOSPC);
  EXPECT_EQ(file->write(0, "1234"), 0);
  EXPECT_EQ(port_.extend(stored, 6), 0);
  EXPECT_EQ(port_.sync_everything(), 0);
  files_.lose_power({}, 1);
  EXPECT_EQ(port_.free_bytes(), 0u);
  files_.truncate(stored, 6);
  EXPECT_EQ(port_.free_bytes(), 4u);
}

TEST_F(SimFilesTest, AFullJournaledDiskCutsAWriteAtASector) {
  FileSystem files(DirectoryModel::kJournaled);
  SimFiles port(files, 42, faults_);
  std::unique_ptr<OpenFile> file;
  ASSERT_EQ(port.open("/f", Opening::kEmpty, &file), 0);
  port.set_free_space(600);
  EXPECT_EQ(file->write(0, std::string(700, 'x')), ENOSPC);
  EXPECT_EQ(files.find("/f")->size(), kSectorBytes);
}

}  // namespace
}  // namespace holdfast::sim

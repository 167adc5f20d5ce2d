#include "sim/disk/file_system.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/env/hash.h"

namespace holdfast::sim {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::shared_ptr<File> make_file(FileSystem& files,
                                const std::string& path,
                                const std::string& bytes) {
  std::shared_ptr<File> file;
  EXPECT_EQ(files.open(path, FileSystem::Existing::kTruncate, &file), FileError::kNone) << path;
  files.write(*file, 0, bytes);
  return file;
}

std::shared_ptr<File> make_durable(FileSystem& files,
                                   const std::string& path,
                                   const std::string& bytes) {
  const std::shared_ptr<File> file = make_file(files, path, bytes);
  files.sync(*file);
  EXPECT_EQ(files.sync_directory(path.substr(0, path.rfind('/'))), FileError::kNone);
  return file;
}

std::string content_of(const FileSystem& files, const std::string& path) {
  const std::shared_ptr<File> file = files.find(path);
  return file ? file->bytes : "(no file)";
}

std::vector<std::string> names(const FileSystem& files, const std::string& path) {
  std::vector<std::string> result;
  EXPECT_EQ(files.list(path, &result), FileError::kNone) << path;
  return result;
}

constexpr PowerLoss kLoseAll{};

TEST(FileSystem, AFileWithTwoNamesTakesSpaceOnce) {
  FileSystem files(DirectoryModel::kStrictPosix);
  make_durable(files, "/a", "123");
  EXPECT_EQ(files.link("/a", "/a"), FileError::kExists);
  EXPECT_EQ(files.link("/a", "/b"), FileError::kNone);
  EXPECT_EQ(files.sync_directory("/"), FileError::kNone);
  EXPECT_EQ(files.remove("/a"), FileError::kNone);
  EXPECT_EQ(files.used_bytes(), 3u);
  files.lose_power(kLoseAll, 1);
  EXPECT_EQ(files.find("/a"), files.find("/b"));
  EXPECT_EQ(files.find("/a")->links, 2u);
  EXPECT_EQ(files.used_bytes(), 3u);
}

TEST(FileSystem, ZerosAtTheEndTakeSpaceButNoMemory) {
  FileSystem files(DirectoryModel::kStrictPosix);
  File& file = *make_durable(files, "/a", "123");
  files.set_length(file, 1000);
  files.lose_power(kLoseAll, 1);
  EXPECT_EQ(file.size(), 3u);
  files.set_length(file, 1000);
  files.write(file, 3, "4");
  files.sync(file);
  files.truncate(file, 2);
  EXPECT_EQ(files.used_bytes(), 2u);
  files.lose_power(kLoseAll, 1);
  EXPECT_EQ(file.bytes, "1234");
  EXPECT_EQ(files.used_bytes(), 1000u);
}

TEST(FileSystem, NamesAreCheckedAsByPosix) {
  FileSystem files(DirectoryModel::kStrictPosix);
  EXPECT_EQ(files.make_directory("/a"), FileError::kNone);
  EXPECT_EQ(files.make_directory("/a/"), FileError::kExists);
  EXPECT_EQ(files.make_directory("/"), FileError::kExists);
  EXPECT_EQ(files.make_directory("/x/y"), FileError::kNotFound);
  make_file(files, "/a/./f", "1");
  EXPECT_TRUE(files.exists("//a///f"));
  EXPECT_EQ(files.make_directory("/a/f/b"), FileError::kNotDirectory);
  EXPECT_EQ(files.make_directory("/a/../b"), FileError::kInvalid);
  EXPECT_EQ(files.remove("/a"), FileError::kIsDirectory);
  EXPECT_EQ(files.remove("/a/g"), FileError::kNotFound);
  EXPECT_EQ(files.remove_directory("/a"), FileError::kNotEmpty);
  EXPECT_EQ(files.remove_directory("/a/f"), FileError::kNotDirectory);
  EXPECT_EQ(files.rename("/a", "/a/b"), FileError::kInvalid);
  EXPECT_EQ(files.rename("/a/f", "/a/f"), FileError::kNone);
  EXPECT_EQ(files.rename("/a/f", "/a"), FileError::kExists);
  EXPECT_EQ(files.sync_directory("/a/f"), FileError::kNotDirectory);
  EXPECT_EQ(files.sync_directory("/b"), FileError::kNotFound);
  std::shared_ptr<File> file;
  EXPECT_EQ(files.open("/a", FileSystem::Existing::kKeep, &file), FileError::kIsDirectory);
  make_file(files, "/a/e", "2");
  EXPECT_THAT(names(files, "/a"), ElementsAre("e", "f"));
}

TEST(FileSystem, SyncedBytesNeedASyncedName) {
  FileSystem files(DirectoryModel::kStrictPosix);
  files.sync(*make_file(files, "/named", "1"));
  EXPECT_EQ(files.sync_directory("/"), FileError::kNone);
  files.sync(*make_file(files, "/unnamed", "2"));
  const std::shared_ptr<File> named = files.find("/named");
  files.write(*named, 1, " and more");
  EXPECT_EQ(content_of(files, "/named"), "1 and more");

  const LossReport report = files.lose_power(kLoseAll, 1);
  EXPECT_EQ(report.files_hurt, 1u);
  EXPECT_EQ(report.changes_lost, 1u);
  EXPECT_THAT(names(files, "/"), ElementsAre("named"));
  EXPECT_EQ(content_of(files, "/named"), "1");
  EXPECT_EQ(files.used_bytes(), 1u);
}

TEST(FileSystem, AJournalCommitsEarlierNamesWithTheSyncOfANewFile) {
  FileSystem files(DirectoryModel::kJournaled);
  make_file(files, "/a", "1");
  files.sync(*make_file(files, "/b", "2"));
  make_file(files, "/c", "3");
  files.lose_power(kLoseAll, 1);
  EXPECT_THAT(names(files, "/"), ElementsAre("a", "b"));
  EXPECT_EQ(content_of(files, "/a"), "") << "its name was committed, its bytes were not";
  EXPECT_EQ(content_of(files, "/b"), "2");
}

// A journaled disk on which a synced file has just been renamed.
class AfterARename : public ::testing::Test {
 protected:
  AfterARename() {
    EXPECT_EQ(files_.make_directory("/other"), FileError::kNone);
    log_ = make_durable(files_, "/other/log", "preallocated");
    renamed_ = make_durable(files_, "/tmp", "new");
    EXPECT_EQ(files_.rename("/tmp", "/current"), FileError::kNone);
  }

  void fsync(File& file) {
    files_.sync(file);
    files_.sync_names_of(file);
  }

  bool rename_survives() {
    files_.lose_power(kLoseAll, 1);
    return files_.exists("/current");
  }

  FileSystem files_{DirectoryModel::kJournaled};
  std::shared_ptr<File> log_;
  std::shared_ptr<File> renamed_;
};

TEST_F(AfterARename, NoSyncLosesIt) {
  EXPECT_FALSE(rename_survives());
}

TEST_F(AfterARename, FdatasyncOfTheFileLosesIt) {
  files_.sync(*renamed_);
  EXPECT_FALSE(rename_survives());
}

TEST_F(AfterARename, SyncsOfAnOverwrittenFileLoseIt) {
  files_.write(*log_, 0, "record");
  files_.sync(*log_);
  fsync(*log_);
  EXPECT_FALSE(rename_survives());
  EXPECT_EQ(log_->bytes, "recordocated");
}

TEST_F(AfterARename, FsyncOfAnUnchangedDirectoryLosesIt) {
  EXPECT_EQ(files_.sync_directory("/other"), FileError::kNone);
  EXPECT_FALSE(rename_survives());
}

TEST_F(AfterARename, FsyncOfTheFileKeepsItButNoLaterChange) {
  make_file(files_, "/later", "");
  fsync(*renamed_);
  EXPECT_TRUE(rename_survives());
  EXPECT_FALSE(files_.exists("/later"));
}

TEST_F(AfterARename, FdatasyncOfAFileThatHasGrownKeepsIt) {
  files_.write(*log_, log_->size(), "record");
  files_.sync(*log_);
  EXPECT_TRUE(rename_survives());
}

TEST_F(AfterARename, FdatasyncOfAFileThatHasShrunkKeepsIt) {
  files_.truncate(*log_, 1);
  files_.sync(*log_);
  EXPECT_TRUE(rename_survives());
}

TEST_F(AfterARename, FdatasyncAfterAnAppendThatWasTakenBackLosesIt) {
  const std::uint64_t size = log_->size();
  files_.write(*log_, size, "record");
  files_.truncate(*log_, size);
  files_.sync(*log_);
  EXPECT_FALSE(rename_survives());
}

TEST_F(AfterARename, FsyncOfItsDirectoryKeepsIt) {
  EXPECT_EQ(files_.sync_directory("/"), FileError::kNone);
  EXPECT_TRUE(rename_survives());
}

// Returns all that a journaled disk may leave of a file with the synced bytes "old".
template <typename Change>
std::set<std::string> fates(UnsyncedData kind, Change change) {
  std::set<std::string> found;
  for (std::uint64_t key = 0; key < 400; ++key) {
    FileSystem files(DirectoryModel::kJournaled);
    change(files, *make_durable(files, "/f", "old"));
    files.lose_power({.data = kind}, mix(key, 14));
    found.insert(content_of(files, "/f"));
  }
  return found;
}

TEST(FileSystem, AJournalCutsNoAppendWithinASector) {
  const auto append_twice = [](FileSystem& files, File& file) {
    files.write(file, 3, " one");
    files.write(file, 7, " two");
  };
  EXPECT_THAT(fates(UnsyncedData::kPrefix, append_twice),
              ElementsAre("old", "old one", "old one two"));
}

TEST(FileSystem, ASectorAndTheSizeMayBeOfDifferentMoments) {
  const auto change = [](FileSystem& files, File& file) {
    files.write(file, 3, "+");
    files.write(file, 0, "1");
    files.write(file, 0, "2");
  };
  EXPECT_THAT(fates(UnsyncedData::kSectors, change),
              ::testing::IsSupersetOf({"old", "1ld", "2ld", "old+", "1ld+", "2ld+"}));
}

TEST(FileSystem, ALostTruncationMayLeaveItsZeros) {
  const auto change = [](FileSystem& files, File& file) { files.truncate(file, 1); };
  EXPECT_THAT(fates(UnsyncedData::kSectors, change), Contains(std::string("o\0\0", 3)));
}

TEST(FileSystem, ADirectoryNotSyncedTakesItsFilesAlong) {
  FileSystem files(DirectoryModel::kStrictPosix);
  EXPECT_EQ(files.make_directory("/d"), FileError::kNone);
  make_durable(files, "/d/f", "1");
  files.lose_power(kLoseAll, 1);
  EXPECT_THAT(names(files, "/"), IsEmpty());
  EXPECT_EQ(files.used_bytes(), 0u);
}

TEST(FileSystem, RenameIsAllOrNothing) {
  int moved = 0;
  for (std::uint64_t key = 0; key < 100; ++key) {
    FileSystem files(DirectoryModel::kStrictPosix);
    make_durable(files, "/new", "new");
    make_durable(files, "/current", "old");
    EXPECT_EQ(files.rename("/new", "/current"), FileError::kNone);
    EXPECT_EQ(files.used_bytes(), 3u);
    files.lose_power({.entries = UnsyncedEntries::kSubset}, mix(key, 5));
    if (files.exists("/new")) {
      EXPECT_EQ(content_of(files, "/new"), "new");
      EXPECT_EQ(content_of(files, "/current"), "old");
    } else {
      EXPECT_EQ(content_of(files, "/current"), "new");
      ++moved;
    }
  }
  EXPECT_GT(moved, 20);
  EXPECT_LT(moved, 80);
}

TEST(FileSystem, AFileRenamedTwiceIsInOnePlace) {
  for (std::uint64_t key = 0; key < 200; ++key) {
    FileSystem files(DirectoryModel::kStrictPosix);
    EXPECT_EQ(files.make_directory("/d"), FileError::kNone);
    EXPECT_EQ(files.sync_directory("/"), FileError::kNone);
    make_durable(files, "/a", "x");
    EXPECT_EQ(files.rename("/a", "/b"), FileError::kNone);
    EXPECT_EQ(files.rename("/b", "/d/c"), FileError::kNone);
    files.lose_power({.entries = UnsyncedEntries::kSubset}, mix(key, 6));
    EXPECT_EQ(files.exists("/a") + files.exists("/b") + files.exists("/d/c"), 1) << key;
    EXPECT_EQ(files.used_bytes(), 1u);
  }
}

TEST(FileSystem, RemovalIsDurableOnlyWithItsDirectory) {
  FileSystem files(DirectoryModel::kStrictPosix);
  make_durable(files, "/kept", "1");
  EXPECT_EQ(files.remove("/kept"), FileError::kNone);
  EXPECT_EQ(files.used_bytes(), 0u);
  EXPECT_FALSE(files.exists("/kept"));
  files.lose_power(kLoseAll, 1);
  EXPECT_EQ(content_of(files, "/kept"), "1");
  EXPECT_EQ(files.remove("/kept"), FileError::kNone);
  EXPECT_EQ(files.sync_directory("/"), FileError::kNone);
  files.lose_power(kLoseAll, 2);
  EXPECT_FALSE(files.exists("/kept"));
}

TEST(FileSystem, AnUnsyncedTruncationMayComeUndone) {
  bool undone = false;
  bool done = false;
  for (std::uint64_t key = 0; key < 20; ++key) {
    FileSystem files(DirectoryModel::kStrictPosix);
    make_durable(files, "/f", "old content");
    make_file(files, "/f", "new");
    files.lose_power({.data = UnsyncedData::kPrefix}, mix(key, 7));
    const std::string found = content_of(files, "/f");
    undone = undone || found == "old content";
    done = done || found == "new";
    EXPECT_TRUE(found == "old content" || std::string("new").starts_with(found)) << found;
  }
  EXPECT_TRUE(undone && done);
}

TEST(FileSystem, AFailedSyncIsNotHealedByALaterOne) {
  bool healed = false;
  bool hole = false;
  for (std::uint64_t key = 0; key < 20; ++key) {
    FileSystem files(DirectoryModel::kStrictPosix);
    const std::shared_ptr<File> file = make_durable(files, "/f", "ab");
    files.write(*file, 2, "cd");
    files.fail_sync(*file);
    files.write(*file, 4, "ef");
    files.sync(*file);
    EXPECT_EQ(content_of(files, "/f"), "abcdef") << "it stays readable until the power goes";
    files.lose_power(kLoseAll, mix(key, 8));
    healed = healed || content_of(files, "/f") == "abcdef";
    hole = hole || content_of(files, "/f") == std::string("ab\0\0ef", 6);
  }
  EXPECT_TRUE(healed && hole);
}

// Writes 300 synced bytes, and then unsynced letters with one letter per sector, so that the test
// can tell the sectors apart.  Returns the file's contents after a power loss.
std::string after_loss(UnsyncedData kind, std::uint64_t key) {
  FileSystem files(DirectoryModel::kStrictPosix);
  const std::shared_ptr<File> file = make_durable(files, "/f", std::string(300, '.'));
  std::string more(212, 'a');
  for (char letter = 'b'; letter <= 'e'; ++letter)
    more += std::string(512, letter);
  files.write(*file, 300, more + "fff");
  files.lose_power({.data = kind}, key);
  return content_of(files, "/f");
}

TEST(FileSystem, AnUnsyncedHoleIsLost) {
  FileSystem files(DirectoryModel::kStrictPosix);
  files.write(*make_durable(files, "/f", "old"), 4096, "new");
  files.lose_power(kLoseAll, 1);
  EXPECT_EQ(content_of(files, "/f"), "old");
}

TEST(FileSystem, AWriteWhoseSyncHasFailedMayLieBeyondTheEnd) {
  for (std::uint64_t key = 0; key < 8; ++key) {
    FileSystem files(DirectoryModel::kStrictPosix);
    const auto file = make_durable(files, "/f", "old");
    files.write(*file, 3, "new");
    files.truncate(*file, 1);
    files.fail_sync(*file);
    files.lose_power(kLoseAll, key);
    EXPECT_EQ(content_of(files, "/f"), "o");
  }
}

TEST(FileSystem, RepeatingAWriteWhoseSyncHasFailedEndangersNoSyncedBytes) {
  FileSystem files(DirectoryModel::kStrictPosix);
  const auto file = make_durable(files, "/f", "");
  files.write(*file, 0, "bad");
  files.fail_sync(*file);
  files.write(*file, 3, "good");
  files.sync(*file);
  files.write(*file, 0, "bad");
  files.lose_power(kLoseAll, 1);
  EXPECT_THAT(content_of(files, "/f"), ::testing::EndsWith("good"));
}

TEST(FileSystem, ARenameBetweenDirectoriesIsDurableWhicheverIsSyncedFirst) {
  FileSystem files(DirectoryModel::kStrictPosix);
  ASSERT_EQ(files.make_directory("/d"), FileError::kNone);
  ASSERT_EQ(files.sync_directory("/"), FileError::kNone);
  make_file(files, "/d/f", "");
  ASSERT_EQ(files.rename("/d/f", "/f"), FileError::kNone);
  ASSERT_EQ(files.sync_directory("/"), FileError::kNone);
  ASSERT_EQ(files.sync_directory("/d"), FileError::kNone);
  files.lose_power(kLoseAll, 1);
  EXPECT_THAT(names(files, "/"), ElementsAre("d", "f"));
  EXPECT_THAT(names(files, "/d"), IsEmpty());
}

TEST(FileSystem, TwoDirectoriesNeverEndUpWithinEachOther) {
  for (std::uint64_t key = 0; key < 64; ++key) {
    FileSystem files(DirectoryModel::kStrictPosix);
    for (const char* const path : {"/a", "/b"})
      ASSERT_EQ(files.make_directory(path), FileError::kNone);
    ASSERT_EQ(files.sync_directory("/"), FileError::kNone);
    for (const auto& [from, to] : {std::pair("/a", "/b/c"), {"/b/c", "/d"}, {"/b", "/d/e"}})
      ASSERT_EQ(files.rename(from, to), FileError::kNone);
    files.lose_power({.entries = UnsyncedEntries::kSubset}, key);
    EXPECT_EQ(files.snapshot().directories.size(), 2u) << key;
  }
}

TEST(FileSystem, AnImageListsNestedDirectories) {
  FileSystem files(DirectoryModel::kStrictPosix);
  const std::vector<std::string> paths{"/a", "/a/b", "/a/c", "/a/d", "/a/e"};
  for (const std::string& path : paths)
    ASSERT_EQ(files.make_directory(path), FileError::kNone);
  EXPECT_EQ(files.snapshot().directories, paths);
}

TEST(FileSystem, PowerLossNeverTouchesSyncedBytes) {
  for (const UnsyncedData kind : {UnsyncedData::kLost,
                                  UnsyncedData::kPrefix,
                                  UnsyncedData::kTorn,
                                  UnsyncedData::kSectors,
                                  UnsyncedData::kStretched}) {
    for (std::uint64_t key = 0; key < 50; ++key) {
      EXPECT_EQ(after_loss(kind, mix(key, 9)).substr(0, 300), std::string(300, '.'));
    }
  }
}

TEST(FileSystem, TornFilesEndAtASector) {
  std::vector<bool> seen(7, false);
  for (std::uint64_t key = 0; key < 200; ++key) {
    const std::string found = after_loss(UnsyncedData::kTorn, mix(key, 10));
    EXPECT_EQ(found.find('\0'), std::string::npos);
    const std::vector<std::size_t> ends = {300, 512, 1024, 1536, 2048, 2560, 2563};
    const auto end = std::find(ends.begin(), ends.end(), found.size());
    ASSERT_NE(end, ends.end()) << found.size();
    seen[static_cast<std::size_t>(end - ends.begin())] = true;
  }
  EXPECT_THAT(seen, ::testing::Each(true));
}

TEST(FileSystem, PrefixesEndAnywhere) {
  bool inside_a_sector = false;
  for (std::uint64_t key = 0; key < 50; ++key) {
    const std::string found = after_loss(UnsyncedData::kPrefix, mix(key, 11));
    EXPECT_GE(found.size(), 300u);
    inside_a_sector = inside_a_sector || (found.size() > 512 && found.size() % 512 != 0);
  }
  EXPECT_TRUE(inside_a_sector);
}

TEST(FileSystem, LostSectorsLeaveHolesOfZeros) {
  bool hole_before_data = false;
  bool cut = false;
  for (std::uint64_t key = 0; key < 50; ++key) {
    const std::string found = after_loss(UnsyncedData::kSectors, mix(key, 12));
    for (std::size_t from = 512; from < found.size(); from += 512) {
      const std::string sector = found.substr(from, 512);
      EXPECT_EQ(sector, std::string(sector.size(), sector[0])) << "a sector is whole or zero";
      hole_before_data = hole_before_data || (sector[0] == '\0' && found.back() != '\0');
    }
    cut = cut || found.size() < 2563;
  }
  EXPECT_TRUE(hole_before_data && cut);
}

TEST(FileSystem, StretchedFilesKeepTheirLength) {
  for (std::uint64_t key = 0; key < 50; ++key) {
    const std::string found = after_loss(UnsyncedData::kStretched, mix(key, 13));
    EXPECT_EQ(found.size(), 2563u);
    const std::size_t zeros = found.find('\0');
    if (zeros == std::string::npos) continue;
    EXPECT_EQ(found.find_first_not_of('\0', zeros), std::string::npos);
  }
}

TEST(FileSystem, OneFilesFateDoesNotDependOnAnother) {
  const auto fate = [](bool with_other) {
    FileSystem files(DirectoryModel::kStrictPosix);
    if (with_other) make_durable(files, "/aaa", "synced");
    const std::shared_ptr<File> file = make_durable(files, "/f", "");
    files.write(*file, 0, std::string(1'000, 'x'));
    files.lose_power({.data = UnsyncedData::kPrefix}, 77);
    return content_of(files, "/f").size();
  };
  EXPECT_EQ(fate(false), fate(true));
}

TEST(FileSystem, AnImageRestoresOldFilesDurably) {
  FileSystem files(DirectoryModel::kStrictPosix);
  EXPECT_EQ(files.make_directory("/d"), FileError::kNone);
  EXPECT_EQ(files.make_directory("/d/e"), FileError::kNone);
  make_file(files, "/d/e/f", "old");
  const FileSystemImage image = files.snapshot();
  make_file(files, "/d/e/f", "newer");
  make_file(files, "/g", "new");
  files.restore(image);
  files.lose_power(kLoseAll, 1);
  EXPECT_EQ(content_of(files, "/d/e/f"), "old");
  EXPECT_FALSE(files.exists("/g"));
  EXPECT_EQ(files.used_bytes(), 3u);
  files.wipe();
  EXPECT_THAT(names(files, "/"), IsEmpty());
}

TEST(FileSystem, ABadSectorSpoilsItsFolioUntilItIsWritten) {
  constexpr std::uint64_t kLargest = 2 << 20;
  FileSystem files(DirectoryModel::kStrictPosix);
  const std::shared_ptr<File> file = make_file(files, "/f", std::string(2 * kLargest + 1, 'a'));
  DamageSite site;
  site.path = "/f";
  site.at = 2 * kLargest - 1;
  std::vector<std::uint64_t> sizes;
  for (std::uint64_t key = 0; key < 32; ++key) {
    files.damage(site, FileSystem::Damage::kSector, key);
    std::uint64_t first = 2 * kLargest;
    while (file->has_bad_sector(first - 512, first))
      first -= 512;
    sizes.push_back(2 * kLargest - first);
    EXPECT_FALSE(file->has_bad_sector(2 * kLargest, 2 * kLargest + 1)) << key;
  }
  EXPECT_EQ(sizes.front(), 512u);
  EXPECT_EQ(std::ranges::max(sizes), kLargest);
  EXPECT_GT(std::ranges::count_if(sizes, [](std::uint64_t bytes) { return bytes <= 4096; }), 16);

  files.damage(site, FileSystem::Damage::kSector, 12);
  files.write(*file, kLargest, "b");
  EXPECT_TRUE(file->has_bad_sector(kLargest, kLargest + 1));
  files.write(*file, site.at, "b");
  EXPECT_FALSE(file->has_bad_sector(0, 2 * kLargest));
}

TEST(FileSystem, FlipsTheChosenBitOfMatchingFiles) {
  FileSystem files(DirectoryModel::kStrictPosix);
  make_file(files, "/1.log", "a");
  make_file(files, "/2.ldb", "b");
  make_file(files, "/3.log", "cd");
  EXPECT_EQ(files.flip_bit(".tmp", 3), std::nullopt);
  EXPECT_EQ(files.flip_bit(".log", 24 + 9), "/3.log");
  EXPECT_EQ(content_of(files, "/1.log") + content_of(files, "/2.ldb") + content_of(files, "/3.log"),
            "abad");
}

}  // namespace
}  // namespace holdfast::sim

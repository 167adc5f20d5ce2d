// Tests the LevelDB Envs: what is synced and when, and that an overlay never changes the files
// below it.

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/database.h"
#include "storage/files/directory_syncing_env.h"
#include "storage/files/fail_stop_env.h"
#include "storage/files/overlay_env.h"
#include "storage/leveldb_store.h"

namespace holdfast::storage {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(ParentDirectory, IsWhatLiesBeforeTheLastSlash) {
  EXPECT_EQ(parent_directory("a/b/c"), "a/b");
  EXPECT_EQ(parent_directory("a/b/"), "a");
  EXPECT_EQ(parent_directory("a//b"), "a");
  EXPECT_EQ(parent_directory("a"), ".");
  EXPECT_EQ(parent_directory("/a"), "/");
  EXPECT_EQ(parent_directory("/"), "/");
  EXPECT_EQ(parent_directory(""), ".");
}

class Syncing : public testing::Test {
 protected:
  OverlayEnv files;
  std::vector<std::string> synced;
  int fail_after = 1000;
  DirectorySyncingEnv env{files, [this](const std::string& path) {
                            synced.push_back(path);
                            return --fail_after >= 0;
                          }};

  leveldb::Status create(const std::string& name) {
    leveldb::WritableFile* file = nullptr;
    const leveldb::Status status = env.NewWritableFile(name, &file);
    EXPECT_EQ(status.ok(), file != nullptr);
    delete file;
    return status;
  }
};

TEST_F(Syncing, NewNamesAreSynced) {
  EXPECT_TRUE(create("a/b/1").ok());
  leveldb::WritableFile* file = nullptr;
  EXPECT_TRUE(env.NewAppendableFile("a/2", &file).ok());
  delete file;
  EXPECT_TRUE(env.RenameFile("a/2", "a/3").ok());
  EXPECT_TRUE(env.RenameFile("a/3", "c/3").ok());
  EXPECT_TRUE(env.CreateDir("d/e").ok());
  EXPECT_TRUE(env.RemoveFile("c/3").ok());
  EXPECT_THAT(synced, ElementsAre("a/b", "a", "a", "c", "a", "d"));
}

TEST_F(Syncing, AFailedSyncFailsTheCallAndEveryLaterOne) {
  fail_after = 1;
  EXPECT_TRUE(create("a/1").ok());
  EXPECT_TRUE(create("a/2").IsIOError());
  fail_after = 1000;
  EXPECT_TRUE(create("a/3").IsIOError());
  EXPECT_TRUE(env.RenameFile("a/1", "a/4").IsIOError());
  EXPECT_TRUE(env.CreateDir("b").IsIOError());
}

// Whichever sync fails, the store must report it, and the old contents must open afterwards.  In
// particular, LevelDB must not remove a MANIFEST that a rename has just made the current one.
TEST_F(Syncing, AStoreOverItStopsAtAFailedSyncAndLosesNothing) {
  bool failed_somewhere = false;
  for (int n = 0;; ++n) {
    OverlayEnv fresh;
    WriteBatch batch;
    batch.metadata = Metadata{};
    batch.metadata->status = Status::kVoting;
    batch.metadata->promised = Ballot{77};
    {
      DirectorySyncingEnv good(fresh, [](const std::string&) { return true; });
      LevelDbStore store(good, "log");
      ASSERT_TRUE(store.open().has_value());
      ASSERT_TRUE(store.write(batch).has_value());
    }
    int left = n;
    bool opened_early = false;
    {
      DirectorySyncingEnv failing(fresh, [&](const std::string&) { return --left >= 0; });
      LevelDbStore store(failing, "log");
      const auto opened = store.open();
      opened_early = opened.has_value();
      if (!opened) {
        failed_somewhere = true;
        EXPECT_EQ(opened.error().kind, StoreError::Kind::kIo);
        EXPECT_THAT(opened.error().text, HasSubstr("could not be synced"));
      }
    }
    DirectorySyncingEnv good(fresh, [](const std::string&) { return true; });
    LevelDbStore store(good, "log");
    const auto opened = store.open();
    ASSERT_TRUE(opened.has_value()) << n << ": " << opened.error().text;
    EXPECT_EQ(opened->metadata.promised, Ballot{77});
    if (opened_early) break;
  }
  EXPECT_TRUE(failed_somewhere);
}

// While `is_full` is set, each append writes half of its bytes and then fails.
class FullEnv : public OverlayEnv {
 public:
  bool is_full = false;

  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override {
    leveldb::Status status = OverlayEnv::NewWritableFile(name, file);
    if (status.ok()) *file = new File(*this, *file);
    return status;
  }

 private:
  struct File : leveldb::WritableFile {
    File(FullEnv& of, leveldb::WritableFile* over) : env(of), file(over) {}

    leveldb::Status Append(const leveldb::Slice& bytes) override {
      if (!env.is_full) return file->Append(bytes);
      EXPECT_TRUE(file->Append({bytes.data(), bytes.size() / 2}).ok());
      return leveldb::Status::IOError("log", "No space left on device");
    }

    leveldb::Status Close() override { return file->Close(); }

    leveldb::Status Flush() override { return file->Flush(); }

    leveldb::Status Sync() override { return file->Sync(); }

    FullEnv& env;
    std::unique_ptr<leveldb::WritableFile> file;
  };
};

// After a failed write, LevelDB goes on with the next write in its queue, which may succeed if
// space has become free.
TEST(FailStopEnv, NothingIsWrittenBehindAWriteThatFailed) {
  FullEnv files;
  {
    FailStopEnv env(files);
    auto database = Database::open(env, "log", {});
    ASSERT_TRUE(database.has_value());
    leveldb::WriteOptions synced;
    synced.sync = true;
    leveldb::DB& db = (*database)->db();
    ASSERT_TRUE(db.Put(synced, "1", "acknowledged").ok());
    EXPECT_TRUE(env.failure().ok());
    files.is_full = true;
    EXPECT_TRUE(db.Put(synced, "2", std::string(100'000, 'x')).ok());
    EXPECT_THAT(env.failure().ToString(), HasSubstr("No space left"));
    files.is_full = false;
    EXPECT_TRUE(db.Put(synced, "3", "too late").ok());
    EXPECT_THAT(env.failure().ToString(), HasSubstr("No space left"));
  }
  auto database = Database::open(files, "log", {});
  ASSERT_TRUE(database.has_value()) << database.error().text;
  std::string value;
  EXPECT_TRUE((*database)->db().Get({}, "1", &value).ok());
  EXPECT_EQ(value, "acknowledged");
  EXPECT_TRUE((*database)->db().Get({}, "3", &value).IsNotFound());
}

// After an error, flushes and compactions go on in memory, and LevelDB can read the tables that
// they wrote.
TEST(FailStopEnv, LevelDbNoticesNothing) {
  FullEnv files;
  FailStopEnv env(files);
  auto database = Database::open(env, "log", {.write_buffer_bytes = 64 << 10});
  ASSERT_TRUE(database.has_value());
  leveldb::DB& db = (*database)->db();
  const auto key = [](int i) { return std::to_string(1000 + i); };
  for (int i = 0; i < 300; ++i) {
    files.is_full = i >= 100;
    ASSERT_TRUE(db.Put({}, key(i), std::string(2000, static_cast<char>('a' + i % 26))).ok());
  }
  const std::map<std::string, std::string> before = files.files();
  db.CompactRange(nullptr, nullptr);
  std::string value;
  for (int i = 0; i < 300; ++i) {
    ASSERT_TRUE(db.Get({}, key(i), &value).ok()) << i;
    EXPECT_EQ(value, std::string(2000, static_cast<char>('a' + i % 26))) << i;
  }
  EXPECT_FALSE(env.failure().ok());
  EXPECT_EQ(files.files(), before);
}

TEST(Overlay, NobodyHasAFileOpenWhenThePowerFails) {
  OverlayEnv files;
  leveldb::WritableFile* opened = nullptr;
  ASSERT_TRUE(files.NewWritableFile("d/open", &opened).ok());
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  EXPECT_DEATH(files.power_fail(), "require failed.*d/open");
}

TEST(Overlay, NeverWritesBelow) {
  OverlayEnv below;
  below.put("d/kept", "kept");
  below.put("d/gone", "gone");
  OverlayEnv above(&below);
  EXPECT_TRUE(leveldb::WriteStringToFile(&above, "new", "d/new").ok());
  EXPECT_TRUE(leveldb::WriteStringToFile(&above, "changed", "d/kept").ok());
  EXPECT_TRUE(above.RemoveFile("d/gone").ok());
  EXPECT_FALSE(above.FileExists("d/gone"));
  EXPECT_TRUE(above.RenameFile("d/new", "d/newer").ok());
  std::vector<std::string> names;
  EXPECT_TRUE(above.GetChildren("d", &names).ok());
  EXPECT_THAT(names, ElementsAre("kept", "newer"));
  std::string bytes;
  EXPECT_TRUE(read_file(above, "d/kept", bytes).ok());
  EXPECT_EQ(bytes, "changed");
  EXPECT_EQ(below.files(),
            (std::map<std::string, std::string>{{"d/gone", "gone"}, {"d/kept", "kept"}}));
}

}  // namespace
}  // namespace holdfast::storage

// Tests the contents of LevelDB's files, also after a power loss.

#include "storage/files/file_env.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "sim/disk/sim_files.h"
#include "storage/files/overlay_env.h"

namespace holdfast::scenarios {
namespace {

using storage::kLogPageBytes;
using storage::kLogZeros;
using testing::HasSubstr;

constexpr const char* kLog = "/000003.log";

class FileEnvTest : public ::testing::Test {
 protected:
  std::unique_ptr<leveldb::WritableFile> open(const std::string& path) {
    leveldb::WritableFile* file = nullptr;
    const leveldb::Status opened = env_->NewWritableFile(path, &file);
    EXPECT_TRUE(opened.ok()) << opened.ToString();
    return std::unique_ptr<leveldb::WritableFile>(file);
  }

  // Reads the file as LevelDB sees it.
  std::string read(const std::string& path) {
    std::string bytes;
    EXPECT_TRUE(storage::read_file(*env_, path, bytes).ok());
    std::uint64_t size = 0;
    EXPECT_TRUE(env_->GetFileSize(path, &size).ok());
    EXPECT_EQ(size, bytes.size());
    return bytes;
  }

  std::size_t log_size() const { return files_.find(kLog)->bytes.size(); }

  // Expects that the log holds `written`, followed by zeros up to its end.
  void expect_log(const std::string& written) {
    const std::string all = read(kLog);
    EXPECT_EQ(all.substr(0, written.size()), written);
    EXPECT_EQ(all.find_first_not_of('\0', written.size()), std::string::npos);
  }

  // Writes and syncs the bytes as one batch.
  void write(leveldb::WritableFile& log, const std::string& bytes) {
    EXPECT_TRUE(log.Append(bytes).ok());
    EXPECT_TRUE(log.Sync().ok());
    written_ += bytes;
  }

  sim::DiskFaultCounts faults_;
  sim::FileSystem files_{sim::DirectoryModel::kStrictPosix};
  sim::SimFiles port_{files_, 42, faults_};
  // Each boot needs a new FileEnv.
  std::optional<storage::FileEnv> env_{std::in_place, port_};
  std::string written_;
};

TEST_F(FileEnvTest, ALogIsWrittenIntoZeros) {
  const auto log = open(kLog);
  write(*log, "one");
  write(*log, "two");
  expect_log("onetwo");
  EXPECT_EQ(log_size(), kLogPageBytes);
  write(*log, std::string(kLogPageBytes, 'x'));
  expect_log(written_);
  EXPECT_EQ(log_size(), 2 * kLogPageBytes + kLogZeros);
}

TEST_F(FileEnvTest, ItGrowsWhereTheZerosEnd) {
  const auto log = open(kLog);
  std::set<std::size_t> sizes;
  for (char c = 'a'; c <= 'z'; ++c) {
    write(*log, std::string(20'000, c));
    sizes.insert(log_size());
  }
  expect_log(written_);
  // The file is padded with zeros only twice: after the first batch, with room for a dozen more,
  // and then once for all the remaining batches.
  EXPECT_EQ(sizes.size(), 2u);
}

TEST_F(FileEnvTest, ByLargeWritesItGrowsAsItIs) {
  const auto log = open(kLog);
  const auto has_zeros = [&] { return log_size() > written_.size() + kLogZeros / 2; };
  for (const std::size_t bytes : {400'000, 10, 400'000, 10'000})
    write(*log, std::string(bytes, 'a'));
  EXPECT_FALSE(has_zeros());
  while (!has_zeros() && written_.size() < 1'100'000)
    write(*log, std::string(4000, 'b'));
  expect_log(written_);
  EXPECT_TRUE(has_zeros()) << "only small ones come now";
}

// LevelDB appends a batch in pieces of at most 32 KiB, and flushes after each piece.  The pieces
// must reach the file as one write, at the sync.
TEST_F(FileEnvTest, ABatchIsWrittenWhole) {
  const auto log = open(kLog);
  const std::uint64_t before = port_.changes();
  for (char c = 'a'; c < 'd'; ++c) {
    EXPECT_TRUE(log->Append(std::string(32 << 10, c)).ok());
    EXPECT_TRUE(log->Flush().ok());
  }
  EXPECT_EQ(port_.changes(), before);
  EXPECT_TRUE(log->Sync().ok());
  EXPECT_EQ(port_.changes(), before + 4) << "the batch, zeros, the sync, SYNCED";
}

// New zeros must begin where the written bytes end, not where the last zeros ended.  A large batch
// among small ones reaches beyond the old zeros, and zeros over its end would destroy acknowledged
// bytes.
RC_GTEST_FIXTURE_PROP(FileEnvTest, NothingWrittenIsEverLost, ()) {
  const auto size = rc::gen::weightedOneOf<std::size_t>({
      {6, rc::gen::inRange<std::size_t>(1, 2000)},
      {2, rc::gen::inRange<std::size_t>(2000, 100'000)},
      {2, rc::gen::inRange<std::size_t>(100'000, 5 * kLogZeros)},
  });
  const auto batches = *rc::gen::container<std::vector<std::size_t>>(size);
  files_.wipe();
  written_.clear();
  const auto log = open(kLog);
  EXPECT_EQ(port_.sync_directory("/"), 0);
  for (const std::size_t bytes : batches)
    write(*log, std::string(bytes, static_cast<char>('a' + written_.size() % 26)));
  expect_log(written_);
  EXPECT_TRUE(log->Append("not synced").ok());
  port_.die();
  files_.lose_power({}, 1);
  port_.begin_life();
  if (!batches.empty()) expect_log(written_);
}

TEST_F(FileEnvTest, WhatALogLosesReadsAsZeros) {
  for (const sim::UnsyncedData data :
       {sim::UnsyncedData::kLost, sim::UnsyncedData::kPrefix, sim::UnsyncedData::kTorn}) {
    files_.wipe();
    env_.emplace(port_);
    written_.clear();
    const auto log = open(kLog);
    EXPECT_EQ(port_.sync_directory("/"), 0);
    write(*log, std::string(100, 'a'));
    EXPECT_TRUE(log->Append(std::string(2000, 'b')).ok());
    port_.fail_nth(sim::DiskOperation::kSync, 1);
    EXPECT_FALSE(log->Sync().ok());
    port_.die();
    files_.lose_power({.data = data}, 3);
    port_.begin_life();
    const std::string found = read(kLog);
    EXPECT_EQ(found.substr(0, 100), written_);
    const std::size_t end = found.find('\0');
    EXPECT_EQ(found.find_first_not_of('b', 100), end);
    EXPECT_EQ(found.find_first_not_of('\0', end), std::string::npos);
  }
}

TEST_F(FileEnvTest, WhereZerosDoNotFitWhatIsWrittenMay) {
  const auto log = open(kLog);
  port_.set_free_space(2 * kLogPageBytes);
  write(*log, std::string(2 * kLogPageBytes, 'a'));
  EXPECT_EQ(log_size(), 3 * kLogPageBytes) << "zeros are given back";
  write(*log, std::string(3000, 'b'));
  EXPECT_TRUE(log->Append(std::string(2000, 'c')).ok());
  EXPECT_THAT(log->Sync().ToString(), HasSubstr("No space left on device"));
  EXPECT_TRUE(read(kLog).starts_with(written_));
}

// When LevelDB removes a write-ahead log, the file is kept under another name and reused for a
// later log.  Its old contents must then read as zeros.
TEST_F(FileEnvTest, ALogIsWrittenOverAnOlderOne) {
  std::vector<std::string> names;
  write(*open("/000003.log"), std::string(1'500'000, 'x'));
  const std::size_t size = files_.find("/000003.log")->bytes.size();
  write(*open("/000005.log"), "y");
  ASSERT_TRUE(env_->RemoveFile("/000003.log").ok());
  EXPECT_TRUE(files_.exists("/000003.dbtmp"));
  ASSERT_TRUE(env_->GetChildren("", &names).ok());
  EXPECT_THAT(names, testing::ElementsAre("000005.log", "SYNCED")) << "LevelDB would remove it";
  written_.clear();
  const auto log = open("/000007.log");
  write(*log, "z");
  EXPECT_EQ(files_.find("/000007.log")->bytes.size(), size);
  EXPECT_FALSE(files_.exists("/000003.dbtmp"));
  EXPECT_EQ(read("/000007.log"), "z" + std::string(storage::log_bytes(size) - 1, '\0'));
}

TEST_F(FileEnvTest, ADatabaseKeepsTwoOldLogs) {
  for (const char* const name : {"/1.log", "/2.log", "/3.log"})
    write(*open(name), "x");
  files_.write(*files_.find("/3.log"), 0, "of another kind");
  EXPECT_TRUE(env_->RemoveFile("/3.log").ok());
  EXPECT_FALSE(files_.exists("/3.dbtmp"));
  write(*open("/3.log"), "x");
  for (const char* const name : {"/1.log", "/2.log", "/3.log"})
    EXPECT_TRUE(env_->RemoveFile(name).ok());
  EXPECT_TRUE(files_.exists("/1.dbtmp") && files_.exists("/2.dbtmp"));
  EXPECT_FALSE(files_.exists("/3.log") || files_.exists("/3.dbtmp"));
}

TEST_F(FileEnvTest, OtherFilesAreAsLong) {
  const auto table = open("/000004.ldb");
  std::string written;
  for (int i = 0; i < 5000; ++i) {
    const std::string bytes(500, static_cast<char>('a' + i % 26));
    EXPECT_TRUE(table->Append(bytes).ok());
    written += bytes;
  }
  EXPECT_TRUE(table->Close().ok());
  EXPECT_EQ(read("/000004.ldb"), written);
  leveldb::WritableFile* more = nullptr;
  EXPECT_TRUE(env_->NewAppendableFile("/000004.ldb", &more).ok());
  EXPECT_TRUE(more->Append("!").ok());
  delete more;
  EXPECT_EQ(read("/000004.ldb"), written + "!");
}

TEST_F(FileEnvTest, ErrorsNameTheFile) {
  leveldb::WritableFile* file = nullptr;
  EXPECT_THAT(env_->NewWritableFile("/none/000003.log", &file).ToString(),
              HasSubstr("/none/SYNCED"));
  write(*open(kLog), "x");
  const leveldb::Status opened = env_->NewWritableFile("/none/000003.log", &file);
  EXPECT_THAT(opened.ToString(), HasSubstr("/none/000003.log"));
  EXPECT_EQ(file, nullptr);
  std::uint64_t size = 0;
  EXPECT_TRUE(env_->GetFileSize("/none", &size).IsNotFound());
  port_.fail_nth(sim::DiskOperation::kDirectory, 1);
  const leveldb::Status removed = env_->RemoveFile("/f");
  EXPECT_TRUE(removed.IsIOError());
  EXPECT_THAT(removed.ToString(), HasSubstr("/f: Input/output error"));
}

}  // namespace
}  // namespace holdfast::scenarios

// Tests the failures that only the LevelDB store can have: foreign directories, damage and full
// disks.

#include "storage/leveldb_store.h"

#include <atomic>
#include <functional>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <leveldb/comparator.h>

#include "storage/files/log_file.h"
#include "storage/files/overlay_env.h"
#include "storage/key_format.h"
#include "storage/test_records.h"

namespace holdfast::storage {
namespace {

using testing::HasSubstr;
using Kind = StoreError::Kind;

std::string from_hex(std::string_view hex) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2)
    bytes += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
  return bytes;
}

// Writes a directory with plain LevelDB, as Mesos does.
void put_all(leveldb::Env& env,
             const std::vector<std::pair<std::string, std::string>>& entries,
             leveldb::CompressionType compression = leveldb::kNoCompression) {
  leveldb::Options options;
  options.create_if_missing = true;
  options.env = &env;
  options.compression = compression;
  leveldb::DB* opened = nullptr;
  ASSERT_TRUE(leveldb::DB::Open(options, "log", &opened).ok());
  const std::unique_ptr<leveldb::DB> db(opened);
  leveldb::WriteOptions synced;
  synced.sync = true;
  for (const auto& [key, value] : entries)
    ASSERT_TRUE(db->Put(synced, key, value).ok());
  db->CompactRange(nullptr, nullptr);
}

StoreResult<Restored> open(leveldb::Env& env) {
  LevelDbStore store(env, "log");
  return store.open();
}

void expect_refused(leveldb::Env& env, Kind kind, const std::string& text) {
  const auto opened = open(env);
  ASSERT_FALSE(opened.has_value()) << text;
  EXPECT_EQ(opened.error().kind, kind) << opened.error().text;
  EXPECT_THAT(opened.error().text, HasSubstr(text));
  EXPECT_THAT(opened.error().text, HasSubstr("log"));
}

const std::string kVoting300 = from_hex("08032205080110ac02");
const std::string kNopAt0 = from_hex("08021a0c080010021802200128013200");
const std::string kHelloAt1 =
    from_hex("08021a19080110011801200128023a0d0a0b68656c6c6f20776f726c64");
const std::string kPromiseAt5 = from_hex("08021a0408051007");
const std::string kTruncateTo7At11 = from_hex("08021a0e080b100118012001280342020807");
const std::string kTombstoneAt3 = from_hex("08021a0e0803100418042001280132020801");

// Calls `before_read` once, before the next read of a table.
class InterruptingEnv final : public leveldb::EnvWrapper {
 public:
  using EnvWrapper::EnvWrapper;

  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** out) override {
    const leveldb::Status status = target()->NewRandomAccessFile(name, out);
    if (status.ok()) *out = new Table(*this, *out);
    return status;
  }

  std::function<void()> before_read;

 private:
  struct Table final : leveldb::RandomAccessFile {
    Table(InterruptingEnv& of, RandomAccessFile* opened) : env(of), file(opened) {}

    leveldb::Status Read(std::uint64_t at,
                         std::size_t size,
                         leveldb::Slice* out,
                         char* room) const override {
      if (env.before_read) std::exchange(env.before_read, nullptr)();
      return file->Read(at, size, out, room);
    }

    InterruptingEnv& env;
    std::unique_ptr<RandomAccessFile> file;
  };
};

// In production, reads and commits run on different threads.  The simulator runs each as a whole.
TEST(LevelDbStore, AReadIgnoresWhatIsLearnedWhileItRuns) {
  OverlayEnv files;
  InterruptingEnv env(&files);
  {
    LevelDbStore store(env, "log");
    ASSERT_TRUE(store.open().has_value());
    WriteBatch batch = batch_of({written({0}, {1}, text("never chosen"))});
    batch.metadata.emplace().status = Status::kVoting;
    ASSERT_TRUE(store.write(batch).has_value());
  }
  LevelDbStore store(env, "log");
  ASSERT_TRUE(store.open().has_value());
  Action chosen = written({0}, {2}, text("chosen"));
  env.before_read = [&] {
    EXPECT_TRUE(store.write(batch_of({chosen})).has_value());
    chosen.learned = true;
    EXPECT_TRUE(store.write(batch_of({chosen, written({1}, {2}, text("next"))})).has_value());
  };
  const auto read = store.read({0}, {0}, 1 << 10);
  ASSERT_TRUE(read.has_value() && chosen.learned);
  EXPECT_EQ(*read->at(0).value->bytes, "never chosen");
  EXPECT_FALSE(read->at(0).learned);
}

TEST(MesosDirectory, OpensUnchanged) {
  for (const auto compression : {leveldb::kNoCompression, leveldb::kSnappyCompression}) {
    OverlayEnv env;
    put_all(env,
            {{"0000000000", kVoting300},
             {"0000000001", kNopAt0},
             {"0000000002", kHelloAt1},
             {"0000000006", kPromiseAt5}},
            compression);
    LevelDbStore store(env, "log");
    const auto restored = store.open();
    ASSERT_TRUE(restored.has_value()) << restored.error().text;
    EXPECT_EQ(restored->metadata.status, Status::kVoting);
    EXPECT_EQ(restored->metadata.promised, Ballot{300});
    EXPECT_EQ(restored->learned.list(), (std::vector<Interval>{{{0}, {1}}}));
    ASSERT_EQ(restored->unlearned.size(), 1u);
    EXPECT_EQ(restored->unlearned[0].promised, Ballot{7});
    const auto read = store.read({1}, {1}, 1);
    ASSERT_TRUE(read.has_value());
    EXPECT_EQ(*read->front().value->bytes, "hello world");
    EXPECT_EQ(read->front().value->checksum, std::nullopt);
  }
}

TEST(MesosDirectory, ItsTruncationsAreKnown) {
  OverlayEnv env;
  put_all(env, {{"0000000004", kTombstoneAt3}});
  EXPECT_EQ(open(env)->begin, (Begin{{4}, std::nullopt}));
  put_all(env, {{"0000000012", kTruncateTo7At11}});
  EXPECT_EQ(open(env)->begin, (Begin{{7}, Position{11}}));
  EXPECT_EQ(open(env)->first, Position{3});
}

TEST(MesosDirectory, APromiseRecordMeansVoting) {
  OverlayEnv env;
  put_all(env, {{"0000000000", from_hex("080112020809")}});
  const auto restored = open(env);
  ASSERT_TRUE(restored.has_value());
  EXPECT_EQ(restored->metadata.status, Status::kVoting);
  EXPECT_EQ(restored->metadata.promised, Ballot{9});
}

TEST(ForeignDirectory, KeysOfAnotherProgramAreRefused) {
  OverlayEnv env;
  put_all(env, {{"user:1", "alice"}});
  expect_refused(env, Kind::kForeign, "user:1");
}

TEST(ForeignDirectory, WrappedPositionsAreRefused) {
  OverlayEnv env;
  std::string record;
  Codec().encode_record(learned({1ull << 31}, Value::nop()), record);
  put_all(env, {{wrapped_key({1ull << 31}), record}});
  expect_refused(env, Kind::kForeign, "MESOS-10216");
}

TEST(ForeignDirectory, OtherFilesAreRefusedAndKept) {
  OverlayEnv env;
  env.put("log/passwd", "root");
  expect_refused(env, Kind::kForeign, "passwd");
  EXPECT_EQ(env.files().size(), 1u);
}

TEST(ForeignDirectory, AnotherComparatorIsRefused) {
  class Reverse : public leveldb::Comparator {
   public:
    int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
      return b.compare(a);
    }

    const char* Name() const override { return "test.Reverse"; }

    void FindShortestSeparator(std::string*, const leveldb::Slice&) const override {}

    void FindShortSuccessor(std::string*) const override {}
  };

  static const Reverse reverse;
  OverlayEnv other;
  leveldb::Options options;
  options.create_if_missing = true;
  options.env = &other;
  options.comparator = &reverse;
  leveldb::DB* opened = nullptr;
  ASSERT_TRUE(leveldb::DB::Open(options, "log", &opened).ok());
  delete opened;
  expect_refused(other, Kind::kForeign, "comparator");
}

TEST(Damage, AnUndecodableRecordIsNamed) {
  OverlayEnv env;
  put_all(env, {{"0000000002", "garbage"}});
  expect_refused(env, Kind::kCorrupt, "0000000002");
  expect_refused(env, Kind::kCorrupt, "67617262616765");
}

TEST(Damage, ARecordUnderAnotherKeyIsNamed) {
  OverlayEnv env;
  put_all(env, {{"0000000007", kHelloAt1}});
  expect_refused(env, Kind::kCorrupt, "position 1");
}

TEST(Damage, APayloadThatDoesNotMatchItsChecksumIsNamed) {
  OverlayEnv env;
  std::string record;
  Codec().encode_record(learned({1}, text("payload")), record);
  record[record.find("payload")] = 'P';
  put_all(env, {{"0000000002", record}});
  expect_refused(env, Kind::kCorrupt, "checksum");
}

TEST(Damage, AMissingCurrentDestroysNothing) {
  OverlayEnv env;
  put_all(env, {{"0000000001", kNopAt0}});
  ASSERT_TRUE(env.RemoveFile("log/CURRENT").ok());
  const auto before = env.files();
  expect_refused(env, Kind::kCorrupt, "CURRENT is missing");
  EXPECT_EQ(env.files(), before);
}

TEST(Damage, AMissingTableIsRefused) {
  OverlayEnv env;
  put_all(env, {{"0000000001", kNopAt0}});
  for (const auto& [name, bytes] : env.files())
    if (name.ends_with(".ldb")) static_cast<void>(env.RemoveFile(name));
  expect_refused(env, Kind::kCorrupt, "missing files");
}

// Open files are read directly from `in_place`, as with mmap(), so that a test can damage a table
// after LevelDB has opened it.
class RottingEnv : public OverlayEnv {
 public:
  std::map<std::string, std::string> in_place;

  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** file) override {
    std::string& bytes = in_place[name];
    const leveldb::Status status = read_file(*this, name, bytes);
    *file = status.ok() ? new File(bytes) : nullptr;
    return status;
  }

 private:
  struct File : leveldb::RandomAccessFile {
    explicit File(const std::string& of) : bytes(of) {}

    leveldb::Status Read(std::uint64_t offset,
                         std::size_t n,
                         leveldb::Slice* result,
                         char*) const override {
      *result = leveldb::Slice(bytes.data() + offset, std::min(n, bytes.size() - offset));
      return leveldb::Status::OK();
    }

    const std::string& bytes;
  };
};

TEST(Damage, AnIndexThatIsDamagedLaterLeadsToNoOtherRecord) {
  constexpr std::uint64_t kRecords = 40;
  OverlayEnv written;
  for (int life = 0; life < 2; ++life) {
    LevelDbStore store(written, "log");
    ASSERT_TRUE(store.open().has_value());
    // The second opening turns the first one's write-ahead log into a table.
    for (std::uint64_t p = 0; p < kRecords && life == 0; ++p)
      ASSERT_TRUE(store.write(batch_of({learned({p}, text(std::string(1000, 'v')))})));
  }
  std::size_t misled = 0;
  for (std::uint64_t damaged = 0; damaged < kRecords; ++damaged) {
    RottingEnv env;
    for (const auto& [name, bytes] : written.files())
      env.put(name, bytes);
    LevelDbStore store(env, "log");
    ASSERT_TRUE(store.open().has_value());
    // The index is at the end of the table.  Only its keys are damaged, because LevelDB would
    // follow a damaged offset out of the block.
    const RecordKey key(Position{damaged});
    for (auto& [name, bytes] : env.in_place) {
      const std::size_t at = bytes.rfind(key.view());
      if (name.ends_with(".ldb") && at != std::string::npos) bytes[at + key.view().size() - 2] ^= 4;
    }
    for (std::uint64_t p = 0; p < kRecords; ++p) {
      const auto read = store.read({p}, {p}, 1);
      if (!read && read.error().text.find("damaged index") != std::string::npos) ++misled;
      if (!read) break;
      if (!read->empty()) {
        EXPECT_EQ(read->front().position, Position{p}) << damaged;
      }
    }
  }
  EXPECT_GT(misled, 0u);
}

// ---- The end of the newest log ----

class Tail : public testing::Test {
 protected:
  void SetUp() override {
    OverlayEnv env;
    LevelDbStore store(env, "log");
    ASSERT_TRUE(store.open().has_value());
    for (std::uint64_t p = 0; p < 20; ++p)
      ASSERT_TRUE(store.write(batch_of({learned({p}, text(std::string(2000, 'v')))})).has_value());
    files = env.files();
    for (const auto& [file, bytes] : files)
      if (file.ends_with(".log") && !bytes.empty()) name = file;
  }

  // Opens the store with `log` in place of the newest log file.
  StoreResult<Restored> open_with(const std::string& log) {
    OverlayEnv env;
    for (const auto& [file, bytes] : files)
      env.put(file, file == name ? log : bytes);
    return open(env);
  }

  static std::size_t last_batch_start(std::string_view log) {
    return scan_log(log.substr(0, log.size() - 1)).intact_bytes;
  }

  std::map<std::string, std::string> files;
  std::string name;
};

TEST_F(Tail, AnUnfinishedEditOfTheManifestIsLeftOut) {
  for (auto& [file, bytes] : files)
    if (file.find("MANIFEST") != std::string::npos) bytes += bytes.substr(0, 20);
  const auto restored = open_with(files[name]);
  ASSERT_TRUE(restored.has_value()) << restored.error().text;
  EXPECT_EQ(restored->end, Position{19});
}

TEST_F(Tail, AMissingLogIsRefused) {
  OverlayEnv env;
  for (const auto& [file, bytes] : files)
    if (file != name) env.put(file, bytes);
  expect_refused(env, Kind::kCorrupt, "missing");
}

TEST_F(Tail, AnUnfinishedWriteIsLeftOut) {
  const std::string& log = files[name];
  ASSERT_GT(log.size(), 33'000u);
  // A write is torn at sector boundaries, so any sector of the last batch may be zeros.
  for (const std::size_t cut : {1u, 512u, 1000u, 1999u}) {
    std::string torn = log;
    torn.replace(
        torn.size() - cut, std::min<std::size_t>(cut, 512), std::min<std::size_t>(cut, 512), '\0');
    const auto restored = open_with(torn);
    ASSERT_TRUE(restored.has_value()) << cut << " " << restored.error().text;
    EXPECT_EQ(restored->end, Position{18}) << cut;
    const auto shorter = open_with(log.substr(0, log.size() - cut));
    ASSERT_TRUE(shorter.has_value()) << cut << " " << shorter.error().text;
    EXPECT_EQ(shorter->end, Position{18}) << cut;
  }
}

TEST_F(Tail, AFailedListingMakesNoDamageOfAnUnfinishedWrite) {
  struct FailsOnce : leveldb::EnvWrapper {
    using EnvWrapper::EnvWrapper;

    leveldb::Status GetChildren(const std::string& path, std::vector<std::string>* names) override {
      return good-- == 0 ? leveldb::Status::IOError(path) : target()->GetChildren(path, names);
    }

    int good = 0;
  };

  std::string torn = files[name];
  torn.replace(torn.size() - 1000, 512, 512, '\0');
  int refused = 0;
  for (int good = 0; good < 8; ++good) {
    OverlayEnv below;
    for (const auto& [file, bytes] : files)
      below.put(file, file == name ? torn : bytes);
    FailsOnce env(&below);
    env.good = good;
    const auto restored = open(env);
    refused += restored ? 0 : 1;
    EXPECT_TRUE(restored || restored.error().kind == Kind::kIo) << restored.error().text;
  }
  EXPECT_GT(refused, 0);
}

TEST_F(Tail, ZerosAfterTheLastBatchAreLeftOut) {
  for (const std::size_t zeros : {1u, 7u, 512u, 4096u, 1u << 20}) {
    const auto restored = open_with(files[name] + std::string(zeros, '\0'));
    ASSERT_TRUE(restored.has_value()) << zeros << " " << restored.error().text;
    EXPECT_EQ(restored->end, Position{19}) << zeros;
  }
}

TEST_F(Tail, ALogInZerosWithANewerOneBehindItIsWhole) {
  const std::string& log = files[name];
  OverlayEnv env;
  for (const auto& [file, bytes] : files)
    env.put(file, file == name ? log + std::string(100'000, '\0') : bytes);
  // The test adds a second, newer write-ahead log, as LevelDB leaves one if the process ends while
  // a memtable is being written out.
  env.put("log/000999.log", log + std::string(50'000, '\0'));
  const auto restored = open(env);
  ASSERT_TRUE(restored.has_value()) << restored.error().text;
  EXPECT_EQ(restored->end, Position{19});
}

TEST_F(Tail, AnUnfinishedWriteInZerosIsLeftOut) {
  const std::string& log = files[name];
  for (std::size_t cut = 1; cut < 2000; cut += 37) {
    const auto restored = open_with(log.substr(0, log.size() - cut) + std::string(70'000, '\0'));
    ASSERT_TRUE(restored.has_value()) << cut << " " << restored.error().text;
    EXPECT_EQ(restored->end, Position{18}) << cut;
  }
}

// LevelDB alone would silently drop every batch behind a length that runs past the end.
TEST_F(Tail, DamageWithBatchesBehindItIsRefused) {
  for (const std::size_t zeros : {0u, 40'000u}) {
    std::string log = files[name] + std::string(zeros, '\0');
    std::size_t refused = 0;
    const std::size_t last_batch = last_batch_start(files[name]);
    for (std::size_t bit = 0; bit < last_batch * 8; bit += 101) {
      log[bit / 8] = static_cast<char>(log[bit / 8] ^ 1 << bit % 8);
      const auto restored = open_with(log);
      if (!restored) {
        EXPECT_EQ(restored.error().kind, Kind::kCorrupt);
        ++refused;
      } else {
        EXPECT_EQ(restored->end, Position{19}) << bit;
      }
      log[bit / 8] = static_cast<char>(log[bit / 8] ^ 1 << bit % 8);
    }
    EXPECT_GT(refused, last_batch * 8 / 101 * 9 / 10) << zeros;
  }
}

TEST_F(Tail, ALengthInAnyBatchButTheLastIsRefused) {
  std::string log = files[name];
  const std::size_t start = last_block_start(log.size());
  for (std::size_t offset = start; offset < last_batch_start(log);) {
    const auto length = static_cast<std::size_t>(static_cast<std::uint8_t>(log[offset + 4]) |
                                                 static_cast<std::uint8_t>(log[offset + 5]) << 8);
    std::string damaged = log;
    damaged[offset + 5] = static_cast<char>(damaged[offset + 5] ^ 0x40);
    const auto restored = open_with(damaged);
    ASSERT_FALSE(restored.has_value()) << offset;
    EXPECT_THAT(restored.error().text, HasSubstr("intact records follow"));
    offset += 7 + length;
  }
}

// ---- Errors while running ----

class FailingEnv : public OverlayEnv {
 public:
  leveldb::Status failure;

  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override {
    const leveldb::Status status = OverlayEnv::NewWritableFile(name, file);
    if (status.ok()) *file = new File(*this, *file);
    return status;
  }

 private:
  struct File : leveldb::WritableFile {
    File(FailingEnv& of, leveldb::WritableFile* over) : env(of), file(over) {}

    leveldb::Status Append(const leveldb::Slice& bytes) override {
      return env.failure.ok() ? file->Append(bytes) : env.failure;
    }

    leveldb::Status Close() override { return file->Close(); }

    leveldb::Status Flush() override { return file->Flush(); }

    leveldb::Status Sync() override { return env.failure.ok() ? file->Sync() : env.failure; }

    FailingEnv& env;
    std::unique_ptr<leveldb::WritableFile> file;
  };
};

TEST(FailStop, AfterOneErrorEveryCallFails) {
  FailingEnv env;
  LevelDbStore store(env, "log");
  ASSERT_TRUE(store.open().has_value());
  ASSERT_TRUE(store.write(batch_of({learned({1}, text("a"))})).has_value());
  env.failure = leveldb::Status::IOError("log/000003.log", "Input/output error");
  const auto failed = store.write(batch_of({learned({2}, text("b"))}));
  ASSERT_FALSE(failed.has_value());
  EXPECT_EQ(failed.error().kind, Kind::kIo);
  env.failure = leveldb::Status::OK();
  EXPECT_FALSE(store.write(batch_of({learned({2}, text("b"))})).has_value());
  EXPECT_FALSE(store.erase_below({2}, 1).has_value());
  const auto read = store.read({1}, {1}, 1);
  ASSERT_FALSE(read.has_value());
  EXPECT_THAT(read.error().text, HasSubstr("stopped at its first error"));
  EXPECT_THAT(read.error().text, HasSubstr("Input/output error"));
}

TEST(FailStop, AFullDiskIsCalledFull) {
  FailingEnv env;
  LevelDbStore store(env, "log");
  ASSERT_TRUE(store.open().has_value());
  env.failure = leveldb::Status::IOError("log/000003.log", "No space left on device");
  const auto failed = store.write(batch_of({learned({2}, text("b"))}));
  ASSERT_FALSE(failed.has_value());
  EXPECT_EQ(failed.error().kind, Kind::kFull);
  EXPECT_THAT(failed.error().text, HasSubstr("free some space"));
}

std::uint64_t bytes_in(const OverlayEnv& env) {
  std::uint64_t bytes = 0;
  for (const auto& [name, content] : env.files())
    bytes += content.size();
  return bytes;
}

TEST(Store, SpaceOfErasedRecordsComesBack) {
  OverlayEnv env;
  LevelDbOptions options;
  options.database.write_buffer_bytes = 64 << 10;
  options.compact_after_erased = 500;
  LevelDbStore store(env, "log", options);
  ASSERT_TRUE(store.open().has_value());
  std::uint64_t next = 0;
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 100; ++i)
      ASSERT_TRUE(store.write(batch_of({learned({next++}, text(std::string(1000, 'v')))})));
    ASSERT_TRUE(store.erase_below({next - 10}, 1000).has_value());
  }
  // The test wrote 2,000 records of 1 KB, of which at most 600 may still take up space.  The bound
  // is twice their size.
  EXPECT_LT(bytes_in(env), 1'200'000u);
}

LevelDbOptions reclaiming() {
  LevelDbOptions options;
  options.database.write_buffer_bytes = 64 << 10;
  options.compact_after_bytes = 100'000;
  return options;
}

void write_and_truncate(LevelDbStore& store) {
  ASSERT_TRUE(store.open().has_value());
  for (std::uint64_t i = 0; i < 300; ++i)
    ASSERT_TRUE(store.write(batch_of({learned({i}, text(std::string(10'000, 'v')))})));
  while (*store.erase_below({299}, 16) > 0) {
  }
}

// A member whose disk is nearly full takes no appends, so nothing is written after the truncation.
TEST(Store, SpaceOfAFewLargeRecordsComesBackWithoutFurtherWrites) {
  OverlayEnv env;
  LevelDbStore store(env, "log", reclaiming());
  write_and_truncate(store);
  EXPECT_LT(bytes_in(env), 400'000u) << "of 3 MB";
}

class TableCountingEnv : public OverlayEnv {
 public:
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override {
    if (name.ends_with(".ldb")) ++tables_made;
    return OverlayEnv::NewWritableFile(name, file);
  }

  // LevelDB makes tables on its own thread.
  std::atomic<int> tables_made = 0;
};

// While records are erased in slices, no compaction may copy the ones that are still to be erased,
// because a nearly full disk may have no room for the copies.
TEST(Store, RecordsThatAreAboutToBeErasedAreNotCopied) {
  TableCountingEnv env;
  LevelDbStore store(env, "log", reclaiming());
  ASSERT_TRUE(store.open().has_value());
  for (std::uint64_t i = 0; i < 300; ++i)
    ASSERT_TRUE(store.write(batch_of({learned({i}, text(std::string(10'000, 'v')))})));
  env.tables_made = 0;
  for (int slice = 0; slice < 18; ++slice)
    ASSERT_EQ(store.erase_below({299}, 16), 16u);
  // Two tables are allowed, because one memtable may still have been on its way to the disk, and
  // the next one may have been full.
  EXPECT_LE(env.tables_made, 2);
}

TEST(Store, SpaceThatAnEarlierLifeLeftComesBack) {
  OverlayEnv env;
  {
    LevelDbOptions never = reclaiming();
    never.compact_after_bytes = 1 << 30;
    LevelDbStore store(env, "log", never);
    write_and_truncate(store);
    EXPECT_GT(bytes_in(env), 2'000'000u);
  }
  LevelDbStore store(env, "log", reclaiming());
  ASSERT_TRUE(store.open().has_value());
  EXPECT_EQ(store.erase_below({299}, 16), 0u);
  EXPECT_LT(bytes_in(env), 400'000u);
}

class CountingEnv : public OverlayEnv {
 public:
  leveldb::Status RemoveFile(const std::string& name) override {
    // Only existing files count, because LevelDB also removes the table of an empty memtable, which
    // it never created.
    if (name.ends_with(".ldb") && FileExists(name)) ++tables_removed;
    return OverlayEnv::RemoveFile(name);
  }

  int tables_removed = 0;
};

// Writes two distant ranges of positions in turns, as a member does that catches up while it votes.
void write_two_runs(LevelDbStore& store, bool apart) {
  constexpr std::uint64_t kAhead = 100'000;
  for (std::uint64_t next = 0; next < 1200;) {
    WriteBatch low, high;
    low.apart = apart;
    for (int i = 0; i < 30; ++i, ++next) {
      low.actions.push_back(learned({next}, text(std::string(1000, 'l'))));
      high.actions.push_back(learned({kAhead + next}, text(std::string(1000, 'h'))));
    }
    ASSERT_TRUE(store.write(low).has_value());
    ASSERT_TRUE(store.write(high).has_value());
  }
}

// A member that catches up writes old, fetched entries at low positions and votes at high ones.
// They must go into separate LevelDB tables, because a table with both would overlap every range
// that the member has yet to fetch.
TEST(Store, VotesGoIntoAnotherTableThanWhatWasFetchedBefore) {
  CountingEnv env;
  LevelDbOptions options;
  options.database.write_buffer_bytes = 64 << 10;
  {
    LevelDbStore store(env, "log", options);
    ASSERT_TRUE(store.open().has_value());
    std::uint64_t next = 0;
    const auto fetch = [&](bool apart) {
      WriteBatch batch{.apart = apart};
      for (int i = 0; i < 30; ++i)
        batch.actions.push_back(learned({next++}, text(std::string(1000, 'f'))));
      return store.write(batch).has_value();
    };
    ASSERT_TRUE(store.write({.metadata = Metadata{.status = Status::kRecovering}}).has_value());
    for (int piece = 0; piece < 5; ++piece)
      ASSERT_TRUE(fetch(false));
    ASSERT_TRUE(store.write({.metadata = Metadata{.status = Status::kVoting}}).has_value());
    ASSERT_TRUE(store.write(batch_of({learned({100'000}, text("vote"))})).has_value());
    for (int piece = 0; piece < 60; ++piece)
      ASSERT_TRUE(fetch(true));
  }
  EXPECT_EQ(env.tables_removed, 0);
}

TEST(Store, WhatIsWrittenApartIsNeverMerged) {
  for (const bool apart : {false, true}) {
    CountingEnv env;
    LevelDbOptions options;
    options.database.write_buffer_bytes = 64 << 10;
    {
      LevelDbStore store(env, "log", options);
      ASSERT_TRUE(store.open().has_value());
      write_two_runs(store, apart);
    }
    EXPECT_EQ(env.tables_removed == 0, apart) << env.tables_removed;
    const auto restored = open(env);
    ASSERT_TRUE(restored.has_value());
    EXPECT_EQ(restored->learned.list(),
              (std::vector<Interval>{{{0}, {1199}}, {{100'000}, {101'199}}}));
  }
}

}  // namespace
}  // namespace holdfast::storage

#include "storage/inspect.h"

#include <array>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <sys/wait.h>
#include <unistd.h>

#include "protocol/env/hash.h"

#include "storage/files/log_file.h"
#include "storage/files/overlay_env.h"
#include "storage/inspect_report.h"
#include "storage/leveldb_store.h"
#include "storage/test_records.h"

namespace holdfast::storage {
namespace {

using testing::HasSubstr;

std::optional<std::string> no_holder(const std::string&) {
  return std::nullopt;
}

std::string dump(const Inspection& inspection) {
  Inspection plain = inspection;
  plain.findings.clear();
  return to_text(plain, Detail::kRecords);
}

// Returns a directory with tables, a MANIFEST of several edits, and a newest log of two blocks.
std::map<std::string, std::string> sample() {
  OverlayEnv env;
  LevelDbOptions options;
  options.database.write_buffer_bytes = 64 << 10;
  LevelDbStore store(env, "d", options);
  EXPECT_TRUE(store.open().has_value());
  WriteBatch batch;
  batch.metadata.emplace().status = Status::kVoting;
  batch.metadata->member = {1};
  batch.actions = {learned({0}, Value::nop())};
  EXPECT_TRUE(store.write(batch).has_value());
  for (std::uint64_t p = 1; p < 300; ++p)
    EXPECT_TRUE(store.write(batch_of({learned({p}, text(std::string(500, 'a' + p % 26)))})));
  EXPECT_TRUE(store.write(batch_of({learned({305}, Value::truncate({3})),
                                    promised({306}, {9}),
                                    written({307}, {9}, text("open"))})));
  return env.files();
}

Inspection inspect_files(const std::map<std::string, std::string>& files) {
  OverlayEnv env;
  for (const auto& [name, bytes] : files)
    env.put(name, bytes);
  Inspection inspection = inspect(env, "d", no_holder);
  EXPECT_EQ(env.files(), files);
  return inspection;
}

TEST(Inspect, ASinkGetsTheRecordsUntilItHasEnough) {
  OverlayEnv env;
  for (const auto& [name, bytes] : sample())
    env.put(name, bytes);
  int count = 0;
  const Inspection inspection =
      inspect(env, "d", no_holder, [&](const Inspection& so_far, const Action&) {
        EXPECT_EQ(so_far.end, Position{307});
        return ++count < 5;
      });
  EXPECT_EQ(count, 5);
  EXPECT_EQ(exit_code(inspection), 0);
  EXPECT_EQ(nlohmann::json::parse(to_json(inspection, Detail::kRecords))["records"].size(), 0u);
}

TEST(Inspect, AReplicaInGoodHealth) {
  const Inspection inspection = inspect_files(sample());
  EXPECT_EQ(inspection.findings.size(), 0u);
  EXPECT_EQ(exit_code(inspection), 0);
  EXPECT_EQ(inspection.records.size(), 303u);
  EXPECT_EQ(inspection.begin, (Begin{{3}, Position{305}}));
  EXPECT_EQ(inspection.end, Position{307});
  EXPECT_EQ(inspection.holes, (std::vector<Interval>{{{300}, {304}}}));
  EXPECT_EQ(inspection.unlearned, 2u);
  EXPECT_EQ(inspection.metadata->member, NodeId{1});
  const std::string text = to_text(inspection, Detail::kRecords);
  EXPECT_THAT(text, HasSubstr("hole       300..304"));
  EXPECT_THAT(text, HasSubstr("305  promised=1 performed=1  learned    TRUNCATE to=3"));
  EXPECT_THAT(text, HasSubstr("306  promised=9  promise only"));
  EXPECT_THAT(text, HasSubstr("verdict    sound"));
  const auto json = nlohmann::json::parse(to_json(inspection, Detail::kRecords));
  EXPECT_EQ(json["version"], 1);
  EXPECT_EQ(json["verdict"], "sound");
  EXPECT_EQ(json["records"].size(), 303u);
  EXPECT_EQ(json["records"][302]["value"]["type"], "APPEND");
  EXPECT_EQ(json["holes"][0]["last"], 304);
}

TEST(Inspect, WhatIsNoLogIsForeign) {
  EXPECT_EQ(exit_code(inspect(*leveldb::Env::Default(), "/nonexistent", no_holder)), 4);
  OverlayEnv env;
  env.put("d/passwd", "root");
  EXPECT_EQ(exit_code(inspect(env, "d", no_holder)), 4);
}

TEST(Inspect, TheRemainsOfAnInterruptedCreationAreNoLog) {
  OverlayEnv env;
  env.put("d/MANIFEST-000001", "");
  EXPECT_EQ(exit_code(inspect(env, "d", no_holder)), 4);
}

TEST(Inspect, ALockedDirectoryIsNotRead) {
  OverlayEnv env;
  for (const auto& [name, bytes] : sample())
    env.put(name, bytes);
  const Inspection inspection =
      inspect(env, "d", [](const std::string&) { return std::optional<std::string>("taken"); });
  EXPECT_EQ(exit_code(inspection), 5);
  EXPECT_TRUE(inspection.records.empty());
}

class UnreadableTables : public OverlayEnv {
 public:
  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** file) override {
    if (is_on && name.ends_with(".ldb")) return leveldb::Status::IOError(name, "Permission denied");
    return OverlayEnv::NewRandomAccessFile(name, file);
  }

  bool is_on = false;
};

TEST(Inspect, WhatCannotBeReadIsNeitherMissingNorDamaged) {
  UnreadableTables env;
  for (const std::uint64_t position : {0, 1}) {
    LevelDbStore store(env, "d");
    ASSERT_TRUE(store.open().has_value());
    WriteBatch batch;
    batch.actions = {learned({position}, Value::nop())};
    ASSERT_TRUE(store.write(batch).has_value());
  }
  env.is_on = true;
  const Inspection inspection = inspect(env, "d", no_holder);
  EXPECT_EQ(exit_code(inspection), 10);
  EXPECT_THAT(to_text(inspection, Detail::kSummary), HasSubstr(".ldb: Permission denied"));
  EXPECT_THAT(to_text(inspection, Detail::kSummary), HasSubstr("verdict    unreadable"));
}

TEST(Inspect, ADamagedRecordDoesNotHideTheOthers) {
  OverlayEnv env;
  {
    leveldb::Options options;
    options.create_if_missing = true;
    options.env = &env;
    leveldb::DB* opened = nullptr;
    ASSERT_TRUE(leveldb::DB::Open(options, "d", &opened).ok());
    const std::unique_ptr<leveldb::DB> db(opened);
    std::string record;
    Codec().encode_record(learned({0}, Value::nop()), record);
    ASSERT_TRUE(db->Put({}, "0000000001", record).ok());
    ASSERT_TRUE(db->Put({}, "0000000002", "rubbish").ok());
    Codec().encode_record(learned({2}, Value::nop()), record);
    ASSERT_TRUE(db->Put({}, "0000000003", record).ok());
  }
  const Inspection inspection = inspect(env, "d", no_holder);
  EXPECT_EQ(exit_code(inspection), 3);
  EXPECT_EQ(inspection.records.size(), 2u);
  ASSERT_EQ(inspection.findings.size(), 1u);
  EXPECT_THAT(inspection.findings[0].text, HasSubstr("0000000002"));
}

// A process that ends while it opens the database leaves such an empty log.
TEST(Inspect, AnEmptyLogBehindAnUnfinishedWriteIsNoDamage) {
  auto files = sample();
  std::string newest;
  for (const auto& [name, bytes] : files)
    if (name.ends_with(".log")) newest = name;
  files[newest].pop_back();
  files["d/999999.log"] = std::string(4096, '\0');
  const Inspection inspection = inspect_files(files);
  EXPECT_EQ(exit_code(inspection), 0);
  ASSERT_EQ(inspection.findings.size(), 1u);
  EXPECT_THAT(inspection.findings[0].text, HasSubstr("unfinished write"));
}

TEST(Inspect, TruncatedFilesAreReported) {
  const auto files = sample();
  const std::string whole = dump(inspect_files(files));
  int tables_reported = 0;
  for (const auto& [name, bytes] : files) {
    if (name.ends_with("LOCK") || bytes.empty()) continue;
    for (const std::size_t part : {std::size_t{0}, bytes.size() / 3, bytes.size() - 1}) {
      auto damaged = files;
      damaged[name].resize(part);
      const Inspection inspection = inspect_files(damaged);
      // Shortening a file must be reported, or leave all records intact.  Write-ahead logs are
      // exempt, because a cut there looks like an unfinished write, or leaves no trace at all.
      const bool log = name.ends_with(".log");
      EXPECT_TRUE(log || !inspection.findings.empty() || dump(inspection) == whole)
          << name << " cut to " << part;
      // A shortened table may go unreported, because a table that was still being written is not
      // part of the database.  If it is reported, the finding must name the end of the table.
      if (!name.ends_with(".ldb") || inspection.findings.empty()) continue;
      ++tables_reported;
      EXPECT_THAT(inspection.findings,
                  testing::Contains(testing::Field(&Finding::text, HasSubstr("end of the table"))))
          << name << " cut to " << part;
    }
  }
  EXPECT_GT(tables_reported, 0);
}

// ---- flipped bits ----

struct Outcome {
  std::size_t flips = 0;
  std::size_t refused = 0;   // the exit code was 3 or 4
  std::size_t noted = 0;     // the damage was reported as an unfinished write
  std::size_t harmless = 0;  // every record was unchanged
  std::size_t silent = 0;    // a record changed without any finding
};

class BitFlips : public testing::Test {
 protected:
  void SetUp() override {
    files = sample();
    whole = dump(inspect_files(files));
    for (const auto& [name, bytes] : files)
      if (name.ends_with(".log") && !bytes.empty()) newest_log = name;
    ASSERT_GT(files[newest_log].size(), kLogBlockBytes);
  }

  // Flips every `stride`-th bit in the bytes [from, to) of the file, one at a time.
  Outcome flip(const std::string& name, std::size_t from, std::size_t to, std::size_t stride) {
    Outcome outcome;
    auto damaged = files;
    std::string& bytes = damaged[name];
    for (std::size_t bit = from * 8; bit < to * 8; bit += stride) {
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ 1 << bit % 8);
      const Inspection inspection = inspect_files(damaged);
      ++outcome.flips;
      if (exit_code(inspection) != 0) {
        ++outcome.refused;
      } else if (dump(inspection) == whole) {
        ++outcome.harmless;
      } else if (!inspection.findings.empty()) {
        ++outcome.noted;
      } else {
        ++outcome.silent;
        ADD_FAILURE() << name << " bit " << bit << ": records changed without a word";
      }
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ 1 << bit % 8);
    }
    return outcome;
  }

  void print(const std::string& what, const Outcome& o) {
    std::cout << what << ": flips " << o.flips << ", refused " << o.refused << ", noted " << o.noted
              << ", harmless " << o.harmless << ", silent " << o.silent << "\n";
  }

  std::map<std::string, std::string> files;
  std::string whole;
  std::string newest_log;
};

TEST_F(BitFlips, OutsideTheLastBlockNothingChangesUnsaid) {
  for (const auto& [name, bytes] : files) {
    if (name.find("MANIFEST") != std::string::npos) continue;
    const std::size_t to = name == newest_log ? last_block_start(bytes.size()) : bytes.size();
    const Outcome outcome = flip(name, 0, to, bytes.size() < 100 ? 1 : 997);
    print(name, outcome);
    EXPECT_EQ(outcome.silent, 0u);
    EXPECT_EQ(outcome.noted, 0u) << name << ": damage taken for an unfinished write";
  }
}

TEST_F(BitFlips, InsideTheLastBlockOnlyTheLastBatchLooksUnfinished) {
  const std::string& bytes = files[newest_log];
  const Outcome outcome = flip(newest_log, last_block_start(bytes.size()), bytes.size(), 127);
  print("last block of " + newest_log, outcome);
  EXPECT_EQ(outcome.silent, 0u);
  EXPECT_LT(outcome.noted * 20, outcome.flips);
}

TEST_F(BitFlips, InTheManifest) {
  for (const auto& [name, bytes] : files) {
    if (name.find("MANIFEST") == std::string::npos) continue;
    const Outcome outcome = flip(name, 0, bytes.size(), 1);
    print(name, outcome);
    EXPECT_EQ(outcome.silent, 0u);
    // Damage in the MANIFEST's last record looks like an unfinished write.  It is reported as
    // damage all the same, because the files that the earlier records name are gone.
    EXPECT_EQ(outcome.noted, 0u);
  }
}

TEST_F(BitFlips, AManifestCutAtAnyByteLosesNothingUnsaid) {
  for (const auto& [name, bytes] : files) {
    if (name.find("MANIFEST") == std::string::npos) continue;
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      auto damaged = files;
      damaged[name].resize(size);
      const Inspection inspection = inspect_files(damaged);
      // A cut may be harmless, because the last edit, which LevelDB's own thread wrote just before
      // the store closed, may change no record.
      EXPECT_TRUE(exit_code(inspection) != 0 || dump(inspection) == whole)
          << name << " cut to " << size;
    }
  }
}

// ---- A real directory ----

class RealDirectory : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "holdfast_inspect_XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    root = pattern;
    path = root + "/log";
    LevelDbStore store(*leveldb::Env::Default(), path);
    ASSERT_TRUE(store.open().has_value());
    ASSERT_TRUE(store.write(batch_of({learned({0}, Value::nop()), learned({1}, text("one"))})));
  }

  void TearDown() override { std::filesystem::remove_all(root); }

  std::map<std::string, std::string> content() const {
    std::map<std::string, std::string> all;
    for (const auto& entry : std::filesystem::directory_iterator(path)) {
      std::ifstream file(entry.path(), std::ios::binary);
      all[entry.path()] = std::string(std::istreambuf_iterator<char>(file), {});
    }
    return all;
  }

  std::string root;
  std::string path;
};

TEST_F(RealDirectory, IsReadAndLeftAlone) {
  const auto before = content();
  const Inspection inspection = inspect(*leveldb::Env::Default(), path, posix_lock_probe);
  EXPECT_EQ(exit_code(inspection), 0) << to_text(inspection, Detail::kRecords);
  EXPECT_EQ(inspection.records.size(), 2u);
  EXPECT_EQ(content(), before);
}

TEST_F(RealDirectory, OfAnotherProcessIsLocked) {
  std::array<int, 2> ready{};
  ASSERT_EQ(::pipe(ready.data()), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    LevelDbStore store(*leveldb::Env::Default(), path);
    const char said = store.open().has_value() ? 'y' : 'n';
    static_cast<void>(!::write(ready[1], &said, 1));
    ::pause();
    ::_exit(0);
  }
  char said = 0;
  ASSERT_EQ(::read(ready[0], &said, 1), 1);
  EXPECT_EQ(said, 'y');
  const Inspection inspection = inspect(*leveldb::Env::Default(), path, posix_lock_probe);
  EXPECT_EQ(exit_code(inspection), 5);
  EXPECT_THAT(inspection.findings.at(0).text, HasSubstr(std::to_string(child)));
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  ::close(ready[0]);
  ::close(ready[1]);
}

}  // namespace
}  // namespace holdfast::storage

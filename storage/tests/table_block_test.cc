#include "storage/files/table_block.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <leveldb/comparator.h>
#include <leveldb/options.h>
#include <leveldb/table_builder.h>
#include <rapidcheck/gtest.h>

#include "storage/files/file_checks.h"
#include "storage/files/overlay_env.h"
#include "storage/files/table_scan.h"

namespace holdfast::storage {
namespace {

using namespace std::string_literals;

// The suffix of a key that has a value.
std::string key_suffix() {
  return "\1\1\0\0\0\0\0\0"s;
}

std::string block_entry(std::uint64_t shared, std::uint64_t key_bytes, std::uint64_t value_bytes) {
  std::string entry;
  for (const std::uint64_t size : {shared, key_bytes, value_bytes})
    put_varint(size, entry);
  return entry + key_suffix() + "value";
}

std::string with_offsets(const std::string& entries) {
  return entries + "\0\0\0\0\1\0\0\0"s;
}

std::string with_trailer(std::string bytes, char compression = leveldb::kNoCompression) {
  bytes += compression;
  put_little_endian(masked_crc(bytes), bytes);
  return bytes.substr(0, bytes.size() - 4);
}

// Returns the values, and then "damage" unless the block is whole.
std::vector<std::string> values_of_block(std::string bytes) {
  TableBlock block(std::move(bytes));
  std::vector<std::string> values;
  while (block.advance())
    values.emplace_back(block.value());
  if (!block.was_whole()) values.emplace_back("damage");
  return values;
}

TEST(TableBlock, AWrongSizeIsDamageAlsoWithARightChecksum) {
  const std::string sound = block_entry(0, 8, 5);
  EXPECT_THAT(values_of_block(with_trailer(with_offsets(sound + sound))),
              testing::ElementsAre("value", "value"));
  // In the first two, the sum of the sizes is small in 32 bits.
  for (const std::string& wrong : {block_entry(0, 8, UINT32_MAX),
                                   block_entry(0, UINT32_MAX, 5),
                                   block_entry(0, 8, UINT64_MAX),
                                   block_entry(0, 8, 6),
                                   block_entry(9, 8, 5),
                                   block_entry(0, 7, 6),
                                   "\0\x80"s}) {
    EXPECT_THAT(values_of_block(with_trailer(with_offsets(sound + wrong))),
                testing::ElementsAre("value", "damage"))
        << testing::PrintToString(wrong);
  }
}

TEST(TableBlock, AWrongEndIsDamage) {
  const std::string sound = with_offsets(block_entry(0, 8, 5));
  for (const std::string& wrong : {"\0\0"s,
                                   with_trailer("\0\0\0"s),
                                   with_trailer(sound + "\xff\xff\xff\xff"),
                                   with_trailer(sound, 2),
                                   sound + "\0\0\0\0\0"s}) {
    EXPECT_THAT(values_of_block(wrong), testing::ElementsAre("damage"))
        << testing::PrintToString(wrong);
  }
}

TEST(TableBlock, WrongCompressedDataAreDamage) {
  // The block has 24 bytes: a literal of 17, a copy of 3, and a literal of 4.
  const auto values = [](const std::string& size, const std::string& copy) {
    const std::string bytes = size + "\x40" + block_entry(0, 8, 5) + '\0' + copy + "\x0c\1\0\0\0"s;
    return values_of_block(with_trailer(bytes, leveldb::kSnappyCompression));
  };
  EXPECT_THAT(values("\x18", "\x0a\1\0"s), testing::ElementsAre("value"));
  EXPECT_THAT(values("\x18", "\x0b\1\0\0\0"s), testing::ElementsAre("value"));
  EXPECT_THAT(values("\xff\xff\xff\xff\x0f", "\x0a\1\0"s), testing::ElementsAre("damage"));
  for (const std::string& copy : {"\x0a\0\0"s, "\x0a\x12\0"s, "\xfc\xff\xff\xff\xff"s})
    EXPECT_THAT(values("\x18", copy), testing::ElementsAre("damage"))
        << testing::PrintToString(copy);
}

// Does not shorten the keys of the index, so they keep their suffix.
class WholeKeys final : public leveldb::Comparator {
 public:
  int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
    return a.compare(b);
  }

  const char* Name() const override { return "whole keys"; }

  void FindShortestSeparator(std::string*, const leveldb::Slice&) const override {}

  void FindShortSuccessor(std::string*) const override {}
};

// Values repeat earlier ones, so Snappy writes near and distant copies, and long literals.
RC_GTEST_PROP(TableBlock, DecodesWhatLevelDbWrites, (bool is_compressed)) {
  const auto piece = rc::gen::scale(8, rc::gen::arbitrary<std::string>());
  const auto pieces = *rc::gen::container<std::vector<std::string>>(8, piece);
  std::map<std::string, std::string> written;
  for (int i = *rc::gen::inRange(1, 200); i > 0; --i)
    written["key" + std::to_string(*rc::gen::inRange(1000, 2000))] += *rc::gen::elementOf(pieces);
  OverlayEnv env;
  RC_ASSERT(env.CreateDir("/log").ok());
  leveldb::WritableFile* opened = nullptr;
  RC_ASSERT(env.NewWritableFile("/log/table", &opened).ok());
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  const WholeKeys comparator;
  leveldb::Options options;
  options.compression = is_compressed ? leveldb::kSnappyCompression : leveldb::kNoCompression;
  options.comparator = &comparator;
  leveldb::TableBuilder builder(options, file.get());
  for (const auto& [key, value] : written)
    builder.Add(key + key_suffix(), value);
  RC_ASSERT(builder.Finish().ok() && file->Close().ok());

  TableScan scan(env, "/log/table", builder.FileSize(), {"key", "kez"});
  std::map<std::string, std::string> read;
  while (const KeyVersion* version = scan.next())
    read.emplace(version->key, version->value.value());
  RC_ASSERT(read == written);
  RC_ASSERT(!scan.damage().any());
}

}  // namespace
}  // namespace holdfast::storage

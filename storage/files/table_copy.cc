#include "storage/files/table_copy.h"

#include <array>
#include <utility>
#include <vector>

#include <leveldb/comparator.h>
#include <leveldb/options.h>
#include <leveldb/table_builder.h>

#include "storage/files/file_checks.h"

namespace holdfast::storage {
namespace {

// The order of the keys in a table, which LevelDB does not export: by key, and then the newest
// version first.  It shortens the keys of the index as LevelDB does, so that a copy is no larger
// than its original.
class VersionOrder final : public leveldb::Comparator {
 public:
  const char* Name() const override { return "holdfast.VersionOrder"; }

  int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
    if (const int order = key_of(a).compare(key_of(b)); order != 0) return order;
    return int{suffix_of(a) < suffix_of(b)} - int{suffix_of(a) > suffix_of(b)};
  }

  void FindShortestSeparator(std::string* start, const leveldb::Slice& limit) const override {
    std::string key = key_of(*start).ToString();
    leveldb::BytewiseComparator()->FindShortestSeparator(&key, key_of(limit));
    shorten(*start, std::move(key));
  }

  void FindShortSuccessor(std::string* last) const override {
    std::string key = key_of(*last).ToString();
    leveldb::BytewiseComparator()->FindShortSuccessor(&key);
    shorten(*last, std::move(key));
  }

 private:
  static leveldb::Slice key_of(const leveldb::Slice& stored) {
    return {stored.data(), stored.size() - kKeySuffixBytes};
  }

  static std::uint64_t suffix_of(const leveldb::Slice& stored) {
    return little_endian({stored.data() + key_of(stored).size(), kKeySuffixBytes});
  }

  static void shorten(std::string& stored, std::string key) {
    constexpr std::uint64_t kNewestSuffix = 0xffffffffffffff01;
    if (key.size() >= key_of(stored).size()) return;
    put_little_endian(kNewestSuffix, key);
    stored = std::move(key);
  }
};

struct TableInMemory final : leveldb::WritableFile {
  leveldb::Status Append(const leveldb::Slice& more) override {
    bytes.append(more.data(), more.size());
    return {};
  }

  leveldb::Status Close() override { return {}; }

  leveldb::Status Flush() override { return {}; }

  leveldb::Status Sync() override { return {}; }

  std::string bytes;
};

using StoredVersions = std::vector<std::pair<std::string, std::string>>;

std::string build_table(const StoredVersions& versions, leveldb::CompressionType compression) {
  const VersionOrder order;
  leveldb::Options options;
  options.comparator = &order;
  options.compression = compression;
  TableInMemory file;
  leveldb::TableBuilder builder(options, &file);
  for (const auto& [key, value] : versions)
    builder.Add(key, value);
  return builder.Finish().ok() ? std::move(file.bytes) : "";
}

// Fills the first of the two indexes up with zeros, so that a checksum covers every byte.  LevelDB
// reads that index only for filters, which our tables do not have.
void pad_table(std::string& table, std::uint64_t size) {
  const std::uint64_t padding = size - table.size();
  std::string_view places = std::string_view(table).substr(table.size() - kFooterBytes);
  std::array<std::uint64_t, 4> numbers{};
  for (std::uint64_t& number : numbers)
    number = take_varint(places).value();
  auto& [first_at, first_bytes, second_at, second_bytes] = numbers;
  first_bytes += padding;
  second_at += padding;
  std::string footer;
  for (const std::uint64_t number : numbers)
    put_varint(number, footer);
  footer.resize(kFooterBytes - sizeof kTableMagic);
  put_little_endian(kTableMagic, footer);
  table.replace(table.size() - kFooterBytes, kFooterBytes, footer);
  table.insert(first_at, padding, '\0');
  std::string checksum;
  put_little_endian(masked_crc(std::string_view(table).substr(first_at, first_bytes + 1)),
                    checksum);
  constexpr std::size_t kCrcBytes = kBlockTrailerBytes - 1;
  table.replace(first_at + first_bytes + 1, kCrcBytes, checksum, 0, kCrcBytes);
}

}  // namespace

std::optional<TableCopy> copy_table(TableScan& scan, std::uint64_t size) {
  StoredVersions versions;
  while (const KeyVersion* const version = scan.next()) {
    std::string key(version->key);
    put_little_endian(version->sequence << 8 | (version->value ? 1 : 0), key);
    if (!versions.empty() && VersionOrder().Compare(versions.back().first, key) >= 0)
      return std::nullopt;
    versions.emplace_back(std::move(key), version->value.value_or(""));
  }
  for (const auto compression : {leveldb::kNoCompression, leveldb::kSnappyCompression}) {
    std::string table = build_table(versions, compression);
    if (table.empty() || table.size() > size) continue;
    pad_table(table, size);
    return TableCopy{std::move(table), versions.size()};
  }
  return std::nullopt;
}

}  // namespace holdfast::storage

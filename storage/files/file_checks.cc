#include "storage/files/file_checks.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>

#include <fmt/format.h>

#include "storage/files/file_env.h"

namespace holdfast::storage {

using leveldb::Slice;
using leveldb::Status;

namespace {

constexpr std::size_t kCurrentBytesMax = 256;

constexpr std::size_t kTableMagicBytes = sizeof kTableMagic;
constexpr std::size_t kChecksumBytes = kBlockTrailerBytes - 1;

Status open_file(leveldb::Env& env,
                 const std::string& name,
                 std::unique_ptr<leveldb::RandomAccessFile>& file) {
  leveldb::RandomAccessFile* opened = nullptr;
  const Status status = env.NewRandomAccessFile(name, &opened);
  file.reset(opened);
  return status;
}

Status scan_whole(leveldb::Env& env,
                  const std::string& name,
                  LogScan& scan,
                  LogScanner::OnBatch on_batch) {
  std::uint64_t size = 0;
  if (const Status status = env.GetFileSize(name, &size); !status.ok()) return status;
  LogFileScan file(name, size, std::move(on_batch));
  std::size_t budget = SIZE_MAX;
  const Status status = file.advance(env, budget);
  scan = file.result();
  return status;
}

// Parses the footer of a LevelDB table, found at the offset `at`.  Returns the offsets of the
// metaindex block, the index block and the footer, or nullopt unless these three are adjacent.
std::optional<std::array<std::uint64_t, 3>> parse_footer(std::string_view footer,
                                                         std::uint64_t at) {
  std::string_view places = footer.substr(0, kFooterBytes - kTableMagicBytes);
  if (little_endian(footer.substr(places.size())) != kTableMagic) return std::nullopt;
  std::array<std::uint64_t, 3> starts{};
  for (std::size_t i = 0; i < 2; ++i) {
    const auto offset = take_varint(places);
    const auto size = take_varint(places);
    if (!offset || !size || *offset > at || *size > at || (i > 0 && *offset != starts.at(i)))
      return std::nullopt;
    starts.at(i) = *offset;
    starts.at(i + 1) = *offset + *size + kBlockTrailerBytes;
  }
  // If damage sets the high bit of the last varint's last byte, the varint swallows a zero of the
  // padding and keeps its value.  So a varint that ends with a zero byte is rejected.
  const bool is_shortest = *(places.data() - 1) != 0;
  if (starts.back() != at || !is_shortest || !all_zeros(places)) return std::nullopt;
  return starts;
}

}  // namespace

std::string numbered_file(const std::string& directory,
                          std::uint64_t number,
                          std::string_view ending) {
  return fmt::format("{}/{:06}{}", directory, number, ending);
}

Status read_start(leveldb::Env& env,
                  const std::string& name,
                  std::size_t bytes_max,
                  std::string& bytes) {
  leveldb::SequentialFile* opened = nullptr;
  Status status = env.NewSequentialFile(name, &opened);
  const std::unique_ptr<leveldb::SequentialFile> file(opened);
  std::string scratch(bytes_max, '\0');
  Slice got;
  if (status.ok()) status = file->Read(bytes_max, &got, scratch.data());
  bytes = status.ok() ? got.ToString() : "";
  return status;
}

Status read_piece(const leveldb::RandomAccessFile& file,
                  std::uint64_t at,
                  std::size_t count,
                  std::string& bytes) {
  bytes.resize(count);
  Slice got;
  const Status status = file.Read(at, count, &got, bytes.data());
  bytes.assign(got.data(), status.ok() ? got.size() : 0);
  return status;
}

Status write_whole(leveldb::Env& env, const std::string& name, const std::string& bytes) {
  leveldb::WritableFile* opened = nullptr;
  Status status = env.NewWritableFile(name, &opened);
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  if (status.ok()) status = file->Append(bytes);
  if (status.ok()) status = file->Sync();
  return status.ok() ? file->Close() : status;
}

Status read_current(leveldb::Env& env, const std::string& directory, std::string& text) {
  return read_start(env, directory + "/CURRENT", kCurrentBytesMax, text);
}

Status LogFileScan::advance(leveldb::Env& env, std::size_t& budget) {
  if (is_done()) return Status::OK();
  std::unique_ptr<leveldb::RandomAccessFile> file;
  if (const Status status = open_file(env, name_, file); !status.ok()) return status;
  std::string block;
  while (!is_done() && budget > 0) {
    const std::size_t wanted = std::min<std::uint64_t>(kLogBlockBytes, bytes_ - at_);
    if (const Status status = read_piece(*file, at_, wanted, block); !status.ok()) return status;
    scanner_.add(block);
    at_ = block.size() < wanted ? bytes_ : at_ + wanted;
    budget -= std::min(budget, wanted);
  }
  return Status::OK();
}

Status scan_log_file(leveldb::Env& env,
                     const std::string& name,
                     LogScan& scan,
                     LogScanner::OnBatch on_batch) {
  Status status = scan_whole(env, name, scan, std::move(on_batch));
  if (!status.ok() || !scan.damage || scan.damage->intact_behind) return status;
  std::uint64_t written = 0;
  status = env.GetFileSize(name + std::string(kWrittenEnding), &written);
  // Only FileEnv knows which sectors were written (kWrittenEnding in file_env.h).  With any other
  // Env, nothing more can be learned about the damage.
  if (status.IsNotFound()) return Status::OK();
  const std::uint64_t offset = scan.damage->offset;
  std::unique_ptr<leveldb::RandomAccessFile> file;
  std::string block;
  if (status.ok()) status = open_file(env, name, file);
  if (status.ok()) status = read_piece(*file, last_block_start(offset + 1), kLogBlockBytes, block);
  scan.damage->is_whole = status.ok() && is_whole_but_wrong(block, offset, written);
  return status;
}

Status scan_manifest(leveldb::Env& env,
                     const std::string& name,
                     LogScan& scan,
                     Manifest& manifest) {
  return scan_whole(env, name, scan, [&manifest](std::string_view edit) { manifest.apply(edit); });
}

Status check_synced_bytes(const std::string& name, const LogScan& scan, std::uint64_t synced) {
  if (scan.intact_bytes >= synced) return Status::OK();
  return Status::Corruption(
      fmt::format("{} at byte {}: {}, but the member had synced {} bytes of this file; see "
                  "docs/operate/disasters.md, Damage",
                  name,
                  scan.damage ? scan.damage->offset : scan.intact_bytes,
                  scan.damage ? scan.damage->text : "the records end",
                  synced));
}

std::string table_file(leveldb::Env& env, const std::string& directory, std::uint64_t number) {
  const std::string old = numbered_file(directory, number, ".sst");
  return env.FileExists(old) ? old : numbered_file(directory, number, ".ldb");
}

bool is_footer_with_excess(std::string_view bytes, std::uint64_t at) {
  if (bytes.size() != kFooterBytes) return false;
  std::string_view places = bytes.substr(0, kFooterBytes - kTableMagicBytes);
  if (little_endian(bytes.substr(places.size())) != kTableMagic) return false;
  for (int i = 0; i < 4; ++i)
    if (const auto number = take_varint(places); !number || *number > at) return true;
  return false;
}

Status check_table_end(leveldb::Env& env,
                       const std::string& name,
                       std::uint64_t size,
                       std::size_t& budget,
                       std::string* index) {
  std::unique_ptr<leveldb::RandomAccessFile> file;
  if (const Status status = open_file(env, name, file); !status.ok()) return status;
  std::string bytes;
  const auto read = [&](std::uint64_t from, std::uint64_t count) {
    budget -= std::min<std::uint64_t>(budget, count);
    const Status status = read_piece(*file, from, count, bytes);
    if (!status.ok() || bytes.size() == count) return status;
    return Status::Corruption(name, "the end of the table is missing");
  };
  const std::uint64_t footer = size - std::min<std::uint64_t>(size, kFooterBytes);
  if (const Status status = read(footer, kFooterBytes); !status.ok()) return status;
  const auto starts = parse_footer(bytes, footer);
  if (!starts) return Status::Corruption(name, "the footer of the table is damaged");
  for (std::size_t i = 0; i < 2; ++i) {
    const Status status = read(starts->at(i), starts->at(i + 1) - starts->at(i));
    if (!status.ok()) return status;
    const std::string_view block = std::string_view(bytes).substr(0, bytes.size() - kChecksumBytes);
    if (masked_crc(block) != little_endian(std::string_view(bytes).substr(block.size())))
      return Status::Corruption(name, "checksum mismatch in an index of the table");
  }
  if (index != nullptr) *index = std::move(bytes);
  return Status::OK();
}

}  // namespace holdfast::storage

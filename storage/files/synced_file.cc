#include "storage/files/synced_file.h"

#include <charconv>
#include <string_view>

#include "protocol/env/check.h"

#include "storage/files/file_checks.h"
#include "storage/files/log_file.h"

namespace holdfast::storage {
namespace {

// The file SYNCED has six words: the file number and the durable length of each of two write-ahead
// logs, the flag `is_closed`, and a checksum of these five.  They fit into one sector, which a disk
// writes as a whole.
constexpr std::size_t kWordBytes = 8;
constexpr std::size_t kCheckedBytes = 5 * kWordBytes;
constexpr std::size_t kSyncedBytes = kCheckedBytes + kWordBytes;

}  // namespace

std::uint64_t Synced::bytes_of(std::uint64_t number) const {
  for (const Log& log : logs)
    if (log.number == number) return log.bytes;
  return 0;
}

Synced read_synced(leveldb::Env& env, const std::string& directory) {
  std::string content;
  if (!read_start(env, directory + "/" + kSyncedName, kSyncedBytes, content).ok() ||
      content.size() < kSyncedBytes) {
    return {};
  }
  const std::string_view bytes = content;
  const auto word = [&](std::size_t i) {
    return little_endian(bytes.substr(i * kWordBytes, kWordBytes));
  };
  if (word(5) != masked_crc(bytes.substr(0, kCheckedBytes))) return {};
  return {.logs = {{{word(0), word(1)}, {word(2), word(3)}}}, .is_closed = word(4) != 0};
}

int SyncedFile::begin_log(const std::string& log) {
  const std::size_t name_at = log.rfind('/') + 1;
  if (file_ == nullptr) {
    path_ = log.substr(0, name_at) + kSyncedName;
    if (const int error = open(); error != 0) return error;
  }
  Synced::Log next;
  std::from_chars(log.data() + name_at, log.data() + log.size(), next.number);
  synced_.logs = {next, synced_.logs.front()};
  return 0;
}

// A new file gets its size at once, so that no later write needs space or changes its metadata.
int SyncedFile::open() {
  HOLDFAST_REQUIRE(file_ == nullptr && !path_.empty());
  std::uint64_t bytes = 0;
  int error = files_.open(path_, Opening::kKeep, &file_);
  if (error == 0) error = files_.size(path_, &bytes);
  if (error != 0 || bytes >= kSyncedBytes) return error;
  error = write();
  return error == 0 ? file_->sync() : error;
}

int SyncedFile::on_synced(std::uint64_t bytes) {
  synced_.logs.front().bytes = bytes;
  return write();
}

int SyncedFile::close() {
  synced_.is_closed = true;
  const int error = write();
  return error == 0 ? file_->sync() : error;
}

int SyncedFile::write() {
  HOLDFAST_REQUIRE(file_ != nullptr);
  std::array<char, kSyncedBytes> bytes{};
  std::size_t size = 0;
  const auto add = [&](std::uint64_t word) {
    for (unsigned shift = 0; shift < 64; shift += 8)
      bytes.at(size++) = static_cast<char>(word >> shift);
  };
  for (const Synced::Log& log : synced_.logs) {
    add(log.number);
    add(log.bytes);
  }
  add(synced_.is_closed ? 1 : 0);
  add(masked_crc({bytes.data(), size}));
  return file_->write(0, {bytes.data(), size});
}

}  // namespace holdfast::storage

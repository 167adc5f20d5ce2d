#include "storage/files/log_sectors.h"

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include "protocol/env/check.h"

#include "storage/files/log_file.h"

namespace holdfast::storage {
namespace {

constexpr std::string_view kMagic = "holdfLOG";
constexpr std::size_t kStampBytes = 8;
constexpr char kDamaged = '\xff';

// Each sector begins with a stamp: the sector's number and the log's generation (which rises each
// time the file is reused), multiplied by this factor.  The factor is odd, so the multiplication
// can be inverted.  A flipped bit in a stamp always changes the upper half of the inverted value,
// which then no longer matches the sector's number.
constexpr std::uint64_t kFactor = 0x9e3779b97f4a7c15;

constexpr std::uint64_t inverse(std::uint64_t odd) {
  std::uint64_t found = odd;
  for (int bits = 3; bits < 64; bits *= 2)
    found *= 2 - odd * found;
  return found;
}

static_assert(kFactor * inverse(kFactor) == 1);

void append_stamp(std::string& to, Generation generation, std::uint64_t sector) {
  const std::uint64_t stamp =
      (std::uint64_t{static_cast<std::uint32_t>(sector)} << 32 | generation) * kFactor;
  for (unsigned shift = 0; shift < 64; shift += 8)
    to.push_back(static_cast<char>(stamp >> shift));
}

std::string first_sector(Generation generation) {
  std::string sector(kMagic);
  append_stamp(sector, generation, 0);
  sector.resize(kLogSectorBytes);
  return sector;
}

// Decodes the stamp, the tag at the start of a sector.  Returns the generation (the serial number
// within this file) of the log that wrote the sector, or 0 if the stamp is damaged or unwritten.
Generation generation_in_stamp(std::string_view stamp, std::uint64_t sector) {
  HOLDFAST_REQUIRE(stamp.size() >= kStampBytes, stamp.size());
  const std::uint64_t value = little_endian(stamp.substr(0, kStampBytes)) * inverse(kFactor);
  return value >> 32 == static_cast<std::uint32_t>(sector) ? static_cast<Generation>(value) : 0;
}

// Returns true if the log with this generation has never written the sector.
bool is_unwritten(std::string_view sector, std::uint64_t number, Generation generation) {
  HOLDFAST_REQUIRE(sector.size() == kLogSectorBytes, sector.size());
  const Generation found = generation_in_stamp(sector, number);
  return found == 0 ? all_zeros(sector) : found < generation;
}

// Reads `bytes` bytes at the offset `at`, or fewer if the file ends before.
int read_at(const OpenFile& file, std::uint64_t at, std::size_t bytes, std::string* found) {
  found->resize(bytes);
  std::size_t got = 0;
  const int error = file.read(at, bytes, found->data(), &got);
  found->resize(error == 0 ? got : 0);
  return error;
}

// Finds out whether a file without a valid header sector once had one.  A file that begins with an
// intact record is in LevelDB's own layout.  In any other file every sector is searched for a valid
// stamp (the tag that our layout puts on each sector), however much is damaged.
int has_lost_first_sector(const OpenFile& file, bool* lost) {
  *lost = false;
  std::string block;
  for (std::uint64_t start = 0;; start += block.size()) {
    if (const int error = read_at(file, start, kLogBlockBytes, &block); error != 0) return error;
    if (block.empty()) return 0;
    if (start == 0 && !all_zeros(block)) {
      const auto damage = scan_log(block).damage;
      if (!damage || damage->offset > 0) return 0;
    }
    for (std::size_t at = 0; at + kLogSectorBytes <= block.size(); at += kLogSectorBytes) {
      const std::string_view stamp = std::string_view(block).substr(at, kStampBytes);
      if (generation_in_stamp(stamp, (start + at) / kLogSectorBytes) != 0) {
        *lost = true;
        return 0;
      }
    }
  }
}

}  // namespace

int begin_log(OpenFile& file, Generation generation) {
  std::string page = first_sector(generation);
  page.resize(kLogPageBytes);
  const int error = file.write(0, page);
  return error == 0 ? file.sync() : error;
}

int generation_of(const OpenFile& file, Generation* generation) {
  *generation = 0;
  std::string sector;
  if (const int error = read_at(file, 0, kLogSectorBytes, &sector); error != 0) return error;
  if (sector.size() == kLogSectorBytes && sector.starts_with(kMagic)) {
    *generation =
        generation_in_stamp(std::string_view(sector).substr(kMagic.size(), kStampBytes), 0);
    if (*generation != 0) return 0;
  }
  // A first sector that is cut short means that the power failed while the file was created, so the
  // log is empty.
  if (sector.size() < kLogSectorBytes && !sector.empty() &&
      (sector.starts_with(kMagic) || kMagic.starts_with(sector))) {
    *generation = 1;
    return 0;
  }
  bool lost = false;
  const int error = has_lost_first_sector(file, &lost);
  return lost ? EBADMSG : error;
}

int read_log(const OpenFile& file,
             Generation generation,
             std::uint64_t at,
             std::span<char> to,
             std::size_t* got) {
  *got = 0;
  std::uint64_t number = 1 + at / kSectorData;
  const std::uint64_t end = 2 + (at + to.size()) / kSectorData;
  std::string sectors;
  const int error =
      read_at(file, number * kLogSectorBytes, (end - number) * kLogSectorBytes, &sectors);
  if (error != 0) return error;
  std::string log;
  for (std::string_view left = sectors; left.size() >= kLogSectorBytes; ++number) {
    const std::string_view sector = left.substr(0, kLogSectorBytes);
    left.remove_prefix(kLogSectorBytes);
    if (generation_in_stamp(sector, number) == generation) {
      log.append(sector.substr(kStampBytes));
    } else {
      log.append(kSectorData, is_unwritten(sector, number, generation) ? '\0' : kDamaged);
    }
  }
  const std::size_t skipped = at % kSectorData;
  if (skipped < log.size()) *got = log.copy(to.data(), to.size(), skipped);
  return 0;
}

int written_log_bytes(const OpenFile& file, Generation generation, std::uint64_t* bytes) {
  std::string sectors;
  std::string_view left;
  for (std::uint64_t number = 1;; ++number, left.remove_prefix(kLogSectorBytes)) {
    *bytes = (number - 1) * kSectorData;
    if (left.empty()) {
      const int error = read_at(file, number * kLogSectorBytes, kLogBlockBytes, &sectors);
      if (error != 0) return error;
      left = sectors;
    }
    if (left.size() < kLogSectorBytes ||
        is_unwritten(left.substr(0, kLogSectorBytes), number, generation)) {
      return 0;
    }
  }
}

SectorWriter::SectorWriter(Generation generation)
    : generation_(generation),
      pages_(first_sector(generation)) {
  HOLDFAST_REQUIRE(generation > 0);
}

void SectorWriter::append(std::string_view bytes) {
  waiting_ += bytes.size();
  while (!bytes.empty()) {
    if (pages_.size() % kLogSectorBytes == 0) {
      append_stamp(pages_, generation_, (at_ + pages_.size()) / kLogSectorBytes);
    }
    const std::size_t part =
        std::min(bytes.size(), kLogSectorBytes - pages_.size() % kLogSectorBytes);
    pages_.append(bytes.substr(0, part));
    bytes.remove_prefix(part);
  }
}

int SectorWriter::write(OpenFile& file) {
  if (waiting_ == 0) return 0;
  HOLDFAST_CHECK(at_ % kLogPageBytes == 0 && waiting_ < pages_.size(), at_, waiting_);
  const std::size_t used = pages_.size();
  pages_.resize((used + kLogPageBytes - 1) / kLogPageBytes * kLogPageBytes);
  const int error = file.write(at_, pages_);
  end_ = at_ + pages_.size();
  waiting_ = 0;
  // A partly filled last page stays in the buffer, and is written again with the next bytes.
  const std::size_t whole = used / kLogPageBytes * kLogPageBytes;
  pages_.resize(used);
  pages_.erase(0, whole);
  at_ += whole;
  return error;
}

}  // namespace holdfast::storage

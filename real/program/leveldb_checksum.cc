// Computes LevelDB's checksum of records and blocks, CRC-32C, with processor instructions.
//
// Debian builds LevelDB without the crc32c library, and LevelDB's portable code took 8 % of the
// time in a benchmark of three members with entries of 1 KiB.  Programs link this file before
// LevelDB's archive, so that it replaces the archive's util/crc32c.cc.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>

#include <isa-l/crc.h>

namespace leveldb::crc32c {

// NOLINTNEXTLINE(readability-identifier-naming): LevelDB's name
std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size);

// Returns the checksum of some earlier bytes, whose checksum is `crc`, followed by `data`.
// NOLINTNEXTLINE(readability-identifier-naming): LevelDB's name
std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size) {
  // crc32_iscsi() only reads the bytes, despite its signature, and takes their number as an int.
  auto* bytes = reinterpret_cast<unsigned char*>(const_cast<char*>(data));
  std::uint32_t state = ~crc;
  while (size > 0) {
    const auto piece = std::min<std::size_t>(size, std::numeric_limits<int>::max());
    state = ::crc32_iscsi(bytes, static_cast<int>(piece), state);
    bytes += piece;
    size -= piece;
  }
  return ~state;
}

}  // namespace leveldb::crc32c

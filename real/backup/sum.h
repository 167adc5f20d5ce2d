#pragma once

// The checksum of backup files.

#include <cstdint>
#include <string_view>

// Use xxHash as a header-only library.
#define XXH_INLINE_ALL
#include <xxhash.h>

namespace holdfast::real {

// Computes the XXH3-64 hash of data that is added piece by piece.
class BackupSum {
 public:
  BackupSum() { XXH3_64bits_reset(&state_); }

  void add(std::string_view bytes) { XXH3_64bits_update(&state_, bytes.data(), bytes.size()); }

  void add(std::uint64_t number) { XXH3_64bits_update(&state_, &number, sizeof(number)); }

  std::uint64_t value() const { return XXH3_64bits_digest(&state_); }

 private:
  XXH3_state_t state_;
};

}  // namespace holdfast::real

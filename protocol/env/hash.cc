#include "protocol/env/hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace holdfast {

// Defined in wide_hash.cc.
XXH64_hash_t hash_with_avx2(const void* bytes, size_t size);

std::uint64_t hash_bytes(std::string_view bytes) {
#ifdef __x86_64__
  // Wider vector instructions give the same value sooner.  XXH3 uses none up to 240 bytes.
  if (bytes.size() > 240 && __builtin_cpu_supports("avx2"))
    return hash_with_avx2(bytes.data(), bytes.size());
#endif
  return XXH3_64bits(bytes.data(), bytes.size());
}

}  // namespace holdfast

// This file is compiled with AVX2, so it must include nothing that other files could share.

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace holdfast {

// Declared in hash.cc.
XXH64_hash_t hash_with_avx2(const void* bytes, size_t size);

XXH64_hash_t hash_with_avx2(const void* bytes, size_t size) {
  return XXH3_64bits(bytes, size);
}

}  // namespace holdfast

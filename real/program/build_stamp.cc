#include "real/program/build_stamp.h"

#include "commit_name.h"
#include "source_hash_value.h"

namespace holdfast::tools {

const char* version() {
  return HOLDFAST_VERSION;
}

const char* commit() {
  return HOLDFAST_COMMIT;
}

std::uint64_t source_hash(std::uint64_t code_digest) {
  return HOLDFAST_SOURCE_HASH ^ code_digest;
}

}  // namespace holdfast::tools

#include "tools/common/build.h"

#include <cerrno>

#include <fmt/format.h>

#include "protocol/env/hash.h"

#include "commit_name.h"
#include "source_hash_value.h"
#include "tools/common/files.h"

namespace holdfast::tools {

std::string simulator_name() {
  return ::program_invocation_short_name;
}

std::uint64_t program_digest() {
  static const std::uint64_t digest = [] {
    const auto bytes = read_file("/proc/self/exe", UINT64_MAX);
    return (bytes ? hash_bytes(*bytes) : 0) | 1;
  }();
  return digest;
}

const char* version() {
  return HOLDFAST_VERSION;
}

const char* commit() {
  return HOLDFAST_COMMIT;
}

std::uint64_t source_hash(std::uint64_t code_digest) {
  return HOLDFAST_SOURCE_HASH ^ code_digest;
}

std::string hex16(std::uint64_t value) {
  return fmt::format("{:016x}", value);
}

std::string program_line(std::uint64_t code_digest) {
  const std::string name =
      code_digest == 0 ? simulator_name() : simulator_name() + " with holdfast";
  return fmt::format("{} {}, core {}", name, version(), hex16(source_hash(code_digest)));
}

std::string version_line(std::string_view program, std::uint64_t code_digest) {
  return fmt::format(
      "{} {} (commit {}, core {})", program, version(), commit(), hex16(source_hash(code_digest)));
}

}  // namespace holdfast::tools

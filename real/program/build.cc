#include "real/program/build.h"

#include <cerrno>
#include <vector>

#include <fmt/format.h>
#include <link.h>

#include "protocol/env/hash.h"

#include "real/program/files.h"

namespace holdfast::tools {
namespace {

// Returns the paths of the loaded shared libraries, which go into the hash that identifies this
// build.  The system's libraries are left out, so that the hash is the same on all machines.
std::vector<std::string> own_shared_libraries() {
  std::vector<std::string> paths;
  const auto add = [](dl_phdr_info* library, std::size_t, void* found) {
    const std::string_view path = library->dlpi_name;
    const bool is_file = path.find('/') != std::string_view::npos;
    const auto is_in = [&](std::string_view folder) { return path.starts_with(folder); };
    if (is_file && !is_in("/lib/") && !is_in("/lib64/") && !is_in("/usr/lib/") &&
        !is_in("/usr/lib64/"))
      static_cast<std::vector<std::string>*>(found)->emplace_back(path);
    return 0;
  };
  ::dl_iterate_phdr(add, &paths);
  return paths;
}

std::uint64_t hash_of_file(const std::string& path) {
  const auto bytes = read_file(path, UINT64_MAX);
  return bytes ? hash_bytes(*bytes) : 0;
}

}  // namespace

std::string simulator_name() {
  return ::program_invocation_short_name;
}

std::uint64_t program_digest() {
  static const std::uint64_t digest = [] {
    std::uint64_t hash = hash_of_file("/proc/self/exe");
    for (const std::string& path : own_shared_libraries())
      hash = mix(hash, hash_of_file(path));
    return hash | 1;
  }();
  return digest;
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

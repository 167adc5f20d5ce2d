#include "tools/common/build.h"

#include <utility>

#include <fmt/format.h>

#include "commit_name.h"
#include "source_hash_value.h"
#include "tools/common/own_program.h"

namespace holdfast::tools {
namespace {

struct Identity {
  std::string name = "holdfast-sim";
  std::uint64_t digest = 0;
};

Identity& identity() {
  static Identity own;
  return own;
}

}  // namespace

void become_own_program(std::string name, std::uint64_t digest) {
  identity() = {std::move(name), digest};
}

const std::string& simulator_name() {
  return identity().name;
}

const char* version() {
  return HOLDFAST_VERSION;
}

const char* commit() {
  return HOLDFAST_COMMIT;
}

std::uint64_t source_hash() {
  return HOLDFAST_SOURCE_HASH ^ identity().digest;
}

std::string hex16(std::uint64_t value) {
  return fmt::format("{:016x}", value);
}

std::string program_line() {
  const std::string name =
      identity().digest == 0 ? simulator_name() : simulator_name() + " with holdfast";
  return fmt::format("{} {}, core {}", name, version(), hex16(source_hash()));
}

std::string version_line(std::string_view program) {
  return fmt::format(
      "{} {} (commit {}, core {})", program, version(), commit(), hex16(source_hash()));
}

}  // namespace holdfast::tools

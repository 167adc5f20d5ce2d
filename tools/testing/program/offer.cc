#include "tools/testing/program/offer.h"

#include <cerrno>
#include <cstdint>
#include <set>

#include "protocol/env/hash.h"

#include "tools/common/files.h"
#include "tools/common/own_program.h"
#include "tools/testing/program/guard.h"

namespace holdfast::tools {
namespace {

// Never 0.  A program that cannot read itself is taken for the same in all builds.
std::uint64_t digest_of_program() {
  const auto bytes = read_file("/proc/self/exe", UINT64_MAX);
  return (bytes ? hash_bytes(*bytes) : 0) | 1;
}

}  // namespace

tl::expected<std::unique_ptr<Offer>, std::string> Offer::of(
    std::span<const testing::Definition* const> definitions) {
  using Error = tl::unexpected<std::string>;
  if (definitions.empty()) return Error("there is no simulation; give main_of() at least one");
  auto offer = std::make_unique<Offer>();
  std::set<std::string> names;
  for (const testing::Definition* const definition : definitions) {
    if (std::string problem = validate(*definition); !problem.empty()) return Error(problem);
    if (!names.insert(definition->name).second)
      return Error("two simulations are named \"" + definition->name + "\"; rename one");
    offer->scenarios_.push_back(
        offer->simulations_.emplace_back(*definition, make_guard).scenario());
  }
  offer->own_ = std::make_unique<scenarios::OwnScenarios>(offer->scenarios_);
  static const std::uint64_t digest = digest_of_program();
  become_own_program(::program_invocation_short_name, digest);
  return offer;
}

}  // namespace holdfast::tools

#include "real/config/descriptors.h"

#include <algorithm>

#include <sys/resource.h>

#include "protocol/env/check.h"

namespace holdfast::real {
namespace {

// As many as a port has when descriptors are no matter, and as few as it can work with.
constexpr std::uint64_t kClientsMax = 8192;
constexpr std::uint64_t kGrpcMax = 1024;
constexpr std::uint64_t kStrangersMax = 64;
constexpr std::uint64_t kMin = 8;

}  // namespace

std::uint64_t descriptor_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

// What cannot be raised is shared out as it is.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  maybe(::setrlimit(RLIMIT_NOFILE, &limit) == 0);
}

// LevelDB keeps a fifth for tables at most, and some ten files; members call each other on a few
// connections each.
ConnectionLimits connection_limits_for(std::uint64_t descriptors) {
  const auto share = [descriptors](std::uint64_t part, std::uint64_t most) {
    return static_cast<std::size_t>(std::clamp(descriptors / part, kMin, most));
  };
  // Beyond what is wanted, nothing else grows much.
  const std::uint64_t spare = descriptors - std::min(descriptors, kDescriptorsWanted);
  return {.clients = std::min(share(8, kDescriptorsWanted / 8) + spare / 2, kClientsMax),
          .grpc = share(16, kGrpcMax),
          .strangers = share(20, kStrangersMax),
          .http = share(20, kStrangersMax)};
}

}  // namespace holdfast::real

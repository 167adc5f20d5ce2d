#include "real/config/descriptors.h"

#include <algorithm>

#include <sys/resource.h>

#include "protocol/env/check.h"

namespace holdfast::real {
namespace {

// These constants bound the number of connections to each port, however many file descriptors the
// process has.  kStrangersMax applies to the HTTP port, and to callers that have not yet identified
// themselves.  Every port gets at least kMin connections, which it needs to work.
constexpr std::uint64_t kClientsMax = 8192;
constexpr std::uint64_t kGrpcMax = 1024;
constexpr std::uint64_t kStrangersMax = 64;
constexpr std::uint64_t kMin = 8;

}  // namespace

std::uint64_t descriptor_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

// Raises the process's limit of open files as far as allowed.  A failure is ignored, because the
// limits on connections are computed from whatever limit is then in effect.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  maybe(::setrlimit(RLIMIT_NOFILE, &limit) == 0);
}

// Divides the process's file descriptors among the ports.  The limits leave room for LevelDB, which
// keeps at most a fifth of the descriptors for tables and about ten for other files, and for the
// few connections to each other member.
ConnectionLimits connection_limits_for(std::uint64_t descriptors) {
  const auto share = [descriptors](std::uint64_t part, std::uint64_t most) {
    return static_cast<std::size_t>(std::clamp(descriptors / part, kMin, most));
  };
  // Clients get an eighth of the first kDescriptorsWanted (8192) descriptors, and half of any
  // further ones, because the rest of the process needs few of those.
  const std::uint64_t spare = descriptors - std::min(descriptors, kDescriptorsWanted);
  return {.clients = std::min(share(8, kDescriptorsWanted / 8) + spare / 2, kClientsMax),
          .grpc = share(16, kGrpcMax),
          .strangers = share(20, kStrangersMax),
          .http = share(20, kStrangersMax)};
}

}  // namespace holdfast::real

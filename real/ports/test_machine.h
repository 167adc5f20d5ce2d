#pragma once

// For tests only: helpers that run several machines on the loopback interface in one event loop.

#include <array>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/ports/machine.h"
#include "real/wire/descriptor.h"

namespace holdfast::real {

// A Journal (a logger for messages to the operator) that keeps its lines in memory.
class CapturingJournal final : public Journal {
 public:
  void say(Level, std::string_view event, const Fields& fields) override {
    std::string line(event);
    for (const Field& field : fields)
      line.append(" ").append(field.name).append("=").append(field.value);
    lines.push_back(std::move(line));
  }

  std::size_t count(std::string_view part) const {
    std::size_t n = 0;
    for (const std::string& line : lines) {
      if (line.find(part) != std::string::npos) ++n;
    }
    return n;
  }

  std::vector<std::string> lines;
};

// Keeps other tests from a port until this process ends, by the locks of tools/tests/ports.py.
// Returns false if another test has the port, although nothing may listen there at the moment.
inline bool reserve_port(std::uint16_t port) {
  static const int locks = [] {
    const auto path = std::filesystem::temp_directory_path() /
                      ("holdfast-ports-" + std::to_string(::getuid()) + ".lock");
    return ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  }();
  HOLDFAST_CHECK(locks >= 0);
  return ::lseek(locks, port, SEEK_SET) == port && ::lockf(locks, F_TLOCK, 1) == 0;
}

// Returns loopback addresses for the members 1 to `count`, with free ports that it has reserved.
// The ports are below 32768, so the kernel does not assign them to the outgoing connections of
// other tests.
inline std::vector<MemberAddress> loopback_members(EventLoop& loop, std::uint8_t count) {
  OsRandom random;
  std::vector<std::unique_ptr<TcpListener>> held;
  std::vector<MemberAddress> members;
  for (int attempt = 0; members.size() < count; ++attempt) {
    HOLDFAST_CHECK(attempt < 1000);
    const auto port =
        static_cast<std::uint16_t>(10'000 + random.draw(RandomStream::kWorkload) % 22'000);
    if (!reserve_port(port)) continue;
    auto listener = TcpListener::open(loop, {"127.0.0.1", port}, {}, [](const ConnectionPtr&) {});
    if (!listener) continue;
    members.push_back({NodeId{static_cast<std::uint8_t>(members.size() + 1)}, {"127.0.0.1", port}});
    held.push_back(std::move(*listener));
  }
  return members;
}

inline NetworkOptions network_options(NodeId self, std::vector<MemberAddress> members) {
  NetworkOptions options;
  options.hello = {.cluster = 77, .log = 1, .config = 5, .sender = self};
  options.members = std::move(members);
  return options;
}

// UBSan opens a pipe to check an object's type.  When no descriptors are left, it reports valid
// objects as invalid, so tests that exhaust the descriptors must be skipped under UBSan.  The macro
// below detects ASan, which the CMake preset `dev` enables together with UBSan.
#ifdef __SANITIZE_ADDRESS__
inline constexpr bool kSanitizerWantsDescriptors = true;
#else
inline constexpr bool kSanitizerWantsDescriptors = false;
#endif

// Lowers the process's descriptor limit and then connects to a local port, so that the server runs
// out of descriptors when it accepts the connections.
class CallsWithoutDescriptors {
 public:
  explicit CallsWithoutDescriptors(std::uint16_t port) {
    for (Descriptor& caller : callers_)
      caller = Descriptor(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    HOLDFAST_CHECK(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
    // The kernel assigns the lowest free descriptor, so those below the last socket are in use.
    rlimit full = before_;
    full.rlim_cur = static_cast<rlim_t>(callers_.back().get());
    HOLDFAST_CHECK(::setrlimit(RLIMIT_NOFILE, &full) == 0);
    const sockaddr_in at{
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    for (const Descriptor& caller : callers_)
      ::connect(caller.get(), reinterpret_cast<const sockaddr*>(&at), sizeof(at));
  }

  ~CallsWithoutDescriptors() { restore_limit(); }

  CallsWithoutDescriptors(const CallsWithoutDescriptors&) = delete;
  CallsWithoutDescriptors& operator=(const CallsWithoutDescriptors&) = delete;

  // Restores the original descriptor limit.
  void restore_limit() { HOLDFAST_CHECK(::setrlimit(RLIMIT_NOFILE, &before_) == 0); }

 private:
  std::array<Descriptor, 8> callers_;
  rlimit before_{};
};

// Runs the loop until `condition` is true.  Returns false if it is still false after the timeout
// `patience`.
inline bool run_until(EventLoop& loop,
                      const std::function<bool()>& condition,
                      Duration patience = Duration::seconds(20)) {
  bool late = false;
  Timer timer(loop, [&late] { late = true; });
  timer.set(loop.now() + patience);
  loop.run_until([&] { return late || condition(); });
  return condition();
}

}  // namespace holdfast::real

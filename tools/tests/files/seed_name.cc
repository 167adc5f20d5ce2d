// Preloaded into a program, it lets `localhost` stand for the IP addresses in the file $SEED_HOSTS,
// in that order.  So a test can change what a name means without a name server.  Each answer
// takes $SEED_SECONDS.

#include <cstdlib>
#include <cstring>
#include <fstream>
#include <string>

#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the header's are reserved
extern "C" int getaddrinfo(const char* host,
                           const char* port,
                           const addrinfo* hints,
                           addrinfo** found) {
  const auto next = reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  const char* const file = std::getenv("SEED_HOSTS");
  if (file == nullptr || host == nullptr || std::strcmp(host, "localhost") != 0)
    return next(host, port, hints, found);
  const char* const seconds = std::getenv("SEED_SECONDS");
  if (seconds != nullptr && (hints->ai_flags & AI_PASSIVE) == 0)
    ::sleep(static_cast<unsigned>(std::strtoul(seconds, nullptr, 10)));
  *found = nullptr;
  addrinfo** end = found;
  std::ifstream hosts(file);
  // glibc frees a list entry by entry, so lists can be joined.
  for (std::string one; hosts >> one && next(one.c_str(), port, hints, end) == 0;) {
    while (*end != nullptr)
      end = &(*end)->ai_next;
  }
  return *found != nullptr ? 0 : EAI_NONAME;
}

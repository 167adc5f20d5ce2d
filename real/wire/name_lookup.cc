#include "real/wire/name_lookup.h"

#include <cerrno>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include <netdb.h>

#include "real/wire/monotonic.h"
#include "real/wire/system_text.h"

namespace holdfast::real {
namespace {

bool looks_numeric(const std::string& host) {
  return host.find(':') != std::string::npos ||
         host.find_first_not_of("0123456789.") == std::string::npos;
}

FoundAddresses resolve(const Address& host, int flags) {
  const addrinfo hints{.ai_flags = flags | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
  addrinfo* list = nullptr;
  const int code =
      ::getaddrinfo(host.host.c_str(), std::to_string(host.port).c_str(), &hints, &list);
  FoundAddresses found;
  if (code != 0) {
    found.error = code == EAI_SYSTEM ? system_text(errno) : std::string(::gai_strerror(code));
    return found;
  }
  for (const addrinfo* entry = list; entry != nullptr; entry = entry->ai_next) {
    SocketAddress& address = found.all.emplace_back();
    address.size = entry->ai_addrlen;
    std::memcpy(&address.bytes, entry->ai_addr, entry->ai_addrlen);
  }
  ::freeaddrinfo(list);
  if (found.all.empty()) found.error = "the host name has no address";
  return found;
}

}  // namespace

struct NameLookup::Shared {
  std::mutex mutex;
  // The callback is null once it has been called, or the NameLookup has been destroyed.
  Done done;

  void finish(FoundAddresses found) {
    const std::lock_guard lock(mutex);
    if (const Done waiting = std::exchange(done, nullptr)) waiting(std::move(found));
  }
};

NameLookup::NameLookup(const Address& host, Done done) : shared_(std::make_shared<Shared>()) {
  // Names are never resolved on this thread, not even with AI_NUMERICHOST, because a replacement of
  // getaddrinfo() may ignore that flag and block.
  if (looks_numeric(host.host)) {
    if (FoundAddresses numeric = resolve(host, AI_NUMERICHOST); numeric.error.empty()) {
      done(std::move(numeric));
      return;
    }
  }
  shared_->done = std::move(done);
  try {
    std::thread([host, shared = shared_] { shared->finish(resolve(host, 0)); }).detach();
  } catch (const std::system_error& error) {
    shared_->finish(
        {.all = {}, .error = "no thread to look up the name: " + error.code().message()});
  }
}

NameLookup::~NameLookup() {
  const std::lock_guard lock(shared_->mutex);
  shared_->done = nullptr;
}

FoundAddresses look_up(const Address& host, Instant deadline) {
  std::mutex mutex;
  std::condition_variable came;
  std::optional<FoundAddresses> found;
  const NameLookup lookup(host, [&](FoundAddresses addresses) {
    const std::lock_guard lock(mutex);
    found = std::move(addresses);
    came.notify_one();
  });
  const Duration left = deadline - monotonic_now();
  std::unique_lock lock(mutex);
  came.wait_for(lock, std::chrono::nanoseconds(left.ns()), [&] { return found.has_value(); });
  return found ? std::move(*found)
               : FoundAddresses{.all = {}, .error = "no name server answered in time"};
}

}  // namespace holdfast::real

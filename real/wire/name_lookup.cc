#include "real/wire/name_lookup.h"

#include <cerrno>
#include <condition_variable>
#include <cstddef>
#include <cstring>
#include <map>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include <netdb.h>
#include <netinet/in.h>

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

FoundAddresses with_port(FoundAddresses found, std::uint16_t port) {
  static_assert(offsetof(sockaddr_in, sin_port) == offsetof(sockaddr_in6, sin6_port));
  for (SocketAddress& address : found.all)
    reinterpret_cast<sockaddr_in&>(address.bytes).sin_port = htons(port);
  return found;
}

// A lookup that takes this long counts as slow, because its caller could have given up by then.
// Its answer is remembered for up to kSlowAnswerAgeMax.
constexpr Duration kSlowLookup = Duration::seconds(1);
constexpr Duration kSlowAnswerAgeMax = Duration::seconds(60);

}  // namespace

struct NameLookup::Shared {
  std::uint16_t port = 0;
  std::mutex mutex;
  // The callback is null once it has been called, or the NameLookup has been destroyed.
  Done done;

  void finish(FoundAddresses found) {
    const std::lock_guard lock(mutex);
    if (const Done waiting = std::exchange(done, nullptr))
      waiting(with_port(std::move(found), port));
  }
};

// Shares answers between lookups of the same name.  If the first name server is dead, each lookup
// takes 5 s, which is longer than an attempt to connect waits.  So an answer goes to all lookups of
// that name that are in progress.  A slow answer is also remembered, and given to later lookups at
// once.  Those still ask the name server, so that a changed address is noticed.
class NameLookup::Names {
 public:
  // The object is never destroyed, because a lookup may end after main().
  static Names& all() {
    static auto* const names = new Names;
    return *names;
  }

  // Registers `lookup` as in progress.  Returns the last answer for `host`, if that was slow and is
  // recent.
  std::optional<FoundAddresses> begin(const std::string& host, std::shared_ptr<Shared> lookup) {
    const std::lock_guard lock(mutex_);
    std::erase_if(slow_, [now = monotonic_now()](const auto& each) {
      return now - each.second.first > kSlowAnswerAgeMax;
    });
    open_.emplace(host, std::move(lookup));
    const auto found = slow_.find(host);
    return found == slow_.end() ? std::nullopt : std::optional(found->second.second);
  }

  // Returns the lookups that get this answer: all lookups of `host` on success, and only `own`
  // after a failure.
  std::vector<std::shared_ptr<Shared>> end(const std::string& host,
                                           const std::shared_ptr<Shared>& own,
                                           const FoundAddresses& found,
                                           Duration taken) {
    const std::lock_guard lock(mutex_);
    if (taken < kSlowLookup) slow_.erase(host);
    if (taken >= kSlowLookup && found.error.empty()) slow_[host] = {monotonic_now(), found};
    std::vector<std::shared_ptr<Shared>> served;
    std::erase_if(open_, [&](const auto& each) {
      const bool is_served = each.second == own || (each.first == host && found.error.empty());
      if (is_served) served.push_back(each.second);
      return is_served;
    });
    return served;
  }

 private:
  std::mutex mutex_;
  std::multimap<std::string, std::shared_ptr<Shared>> open_;
  // The last slow answer for each host, with the time of its arrival.
  std::map<std::string, std::pair<Instant, FoundAddresses>> slow_;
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
  shared_->port = host.port;
  if (auto known = Names::all().begin(host.host, shared_)) shared_->finish(std::move(*known));
  const auto end = [host, own = shared_, began = monotonic_now()](const FoundAddresses& found) {
    for (const auto& lookup : Names::all().end(host.host, own, found, monotonic_now() - began))
      lookup->finish(found);
  };
  try {
    std::thread([host, end] { end(resolve(host, 0)); }).detach();
  } catch (const std::system_error& error) {
    end({.all = {}, .error = "no thread to look up the name: " + error.code().message()});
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

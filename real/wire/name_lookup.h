#pragma once

// Resolves host names without blocking the caller.  A name server may be slow or never answer, and
// a lookup cannot be cancelled.  So each name is looked up on its own thread, and the caller can
// stop waiting at any time.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "protocol/env/time.h"

#include "protocol/link/address.h"

namespace holdfast::real {

// An IP address and a port, in the form that socket calls take.
struct SocketAddress {
  sockaddr_storage bytes{};
  socklen_t size = 0;
};

struct FoundAddresses {
  std::vector<SocketAddress> all;
  // Why no address was found.  Empty on success.
  std::string error;
};

class NameLookup {
 public:
  using Done = std::function<void(FoundAddresses)>;

  // Starts the lookup.  `done` is called once: inside the constructor if the address is known, and
  // otherwise on another thread.
  NameLookup(const Address& host, Done done);

  // After the destructor has returned, `done` is not running and will not be called.
  ~NameLookup();

  NameLookup(const NameLookup&) = delete;
  NameLookup& operator=(const NameLookup&) = delete;

 private:
  struct Shared;
  class Names;

  std::shared_ptr<Shared> shared_;
};

// Looks up `host` and waits for the result, at most until `deadline` on the monotonic clock
// (monotonic.h).
FoundAddresses look_up(const Address& host, Instant deadline);

}  // namespace holdfast::real

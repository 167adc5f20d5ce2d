#pragma once

// A port that answers GET over HTTP/1.1: for scrapers, probes and browsers.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/time.h"

#include "protocol/link/address.h"

#include "real/ports/event_loop.h"

namespace holdfast::real {

struct HttpAnswer {
  unsigned status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
  // If set, the port sends what this returns instead.  It asks at once, with the query of the
  // request, and then every few milliseconds until there is an answer; so there must be one in
  // time.
  std::function<std::optional<HttpAnswer>(std::string_view query, Duration waited)> instead = {};
  // The origins ("http://HOST:PORT") of other pages that a browser may show this answer to.
  std::vector<std::string> readers = {};
};

class HttpPort {
 public:
  // What there is under a path, without its query.  Called on the loop's thread.
  using Answer = std::function<HttpAnswer(std::string_view path)>;

  struct Limits {
    // Of those that come when there are so many, the oldest that waits for a request is closed.
    std::size_t connections_max = 64;
    // A larger header gets the answer 431.  Browsers send the cookies of all ports of a host.
    std::size_t header_bytes_max = 32 << 10;
    // Without a whole request, or while an answer is not taken.
    Duration patience = Duration::seconds(10);
  };

  // Listens.  The error names the address and says what to do.  `loop` outlives it.
  static tl::expected<std::unique_ptr<HttpPort>, std::string> open(EventLoop& loop,
                                                                   const Address& at,
                                                                   const Limits& limits,
                                                                   Answer answer);

  // Ends all connections.
  virtual ~HttpPort() = default;

  // The one it was given, unless that was 0.
  virtual std::uint16_t port() const = 0;

  // Is told of calls that could not be taken, for want of descriptors or memory.  They are tried
  // again.
  virtual void tell_failures(std::function<void(const std::string& why)> failed) = 0;

  // Is told of each that refused() counts: who called, and why.
  using Refused = std::function<void(const Address& from, const std::string& why)>;
  virtual void tell_refusals(Refused refused) = 0;

  // So far: what is no request of HTTP, or asks for more than GET, and connections for which there
  // was no room.
  virtual std::uint64_t refused() const = 0;
};

}  // namespace holdfast::real

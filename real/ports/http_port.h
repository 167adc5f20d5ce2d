#pragma once

// A small HTTP/1.1 server that answers GET and HEAD requests from metrics scrapers, health checks
// and browsers.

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
  // For answers that are not ready yet.  If this function is set, the server sends the function's
  // result instead of this HttpAnswer.  The server calls the function at once with the request's
  // query string, and again every few milliseconds while it returns nullopt.  There is no timeout,
  // so the function must eventually return an answer.
  std::function<std::optional<HttpAnswer>(std::string_view query, Duration waited)> instead = {};
  // The origins ("http://HOST:PORT") of the web pages that may read this answer in a browser
  // (CORS).
  std::vector<std::string> readers = {};
};

class HttpPort {
 public:
  // Returns the answer for `path`, from which the query string has been removed.  Called on the
  // loop's thread.
  using Answer = std::function<HttpAnswer(std::string_view path)>;

  struct Limits {
    // Maximum number of connections.  At the limit, a new connection replaces the oldest idle one,
    // or is refused if none is idle.
    std::size_t connections_max = 64;
    // A larger request header gets the status 431.  The limit is generous because browsers send the
    // cookies of all ports of a host.
    std::size_t header_bytes_max = 32 << 10;
    // The timeout for receiving a whole request, and for sending an answer.
    Duration patience = Duration::seconds(10);
    // The origins of the web pages that may read every answer (CORS).  "*" stands for all.
    std::vector<std::string> origins = {};
  };

  // Starts listening at `at`.  The error names the address and says what to do.  `loop` must
  // outlive the server.
  static tl::expected<std::unique_ptr<HttpPort>, std::string> open(EventLoop& loop,
                                                                   const Address& at,
                                                                   const Limits& limits,
                                                                   Answer answer);

  // Closes all connections.
  virtual ~HttpPort() = default;

  // Returns the port that the server listens on, which the kernel chose if port 0 was requested.
  virtual std::uint16_t port() const = 0;

  // Sets a callback for when accepting fails, for example for lack of descriptors or memory.
  // Accepting is then retried.
  virtual void tell_failures(std::function<void(const std::string& why)> failed) = 0;

  // A callback that receives the peer's address and the reason for each refusal that refused()
  // counts.
  using Refused = std::function<void(const Address& from, const std::string& why)>;
  virtual void tell_refusals(Refused refused) = 0;

  // Returns the number of refusals so far: input that is not HTTP, methods other than GET and HEAD,
  // and connections that arrived while the limit was reached.
  virtual std::uint64_t refused() const = 0;
};

}  // namespace holdfast::real

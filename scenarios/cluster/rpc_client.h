#pragma once

// Simulated clients of the gRPC API.  Unlike the client library, they ask one machine once.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "scenarios/cluster/client_calls.h"

namespace holdfast::scenarios {

// Each function blocks the calling fiber until the call has ended, and returns true if it has
// succeeded.  `at` is the machine that is called.
class RpcClient {
 public:
  explicit RpcClient(ClientCalls& calls) : calls_(calls) {}

  bool append(NodeId at);
  // Sends `count` entries in one stream.  They have random sizes, unless `bytes` is given.
  bool stream(NodeId at, std::uint32_t count, std::optional<std::size_t> bytes = std::nullopt);
  bool truncate(NodeId at, std::uint32_t keep);
  // These two begin about `back` positions before the end of the log.  tail() succeeds if it gets
  // an entry that was acknowledged after its start.
  bool read(NodeId at, std::uint32_t back);
  bool tail(NodeId at, std::uint32_t back);
  // Of a long log, this reads only the end.
  bool read_everything(NodeId at);

  // Makes the call `method`, which has one request and one response.
  template <typename Answer>
  protocol_client::ClientResult<Answer> ask(const std::string& method,
                                            NodeId at,
                                            Certificate certificate,
                                            RpcExchange::Body body) {
    const auto exchange =
        call(method, at, {.request = std::move(body), .certificate = certificate});
    if (const auto failed = failure_of(*exchange)) return tl::unexpected(*failed);
    return std::get<Answer>(exchange->response->body);
  }

  // Makes any call.  The result has no `end` if the client has given up.
  std::shared_ptr<const RpcExchange> call(const std::string& method,
                                          NodeId at,
                                          RpcExchange request);

  // Returns nullopt if the call has succeeded.
  static std::optional<protocol_client::Failed> failure_of(const RpcExchange& exchange);

 private:
  bool read(const std::string& method,
            NodeId at,
            const protocol_server::RpcReading& reading,
            std::optional<Position> must_include);
  std::string choose_start(protocol_server::RpcReading& reading, std::uint32_t back);

  ClientCalls& calls_;
  // An entry that was read, for reads that start at its time.
  protocol_client::ReadEntry seen_;
};

}  // namespace holdfast::scenarios

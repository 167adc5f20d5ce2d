#pragma once

// The gRPC address of a simulated member.  It runs the calls of protocol/server/rpc, and replaces
// gRPC itself: the two ends of a call share an RpcExchange, which messages reach after a delay.

#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "protocol/server/rpc/append_stream_call.h"
#include "protocol/server/rpc/read_call.h"

#include "scenarios/cluster/certificates.h"

namespace holdfast::scenarios {

struct RpcExchange {
  using Body = decltype(protocol_client::Request::body);
  using Stream = std::vector<protocol_server::RpcAppends>;

  // The client's request.
  std::variant<Body, protocol_server::RpcReading, Stream> request;
  Certificate certificate = Certificate::kReader;
  // The client cancels the call after `lifetime`.  It may have announced that as its deadline.
  Duration lifetime{};
  bool has_deadline = true;
  // The time that each message takes.
  Duration delay{};

  // The answers that have reached the client.
  std::optional<protocol_client::Response> response{};
  std::vector<protocol_client::Entries> pages{};
  std::vector<std::vector<protocol_server::RpcAppended>> results{};
  std::optional<protocol_server::RpcEnd> end{};
};

class RpcPort : public protocol_server::RpcEndpoint {
 public:
  using RpcEndpoint::RpcEndpoint;

  void accept(const std::shared_ptr<RpcExchange>& exchange);

  // Ends all calls, as holdfastd does just before it exits.  Messages under way are lost.
  void close();

  void check_calls() const;

 private:
  template <typename Decisions>
  class Transport;
  class Unary;
  class Read;
  class AppendStream;

  std::vector<std::shared_ptr<protocol_server::RpcCall>> calls_;
  bool is_closed_ = false;
};

}  // namespace holdfast::scenarios

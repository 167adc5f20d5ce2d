#pragma once

// The call Watch of the gRPC API, without its transport (call.h).

#include <memory>
#include <optional>
#include <utility>

#include "protocol/server/rpc/call.h"

namespace holdfast::protocol_server {

struct RpcWatching {
  WatchRequest watch = {};
  // If false, the call begins with a query, and `watch` has only the question.
  bool has_previous = false;
  // Set if the request is invalid.  The call then fails with this error.
  std::optional<Failed> wrong = std::nullopt;
};

class RpcWatchCall : public RpcCall {
 public:
  RpcWatchCall(RpcEndpoint& endpoint, std::shared_ptr<const Peer> peer, RpcWatching watching)
      : RpcCall(endpoint, std::move(peer)),
        watching_(std::move(watching)) {}

  void begin() override;

 protected:
  // The transport starts to send `answered`, and then calls written().
  virtual void write(const Answered& answered) = 0;
  void written();

 private:
  void send(const Response& response);

  RpcWatching watching_;
};

}  // namespace holdfast::protocol_server

#pragma once

// The calls Changes and Dump of the gRPC API, without their transport (call.h).

#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "protocol/server/rpc/call.h"

namespace holdfast::protocol_server {

struct RpcFeeding {
  // The request for the next page.  It has no value after the last page of a dump.
  std::variant<std::monostate, ChangesRequest, DumpRequest> next = {};
  // Set if the client's request is invalid.  The call then fails with this error.
  std::optional<Failed> wrong = std::nullopt;
};

class RpcFeedCall : public RpcCall {
 public:
  RpcFeedCall(RpcEndpoint& endpoint, std::shared_ptr<const Peer> peer, RpcFeeding feeding)
      : RpcCall(endpoint, std::move(peer)),
        feeding_(std::move(feeding)) {}

  void begin() override;

 protected:
  // The transport starts to send `page`, and then calls written().
  virtual void write(const EventPage& page) = 0;
  void written();

 private:
  void send(const Response& response);

  RpcFeeding feeding_;
};

}  // namespace holdfast::protocol_server

#pragma once

// The gRPC API of a member (holdfast.proto).
//
// gRPC has threads of its own; a call crosses to the loop's thread once per message, and its state
// is touched there only.

#include "real/service/client_endpoint.h"

namespace holdfast::real {

// An OpenEndpoint.
tl::expected<std::unique_ptr<ClientEndpoint>, std::string> open_grpc_endpoint(
    EventLoop& loop, Journal& journal, const Config& config, ClientPort::Handle handle);

}  // namespace holdfast::real

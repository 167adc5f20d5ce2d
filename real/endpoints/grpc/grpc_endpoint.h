#pragma once

// The gRPC API of a member (holdfast.proto).
//
// gRPC has its own threads.  Each message of a call is passed to the event loop's thread, which is
// the only thread that touches the call's state.

#include "real/endpoints/client_endpoint.h"

namespace holdfast::real {

// Starts the gRPC server, which passes its requests to `handle`.  Returns null if the member has no
// grpc_address.  The function has the signature of OpenEndpoint (real/endpoints/client_endpoint.h).
tl::expected<std::unique_ptr<ClientEndpoint>, std::string> open_grpc_endpoint(
    EventLoop& loop, Journal& journal, const Config& config, ClientPort::Handle handle);

}  // namespace holdfast::real

#pragma once

// Converts between gRPC's byte buffers and messages.  Requests are decompressed and parsed here,
// within the limits that holdfast.proto states, because gRPC 1.51 would decompress a whole message
// before checking its size.

#include <cstddef>
#include <optional>

#include <google/protobuf/message_lite.h>
#include <grpcpp/server_builder.h>
#include <grpcpp/support/byte_buffer.h>

#include "protocol/client/messages.h"

#include "real/config/config.h"

namespace holdfast::real::grpc_api {

// Configures the server to pass requests on without decompressing them.  The exception is gRPC's
// built-in health service, which still receives its requests decompressed.  gRPC takes all
// interceptors of a server in one call, so pass any further interceptor as `other`.
void receive_payloads(grpc::ServerBuilder& builder,
                      const Config& config,
                      std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface> other);

// Parses `payload` into `request`, and releases the memory of `payload`.  Returns nullopt on
// success, or else the error kTooLarge or kBadRequest.  May be called from any thread.
std::optional<Failed> parse_payload(grpc::ByteBuffer& payload,
                                    const Config& config,
                                    google::protobuf::MessageLite& request);

grpc::ByteBuffer payload_of(const google::protobuf::MessageLite& response);

}  // namespace holdfast::real::grpc_api

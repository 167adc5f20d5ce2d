#pragma once

// The bytes of gRPC's messages.  Requests are inflated and parsed here, within the limits that
// holdfast.proto states: gRPC 1.51 would inflate a message whole before it looks at its size.

#include <cstddef>
#include <optional>

#include <google/protobuf/message_lite.h>
#include <grpcpp/server_builder.h>
#include <grpcpp/support/byte_buffer.h>

#include "protocol/client/messages.h"

#include "real/config/config.h"

namespace holdfast::real::grpc_api {

// Makes the server hand requests over as they came.  Its health service gets them inflated.
void receive_payloads(grpc::ServerBuilder& builder, const Config& config);

// Fills `request`, and releases the memory of `payload`.  The refusal is kTooLarge or kBadRequest.
// From any thread.
std::optional<Failed> parse_payload(grpc::ByteBuffer& payload,
                                    const Config& config,
                                    google::protobuf::MessageLite& request);

grpc::ByteBuffer payload_of(const google::protobuf::MessageLite& response);

}  // namespace holdfast::real::grpc_api

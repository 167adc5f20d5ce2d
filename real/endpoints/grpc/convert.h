#pragma once

// Converts between the structs of protocol/client/messages.h and the messages of the gRPC API.

#include <string>

#include <grpcpp/support/status.h>

#include "protocol/client/messages.h"

#include "real/config/config.h"
#include "real/endpoints/grpc/holdfast.pb.h"

namespace holdfast::real::grpc_api {

namespace v1 = ::holdfast::v1;

// The key of the trailing metadata in which a failed call carries its serialized v1::Failure.
inline constexpr const char* kFailureKey = "holdfast-failure-bin";

AppendRequest request_of(v1::AppendRequest&& in);
SubmitRequest request_of(v1::SubmitRequest&& in);
QueryRequest request_of(v1::QueryRequest&& in);

void fill(v1::Failure& out, const Failed& failed, const Config& config);
void fill(v1::Page& out, const Entries& page);
void fill(v1::StatusResponse& out, const MemberStatus& status, const Config& config);

void fill(v1::MembersResponse& out, const ListOfMembers& list, const Config& config);

ChangeMembersRequest request_of(const v1::ChangeMembersRequest& in);

// Converts an error into a gRPC status, whose code follows the table in holdfast.proto.
grpc::Status status_of(const Failed& failed);

}  // namespace holdfast::real::grpc_api

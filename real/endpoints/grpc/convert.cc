#include "real/endpoints/grpc/convert.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/client/health.h"
#include "protocol/text/terminal_text.h"

namespace holdfast::real::grpc_api {
namespace {

// Returns the member's gRPC address, or an empty string if it has none.  The address is looked up
// first in `listed`, the member list stored in the log, and then in the configuration file.
std::string address_of(NodeId id,
                       const Config& config,
                       const std::vector<ListedClient>& listed = {}) {
  for (const ListedClient& member : listed)
    if (member.id == id && !member.grpc_address.empty()) return member.grpc_address;
  for (const Config::Member& member : config.members)
    if (member.id == id && member.grpc_address) return member.grpc_address->text();
  return "";
}

grpc::StatusCode code_of(ErrorKind kind) {
  switch (kind) {
    case ErrorKind::kNotCoordinator:
    case ErrorKind::kChangeRefused:
    case ErrorKind::kNewcomerWaits:
    case ErrorKind::kRefused:
      return grpc::StatusCode::FAILED_PRECONDITION;
    case ErrorKind::kLostElection:
    case ErrorKind::kTooFewVoters:
    case ErrorKind::kNotVoting:
    case ErrorKind::kNotReady:
    case ErrorKind::kOverloaded:
    case ErrorKind::kStopping:
      return grpc::StatusCode::UNAVAILABLE;
    case ErrorKind::kDeadline:
    case ErrorKind::kNoQuorum:
    case ErrorKind::kNotCaughtUp:
      return grpc::StatusCode::DEADLINE_EXCEEDED;
    case ErrorKind::kUnknown:
      return grpc::StatusCode::ABORTED;
    case ErrorKind::kTooLarge:
    case ErrorKind::kBadTruncate:
    case ErrorKind::kBadRange:
    case ErrorKind::kBadRequest:
      return grpc::StatusCode::INVALID_ARGUMENT;
    case ErrorKind::kTruncated:
    case ErrorKind::kPastEnd:
    case ErrorKind::kPending:
    case ErrorKind::kMissing:
      return grpc::StatusCode::OUT_OF_RANGE;
    case ErrorKind::kDiskLow:
      return grpc::StatusCode::RESOURCE_EXHAUSTED;
    case ErrorKind::kNotAllowed:
      return grpc::StatusCode::PERMISSION_DENIED;
    case ErrorKind::kUnreachable:
    case ErrorKind::kBroken:
      break;
  }
  // kUnreachable and kBroken arise only in the client library and never in a member, so they have
  // no gRPC status code of their own.
  return grpc::StatusCode::INTERNAL;
}

// `Write` is AppendRequest or SubmitRequest.
template <typename Write, typename In>
Write keyed_write(std::string&& bytes, const In& in) {
  return {std::make_shared<const std::string>(std::move(bytes)),
          {.client = in.key().client(), .sequence = in.key().sequence()},
          in.has_after() ? std::optional(Position{std::min(in.after(), Position::max().value)})
                         : std::nullopt};
}

}  // namespace

AppendRequest request_of(v1::AppendRequest&& in) {
  return keyed_write<AppendRequest>(std::move(*in.mutable_entry()), in);
}

SubmitRequest request_of(v1::SubmitRequest&& in) {
  return keyed_write<SubmitRequest>(std::move(*in.mutable_command()), in);
}

QueryRequest request_of(v1::QueryRequest&& in) {
  return {std::move(*in.mutable_question()),
          in.stale() ? Consistency::kStale : Consistency::kLinearizable};
}

void fill(v1::Failure& out, const Failed& failed, const Config& config) {
  out.set_kind(std::string(error_name(failed.kind)));
  out.set_text(failed.text);
  out.set_too_old(failed.is_too_old);
  if (failed.position) out.set_position(failed.position->value);
  if (!failed.coordinator) return;
  out.set_coordinator(failed.coordinator->value);
  out.set_coordinator_address(address_of(*failed.coordinator, config, failed.members));
}

void fill(v1::Page& out, const Entries& page) {
  for (const ReadEntry& entry : page.entries) {
    v1::Entry& added = *out.add_entries();
    added.set_position(entry.position.value);
    added.set_entry(*entry.bytes);
    added.set_time_ms(entry.time_ms);
    if (entry.key == IdempotencyKey{}) continue;
    added.mutable_key()->set_client(entry.key.client);
    added.mutable_key()->set_sequence(entry.key.sequence);
  }
}

void fill(v1::StatusResponse& out, const MemberStatus& status, const Config& config) {
  out.set_member(status.member.value);
  out.set_status(std::string(protocol_client::shown_status(status)));
  out.set_coordinates(status.role == MemberRole::kCoordinator);
  out.set_begin(status.begin.value);
  if (status.end) out.set_end(status.end->value);
  if (status.learned) out.set_learned(status.learned->value);
  if (status.coordinator) {
    out.set_coordinator(status.coordinator->value);
    out.set_coordinator_address(address_of(*status.coordinator, config));
  }
  out.set_incarnation(status.incarnation.value);
  out.set_connected(status.connected);
  out.set_uptime_ms(static_cast<std::uint64_t>(status.uptime.ns() / 1'000'000));
  out.set_refuses_appends(status.refuses_appends);
  out.set_cluster(config.cluster);
  out.set_age_ms(static_cast<std::uint64_t>(status.age.value_or(Duration()).ns() / 1'000'000));
  out.set_out_of_touch(status.out_of_touch);
  for (const LinkStatus& link : status.links) {
    v1::LinkStatus& added = *out.add_links();
    added.set_to(link.to.value);
    added.set_round_trip_us(static_cast<std::uint64_t>(link.round_trip.ns() / 1000));
    added.set_backlog_bytes(link.backlog_bytes);
    added.set_backlog_age_ms(static_cast<std::uint64_t>(link.backlog_age.ns() / 1'000'000));
  }
  if (!status.service) return;
  v1::ServiceStatus& service = *out.mutable_service();
  service.set_next(status.service->next.value);
  service.set_ready(status.service->is_ready);
  service.set_snapshot(status.service->snapshot.value);
  service.set_snapshot_bytes(status.service->snapshot_bytes);
  service.set_sessions(status.service->sessions);
  service.set_name(terminal_text(status.service->name));
  service.set_oldest(status.service->oldest);
  service.set_newest(status.service->newest);
  service.set_version(status.service->version);
  service.set_differs(status.service->differs);
  service.set_suspended(status.service->is_suspended);
}

void fill(v1::MembersResponse& out, const ListOfMembers& list, const Config& config) {
  const auto add = [&](const ListedClient& member, v1::ListedMember& listed) {
    listed.set_id(member.id.value);
    listed.set_address(member.address);
    listed.set_client_address(member.client_address);
    listed.set_grpc_address(address_of(member.id, config, {member}));
  };
  out.set_version(list.version);
  for (const ListedClient& member : list.members)
    add(member, *out.add_members());
  for (const ListedClient& member : list.goal)
    add(member, *out.add_goal());
  out.set_waits_for(list.waits_for);
}

// Ids out of range become 0, which no member has.
ChangeMembersRequest request_of(const v1::ChangeMembersRequest& in) {
  using Purpose = ChangeMembersRequest::Purpose;
  ChangeMembersRequest request{.add = {in.add().begin(), in.add().end()},
                               .purpose = in.cancel() ? Purpose::kCancel : Purpose::kChange,
                               .instead = in.instead(),
                               .two = in.two()};
  if (in.has_version()) request.version = in.version();
  for (const std::uint32_t id : in.remove())
    request.remove.push_back(NodeId{static_cast<std::uint8_t>(id > 255 ? 0 : id)});
  return request;
}

grpc::Status status_of(const Failed& failed) {
  return {code_of(failed.kind), std::string(error_name(failed.kind)) + ": " + failed.text};
}

}  // namespace holdfast::real::grpc_api

#include "protocol/client/request_traits.h"

#include <array>
#include <type_traits>
#include <variant>

#include "protocol/link/hello.h"

namespace holdfast::protocol_client {
namespace {

using AtShutdown = RequestTraits::AtShutdown;
using CountsAs = RequestTraits::CountsAs;
using Effect = RequestTraits::Effect;
using Forwarding = RequestTraits::Forwarding;
using Repeat = RequestTraits::Repeat;
using RoleCheck = RequestTraits::RoleCheck;

// Each kind of request has one overload, in the order of Request::body.  There is no generic
// overload, so that a new kind does not compile until its traits are stated.

RequestTraits traits_of_kind(const AppendRequest& request) {
  return {.name = "append",
          .role = Role::kAppend,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kWrites,
          .entries = request.count(),
          .forwarding = Forwarding::kToCoordinator,
          .at_shutdown = AtShutdown::kAwaited,
          .counts_as = CountsAs::kWriter,
          .repeat = Repeat::kAlways};
}

RequestTraits traits_of_kind(const ReadRequest&) {
  return {.name = "read",
          .role = Role::kRead,
          .role_check = RoleCheck::kAlsoOnResponse,
          .since = kClientVersionMin,
          .effect = Effect::kNone,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kReader,
          .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const TruncateRequest&) {
  return {.name = "truncate",
          .role = Role::kTruncate,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kWrites,
          .entries = 0,
          .forwarding = Forwarding::kToCoordinator,
          .at_shutdown = AtShutdown::kAwaited,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kNever};
}

// Clients need the status, the members and the listeners to find the right machine, so these
// requests require no access role.
RequestTraits traits_of_kind(const StatusRequest& request) {
  return {.name = "status",
          .role = request.backed_up ? std::optional(Role::kRead) : std::nullopt,
          .role_check = RoleCheck::kOnArrival,
          .since = request.backed_up ? kGapsVersion : kClientVersionMin,
          .effect = Effect::kNone,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const CatchupRequest&) {
  return {.name = "catchup",
          .role = Role::kRead,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kNone,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kReader,
          .repeat = Repeat::kNever};
}

// Despite Forwarding::kNone, Forwarder::handle() may pass this request on to the coordinator, if
// the member that receives it is the one that should take over.
RequestTraits traits_of_kind(const HandOverRequest&) {
  return {.name = "hand_over",
          .role = Role::kAdminister,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kAdministers,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const MembersRequest&) {
  return {.name = "members",
          .role = std::nullopt,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kNone,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const ChangeMembersRequest& request) {
  return {
      .name = "change_members",
      .role = Role::kAdminister,
      .role_check = RoleCheck::kOnArrival,
      .since = request.finishes() && request.format >= kFormat5 ? kGapsVersion : kClientVersionMin,
      .effect = Effect::kAdministers,
      .entries = 0,
      .forwarding = Forwarding::kListenerRedirects,
      .at_shutdown = AtShutdown::kAwaited,
      .counts_as = CountsAs::kNeither,
      .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const ListenersRequest& request) {
  using Detail = ListenersRequest::Detail;
  const Role role = request.detail == Detail::kReaders ? Role::kRead : Role::kAdminister;
  const bool has_detail = request.detail != Detail::kNone;
  return {.name = "listeners",
          .role = has_detail ? std::optional(role) : std::nullopt,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kNone,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const KickListenerRequest&) {
  return {.name = "kick_listener",
          .role = Role::kAdminister,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kAdministers,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const ResetUpstreamsRequest&) {
  return {.name = "reset_upstreams",
          .role = Role::kAdminister,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kAdministers,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const FindRequest&) {
  return {.name = "find",
          .role = Role::kRead,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kNone,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kNever};
}

RequestTraits traits_of_kind(const RetentionRequest& request) {
  using Purpose = RetentionRequest::Purpose;
  const Purpose purpose = request.purpose;
  const bool is_for_readers = purpose == Purpose::kShow || purpose == Purpose::kHold ||
                              purpose == Purpose::kRelease || purpose == Purpose::kPin;
  return {.name = "retention",
          .role = is_for_readers ? Role::kRead : Role::kAdminister,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = purpose == Purpose::kShow ? Effect::kNone : Effect::kAdministers,
          .entries = 0,
          .forwarding = Forwarding::kToCoordinator,
          .at_shutdown = AtShutdown::kAwaited,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kIfCoordinatorAnswered};
}

RequestTraits traits_of_kind(const SubmitRequest&) {
  return {.name = "submit",
          .role = Role::kAppend,
          .role_check = RoleCheck::kOnArrival,
          .since = kClientVersionMin,
          .effect = Effect::kWrites,
          .entries = 1,
          .forwarding = Forwarding::kToCoordinator,
          .at_shutdown = AtShutdown::kAwaited,
          .counts_as = CountsAs::kWriter,
          .repeat = Repeat::kAlways};
}

RequestTraits traits_of_kind(const QueryRequest&) {
  return {.name = "query",
          .role = Role::kRead,
          .role_check = RoleCheck::kAlsoOnResponse,
          .since = kClientVersionMin,
          .effect = Effect::kNone,
          .entries = 0,
          .forwarding = Forwarding::kNone,
          .at_shutdown = AtShutdown::kStopped,
          .counts_as = CountsAs::kReader,
          .repeat = Repeat::kAsQuery};
}

RequestTraits traits_of_kind(const WatchRequest&) {
  RequestTraits traits = traits_of_kind(QueryRequest{});
  traits.name = "watch";
  return traits;
}

RequestTraits traits_of_kind(const ServiceRequest& request) {
  return {.name = "service",
          .role = Role::kAdminister,
          .role_check = RoleCheck::kOnArrival,
          .since = request.discards_from ? kGapsVersion : kClientVersionMin,
          .effect = Effect::kAdministers,
          .entries = 0,
          .forwarding = Forwarding::kListenerRedirects,
          .at_shutdown = AtShutdown::kAwaited,
          .counts_as = CountsAs::kNeither,
          .repeat = Repeat::kAlways};
}

RequestTraits traits_of_kind(const ChangesRequest&) {
  RequestTraits traits = traits_of_kind(QueryRequest{});
  traits.name = "changes";
  traits.since = kGapsVersion;
  return traits;
}

RequestTraits traits_of_kind(const DumpRequest&) {
  RequestTraits traits = traits_of_kind(QueryRequest{});
  traits.name = "dump";
  traits.since = kGapsVersion;
  return traits;
}

template <typename... Kinds>
std::string_view name_of_kind(std::size_t index, std::type_identity<std::variant<Kinds...>>) {
  return std::array{traits_of_kind(Kinds{})...}.at(index).name;
}

}  // namespace

RequestTraits traits_of(const Request& request) {
  return std::visit([](const auto& body) { return traits_of_kind(body); }, request.body);
}

std::string_view request_name(std::size_t index) {
  return name_of_kind(index, std::type_identity<decltype(Request::body)>());
}

}  // namespace holdfast::protocol_client

#include "scenarios/cluster/bad_requests.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "protocol/client/route.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::ErrorKind;

struct BadRequest {
  std::string text;
  Certificate certificate;
  RpcExchange::Body body;
  ErrorKind error;
  // The gRPC method that can send this request, or "" if there is none.
  std::string method = {};
};

std::vector<BadRequest> requests_without_role(NodeId at) {
  using namespace protocol_client;  // NOLINT(google-build-using-namespace): a table of its types
  using enum Certificate;
  using Purpose = RetentionRequest::Purpose;
  constexpr ErrorKind kError = ErrorKind::kNotAllowed;
  return {{"a read by a writer", kWriter, ReadRequest{}, kError, "Read"},
          {"a catch-up by a writer", kWriter, CatchupRequest{}, kError, "CatchUp"},
          {"a search by a writer", kWriter, FindRequest{1}, kError},
          {"a truncation by a writer", kWriter, TruncateRequest{{1}}, kError, "Truncate"},
          {"a hold by a writer",
           kWriter,
           RetentionRequest{.purpose = Purpose::kHold, .hold = {"x", {1}}},
           kError,
           "Hold"},
          {"a limit by a reader",
           kReader,
           RetentionRequest{.purpose = Purpose::kSet, .age_ms = 9000},
           kError},
          {"a hand-over by a reader", kReader, HandOverRequest{at}, kError},
          {"a removal by a reader",
           kReader,
           ChangeMembersRequest{.remove = {at}},
           kError,
           "ChangeMembers"},
          {"a kick by a writer", kWriter, KickListenerRequest{"node1:7000"}, kError},
          {"a change of upstreams by a reader", kReader, ResetUpstreamsRequest{}, kError}};
}

std::vector<BadRequest> invalid_requests(std::size_t entry_bytes_max) {
  using namespace protocol_client;  // NOLINT(google-build-using-namespace): a table of its types
  using enum ErrorKind;
  using Purpose = RetentionRequest::Purpose;
  constexpr Certificate kAll = Certificate::kOperator;
  const auto large = std::make_shared<const std::string>(entry_bytes_max + 1, 'x');
  return {{"an entry that is too large", kAll, AppendRequest{large, {}}, kTooLarge, "Append"},
          {"a truncation past the end",
           kAll,
           TruncateRequest{Position::max()},
           kBadTruncate,
           "Truncate"},
          {"a range that ends before its start",
           kAll,
           ReadRequest{Position{1'000'001}, Position{1'000'000}},
           kBadRange,
           "Read"},
          {"a hold with a space in its name",
           kAll,
           RetentionRequest{.purpose = Purpose::kHold, .hold = {"a b", Position::max()}},
           kBadRequest,
           "Hold"},
          {"an age below 1 s",
           kAll,
           RetentionRequest{.purpose = Purpose::kSet, .age_ms = 999},
           kBadRequest},
          {"a size below 1 MiB",
           kAll,
           RetentionRequest{.purpose = Purpose::kShow, .bytes = (1 << 20) - 1},
           kBadRequest},
          {"a hand-over to no member", kAll, HandOverRequest{kNoSuchMachine}, kBadRequest},
          {"a newcomer without a port",
           kAll,
           ChangeMembersRequest{.add = {"node1"}},
           kChangeRefused,
           "ChangeMembers"},
          {"the kick of no listener", kAll, KickListenerRequest{"node99:7000"}, kBadRequest},
          {"an upstream without a port", kAll, ResetUpstreamsRequest{{"node1"}}, kBadRequest}};
}

std::vector<BadRequest> invalid_commands(int machines) {
  using namespace protocol_client;  // NOLINT(google-build-using-namespace): a table of its types
  using enum ErrorKind;
  using Purpose = RetentionRequest::Purpose;
  constexpr Certificate kAll = Certificate::kOperator;
  std::vector<NodeId> all;
  for_each_node(sim::NodeSet::first(machines), [&](NodeId id) { all.push_back(id); });
  const auto roles = [](const std::string& role, const std::string& name) {
    return RetentionRequest{.purpose = Purpose::kSetRoles, .roles = {{role, {name}}}};
  };
  const auto text = std::make_shared<const std::string>("x");
  const Retention::Hold long_name{std::string(Retention::kNameBytesMax + 1, 'x'), {1}};
  return {{"a change from a list that never was",
           kAll,
           ChangeMembersRequest{.version = 1 << 30, .remove = {NodeId{1}}},
           kChangeRefused},
          {"the removal of no member",
           kAll,
           ChangeMembersRequest{.remove = {kNoSuchMachine}},
           kChangeRefused},
          {"the removal of all members", kAll, ChangeMembersRequest{.remove = all}, kChangeRefused},
          {"a move of no member",
           kAll,
           ChangeMembersRequest{.moved = ListedClient{kNoSuchMachine, "node1:1", "node1:2"}},
           kChangeRefused},
          {"a move with one port for both uses",
           kAll,
           ChangeMembersRequest{.moved = ListedClient{{1}, "node99:1", "node99:1"}},
           kChangeRefused},
          {"an append after the end",
           kAll,
           AppendRequest{.entry = text, .key = {1, 1}, .after = Position{1ULL << 60}},
           kNotReady},
          {"an age above a century",
           kAll,
           RetentionRequest{.purpose = Purpose::kSet, .age_ms = kRetentionAgeMaxMs + 1},
           kBadRequest},
          {"a backup with a long name",
           kAll,
           RetentionRequest{.purpose = Purpose::kPin, .hold = long_name},
           kBadRequest},
          {"a role that does not exist", kAll, roles("own", "a"), kBadRequest},
          {"a role for an empty name", kAll, roles("read", ""), kBadRequest},
          {"a command without a service",
           kAll,
           SubmitRequest{.command = text, .key = {1, 1}},
           kBadRequest},
          {"a query without a service", kAll, QueryRequest{.question = "x"}, kBadRequest},
          {"a watch without a service", kAll, WatchRequest{.question = "x"}, kBadRequest}};
}

std::vector<BadRequest> requests_that_a_service_refuses(std::size_t entry_bytes_max) {
  using namespace protocol_client;  // NOLINT(google-build-using-namespace): a table of its types
  using enum ErrorKind;
  constexpr Certificate kAll = Certificate::kOperator;
  const auto bytes = [](std::size_t size) {
    return std::make_shared<const std::string>(size, 'x');
  };
  return {{"a plain append", kAll, AppendRequest{bytes(1), {}}, kBadRequest},
          {"a limit",
           kAll,
           RetentionRequest{.purpose = RetentionRequest::Purpose::kSet, .age_ms = 9000},
           kBadRequest},
          {"a command that is too large",
           kAll,
           SubmitRequest{bytes(entry_bytes_max), {1, 1}},
           kTooLarge}};
}

std::vector<BadRequest> bad_requests(ClientCalls& calls, NodeId at) {
  const ClientCalls::Host& host = calls.host();
  const std::size_t entry_bytes_max = host.options.entry_bytes_max;
  if (host.options.clients.has_class != 0) return requests_that_a_service_refuses(entry_bytes_max);
  std::vector<BadRequest> all = requests_without_role(at);
  std::ranges::move(invalid_requests(entry_bytes_max), std::back_inserter(all));
  std::ranges::move(invalid_commands(host.machines), std::back_inserter(all));
  const std::string own = calls.machine().addresses.member_address(at).text();
  all.push_back({"a machine as its own upstream",
                 Certificate::kOperator,
                 protocol_client::ResetUpstreamsRequest{{own}},
                 ErrorKind::kBadRequest});
  return all;
}

std::optional<protocol_client::Failed> send_by_rpc(RpcClient& rpc,
                                                   NodeId at,
                                                   const BadRequest& bad) {
  RpcExchange request{.request = bad.body, .certificate = bad.certificate};
  if (const auto* const read = std::get_if<protocol_client::ReadRequest>(&bad.body))
    request.request =
        protocol_server::RpcReading{.from = read->from, .to = read->to, .linearizable = true};
  return RpcClient::failure_of(*rpc.call(bad.method, at, std::move(request)));
}

// Returns true for an error that a member may report before it looks at the request.
bool is_no_verdict(ErrorKind kind, const BadRequest& bad) {
  const bool is_lost = kind == ErrorKind::kUnknown || kind == ErrorKind::kBroken ||
                       kind == ErrorKind::kUnreachable || kind == ErrorKind::kRefused ||
                       kind == ErrorKind::kStopping || kind == ErrorKind::kOverloaded;
  // A member checks the client's permissions first.  So if the request must fail with kNotAllowed,
  // the only other acceptable errors are those in `is_lost`, and kNotReady from a machine that does
  // not know the clients' roles yet.
  if (is_lost || bad.error == ErrorKind::kNotAllowed)
    return is_lost || kind == ErrorKind::kNotReady;
  return is_temporary_error(kind) || kind == ErrorKind::kNoQuorum ||
         kind == ErrorKind::kNotCaughtUp || kind == ErrorKind::kDiskLow;
}

// A client of another log must not get past the handshake.
void call_as_other_log(ClientCalls& calls, NodeId at) {
  StreamDialer dialer(calls.machine(), Certificate::kOperator);
  protocol_link::Hello hello = hello_of(calls.options_for(at), NodeId{});
  ++(calls.below(2) == 0 ? hello.cluster : hello.log);
  if (dialer.open(
          calls.machine().addresses.client_address(at), hello, dialer.now() + calls.timeout()))
    calls.object(properties::kAccess, "a client of another log is welcomed");
}

}  // namespace

std::string send_bad_request(ClientCalls& calls, RpcClient& rpc, NodeId at, std::uint32_t which) {
  const std::vector<BadRequest> all = bad_requests(calls, at);
  const std::size_t index = which % (all.size() + 1);
  if (index == all.size()) {
    call_as_other_log(calls, at);
    return "";
  }
  const BadRequest& bad = all[index];
  const auto failed =
      !bad.method.empty() && calls.below(2) == 0
          ? send_by_rpc(rpc, at, bad)
          : calls.ask_once(at, bad.certificate, {.body = bad.body, .forward = calls.below(2) == 0});
  if (failed && failed->kind == bad.error) return "";
  std::string wrong = bad.text + " must fail with `" + std::string(error_name(bad.error)) +
                      "`, but " + (failed ? "fails with " + error_text(*failed) : "succeeds");
  if (!failed || !is_no_verdict(failed->kind, bad)) calls.object(properties::kAccess, wrong);
  return wrong;
}

}  // namespace holdfast::scenarios

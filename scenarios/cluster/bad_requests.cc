#include "scenarios/cluster/bad_requests.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "protocol/client/request_traits.h"
#include "protocol/client/route.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::ErrorKind;

struct BadRequest {
  std::string text;
  RpcExchange::Body body;
  ErrorKind error;
  // The gRPC method that can send this request, or "" if there is none.
  std::string method = {};
  Certificate certificate = Certificate::kOperator;
};

// Lists every kind of request that needs a role, with the client that has this role.  `sender`
// sends them, except that a client without any role sends those that `sender` may make.
std::vector<BadRequest> requests_without_role(NodeId at, Certificate sender) {
  using namespace protocol_client;  // NOLINT(google-build-using-namespace): a table of its types
  using enum Certificate;
  using enum RetentionRequest::Purpose;
  std::vector<BadRequest> all;
  const auto add = [&](Certificate entitled, RpcExchange::Body body, const char* method = "") {
    const Certificate who = sender == entitled ? kVisitor : sender;
    const std::string text =
        "the request `" + std::string(request_name(body.index())) + "` of " + peer_of(who).name;
    all.push_back({text, std::move(body), ErrorKind::kNotAllowed, method, who});
  };
  const auto bytes = std::make_shared<const std::string>("forbidden");
  add(kWriter, AppendRequest{bytes, {}}, "Append");
  add(kWriter, SubmitRequest{bytes, {}}, "Submit");
  add(kCleaner, TruncateRequest{{1}}, "Truncate");
  add(kReader, ReadRequest{}, "Read");
  add(kReader, CatchupRequest{}, "CatchUp");
  add(kReader, FindRequest{1});
  add(kReader, QueryRequest{.question = "x"}, "Query");
  add(kReader, WatchRequest{.question = "x"});
  add(kReader, ChangesRequest{});
  add(kReader, DumpRequest{});
  add(kReader, StatusRequest{.backed_up = Position{1}});
  add(kReader, ListenersRequest{ListenersRequest::Detail::kReaders});
  add(kReader, RetentionRequest{});
  for (const auto purpose : {kHold, kRelease, kPin})
    add(kReader, RetentionRequest{.purpose = purpose, .hold = {"x", {1}}}, "Hold");
  add(kOperator, RetentionRequest{.purpose = kSet, .age_ms = 9000});
  add(kOperator, RetentionRequest{.purpose = kSetRoles, .roles = {{"read", {"*"}}}});
  for (const auto purpose : {kRevoke, kAdmit})
    add(kOperator, RetentionRequest{.purpose = purpose, .keys = {{peer_of(kContractor).key, "x"}}});
  add(kOperator, HandOverRequest{at});
  add(kOperator, ChangeMembersRequest{.remove = {at}}, "ChangeMembers");
  add(kOperator, ListenersRequest{ListenersRequest::Detail::kFiles});
  add(kOperator, KickListenerRequest{"node1:7000"});
  add(kOperator, ResetUpstreamsRequest{});
  add(kOperator, ServiceRequest{});
  return all;
}

std::vector<BadRequest> invalid_requests(std::size_t entry_bytes_max) {
  using namespace protocol_client;  // NOLINT(google-build-using-namespace): a table of its types
  using enum ErrorKind;
  using enum RetentionRequest::Purpose;
  const auto large = std::make_shared<const std::string>(entry_bytes_max + 1, 'x');
  const RetentionRequest spaced{.purpose = kHold, .hold = {"a b", Position::max()}};
  return {{"an entry that is too large", AppendRequest{large, {}}, kTooLarge, "Append"},
          {"a truncation past the end", TruncateRequest{Position::max()}, kBadTruncate, "Truncate"},
          {"a range that ends before its start",
           ReadRequest{Position{1'000'001}, Position{1'000'000}},
           kBadRange,
           "Read"},
          {"a hold with a space in its name", spaced, kBadRequest, "Hold"},
          {"an age below 1 s", RetentionRequest{.purpose = kSet, .age_ms = 999}, kBadRequest},
          {"a size below 1 MiB", RetentionRequest{.bytes = (1 << 20) - 1}, kBadRequest},
          {"a hand-over to no member", HandOverRequest{kNoSuchMachine}, kBadRequest},
          {"a newcomer without a port",
           ChangeMembersRequest{.add = {"node1"}},
           kChangeRefused,
           "ChangeMembers"},
          {"the kick of no listener", KickListenerRequest{"node99:7000"}, kBadRequest},
          {"an upstream without a port", ResetUpstreamsRequest{{"node1"}}, kBadRequest}};
}

std::vector<BadRequest> invalid_commands(int machines) {
  using namespace protocol_client;  // NOLINT(google-build-using-namespace): a table of its types
  using enum ErrorKind;
  using enum RetentionRequest::Purpose;
  using Change = ChangeMembersRequest;
  std::vector<NodeId> all;
  for_each_node(sim::NodeSet::first(machines), [&](NodeId id) { all.push_back(id); });
  const auto roles = [](const std::string& role, const std::string& name) {
    return RetentionRequest{.purpose = kSetRoles, .roles = {{role, {name}}}};
  };
  const auto move = [](NodeId id, const char* address, const char* client_address) {
    return Change{.moved = ListedClient{id, address, client_address}};
  };
  const auto text = std::make_shared<const std::string>("x");
  const RetentionRequest too_old{.purpose = kSet, .age_ms = kRetentionAgeMaxMs + 1};
  const RetentionRequest long_pin{.purpose = kPin,
                                  .hold = {std::string(Retention::kNameBytesMax + 1, 'x'), {1}}};
  return {{"a change of a future list",
           Change{.version = 1 << 30, .remove = {NodeId{1}}},
           kChangeRefused},
          {"the removal of no member", Change{.remove = {kNoSuchMachine}}, kChangeRefused},
          {"the removal of all members", Change{.remove = all}, kChangeRefused},
          {"a move of no member", move(kNoSuchMachine, "node1:1", "node1:2"), kChangeRefused},
          {"a move with one port for both uses", move({1}, "node99:1", "node99:1"), kChangeRefused},
          {"an append after the end", AppendRequest{text, {1, 1}, Position{1ULL << 60}}, kNotReady},
          {"an age above a century", too_old, kBadRequest},
          {"a backup with a long name", long_pin, kBadRequest},
          {"a role that does not exist", roles("own", "a"), kBadRequest},
          {"a role for an empty name", roles("read", ""), kBadRequest},
          {"a command without a service", SubmitRequest{text, {1, 1}}, kBadRequest},
          {"a query without a service", QueryRequest{.question = "x"}, kBadRequest},
          {"a watch without a service", WatchRequest{.question = "x"}, kBadRequest}};
}

std::vector<BadRequest> requests_that_a_service_refuses(std::size_t entry_bytes_max) {
  using namespace protocol_client;  // NOLINT(google-build-using-namespace): a table of its types
  using enum ErrorKind;
  using enum RetentionRequest::Purpose;
  const auto bytes = [](std::size_t size) {
    return std::make_shared<const std::string>(size, 'x');
  };
  return {
      {"a plain append", AppendRequest{bytes(1), {}}, kBadRequest},
      {"a limit", RetentionRequest{.purpose = kSet, .age_ms = 9000}, kBadRequest},
      {"a command that is too large", SubmitRequest{bytes(entry_bytes_max), {1, 1}}, kTooLarge}};
}

std::vector<BadRequest> bad_requests(ClientCalls& calls, NodeId at) {
  const ClientCalls::Host& host = calls.host();
  const std::size_t entry_bytes_max = host.options.entry_bytes_max;
  constexpr std::array kSenders{Certificate::kReader, Certificate::kWriter, Certificate::kCleaner};
  if (calls.below(2) == 0) return requests_without_role(at, kSenders[calls.below(kSenders.size())]);
  if (host.options.clients.has_class != 0) return requests_that_a_service_refuses(entry_bytes_max);
  std::vector<BadRequest> all = invalid_requests(entry_bytes_max);
  std::ranges::move(invalid_commands(host.machines), std::back_inserter(all));
  const std::string own = calls.machine().addresses.member_address(at).text();
  all.push_back({"a machine as its own upstream",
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

bool is_forbidden(const MemberListPtr& list, const protocol_client::Request& request) {
  static const RoleTable kInFiles = roles_of_certificates(false).table();
  if (request.peer == nullptr || request.peer->is_member) return false;
  if (list && list->access.revoked.contains(request.peer->key)) return true;
  const RoleTable& roles = list && !list->access.roles.empty() ? list->access.roles : kInFiles;
  const auto role = protocol_client::role_for(request);
  return role && !protocol_client::has_role(roles, *role, request.peer->name);
}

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

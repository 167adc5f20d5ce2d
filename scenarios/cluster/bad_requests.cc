#include "scenarios/cluster/bad_requests.h"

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

std::optional<protocol_client::Failed> send_by_rpc(RpcClient& rpc,
                                                   NodeId at,
                                                   const BadRequest& bad) {
  RpcExchange request{.request = bad.body, .certificate = bad.certificate};
  if (const auto* const read = std::get_if<protocol_client::ReadRequest>(&bad.body))
    request.request =
        protocol_service::RpcReading{.from = read->from, .to = read->to, .linearizable = true};
  return RpcClient::failure_of(*rpc.call(bad.method, at, std::move(request)));
}

// Returns true for an error that a member may report before it looks at the request.
bool is_no_verdict(ErrorKind kind, const BadRequest& bad) {
  const bool is_lost = kind == ErrorKind::kUnknown || kind == ErrorKind::kBroken ||
                       kind == ErrorKind::kUnreachable || kind == ErrorKind::kRefused ||
                       kind == ErrorKind::kStopping || kind == ErrorKind::kOverloaded;
  // A member checks the client's permissions first.  So if the request must fail with kNotAllowed,
  // only an error in `is_lost` may come instead.
  if (is_lost || bad.error == ErrorKind::kNotAllowed) return is_lost;
  // A member refuses all requests about retention until the operator has finished the upgrade of
  // the log's format.
  const bool is_retention = std::holds_alternative<protocol_client::RetentionRequest>(bad.body);
  return is_temporary_error(kind) || kind == ErrorKind::kNoQuorum ||
         kind == ErrorKind::kNotCaughtUp || (is_retention && kind == ErrorKind::kChangeRefused);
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
  std::vector<BadRequest> all = requests_without_role(at);
  for (BadRequest& invalid : invalid_requests(calls.host().options.entry_bytes_max))
    all.push_back(std::move(invalid));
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

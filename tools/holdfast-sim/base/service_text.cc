#include "tools/holdfast-sim/base/service_text.h"

#include <cstring>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "protocol/client/codec.h"
#include "protocol/client/request_traits.h"
#include "protocol/link/hello.h"
#include "protocol/model/text.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

#include "sim/network/streams.h"

#include "scenarios/cluster/certificates.h"

namespace holdfast::tools {
namespace {

using scenarios::Certificate;

// sim::Streams puts the id of the connection at this offset of a frame.  The lowest bits of the id
// count the caller's connections, and the byte above them is the port that it called.
constexpr std::size_t kConnectionOffset = 16;
constexpr int kConnectionCountBits = 24;

// Returns `label` and the position, or nothing if there is no position.
std::string if_set(std::string_view label, const std::optional<Position>& position) {
  return position ? fmt::format("{} {}", label, position->value) : "";
}

std::string member_ids_text(const std::vector<protocol_client::ListedClient>& members) {
  std::string text;
  for (const protocol_client::ListedClient& member : members)
    text += member.id == NodeId{} ? " " + member.address : fmt::format(" {}", member.id.value);
  return text;
}

std::string limits_text(std::optional<std::uint64_t> age_ms, std::optional<std::uint64_t> bytes) {
  const auto limit = [](std::string_view name, auto value, std::string_view unit) {
    if (!value) return std::string();
    return *value == 0 ? fmt::format(", no {} limit", name)
                       : fmt::format(", {} limit {} {}", name, *value, unit);
  };
  return limit("age", age_ms, "ms") + limit("size", bytes, "bytes");
}

std::string hold_text(const Retention::Hold& hold) {
  return fmt::format("hold \"{}\" from position {}", hold.name, hold.from.value);
}

// --- requests.  A kind without an overload of put_body() is shown by its name.

void put_body(const protocol_client::AppendRequest& body, ServiceMessage& out) {
  out.digest = Value::append(body.entry, body.key).digest();
  out.text = "append " + hash_text(*out.digest);
  out.details = fmt::format(", {} bytes", body.entry->size());
  if (body.key != IdempotencyKey{})
    out.details += fmt::format(", key {}.{}", body.key.client, body.key.sequence);
  if (body.after) out.details += fmt::format(", after {}", body.after->value);
  for (const auto& [bytes, key] : body.more)
    out.more_digests.push_back(Value::append(bytes, key).digest());
  if (!body.more.empty()) out.text += fmt::format(" and {} more", body.more.size());
}

void put_body(const protocol_client::TruncateRequest& body, ServiceMessage& out) {
  out.digest = Value::truncate(body.to).digest();
  out.text = fmt::format("truncate to {}", body.to.value);
}

void put_body(const protocol_client::ReadRequest& body, ServiceMessage& out) {
  out.text = (body.from ? if_set("read from", body.from) : "read from the beginning") +
             if_set(" to", body.to);
  out.details = if_set(", waits for position", body.await);
}

void put_body(const protocol_client::StatusRequest&, ServiceMessage& out) {
  out.purpose = ServiceMessage::Purpose::kStatus;
  out.text = "status";
}

void put_body(const protocol_client::CatchupRequest&, ServiceMessage& out) {
  out.text = "catch up";
}

void put_body(const protocol_client::HandOverRequest& body, ServiceMessage& out) {
  out.text = fmt::format("hand over to member {}", body.to.value);
}

void put_body(const protocol_client::MembersRequest&, ServiceMessage& out) {
  out.text = "list the members";
}

void put_body(const protocol_client::ChangeMembersRequest& body, ServiceMessage& out) {
  using Change = protocol_client::ChangeMembersRequest::Purpose;
  out.text = body.purpose == Change::kCancel          ? "cancel the change of members"
             : body.purpose == Change::kFinishUpgrade ? "finish the upgrade"
             : body.purpose == Change::kMarkMoved     ? "mark without a quorum"
             : body.purpose == Change::kCheckMove     ? "check without a quorum"
             : body.purpose == Change::kCallMoved     ? "apply without a quorum"
                                                      : "change the members";
  for (const std::string& address : body.add)
    out.text += ", add " + address;
  for (const NodeId id : body.remove)
    out.text += fmt::format(", remove {}", id.value);
  if (body.moved)
    out.text += fmt::format(", move {} to {}", body.moved->id.value, body.moved->address);
  if (body.version) out.details += fmt::format(", only at version {}", *body.version);
  if (body.instead) out.details += ", instead of the change under way";
  if (body.two) out.details += ", two members are intended";
}

void put_body(const protocol_client::ListenersRequest&, ServiceMessage& out) {
  out.text = "list the listeners";
}

void put_body(const protocol_client::KickListenerRequest& body, ServiceMessage& out) {
  out.text = "disconnect the listener " + body.address;
}

void put_body(const protocol_client::ResetUpstreamsRequest& body, ServiceMessage& out) {
  out.text = body.upstreams.empty() ? "allow any upstream" : "allow only the upstreams";
  for (const std::string& address : body.upstreams)
    out.text += " " + address;
}

void put_body(const protocol_client::FindRequest& body, ServiceMessage& out) {
  out.text = fmt::format("find the first entry since Unix time {} ms", body.since_ms);
}

void put_body(const protocol_client::SubmitRequest& body, ServiceMessage& out) {
  out.text = fmt::format("submit command {} of client {}", body.key.sequence, body.key.client);
  out.details = fmt::format(", {} bytes", body.command->size());
  if (body.after) out.details += fmt::format(", after {}", body.after->value);
}

void put_body(const protocol_client::QueryRequest& body, ServiceMessage& out) {
  out.text = body.consistency == protocol_client::Consistency::kStale ? "stale query" : "query";
  out.details = fmt::format(", {} bytes", body.question.size());
}

void put_body(const protocol_client::WatchRequest& body, ServiceMessage& out) {
  out.text = fmt::format("watch since position {}", body.position.value);
  out.details = fmt::format(", {} bytes", body.question.size());
}

void put_body(const protocol_client::ServiceRequest& body, ServiceMessage& out) {
  using Purpose = protocol_client::ServiceRequest::Purpose;
  out.text = body.purpose == Purpose::kRaiseVersion
                 ? fmt::format("raise the service's version to {}", body.version)
                 : fmt::format("write a snapshot after position {}", body.after.value);
  if (body.purpose == Purpose::kAccept) out.details = ", with its own state";
}

void put_body(const protocol_client::ChangesRequest& body, ServiceMessage& out) {
  out.text = fmt::format("changes from position {}", body.from.value);
}

void put_body(const protocol_client::DumpRequest& body, ServiceMessage& out) {
  out.text = fmt::format("dump from event {}", body.offset);
}

void put_body(const protocol_client::EventPage& body, ServiceMessage& out) {
  out.text = fmt::format("{} events, go on at position {}", body.events.size(), body.next.value);
}

void put_body(const protocol_client::Answered& body, ServiceMessage& out) {
  out.text = fmt::format("answered at position {}", body.position.value);
  out.details = fmt::format(", {} bytes", body.answer.size());
  out.positions = Interval{body.position, body.position};
}

std::string retention_text(const protocol_client::RetentionRequest& body) {
  using Change = protocol_client::RetentionRequest::Purpose;
  switch (body.purpose) {
    case Change::kShow:
      return "show the retention";
    case Change::kSet:
      return "set the retention";
    case Change::kHold:
      return "set the " + hold_text(body.hold);
    case Change::kRelease:
      return fmt::format("release the hold \"{}\"", body.hold.name);
    case Change::kPin:
      if (body.hold.from == Position::max()) return "end the pin of a backup";
      return fmt::format("pin the positions from {} for a backup", body.hold.from.value);
    case Change::kSetRoles:
      return "set the roles";
    case Change::kRevoke:
      return "revoke a certificate";
    case Change::kAdmit:
      return "take a revocation back";
    case Change::kCarryOut:
      return "apply the retention";
  }
  HOLDFAST_UNREACHABLE("purpose of a retention request");
}

void put_body(const protocol_client::RetentionRequest& body, ServiceMessage& out) {
  out.text = retention_text(body) + limits_text(body.age_ms, body.bytes);
}

// --- answers

void put_body(const protocol_client::Failed& body, ServiceMessage& out) {
  out.kind = ServiceMessage::Kind::kError;
  out.error = body;
  out.text =
      std::string(protocol_client::error_name(body.kind)) + if_set(" at position", body.position);
  if (body.coordinator) out.text += fmt::format(", coordinator {}", body.coordinator->value);
  out.text += fmt::format(", \"{}\"", body.text);
  if (body.position) out.positions = Interval{*body.position, *body.position};
}

void put_body(const protocol_client::Written& body, ServiceMessage& out) {
  out.text = fmt::format("written at position {}", body.position.value);
  out.positions = Interval{body.position, body.position};
}

void put_body(const protocol_client::Appended& body, ServiceMessage& out) {
  std::size_t written = 0;
  for (const auto& [position, failed] : body.outcomes) {
    if (failed) {
      out.details = fmt::format(", others: {}", protocol_client::error_name(failed->kind));
      continue;
    }
    const Interval known = out.positions.value_or(Interval{position, position});
    out.positions = Interval{std::min(known.first, position), std::max(known.last, position)};
    ++written;
  }
  out.text = fmt::format("{} of {} written", written, body.outcomes.size());
  if (out.positions)
    out.text += fmt::format(
        ", from position {} to {}", out.positions->first.value, out.positions->last.value);
}

void put_body(const protocol_client::Entries& body, ServiceMessage& out) {
  if (body.entries.empty()) {
    out.text = "no entries";
  } else {
    const Position first = body.entries.front().position;
    const Position last = body.entries.back().position;
    out.positions = Interval{first, last};
    out.text = first == last ? fmt::format("1 entry, at position {}", first.value)
                             : fmt::format("{} entries, from position {} to {}",
                                           body.entries.size(),
                                           first.value,
                                           last.value);
  }
  out.text += if_set(", more from", body.next);
}

void put_body(const protocol_client::MemberStatus& body, ServiceMessage& out) {
  out.text = fmt::format("member {} is {}, ", body.member.value, status_name(body.status));
  out.text +=
      body.coordinator ? fmt::format("coordinator {}", body.coordinator->value) : "no coordinator";
  out.text += fmt::format(", begin {}", body.begin.value) + if_set(", learned up to", body.learned);
  if (body.refuses_appends) out.text += ", refuses appends";
  if (!body.waits_for.empty()) out.text += fmt::format(", \"{}\"", body.waits_for);
}

void put_body(const protocol_client::CaughtUp& body, ServiceMessage& out) {
  out.text = body.upto ? if_set("caught up to position", body.upto) : "caught up, the log is empty";
}

void put_body(const protocol_client::HandedOver& body, ServiceMessage& out) {
  out.text = fmt::format("handed over, coordinator {}", body.coordinator.value);
}

void put_body(const protocol_client::ListOfMembers& body, ServiceMessage& out) {
  out.text = fmt::format("members{}, version {}", member_ids_text(body.members), body.version);
  if (!body.goal.empty()) out.text += ", changing to" + member_ids_text(body.goal);
  if (!body.waits_for.empty()) out.text += fmt::format(", \"{}\"", body.waits_for);
}

void put_body(const protocol_client::Branch& body, ServiceMessage& out) {
  out.text = body.votes ? "votes" : "learns from " + body.upstream.value_or("nobody");
  out.text += fmt::format(", has {} of at most {} listeners", body.listeners.size(), body.places);
  if (!body.waits_for.empty()) out.text += fmt::format(", \"{}\"", body.waits_for);
}

void put_body(const protocol_client::Found& body, ServiceMessage& out) {
  out.text = fmt::format("found position {}", body.position.value);
  out.positions = Interval{body.position, body.position};
}

void put_body(const protocol_client::RetentionReport& body, ServiceMessage& out) {
  out.text = fmt::format("retention keeps from position {}", body.keep_from.value) +
             limits_text(body.retention.age_ms, body.retention.bytes);
  for (const Retention::Hold& hold : body.retention.holds)
    out.text += ", " + hold_text(hold);
}

// --- whole messages

std::string_view client_text(Certificate certificate) {
  switch (certificate) {
    case Certificate::kOperator:
      return "an operator";
    case Certificate::kMember:
      return "a member";
    case Certificate::kReader:
      return "a reader";
    case Certificate::kWriter:
      return "a writer";
    case Certificate::kCleaner:
      return "a client that truncates";
    case Certificate::kContractor:
      return "a writer whose role may be taken away";
    case Certificate::kVisitor:
      return "a client whose key may be revoked";
  }
  return "an unknown client";
}

void put_request(const protocol_client::Request& request, ServiceMessage& out) {
  const auto caller = static_cast<Certificate>(out.connection >> kConnectionCountBits & 0xff);
  out.id = request.id;
  using Effect = protocol_client::RequestTraits::Effect;
  const protocol_client::RequestTraits traits = traits_of(request);
  if (traits.effect == Effect::kWrites) out.purpose = ServiceMessage::Purpose::kWrite;
  if (traits.effect == Effect::kAdministers) out.purpose = ServiceMessage::Purpose::kAdministration;
  out.text = std::string_view(traits.name);
  const auto describe = [&](const auto& body) {
    if constexpr (requires { put_body(body, out); }) put_body(body, out);
  };
  std::visit(describe, request.body);
  if (caller == Certificate::kMember && traits.effect != Effect::kNone) {
    out.kind = ServiceMessage::Kind::kForwarded;
  } else {
    out.kind = ServiceMessage::Kind::kRequest;
    out.details += fmt::format(", by {}", client_text(caller));
  }
  if (request.forward) out.details += ", may be forwarded";
  out.details += ", timeout " + protocol_text::write_duration(request.patience);
}

void put_hello(const protocol_link::Hello& hello, ServiceMessage& out) {
  out.kind = ServiceMessage::Kind::kHello;
  std::string caller = fmt::format("member {}", hello.sender.value);
  if (hello.party == protocol_link::Party::kClient) {
    const std::string client =
        hello.config == protocol_link::kUrgentClient ? "an urgent client" : "a client";
    caller = hello.sender == NodeId{} ? client : caller + " as " + client;
  }
  if (hello.party == protocol_link::Party::kNonVoter) caller = "a listener's connection";
  out.text = fmt::format(
      "from {} to {}, versions {} to {}",
      caller,
      hello.receiver == NodeId{} ? "any machine" : fmt::format("member {}", hello.receiver.value),
      hello.version_min,
      hello.version_max);
}

void put_welcome(const protocol_link::Welcome& welcome, ServiceMessage& out) {
  const bool is_refusal = welcome.verdict != protocol_link::Verdict::kWelcome;
  out.kind = is_refusal ? ServiceMessage::Kind::kRefusal : ServiceMessage::Kind::kWelcome;
  out.text = is_refusal ? std::string(protocol_link::verdict_text(welcome.verdict))
                        : fmt::format("version {}", welcome.version);
  if (welcome.challenge != 0) out.text += ", challenge " + hash_text(welcome.challenge);
}

}  // namespace

std::optional<ServiceMessage> decode_service_message(std::string_view frame) {
  const auto payload = sim::Streams::payload_of(frame);
  if (!payload || payload->empty()) return std::nullopt;
  ServiceMessage out;
  std::memcpy(&out.connection, frame.data() + kConnectionOffset, sizeof(out.connection));
  if (const auto hello = protocol_link::decode_hello(*payload)) {
    put_hello(*hello, out);
  } else if (const auto welcome = protocol_link::decode_welcome(*payload)) {
    put_welcome(*welcome, out);
  } else if (const auto challenge = protocol_link::decode_proof(*payload)) {
    out.kind = ServiceMessage::Kind::kProof;
    out.text = "repeats challenge " + hash_text(*challenge);
  } else if (const auto request = protocol_client::decode_request(*payload)) {
    put_request(*request, out);
  } else if (const auto response = protocol_client::decode_response(*payload)) {
    out.kind = ServiceMessage::Kind::kAnswer;
    out.id = response->id;
    std::visit([&](const auto& body) { put_body(body, out); }, response->body);
  } else {
    return std::nullopt;
  }
  out.text = protocol_text::terminal_text(out.text);
  return out;
}

std::string_view kind_text(ServiceMessage::Kind kind) {
  switch (kind) {
    case ServiceMessage::Kind::kHello:
      return "hello";
    case ServiceMessage::Kind::kWelcome:
      return "welcome";
    case ServiceMessage::Kind::kRefusal:
      return "connection refused";
    case ServiceMessage::Kind::kProof:
      return "proof";
    case ServiceMessage::Kind::kRequest:
      return "request";
    case ServiceMessage::Kind::kForwarded:
      return "forwarded request";
    case ServiceMessage::Kind::kAnswer:
      return "answer";
    case ServiceMessage::Kind::kError:
      return "error";
  }
  HOLDFAST_UNREACHABLE("kind of a message of the service");
}

std::string service_text(const ServiceMessage& message) {
  return fmt::format("{}: {}{} (connection {}{})",
                     kind_text(message.kind),
                     message.text,
                     message.details,
                     message.connection % (std::uint64_t{1} << kConnectionCountBits),
                     message.id == 0 ? "" : fmt::format(", request {}", message.id));
}

}  // namespace holdfast::tools

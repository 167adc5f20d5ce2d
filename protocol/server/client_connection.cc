#include "protocol/server/client_connection.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/codec.h"

namespace holdfast::protocol_server {

ClientConnection::ClientConnection(const Context& context, NodeId member, Events events)
    : context_(context),
      events_(std::move(events)),
      late_(context.loop, [this] { end(problem_); }) {
  context_.hello.receiver = member;
  const std::string listed = context.address_of(member);
  if (context.configured_address_of) fallback_ = context.configured_address_of(member);
  if (fallback_ == listed) fallback_.clear();
  call(listed);
}

void ClientConnection::call(const std::string& address) {
  HOLDFAST_REQUIRE(!is_up());
  const auto to = Address::parse(address);
  problem_ = to ? "no answer in time" : "its client address is not known";
  late_.set(context_.loop.now() + (to ? context_.call_deadline : Duration()));
  if (!to) return;
  connection_ = context_.dial(
      *to,
      context_.limits,
      {.connected =
           [this] {
             // The timeout starts again for the hello, because connecting and the hello together
             // take several round trips.
             late_.set(context_.loop.now() + context_.call_deadline);
             connection_->send(std::make_shared<const std::string>(encode(context_.hello)));
           },
       .frame = [this](const Frame& frame) { on_frame(frame); },
       .closed = [this](const std::string& why) { end(why); },
       .partial =
           [this] {
             if (is_up()) return std::function(events_.moved)();
           }});
}

ClientConnection::~ClientConnection() {
  if (connection_) connection_->close();
}

tl::expected<bool, Failed> ClientConnection::send(const Request& request) {
  HOLDFAST_REQUIRE(is_up());
  if (auto refusal = too_new_for(welcome_->version, request)) return tl::unexpected(*refusal);
  std::string bytes = encode(request, welcome_->version);
  if (bytes.size() > welcome_->frame_bytes_max) {
    return tl::unexpected(Failed{
        .kind = ErrorKind::kTooLarge,
        .text = "nothing written: the entry is larger than the coordinator's entry_bytes_max"});
  }
  return connection_->send(std::make_shared<const std::string>(std::move(bytes)));
}

// Each callback is copied before it is called, because it may destroy this object.
void ClientConnection::on_frame(const Frame& frame) {
  if (is_up()) {
    if (*frame == kProgressFrame) return std::function(events_.moved)();
    auto response = decode_response(*frame);
    if (!response) return end(response.error());
    return std::function(events_.answered)(std::move(*response));
  }
  const auto welcome = decode_welcome(*frame);
  if (!welcome) return end("the server at its client address is not a holdfast member");
  if (const auto why = refusal_in(*welcome, context_.hello); !why.empty())
    return end(std::string(why));
  // A machine must not pass requests on to the cluster that has replaced its own.
  if (welcome->heir != 0) return end(std::string(verdict_text(Verdict::kCluster)));
  welcome_ = welcome;
  late_.cancel();
  return std::function(events_.up)();
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the text may be this object's
void ClientConnection::end(std::string why) {
  if (connection_) connection_->close();
  if (!is_up() && !fallback_.empty()) return call(std::exchange(fallback_, {}));
  welcome_.reset();
  late_.cancel();
  return std::function(events_.ended)(why);
}

void ClientConnection::check_state() const {
  HOLDFAST_CHECK(late_.is_set() == !is_up(), context_.hello.receiver);
}

std::string client_address_in(const ListOfMembers& list, NodeId member) {
  const auto listed = std::ranges::find(list.members, member, &ListedClient::id);
  return listed == list.members.end() ? "" : listed->client_address;
}

}  // namespace holdfast::protocol_server

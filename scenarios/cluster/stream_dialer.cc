#include "scenarios/cluster/stream_dialer.h"

#include <algorithm>
#include <utility>

#include "protocol/client/causes.h"
#include "protocol/client/codec.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::ErrorKind;
using protocol_client::Failed;

constexpr const char* kLate = "no answer in time";
constexpr protocol_link::Connection::Limits kLimits{.frame_bytes_max = 1 << 30,
                                                    .queue_bytes_max = 1 << 30};

}  // namespace

StreamChannel::StreamChannel(ClientMachine& machine,
                             const protocol_link::Address& to,
                             Certificate certificate)
    : readable_(machine.scheduler),
      connection_(machine.streams.dial(
          machine_at(to),
          kLimits,
          {.connected = nullptr,
           .frame =
               [this, &machine](const Frame& frame) {
                 heard_at_ = machine.scheduler.now();
                 if (*frame == protocol_client::kProgressFrame) return;
                 frames_.push_back(frame);
                 readable_.notify_all();
               },
           .closed =
               [this](const std::string& why) {
                 ended_ = why;
                 readable_.notify_all();
               },
           .partial = [this, &machine] { heard_at_ = machine.scheduler.now(); }},
          stream_port_of(to, certificate))) {}

protocol_client::ClientResult<void> StreamChannel::greet(const protocol_link::Hello& hello,
                                                         Instant deadline) {
  Frame frame;
  Error wrong = send_frame(encode(hello), deadline);
  if (wrong.empty()) wrong = receive_frame(frame, deadline);
  if (!wrong.empty()) return tl::unexpected(Failed{.kind = ErrorKind::kUnreachable, .text = wrong});
  const auto welcome = protocol_link::decode_welcome(*frame);
  HOLDFAST_CHECK(welcome.has_value(), frame->size());
  welcome_ = *welcome;
  const std::string_view refusal = refusal_in(welcome_, hello);
  if (refusal.empty()) return {};
  return tl::unexpected(Failed{.kind = ErrorKind::kRefused,
                               .text = std::string(refusal),
                               .cause = protocol_client::cause_of(welcome_.verdict)});
}

protocol_client::Channel::Error StreamChannel::send_frame(std::string_view body, Instant) const {
  return connection_->send(std::make_shared<const std::string>(body)) ? "" : ended_;
}

bool StreamChannel::await_readable(Instant deadline) {
  return readable_.await_until(deadline, [this] { return is_readable(); });
}

protocol_client::Channel::Error StreamChannel::receive_frame(Frame& frame, Instant deadline) {
  if (!await_readable(deadline)) return kLate;
  if (frames_.empty()) return ended_;
  frame = std::move(frames_.front());
  frames_.pop_front();
  return "";
}

protocol_client::ClientResult<std::unique_ptr<StreamChannel>> StreamDialer::open_stream(
    const protocol_link::Address& to, const protocol_link::Hello& hello, Instant deadline) {
  const NodeId member = machine_at(to);
  if (const Instant answers = machine_.unresolved_until[member]; answers > now()) {
    sleep_until(std::min(answers, deadline));
    if (now() >= deadline) {
      return tl::unexpected(Failed{.kind = ErrorKind::kUnreachable, .text = kLate});
    }
  }
  auto channel =
      std::make_unique<StreamChannel>(machine_, machine_.addresses.resolve(to), certificate_);
  if (auto greeted = channel->greet(hello, deadline); !greeted)
    return tl::unexpected(greeted.error());
  return channel;
}

}  // namespace holdfast::scenarios

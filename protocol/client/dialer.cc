#include "protocol/client/dialer.h"

#include <algorithm>
#include <utility>

#include "protocol/client/codec.h"

namespace holdfast::protocol_client {
namespace {

Failed failed(ErrorKind kind, std::string text) {
  return {.kind = kind, .text = std::move(text)};
}

}  // namespace

Hello hello_of(const ClientOptions& options, NodeId receiver) {
  return {.party = Party::kClient,
          .version_max = kClientVersion,
          .cluster = options.cluster,
          .log = options.log,
          .receiver = receiver};
}

ClientResult<Response> exchange(Channel& channel, Request request, Instant now, Instant deadline) {
  const std::uint64_t id = request.id;
  return send_request(channel, std::move(request), now, deadline).and_then([&] {
    return receive_response(channel, id, deadline);
  });
}

ClientResult<void> send_request(Channel& channel, Request request, Instant now, Instant deadline) {
  if (auto refusal = too_new_for(channel.version(), request)) return tl::unexpected(*refusal);
  request.patience =
      std::clamp(deadline - now, Duration::milliseconds(1), Duration::seconds(86'400));
  const std::string bytes = encode(request, channel.version());
  if (bytes.size() > channel.frame_bytes_max()) {
    return tl::unexpected(failed(ErrorKind::kTooLarge,
                                 "request too large: " + std::to_string(bytes.size()) +
                                     " bytes; the member accepts at most " +
                                     std::to_string(channel.frame_bytes_max())));
  }
  if (const auto wrong = channel.send_frame(bytes, deadline); !wrong.empty()) {
    return tl::unexpected(failed(ErrorKind::kBroken, wrong));
  }
  return {};
}

ClientResult<Response> receive_response(Channel& channel, std::uint64_t id, Instant deadline) {
  Frame frame;
  if (const auto wrong = channel.receive_frame(frame, deadline); !wrong.empty()) {
    return tl::unexpected(failed(ErrorKind::kBroken, wrong));
  }
  auto response = decode_response(*frame);
  if (!response) return tl::unexpected(failed(ErrorKind::kBroken, response.error()));
  // A channel has one request in flight at a time, so a response with another id is an error.
  if (response->id != id) {
    return tl::unexpected(failed(ErrorKind::kBroken, "reply with an unknown request id"));
  }
  return std::move(*response);
}

}  // namespace holdfast::protocol_client

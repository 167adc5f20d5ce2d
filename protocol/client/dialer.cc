#include "protocol/client/dialer.h"

#include <algorithm>
#include <utility>

#include "protocol/env/lowered_limits.h"

#include "protocol/client/codec.h"

namespace holdfast::protocol_client {
namespace {

constexpr std::size_t kLargeEntryBytes = 64 << 10;

Failed failed(ErrorKind kind, std::string text) {
  return {.kind = kind, .text = std::move(text)};
}

}  // namespace

Channel::Error Channel::receive_extended(Frame& frame,
                                         Instant deadline,
                                         const WaitExtension& extension) {
  while (true) {
    Error wrong = receive_frame(frame, deadline);
    const Instant later = extension.end(deadline, heard_at());
    if (wrong.empty() || later == deadline) return wrong;
    deadline = later;
  }
}

Hello hello_of(const ClientOptions& options, NodeId receiver) {
  return {.party = Party::kClient,
          .version_min = kClientVersionMin,
          .version_max = kClientVersion,
          .cluster = options.cluster,
          .log = options.log,
          .receiver = receiver};
}

Hello urgent_hello_of(const ClientOptions& options, NodeId receiver) {
  Hello hello = hello_of(options, receiver);
  hello.config = protocol_link::kUrgentClient;
  return hello;
}

ClientResult<Response> exchange(Channel& channel,
                                Request request,
                                Instant now,
                                Instant deadline,
                                const WaitExtension& extension) {
  const std::uint64_t id = request.id;
  return send_request(channel, std::move(request), now, deadline, extension).and_then([&] {
    return receive_response(channel, id, deadline, extension);
  });
}

ClientResult<void> send_request(Channel& channel,
                                Request request,
                                Instant now,
                                Instant deadline,
                                const WaitExtension& extension) {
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
  if (const auto wrong = channel.send_extended(bytes, deadline, extension); !wrong.empty()) {
    return tl::unexpected(failed(ErrorKind::kBroken, wrong));
  }
  return {};
}

ClientResult<Response> receive_response(Channel& channel,
                                        std::uint64_t id,
                                        Instant deadline,
                                        const WaitExtension& extension) {
  Frame frame;
  if (const auto wrong = channel.receive_extended(frame, deadline, extension); !wrong.empty()) {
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

bool is_worth_asking_first(std::size_t entry_bytes, std::size_t frame_bytes_max) {
  return entry_bytes >= lowered(Limit::kLargeEntry, kLargeEntryBytes) &&
         entry_bytes + kClientOverheadBytes <= frame_bytes_max;
}

}  // namespace holdfast::protocol_client

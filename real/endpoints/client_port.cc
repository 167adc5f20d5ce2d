#include "real/endpoints/client_port.h"

#include <utility>

namespace holdfast::real {

ClientPort::ClientPort(EventLoop& loop, Journal& journal, ClientPortOptions options, Handle handle)
    : ClientConnections(loop,
                        journal,
                        {.hello = options.hello,
                         .limits = options.limits,
                         .hello_deadline = options.hello_deadline,
                         .pending_max = options.strangers_max,
                         .connections_max = options.connections_max,
                         .requests_max = options.requests_max,
                         .read_memory_bytes = options.read_memory_bytes,
                         .are_entries_moving = options.are_entries_moving},
                        std::move(handle)),
      event_loop_(loop),
      socket_options_(std::move(options)) {}

tl::expected<void, std::string> ClientPort::open() {
  auto listener = TcpListener::open(
      event_loop_,
      socket_options_.address,
      {.frame_bytes_max = kHelloBytesMax,
       .queue_bytes_max = socket_options_.limits.queue_bytes_max},
      [this](ConnectionPtr connection) { accept(std::move(connection)); },
      socket_options_.tls);
  if (!listener) return tl::unexpected(listener.error());
  listener_ = std::move(*listener);
  listener_->tell_failures([this](const std::string& why) { refusals().note_accept_failure(why); });
  return {};
}

void ClientPort::wind_down() {
  listener_.reset();
  ClientConnections::wind_down();
}

void ClientPort::close() {
  listener_.reset();
  ClientConnections::close();
}

}  // namespace holdfast::real

#include "tools/testing/posix/kernel/tcp.h"

#include <algorithm>
#include <cerrno>

#include <arpa/inet.h>

#include "sim/plan/keyed_random.h"

#include "scenarios/subjects/definition/history_text.h"

namespace holdfast::posix {

// This is the header of a simulated TCP segment.  A message on the simulated network consists of a
// checksum, this header, and the payload.
struct Tcp::Segment {
  Endpoint from;
  Endpoint to;
  std::uint64_t from_token = 0;
  std::uint64_t to_token = 0;
  std::uint64_t flags = 0;
  std::uint64_t position = 0;
  std::uint64_t received = 0;
  // For flow control, the segment's sender can receive bytes up to this offset in the stream.
  std::uint64_t limit = 0;
  std::uint64_t key = 0;
};

namespace {

enum SegmentFlag : std::uint64_t { kSyn = 1, kFin = 2, kRst = 4, kProbe = 8 };

constexpr std::size_t kSegmentBytesMax = 16 << 10;
constexpr int kOpeningTimeoutsMax = 6;
constexpr int kTimeoutsMax = 15;
constexpr Duration kTimeWait = Duration::seconds(60);

// Removes the header from the frame.  Returns nullopt if the frame is damaged.
std::optional<Tcp::Segment> take_header(std::string_view& frame) {
  constexpr std::size_t kSum = sizeof(std::uint64_t);
  if (frame.size() < kSum + sizeof(Tcp::Segment) ||
      from_bytes<std::uint64_t>(frame) != hash_bytes(frame.substr(kSum)))
    return std::nullopt;
  const auto segment = from_bytes<Tcp::Segment>(frame.substr(kSum));
  frame.remove_prefix(kSum + sizeof segment);
  return segment;
}

std::uint64_t receive_limit(const TcpConnection& c) {
  return std::max<std::uint64_t>(c.received, 1) + c.capacity -
         std::min(c.incoming.size(), c.capacity);
}

bool has_unacknowledged(const TcpConnection& c) {
  return c.acknowledged < c.written + (c.is_shut_down ? 1 : 0);
}

void mark_broken(TcpConnection& c, int error) {
  c.is_broken = true;
  c.error = error;
  c.timer = Instant::never();
  ++c.arrivals;
}

void take_bytes(TcpConnection& c, const Tcp::Segment& segment, std::string_view bytes) {
  const std::uint64_t before = c.received;
  c.received = std::max<std::uint64_t>(c.received, 1);
  if ((segment.flags & kFin) != 0) c.peer_end = segment.position;
  if (!bytes.empty()) c.early[segment.position] = bytes;
  while (!c.early.empty() && c.early.begin()->first <= c.received) {
    const auto part = c.early.extract(c.early.begin());
    const std::size_t known = std::min(c.received - part.key(), part.mapped().size());
    c.incoming.append(part.mapped(), known);
    c.received += part.mapped().size() - known;
  }
  if (c.received == c.peer_end) {
    ++c.received;
    c.has_peer_ended = true;
  }
  if (c.received != before) ++c.arrivals;
}

}  // namespace

std::string to_string(Endpoint endpoint) {
  return fmt::format("{}:{}", ::inet_ntoa({htonl(endpoint.address)}), endpoint.port);
}

bool has_data(std::string_view frame) {
  return frame.size() > sizeof(std::uint64_t) + sizeof(Tcp::Segment);
}

std::string segment_text(std::string_view frame) {
  constexpr std::size_t kShown = 60;
  const auto segment = take_header(frame);
  if (!segment) return "a damaged segment";
  const std::uint64_t flags = segment->flags;
  const char* const name = flags == kSyn     ? "SYN"
                           : flags == kFin   ? "FIN"
                           : flags == kRst   ? "RST"
                           : flags == kProbe ? "probe"
                                             : "ACK";
  return fmt::format("port {} to {}: {}{}",
                     segment->from.port,
                     segment->to.port,
                     frame.empty() ? name : testing::in_quotes(frame.substr(0, kShown)),
                     frame.size() > kShown ? "..." : "");
}

std::shared_ptr<TcpConnection> Tcp::add(Endpoint local, Endpoint peer) {
  const BootSettings& settings = simulator_.settings();
  const std::uint64_t token = mix(~settings.boot_key, ++opened_) | 1;
  const auto capacity =
      static_cast<std::size_t>(sim::log_uniform(settings.machine_key, 4 << 10, 256 << 10));
  return connections_[token] = std::make_shared<TcpConnection>(
             TcpConnection{.local = local, .peer = peer, .token = token, .capacity = capacity});
}

std::shared_ptr<TcpConnection> Tcp::connect(Endpoint local, Endpoint peer) {
  std::shared_ptr<TcpConnection> connection = add(local, peer);
  connection->key = threads_.draw();
  update(*connection);
  return connection;
}

TcpListener* Tcp::listen(Endpoint at) {
  return listener_for(at) != nullptr ? nullptr : &listeners_[at];
}

TcpListener* Tcp::listener_for(Endpoint at) {
  for (auto& [own, listener] : listeners_)
    if (own.overlaps(at)) return &listener;
  return nullptr;
}

bool Tcp::is_in_use(Endpoint at, bool shares_port) const {
  const auto is_in_the_way = [&](Endpoint other, bool other_shares) {
    return other.overlaps(at) && !(shares_port && other_shares);
  };
  for (const auto& [what, until] : lingering_)
    if (until > threads_.now() && is_in_the_way(what.first, what.second)) return true;
  return std::ranges::any_of(connections_, [&](const auto& each) {
    return !each.second->is_broken && is_in_the_way(each.second->local, each.second->shares_port);
  });
}

void Tcp::stop_listening(Endpoint at) {
  for (const std::shared_ptr<TcpConnection>& waiting : listeners_.at(at).queue)
    reset(*waiting, ECONNRESET);
  listeners_.erase(at);
}

void Tcp::transmit(Segment segment, std::string_view bytes) {
  std::string frame = bytes_of(segment).append(bytes);
  frame.insert(0, bytes_of(hash_bytes(frame)));
  const int to = segment.to.machine();
  if (to == 0 || to == simulator_.self().value) return own_frames_.push_back(std::move(frame));
  simulator_.send({Message::Kind::kSend, {to}, std::move(frame)});
}

void Tcp::send(TcpConnection& c, std::uint64_t flags, std::string_view bytes) {
  c.announced_limit = receive_limit(c);
  transmit(
      {c.local, c.peer, c.token, c.peer_token, flags, c.sent, c.received, c.announced_limit, c.key},
      bytes);
  c.sent += flags == kSyn || flags == kFin ? 1 : bytes.size();
}

void Tcp::update(TcpConnection& c) {
  if (c.is_broken) return;
  if (c.sent == 0) send(c, kSyn);
  if (c.is_established()) {
    for (const std::uint64_t end = std::min(c.written, c.peer_limit); c.sent < end;)
      send(c,
           0,
           std::string_view(c.outgoing)
               .substr(c.sent - c.acknowledged, std::min(end - c.sent, kSegmentBytesMax)));
    c.has_ended_first = c.has_ended_first || (c.is_shut_down && !c.has_peer_ended);
    if (c.is_shut_down && c.sent == c.written) send(c, kFin);
    if (receive_limit(c) >= c.announced_limit + c.capacity / 2) send(c, 0);
  }
  const bool expects_answer = has_unacknowledged(c) || c.timeouts > 0;
  c.timer = std::min(
      c.timer,
      threads_.now() + (expects_answer ? timeout_ * (1 << std::min(c.timeouts, 4)) : c.keepalive));
}

void Tcp::close(TcpConnection& c) {
  c.is_closed = c.is_shut_down = true;
  c.incoming.empty() && c.is_established() ? update(c) : reset(c, ECONNRESET);
}

void Tcp::reset(TcpConnection& c, int error) {
  if (c.is_broken) return;
  if (c.peer_token != 0) send(c, kRst);
  mark_broken(c, error);
}

void Tcp::refuse(const Segment& segment) {
  if (segment.flags != kRst)
    transmit({segment.to, segment.from, segment.to_token, segment.from_token, kRst});
}

void Tcp::on_opening(const Segment& segment) {
  if (accepted_.contains(segment.from_token)) return;
  const TcpListener* const listener = listener_for(segment.to);
  if (listener == nullptr) {
    for (const auto& [at, other] : listeners_) {
      if (at.port == segment.to.port)
        threads_.note("refuses a connection to {}, because it listens at {}",
                      to_string(segment.to),
                      to_string(at));
    }
    return refuse(segment);
  }
  // If the listener's queue is full, the request is dropped, and the connecting side sends it
  // again.
  if (listener->queue.size() > listener->backlog) return;
  accepted_.insert(segment.from_token);
  TcpConnection& c = *add(segment.to, segment.from);
  c.peer_token = segment.from_token;
  c.key = segment.key;
  c.received = 1;
  c.is_arriving = true;
  c.shares_port = listener->shares_port;
  update(c);
}

void Tcp::take_acknowledgement(TcpConnection& c, const Segment& segment) {
  c.peer_limit = std::max(c.peer_limit, segment.limit);
  c.timeouts = 0;
  if (!has_unacknowledged(c) || segment.received > c.acknowledged) c.timer = Instant::never();
  if (segment.received <= c.acknowledged) return;
  if (c.outgoing.size() >= c.capacity) ++c.departures;
  c.outgoing.erase(0, segment.received - std::max<std::uint64_t>(c.acknowledged, 1));
  c.acknowledged = segment.received;
  c.sent = std::max(c.sent, c.acknowledged);
}

void Tcp::on_frame(std::string_view frame) {
  const std::optional<Segment> segment = take_header(frame);
  if (!segment) return;
  if (segment->to_token == 0) return on_opening(*segment);
  const auto found = connections_.find(segment->to_token);
  if (found == connections_.end()) return refuse(*segment);
  TcpConnection& c = *found->second;
  if (c.is_broken || (c.peer_token != 0 && c.peer_token != segment->from_token))
    return refuse(*segment);
  if (segment->flags == kRst) {
    // A peer forgets a connection that both sides have closed, and answers late segments with a
    // reset.  Such a reset is no error.
    if (c.has_peer_ended) return mark_broken(c, c.is_shut_down ? 0 : EPIPE);
    return mark_broken(c, c.is_established() ? ECONNRESET : ECONNREFUSED);
  }
  c.peer_token = segment->from_token;
  take_acknowledgement(c, *segment);
  take_bytes(c, *segment, frame);
  if (c.is_closed && !c.incoming.empty()) return reset(c, ECONNRESET);
  if (std::exchange(c.is_arriving, false)) {
    TcpListener* const listener = listener_for(c.local);
    if (listener == nullptr) return reset(c, ECONNRESET);
    listener->queue.push_back(found->second);
    ++listener->arrivals;
  }
  if (segment->flags != 0 || !frame.empty()) send(c, 0);
  update(c);
}

void Tcp::on_disconnect(int machine) {
  for (const auto& [token, c] : connections_)
    if (c->peer.machine() == machine) reset(*c, ECONNRESET);
}

void Tcp::on_time() {
  for (const auto& [token, connection] : connections_) {
    TcpConnection& c = *connection;
    if (c.timer > threads_.now()) continue;
    c.timer = Instant::never();
    if (c.timeouts == 0) c.silent_since = threads_.now();
    if (++c.timeouts > (c.is_established() ? kTimeoutsMax : kOpeningTimeoutsMax) ||
        threads_.now() - c.silent_since > c.patience) {
      mark_broken(c, ETIMEDOUT);
      continue;
    }
    c.sent = c.acknowledged;
    update(c);
    if (c.sent == c.acknowledged) send(c, kProbe);
  }
  std::erase_if(connections_, [this](const auto& each) {
    const TcpConnection& c = *each.second;
    const bool is_over = c.is_closed && c.has_peer_ended && !has_unacknowledged(c);
    if (is_over && c.has_ended_first)
      lingering_[{c.local, c.shares_port}] = threads_.now() + kTimeWait;
    return c.is_broken || is_over;
  });
}

Instant Tcp::next_timer() const {
  Instant earliest = Instant::never();
  for (const auto& [token, c] : connections_)
    earliest = std::min(earliest, c->timer);
  return earliest;
}

bool Tcp::deliver_own_frames() {
  const bool has_any = !own_frames_.empty();
  for (; !own_frames_.empty(); own_frames_.pop_front())
    on_frame(own_frames_.front());
  return has_any;
}

}  // namespace holdfast::posix

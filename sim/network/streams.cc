#include "sim/network/streams.h"

#include <algorithm>
#include <cstring>
#include <deque>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::sim {
namespace {

constexpr std::uint32_t kMagic = 0x6d727473;
// After this time, an idle connection asks whether the other side is still there.
constexpr Duration kProbeAfter = Duration::milliseconds(700);
// A stream's id contains the number of the port that was dialled, shifted left by this many bits.
// The bits below count the connections that the caller has dialled.
constexpr int kPortShift = 24;

}  // namespace

// A frame that the user of a connection sends is split into segments: any number of the kind kPart,
// and then one of the kind kData.
enum class SegmentKind : std::uint16_t { kOpen, kData, kFinish, kAck, kProbe, kReset, kPart };

struct Streams::Head {
  // The checksum of the rest of the frame.  It comes first, because World hashes a frame by its
  // first eight bytes.
  std::uint64_t sum = 0;
  std::uint32_t magic = kMagic;
  SegmentKind kind = SegmentKind::kAck;
  std::uint16_t sender = 0;
  std::uint64_t stream = 0;
  // The boot count of the process that was called, or 0 if that is not known yet.
  std::uint32_t life = 0;
  // The number of this segment or, for kAck, of the first segment that is missing.
  std::uint32_t number = 0;
  // As in TCP, a data segment also acknowledges, so that a request never overtakes the
  // acknowledgement of the previous reply.
  std::uint64_t received = 0;
};

class Streams::End final : public protocol_link::Connection,
                           public std::enable_shared_from_this<End> {
 public:
  // `life` is this process's boot count if it accepts the connection, and 0 if it dials.
  End(Streams& streams, NodeId other, std::uint64_t stream, std::uint32_t life)
      : streams_(streams),
        other_(other),
        stream_(stream),
        life_(life),
        heard_(streams.loop_.now()),
        resend_(streams.tuning_.resend_min),
        timer_(streams.loop_, [this] { on_timer(); }) {
    set_timer();
  }

  void start(Events events) override {
    events_ = std::move(events);
    resume_reading();
  }

  bool send(Frame frame) override {
    if (is_over_ || is_finishing_) return false;
    if (!out_.empty() && queued_ + frame->size() > limits_.queue_bytes_max) return false;
    queued_ += frame->size();
    push(frame);
    return true;
  }

  std::size_t queued_bytes() const override { return queued_; }

  void set_limits(const Limits& limits) override { limits_ = limits; }

  void pause_reading() override { reads_ = false; }

  void resume_reading() override {
    reads_ = true;
    if (in_.empty()) return;
    streams_.loop_.post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->hand_over();
    });
  }

  void close() override {
    if (is_over_) return;
    say(SegmentKind::kReset, 0);
    end();
  }

  void finish() override {
    if (is_over_ || std::exchange(is_finishing_, true)) return;
    push(nullptr);
  }

  std::string remote() const override {
    return remote_host() + ":" + std::to_string(stream_ & 0xffff);
  }

  std::string remote_host() const override { return "node" + std::to_string(int{other_.value}); }

  protocol_link::Peer peer() const override { return peer_; }

  void certify(protocol_link::Peer peer) { peer_ = std::move(peer); }

  NodeId other() const { return other_; }

  std::uint8_t port() const { return static_cast<std::uint8_t>(stream_ >> kPortShift); }

  void call() { say(SegmentKind::kOpen, 0); }

  void probe() {
    if (life_ != 0 && out_.empty()) say(SegmentKind::kProbe, 0);
  }

  void hear(const Head& head, std::string_view payload) {
    if (head.kind == SegmentKind::kReset) {
      return lose(life_ == 0 ? "Connection refused" : "the other side closed the connection");
    }
    if (life_ == 0 && head.kind == SegmentKind::kAck) {
      life_ = head.life;
      if (events_.connected) events_.connected();
    }
    // A segment is ignored if its `life`, the boot count of the called process, is not this
    // connection's.  That process has then restarted, and accepted a late duplicate of the request
    // to connect.
    if (is_over_ || life_ == 0 || (head.kind != SegmentKind::kOpen && head.life != life_)) return;
    heard_ = streams_.loop_.now();
    if (head.kind == SegmentKind::kAck) return acknowledged(head.number);
    const bool has_data = head.kind == SegmentKind::kData || head.kind == SegmentKind::kPart;
    if (has_data && head.received > first_) acknowledged(static_cast<std::uint32_t>(head.received));
    if (is_over_) return;
    if ((has_data || head.kind == SegmentKind::kFinish) && head.number >= received_ &&
        head.number < handed_over_ + tuning().window) {
      const Frame frame = std::make_shared<const std::string>(payload);
      in_[head.number] = {head.kind, frame, *frame};
      while (in_.contains(received_))
        ++received_;
    }
    say(SegmentKind::kAck, received_);
    hand_over();
  }

  void lose(const std::string& why) {
    if (is_over_) return;
    const auto self = shared_from_this();
    end();
    if (!is_finishing_ && events_.closed) events_.closed(why);
  }

 private:
  // `bytes` is a part of `frame`, which keeps it alive.
  struct Segment {
    SegmentKind kind = SegmentKind::kFinish;
    Frame frame;
    std::string_view bytes;
  };

  const Tuning& tuning() const { return streams_.tuning_; }

  void end() {
    const auto self = shared_from_this();
    is_over_ = true;
    timer_.cancel();
    streams_.ends_.erase(stream_);
  }

  void say(SegmentKind kind, std::uint32_t number, std::string_view payload = {}) {
    streams_.transmit(
        other_,
        {.kind = kind, .stream = stream_, .life = life_, .number = number, .received = received_},
        payload);
  }

  // A null frame marks the end of the stream.
  void push(const Frame& frame) {
    const bool was_idle = out_.empty();
    std::string_view rest = frame ? *frame : std::string_view();
    for (; rest.size() > tuning().segment_bytes; rest.remove_prefix(tuning().segment_bytes))
      out_.push_back({SegmentKind::kPart, frame, rest.substr(0, tuning().segment_bytes)});
    out_.push_back({frame ? SegmentKind::kData : SegmentKind::kFinish, frame, rest});
    send_new();
    if (was_idle) set_timer();
  }

  void send_new() {
    const std::uint32_t window = has_timed_out_ ? tuning().window_after_timeout : tuning().window;
    const std::size_t end = life_ == 0 ? 0 : std::min<std::size_t>(out_.size(), window);
    for (; sent_ < end && sent_bytes_ < tuning().window_bytes; ++sent_) {
      const Segment& segment = out_[sent_];
      sent_bytes_ += segment.bytes.size();
      say(segment.kind, static_cast<std::uint32_t>(first_ + sent_), segment.bytes);
    }
  }

  void acknowledged(std::uint32_t missing) {
    has_timed_out_ = false;
    const bool is_news = first_ < missing;
    for (; first_ < missing; ++first_) {
      const std::size_t bytes = out_.front().bytes.size();
      out_.pop_front();
      queued_ -= bytes;
      if (sent_ == 0) continue;
      --sent_;
      sent_bytes_ -= bytes;
    }
    if (is_finishing_ && out_.empty()) return end();
    send_new();
    if (!is_news) return;
    resend_ = tuning().resend_min;
    set_timer();
  }

  void hand_over() {
    while (!is_over_ && (reads_ || is_finishing_) && handed_over_ < received_) {
      const Segment segment = std::move(in_.extract(handed_over_++).mapped());
      if (segment.kind == SegmentKind::kFinish) return lose("the other side closed the connection");
      if (is_finishing_) continue;
      Frame frame = segment.frame;
      if (segment.kind == SegmentKind::kPart || !partial_.empty()) {
        partial_.append(segment.bytes);
        if (segment.kind == SegmentKind::kPart) {
          if (events_.partial) events_.partial();
          continue;
        }
        frame = std::make_shared<const std::string>(std::exchange(partial_, {}));
      }
      if (frame->size() <= limits_.frame_bytes_max) {
        events_.frame(frame);
        continue;
      }
      say(SegmentKind::kReset, 0);
      lose("a frame is too long");
    }
  }

  void set_timer() {
    const bool is_idle = life_ != 0 && out_.empty();
    timer_.set(streams_.loop_.now() + (is_idle ? kProbeAfter : resend_));
  }

  void on_timer() {
    const Duration silence = streams_.loop_.now() - heard_;
    if (silence > tuning().give_up) return lose("Connection timed out");
    if (life_ == 0) {
      call();
    } else if (!out_.empty()) {
      sent_ = sent_bytes_ = 0;
      has_timed_out_ = true;
      send_new();
    } else if (silence >= kProbeAfter) {
      probe();
      return timer_.set(streams_.loop_.now() + tuning().resend_max);
    }
    if (life_ == 0 || !out_.empty()) resend_ = std::min(resend_ * 2, tuning().resend_max);
    set_timer();
  }

  Streams& streams_;
  const NodeId other_;
  const std::uint64_t stream_;
  std::uint32_t life_;
  Limits limits_;
  Events events_;
  protocol_link::Peer peer_;
  bool reads_ = false;
  bool is_finishing_ = false;
  bool is_over_ = false;
  bool has_timed_out_ = false;
  // The segments that are not acknowledged yet.  The first has the number `first_`.  The first
  // `sent_` of them are in flight, and have `sent_bytes_` bytes in total.
  std::deque<Segment> out_;
  std::uint32_t first_ = 0;
  std::size_t sent_ = 0;
  std::size_t sent_bytes_ = 0;
  std::size_t queued_ = 0;
  // The segments that the reader has not taken yet, by number.  All segments below `received_` have
  // arrived.
  std::map<std::uint32_t, Segment> in_;
  // The bytes so far of a frame that was split into several segments and is not complete yet.
  std::string partial_;
  std::uint32_t received_ = 0;
  std::uint32_t handed_over_ = 0;
  Instant heard_;
  Duration resend_;
  protocol_link::Timer timer_;
};

Streams::Streams(Network& network, protocol_link::Loop& loop, NodeId self, std::uint64_t life)
    : network_(network),
      loop_(loop),
      self_(self),
      life_(life) {}

Streams::~Streams() = default;

Streams::Tuning Streams::tuned_to(const NetworkOptions& network) {
  constexpr std::int64_t kUnlimitedKbit = 10'000'000;
  const Duration trip = round_trip_of(network);
  const std::int64_t kbit = network.bandwidth_kbit == 0 ? kUnlimitedKbit : network.bandwidth_kbit;
  const auto carried = static_cast<std::size_t>(trip.ns() / 1000 * kbit / 8000);
  std::size_t window_bytes = carried + kQueuedBytes;
  if (network.send_buffer_bytes != 0)
    window_bytes = std::min(window_bytes, static_cast<std::size_t>(network.send_buffer_bytes));
  // Several connections can share a link.  The time before a segment is resent allows for waiting
  // behind their queued bytes, so that a segment which is merely late is not taken for lost.
  const Duration resend =
      Duration::milliseconds(200) + trip * 2 + time_to_carry(network, kQueuedBytes) * 6;
  return {.segment_bytes = std::clamp<std::size_t>(carried / 8, 5 << 10, 64 << 10),
          .window = 1 << 14,
          .window_bytes = window_bytes,
          .window_after_timeout = 1,
          .resend_min = resend,
          .resend_max = resend,
          .give_up = Duration::seconds(10)};
}

void Streams::listen(const protocol_link::Connection::Limits& limits, Accepted accepted) {
  limits_ = limits;
  accepted_ = std::move(accepted);
}

protocol_link::ConnectionPtr Streams::dial(NodeId to,
                                           const protocol_link::Connection::Limits& limits,
                                           protocol_link::Connection::Events events,
                                           std::uint8_t port) {
  HOLDFAST_CHECK(dialled_ + 1 < 1 << kPortShift, dialled_);
  const std::uint64_t stream = std::uint64_t{self_.value} << 56 | life_ << 32 |
                               std::uint64_t{port} << kPortShift | ++dialled_;
  auto end = std::make_shared<End>(*this, to, stream, 0);
  ends_.emplace(stream, end);
  end->set_limits(limits);
  end->start(std::move(events));
  end->call();
  return end;
}

void Streams::certify(protocol_link::Connection& connection, protocol_link::Peer peer) {
  static_cast<End&>(connection).certify(std::move(peer));
}

std::uint8_t Streams::port_of(const protocol_link::Connection& connection) {
  return static_cast<const End&>(connection).port();
}

void Streams::transmit(NodeId to, Head head, std::string_view payload) {
  static_assert(std::has_unique_object_representations_v<Head>);
  head.sender = self_.value;
  std::string bytes(reinterpret_cast<const char*>(&head), sizeof(head));
  bytes.append(payload);
  head.sum = hash_bytes(std::string_view(bytes).substr(sizeof(head.sum)));
  std::memcpy(bytes.data(), &head.sum, sizeof(head.sum));
  network_.send(to, std::make_shared<const std::string>(std::move(bytes)));
}

std::optional<std::string_view> Streams::payload_of(std::string_view frame) {
  Head head;
  if (frame.size() < sizeof(head)) return std::nullopt;
  std::memcpy(&head, frame.data(), sizeof(head));
  if (head.magic != kMagic || head.sum != hash_bytes(frame.substr(sizeof(head.sum)))) {
    return std::nullopt;
  }
  return frame.substr(sizeof(head));
}

void Streams::hear(const Frame& frame) {
  Head head;
  HOLDFAST_REQUIRE(frame->size() >= sizeof(head), frame->size());
  std::memcpy(&head, frame->data(), sizeof(head));
  const std::string_view payload = std::string_view(*frame).substr(sizeof(head));
  const NodeId from{static_cast<std::uint8_t>(head.sender)};
  if (const auto known = ends_.find(head.stream); known != ends_.end()) {
    const std::shared_ptr<End> end = known->second;
    return end->hear(head, payload);
  }
  if (head.kind == SegmentKind::kOpen && accepted_ && taken_.insert(head.stream).second) {
    const auto end =
        std::make_shared<End>(*this, from, head.stream, static_cast<std::uint32_t>(life_));
    ends_.emplace(head.stream, end);
    end->set_limits(limits_);
    end->hear(head, payload);
    return accepted_(end);
  }
  if (head.kind != SegmentKind::kReset && head.kind != SegmentKind::kAck) {
    transmit(from, {.kind = SegmentKind::kReset, .stream = head.stream});
  }
}

void Streams::cut(NodeId node) {
  std::vector<std::shared_ptr<End>> lost;
  for (const auto& [stream, end] : ends_)
    if (end->other() == node) lost.push_back(end);
  for (const std::shared_ptr<End>& end : lost)
    end->lose("the other side closed the connection");
}

void Streams::probe() {
  for (const auto& [stream, end] : ends_)
    end->probe();
}

}  // namespace holdfast::sim

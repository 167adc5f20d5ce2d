#include "protocol/link/pacer.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/link/little_endian.h"

namespace holdfast::protocol_link {
namespace {

// A pacer's own frames consist of this prefix, one byte of flags, the number of bytes that still
// wait at the sender (four bytes), and a piece.  All other frames pass as they are.
constexpr std::string_view kPrefix = "\xffpaced:";
constexpr std::size_t kWaitingBytes = 4;
constexpr std::size_t kHeaderBytes = kPrefix.size() + 1 + kWaitingBytes;

constexpr std::uint8_t kAsk = 1;
constexpr std::uint8_t kReceipt = 2;
constexpr std::uint8_t kPiece = 4;
constexpr std::uint8_t kLastPiece = 8;

// A queued frame takes about this much memory in addition to its bytes.
constexpr std::size_t kQueueEntryBytes = 64;
// Measured times are capped at this value, because a receipt that takes longer points to a paused
// process or a clock jump, and not to a slow link.
constexpr Duration kLongestSample = Duration::seconds(4);

}  // namespace

Pacer::Pacer(Loop& loop, Connection& connection, const Connection::Limits& limits, const Pace& pace)
    : loop_(loop),
      connection_(connection),
      limits_(limits),
      pace_(pace),
      window_(pace.window_bytes_min),
      receipt_due_(loop,
                   [this] {
                     if (asked_ < sent_) ask();
                   }),
      probe_due_(loop, [this] { on_probe_due(); }) {
  // The connection must never refuse a piece of a frame, so its own limit on the send queue is
  // lifted, and this class enforces that limit instead.
  Connection::Limits unlimited = limits;
  unlimited.queue_bytes_max = std::numeric_limits<std::size_t>::max() / 2;
  connection_.set_limits(unlimited);
}

void Pacer::keep_measuring(Duration handshake) {
  HOLDFAST_REQUIRE(!is_measuring());
  round_trip_ = std::min(handshake, kLongestSample);
  probe_due_.set(loop_.now() + pace_.probe_interval);
}

void Pacer::on_probe_due() {
  if (asks_.empty()) ask();
  probe_due_.set(loop_.now() + pace_.probe_interval);
}

std::size_t Pacer::queued_bytes() const {
  return connection_.queued_bytes() + (accepted_ - sent_) + queue_.size() * kQueueEntryBytes;
}

// Returns the time that the link should need to deliver one window: a round trip plus a margin.
Duration Pacer::aim() const {
  const Duration trip = round_trip_.value_or(Duration());
  // The margin is another round trip, but at most `distance_`.  Any time above that comes from the
  // queues of other connections, and this connection must not add as much delay again.
  return trip + std::max(std::min(trip, distance_), pace_.delay);
}

// Halves the window for each aim() in which it was not used, because the link may have become
// slower meanwhile.  A whole window would then fill a queue in the network, and hold up even the
// acknowledgements of TCP.
void Pacer::shrink_if_unused(Instant now) {
  for (; window_ > pace_.window_bytes_min && confirmed_at_ + aim() < now;
       confirmed_at_ = confirmed_at_ + aim()) {
    loop_.reach(LinkPoint::kWindowUnused);
    window_ = std::max(window_ / 2, pace_.window_bytes_min);
  }
}

std::size_t Pacer::piece_bytes() const {
  return std::min(window_ / 4, pace_.piece_bytes_max);
}

bool Pacer::send(Frame frame, bool is_urgent) {
  const std::size_t queued = queued_bytes();
  if (is_urgent && !frame->starts_with(kPrefix)) {
    const std::size_t room = std::max(limits_.queue_bytes_max, filled_to_) + pace_.window_bytes_min;
    return (queued == 0 || queued + frame->size() <= room) && connection_.send(std::move(frame));
  }
  const bool is_first = queue_.empty() && queued <= pace_.window_bytes_min;
  if (!is_first && queued + frame->size() > limits_.queue_bytes_max) {
    loop_.reach(LinkPoint::kSendQueueFull);
    return false;
  }
  const Instant now = loop_.now();
  if (frames_.empty()) delivered_at_ = now;
  if (queue_.empty()) shrink_if_unused(now);
  accepted_ += frame->size();
  frames_.push_back({.upto = accepted_, .at = now});
  queue_.push_back(std::move(frame));
  filled_to_ = queued_bytes();
  pump();
  return true;
}

void Pacer::flush() {
  if (!queue_.empty()) loop_.reach(LinkPoint::kQueueFlushed);
  while (!queue_.empty())
    send_next();
}

void Pacer::pump() {
  while (!queue_.empty() && in_flight() < window_)
    send_next();
  // Tells the other side when frames begin or cease to wait here.  An urgent frame can overtake the
  // waiting ones, so the other side must know beforehand that they are still to come.
  if (has_announced_more_ == queue_.empty()) ask();
  if (asked_ < sent_ && !receipt_due_.is_set()) receipt_due_.set(loop_.now() + pace_.receipt_delay);
}

// Sends the first waiting frame if it is small, and else its next piece.
void Pacer::send_next() {
  HOLDFAST_REQUIRE(!queue_.empty());
  const Frame frame = queue_.front();
  const std::size_t most = piece_bytes();
  if (offset_ == 0 && frame->size() <= most + kHeaderBytes && !frame->starts_with(kPrefix)) {
    queue_.pop_front();
    sent_ += frame->size();
    connection_.send(frame);
    if (sent_ - asked_ >= most) ask();
    return;
  }
  // Announce the frame before sending its first piece, which can take a while on a slow link.
  // Otherwise the receiver would think the link is idle, and fetch entries that are in transit.
  if (!has_announced_more_) ask();
  const std::string_view piece = std::string_view(*frame).substr(offset_, most);
  sent_ += piece.size();
  offset_ += piece.size();
  if (offset_ < frame->size()) return ask(kPiece, piece);
  queue_.pop_front();
  offset_ = 0;
  ask(kLastPiece, piece);
}

void Pacer::ask(std::uint8_t flags, std::string_view piece) {
  asked_ = sent_;
  asks_.push_back({.upto = sent_, .at = loop_.now(), .in_flight = in_flight()});
  has_announced_more_ = !queue_.empty();
  say(flags | kAsk, piece);
}

void Pacer::say(std::uint8_t flags, std::string_view piece) {
  HOLDFAST_CHECK(sent_ <= accepted_, sent_, accepted_);
  std::string bytes;
  bytes.reserve(kHeaderBytes + piece.size());
  bytes.append(kPrefix);
  put_number(bytes, flags, 1);
  constexpr std::uint64_t kWaitingMax = std::numeric_limits<std::uint32_t>::max();
  put_number(bytes, std::min(accepted_ - sent_, kWaitingMax), kWaitingBytes);
  bytes.append(piece);
  connection_.send(std::make_shared<const std::string>(std::move(bytes)));
}

void Pacer::on_receipt() {
  HOLDFAST_REQUIRE(!asks_.empty());
  const Mark asked = asks_.front();
  asks_.pop_front();
  HOLDFAST_CHECK(delivered_ <= asked.upto && asked.upto <= sent_, delivered_, asked.upto, sent_);
  delivered_ = asked.upto;
  delivered_at_ = loop_.now();
  while (!frames_.empty() && frames_.front().upto <= delivered_)
    frames_.pop_front();

  const Duration taken =
      std::clamp(delivered_at_ - asked.at, Duration::microseconds(1), kLongestSample);
  // The round trip is the shortest time that a receipt has taken.  It rises again, slowly, if
  // receipts take longer although hardly any bytes were on their way.
  Duration trip = std::min(round_trip_.value_or(taken), taken);
  if (asked.in_flight <= pace_.window_bytes_min * 3 / 2) trip = trip + (taken - trip) / 4;
  round_trip_ = trip;
  distance_ = std::min(distance_, trip);

  // The link has carried `in_flight` bytes in the time `taken`.  If it had room for more, that
  // figure is too low, so a quick receipt never shrinks the window.
  const auto percent =
      static_cast<std::uint64_t>(std::min<std::int64_t>(aim().ns() * 100 / taken.ns(), 200));
  const std::size_t fitting = asked.in_flight * percent / 100;
  window_ = std::clamp(taken > aim() ? fitting : std::max(window_, fitting),
                       pace_.window_bytes_min,
                       pace_.window_bytes_max);
  if (fitting * 2 >= window_) confirmed_at_ = delivered_at_;
  pump();
}

tl::expected<Frame, std::string> Pacer::take(const Frame& arrived) {
  if (arrived->starts_with(kPrefix)) return take_own(*arrived);
  received_ += arrived->size();
  if (expected_ > 0) received_at_ = loop_.now();
  return arrived;
}

tl::expected<Frame, std::string> Pacer::take_own(std::string_view frame) {
  if (frame.size() < kHeaderBytes)
    return tl::unexpected(std::string("it sent a piece without a header"));
  frame.remove_prefix(kPrefix.size());
  const std::uint64_t flags = take_number(frame, 1);
  const std::uint64_t waiting = take_number(frame, kWaitingBytes);
  if (flags == kReceipt && frame.empty()) {
    if (asks_.empty())
      return tl::unexpected(std::string("it sent a receipt that was not asked for"));
    on_receipt();
    return nullptr;
  }
  const bool is_last = flags == (kAsk | kLastPiece);
  if (!is_last && flags != (kAsk | kPiece) && (flags != kAsk || !frame.empty()))
    return tl::unexpected(std::string("it sent a piece of an unknown kind"));
  if (partial_.size() + frame.size() > limits_.frame_bytes_max) {
    return tl::unexpected("it sent a frame of more than the " +
                          std::to_string(limits_.frame_bytes_max) + " bytes allowed");
  }
  // A receipt is sent even if the send queue is full.  So a peer that asks for receipts and never
  // reads them could use up all memory, and is disconnected instead.
  const std::size_t room = std::max(limits_.queue_bytes_max, filled_to_);
  if (connection_.queued_bytes() > room * 2 + pace_.window_bytes_max)
    return tl::unexpected(std::string("it asks for receipts, and does not read them"));
  say(kReceipt);
  received_ += frame.size();
  received_at_ = loop_.now();
  expected_ = waiting;
  partial_.append(frame);
  if (!is_last) return nullptr;
  return std::make_shared<const std::string>(std::exchange(partial_, {}));
}

LinkView Pacer::view() const {
  LinkView view{.is_paced = true, .round_trip = round_trip_.value_or(Duration())};
  const Instant now = loop_.now();
  view.window_bytes = window_;
  if (!frames_.empty()) view.queued_for = now - frames_.front().at;
  view.is_sending = backlog_bytes() > pace_.window_bytes_min;
  if (view.is_sending) view.sent_ago = now - delivered_at_;
  view.received_bytes = received_;
  view.expected_bytes = expected_;
  if (expected_ > 0) view.received_ago = now - received_at_;
  return view;
}

std::string Pacer::describe(std::string_view frame) {
  if (!frame.starts_with(kPrefix) || frame.size() < kHeaderBytes) return "";
  frame.remove_prefix(kPrefix.size());
  const std::uint64_t flags = take_number(frame, 1);
  const std::string waiting = std::to_string(take_number(frame, kWaitingBytes)) + " bytes wait";
  if (flags == kReceipt) return "a receipt";
  if (flags == kAsk) return "a request for a receipt; " + waiting;
  return std::string((flags & kLastPiece) != 0 ? "the last" : "a") + " piece of a frame, " +
         std::to_string(frame.size()) + " bytes; " + waiting;
}

void Pacer::check_state() const {
  std::uint64_t queued = 0;
  for (const Frame& frame : queue_)
    queued += frame->size();
  HOLDFAST_CHECK(sent_ + queued == accepted_ + offset_, sent_, queued, accepted_, offset_);
  HOLDFAST_CHECK(offset_ == 0 || (!queue_.empty() && offset_ < queue_.front()->size()), offset_);
  HOLDFAST_CHECK(delivered_ <= asked_ && asked_ <= sent_, delivered_, asked_, sent_);
  HOLDFAST_CHECK(accepted_ == (frames_.empty() ? delivered_ : frames_.back().upto), accepted_);
  HOLDFAST_CHECK(frames_.empty() || frames_.front().upto >= delivered_, delivered_);
  HOLDFAST_CHECK(frames_.empty() || frames_.front().at <= delivered_at_, delivered_at_);
  HOLDFAST_CHECK(asked_ == (asks_.empty() ? delivered_ : asks_.back().upto), asked_);
  HOLDFAST_CHECK(asked_ == sent_ || receipt_due_.is_set(), asked_, sent_);
  HOLDFAST_CHECK(queue_.empty() || in_flight() >= window_, in_flight(), window_);
  HOLDFAST_CHECK(has_announced_more_ == !queue_.empty(), queue_.size());
}

}  // namespace holdfast::protocol_link

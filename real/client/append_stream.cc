#include "real/client/append_stream.h"

#include <algorithm>
#include <utility>

#include <poll.h>
#include <unistd.h>

#include "real/client/client.h"
#include "real/client/retry.h"
#include "real/wire/framing.h"
#include "real/wire/monotonic.h"

namespace holdfast::real {
namespace {

// The stream encodes about this many bytes of requests before it sends them, which is enough to
// keep a connection busy.
constexpr std::size_t kOutBytes = 1 << 20;

}  // namespace

AppendStream::AppendStream(ClientOptions options, Duration patience)
    : queue_(std::move(options), patience, random_) {}

AppendStream::~AppendStream() = default;

void AppendStream::claim() {
  if (process_ == 0) process_ = ::getpid();
}

bool AppendStream::is_inherited() const {
  return process_ != 0 && process_ != ::getpid();
}

void AppendStream::append(std::string entry, IdempotencyKey key, Done done) {
  claim();
  queue_.append(std::move(entry), key, std::move(done), monotonic_now());
}

void AppendStream::append_again(std::string entry,
                                IdempotencyKey key,
                                std::optional<Position> after,
                                Done done) {
  claim();
  queue_.append_again(std::move(entry), key, after, std::move(done), monotonic_now());
}

void AppendStream::submit(std::string command, IdempotencyKey key, AppendQueue::DoneCommand done) {
  claim();
  queue_.submit(std::move(command), key, std::move(done), monotonic_now());
}

void AppendStream::wait(Instant until) {
  const std::size_t before = outstanding();
  const std::uint64_t appended = queue_.appended();
  while (true) {
    progress();
    if (outstanding() == 0 || outstanding() < before || queue_.appended() != appended) return;
    if (monotonic_now() >= until) return;
    const Instant wake = std::min(until, wake_at());
    if (socket_ != nullptr) {
      if (const auto wrong = socket_->wait(events(), wake); !wrong.empty()) break_off(wrong);
    } else {
      sleep_until(wake);
    }
  }
}

int AppendStream::handle() const {
  return socket_ != nullptr ? socket_->handle() : -1;
}

short AppendStream::events() const {
  return out_sent_ < out_.size() || queue_.has_frames(monotonic_now()) ? POLLIN | POLLOUT : POLLIN;
}

Instant AppendStream::wake_at() const {
  const Instant now = monotonic_now();
  return outstanding() > 0 && is_inherited() ? now : queue_.wake_at(now);
}

void AppendStream::progress() {
  if (is_inherited()) {
    // This process is the child of a fork().  The parent could still send the appends that were
    // queued at the fork, so their outcome is unknown here.
    queue_.fail_all({.kind = ErrorKind::kUnknown,
                     .text = "this stream was in use before a fork(), and belongs to the parent, "
                             "which may write the entries that were queued then; make a new "
                             "AppendStream in the child"},
                    monotonic_now());
    return follow_queue();
  }
  queue_.expire(monotonic_now());
  if (queue_.is_due_to_connect(monotonic_now())) connect();
  if (socket_ != nullptr) transfer();
  queue_.abandon_if_unresponsive(monotonic_now());
  follow_queue();
}

void AppendStream::connect() {
  const ClientOptions& options = queue_.route().options();
  // search_if_due() returns true if it has asked the configured addresses for the current members,
  // which may block.  Connecting may block too, so it is then left to the next call of connect().
  if (queue_.search_if_due(Client(options).dialer())) return;
  const ClientOptions::Member& member = queue_.route().target();
  auto opened = ClientSocket::open(member.address,
                                   urgent_hello_of(options, member.id),
                                   monotonic_now() + options.connect_deadline,
                                   options.tls);
  if (!opened) return queue_.disconnect(opened.error(), monotonic_now());
  socket_ = std::move(*opened);
  ++connections_;
  queue_.on_connected(socket_->frame_bytes_max(), socket_->version(), socket_->heir());
}

void AppendStream::break_off(const std::string& why) {
  queue_.disconnect({.kind = ErrorKind::kBroken, .text = why}, monotonic_now());
  follow_queue();
}

void AppendStream::follow_queue() {
  if (queue_.is_connected()) return;
  socket_ = nullptr;
  out_.clear();
  out_sent_ = 0;
}

void AppendStream::transfer() {
  while (true) {
    Frame frame;
    if (const auto wrong = socket_->receive_some(frame); !wrong.empty()) return break_off(wrong);
    if (!frame) break;
    queue_.on_frame(*frame, monotonic_now());
    if (!queue_.is_connected()) return follow_queue();
  }
  queue_.on_heard(socket_->heard_at());
  if (out_sent_ == out_.size()) {
    out_.clear();
    out_sent_ = 0;
  }
  const Instant now = monotonic_now();
  while (out_.size() < kOutBytes) {
    const auto frame = queue_.next_frame(now);
    if (!frame) break;
    const auto header = frame_header(frame->size());
    out_.append(header.data(), header.size()).append(*frame);
  }
  std::string_view left = std::string_view(out_).substr(out_sent_);
  const auto wrong = socket_->send_some(left);
  out_sent_ = out_.size() - left.size();
  if (!wrong.empty()) break_off(wrong);
}

}  // namespace holdfast::real

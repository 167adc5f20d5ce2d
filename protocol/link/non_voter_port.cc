#include "protocol/link/non_voter_port.h"

#include <deque>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/link/mesh.h"

namespace holdfast::protocol_link {
namespace {

// Frames on these connections have no FrameLabel that says whether they are urgent, so their size
// decides.  A small frame is sent as urgent, which also saves the receipt for it.
void send_by_size(Pacer& pacer, Frame frame) {
  constexpr std::size_t kSmallBytes = 1 << 10;
  const bool is_urgent = frame->size() <= kSmallBytes;
  pacer.send(std::move(frame), is_urgent);
}

}  // namespace

// A Call is a connection that this machine has opened.
class NonVoterPort::Call {
 public:
  Call(NonVoterPort& port, ConnectionId line)
      : port_(port),
        line_(line),
        late_(port.loop_, [this] { fail("no answer in time"); }) {}

  ~Call() {
    if (connection_) connection_->close();
  }

  void dial(const std::string& address) {
    HOLDFAST_REQUIRE(connection_ == nullptr);
    const auto to = Address::parse(address);
    if (!to) {
      // The error is reported from the timer, because no callback may run inside
      // NonVoterPort::call().
      problem_ = to.error();
      late_.set(port_.loop_.now());
      return;
    }
    late_.set(port_.loop_.now() + port_.options_.call_deadline);
    connection_ = port_.dial_(*to,
                              {.frame_bytes_max = kHelloBytesMax,
                               .queue_bytes_max = port_.options_.limits.queue_bytes_max},
                              {.connected = [this] { greet(); },
                               .frame = [this](const Frame& frame) { on_frame(frame); },
                               .closed = [this](const std::string& why) { end(why); }});
  }

  void send(Frame frame) {
    if (pacer_) {
      send_by_size(*pacer_, std::move(frame));
    } else {
      waiting_.push_back(std::move(frame));
    }
  }

  // The connection lingers, so that the frames already queued are still sent.
  void hang_up() {
    if (!pacer_) return;
    pacer_->flush();
    pacer_.reset();
    port_.lingering_connections_.say(std::exchange(connection_, nullptr));
  }

  LinkView view() const { return pacer_ ? pacer_->view() : LinkView{.is_down = true}; }

  void check_state() const {
    HOLDFAST_CHECK(late_.is_set() == !pacer_, line_.value);
    if (!pacer_) return;
    HOLDFAST_CHECK(waiting_.empty(), line_.value);
    pacer_->check_state();
  }

 private:
  void greet() {
    Hello hello = port_.options_.hello;
    hello.party = Party::kNonVoter;
    connection_->send(std::make_shared<const std::string>(encode(hello)));
  }

  void on_frame(const Frame& frame) {
    const Hello& own = port_.options_.hello;
    if (pacer_) {
      if (version_ < own.version_min) return fail(std::string(version_refusal(version_, own)));
      const auto whole = pacer_->take(frame);
      if (!whole) return fail(whole.error());
      if (*whole) port_.callbacks_.deliver(line_, *whole);
      return;
    }
    const auto welcome = decode_welcome(*frame);
    if (!welcome) return fail("the server at this address is not a holdfast member");
    if (const auto why = refusal_in(*welcome, own); !why.empty()) return fail(std::string(why));
    version_ = welcome->version;
    late_.cancel();
    const NetworkOptions& options = port_.options_;
    pacer_.emplace(port_.loop_, *connection_, options.limits, options.pace);
    for (Frame& each : waiting_)
      send_by_size(*pacer_, std::move(each));
    waiting_.clear();
  }

  void fail(const std::string& why) {
    if (connection_) connection_->close();
    end(problem_.empty() ? why : problem_);
  }

  // Destroys this object, so the callback's arguments are copied first.
  void end(const std::string& why) {
    NonVoterPort& port = port_;
    const ConnectionId line = line_;
    const std::string text = why;
    port.calls_.erase(line);
    port.callbacks_.ended(line, text);
  }

  NonVoterPort& port_;
  ConnectionId line_;
  ConnectionPtr connection_;
  // The pacer exists once the other side has accepted the call.
  std::optional<Pacer> pacer_;
  std::uint16_t version_ = 0;
  std::deque<Frame> waiting_;
  std::string problem_;
  Timer late_;
};

NonVoterPort::NonVoterPort(Loop& loop,
                           const Dial& dial,
                           const NetworkOptions& options,
                           Callbacks callbacks)
    : loop_(loop),
      dial_(dial),
      options_(options),
      callbacks_(std::move(callbacks)) {}

NonVoterPort::~NonVoterPort() = default;

void NonVoterPort::call(ConnectionId line, const std::string& address) {
  HOLDFAST_REQUIRE(line.value % 2 == 1 && !calls_.contains(line), line.value);
  calls_.emplace(line, std::make_unique<Call>(*this, line)).first->second->dial(address);
}

void NonVoterPort::send(ConnectionId line, Frame frame) {
  if (const auto call = calls_.find(line); call != calls_.end()) {
    call->second->send(std::move(frame));
  } else if (const auto caller = callers_.find(line); caller != callers_.end()) {
    send_by_size(*caller->second.pacer, std::move(frame));
  }
}

LinkView NonVoterPort::line_view(ConnectionId line) {
  if (const auto call = calls_.find(line); call != calls_.end()) return call->second->view();
  const auto caller = callers_.find(line);
  return caller == callers_.end() ? LinkView{.is_down = true} : caller->second.pacer->view();
}

std::string NonVoterPort::heard(ConnectionId line, const Frame& frame) {
  const auto caller = callers_.find(line);
  if (caller == callers_.end()) return "";
  const auto whole = caller->second.pacer->take(frame);
  if (!whole) return whole.error();
  if (*whole) callbacks_.deliver(line, *whole);
  return "";
}

void NonVoterPort::hang_up(ConnectionId line) {
  const auto call = calls_.find(line);
  if (call == calls_.end()) return;
  call->second->hang_up();
  calls_.erase(call);
}

std::optional<ConnectionId> NonVoterPort::take(ConnectionPtr connection) {
  if (callers_.size() >= kCallersMax) return std::nullopt;
  const ConnectionId line{2 * ++answered_};
  HOLDFAST_CHECK(!callers_.contains(line), line.value);
  Caller& caller = callers_[line];
  caller.connection = std::move(connection);
  caller.pacer.emplace(loop_, *caller.connection, options_.limits, options_.pace);
  return line;
}

void NonVoterPort::lost(ConnectionId line, const std::string& why) {
  if (callers_.erase(line) != 0 && callbacks_.ended) callbacks_.ended(line, why);
}

void NonVoterPort::close() {
  calls_.clear();
  callers_.clear();
}

void NonVoterPort::check_state() const {
  for (const auto& [line, call] : calls_)
    call->check_state();
  for (const auto& [line, caller] : callers_)
    caller.pacer->check_state();
}

}  // namespace holdfast::protocol_link

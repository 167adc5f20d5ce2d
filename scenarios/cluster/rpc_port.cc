#include "scenarios/cluster/rpc_port.h"

#include <deque>
#include <functional>
#include <utility>

namespace holdfast::scenarios {

template <typename Decisions>
class RpcPort::Transport : public Decisions {
 public:
  template <typename... More>
  Transport(RpcPort& port, std::shared_ptr<RpcExchange> exchange, More... more)
      : Decisions(port,
                  std::make_shared<const protocol_link::Peer>(peer_of(exchange->certificate)),
                  std::move(more)...),
        port_(port),
        exchange_(std::move(exchange)),
        given_up_at_(port.loop().now() + exchange_->lifetime),
        giving_up_(port.loop(), [this] { this->cancel(); }),
        arrival_(port.loop(), [this] { arrive(); }) {
    giving_up_.set(given_up_at_);
  }

 protected:
  RpcExchange& exchange() { return *exchange_; }

  // Runs `arrived` after the network delay, in a later event.  A simulated crash may interrupt the
  // current event, and nothing from an interrupted event may reach the other side.
  void after_delay(std::function<void()> arrived) {
    under_way_.emplace_back(port_.loop().now() + exchange_->delay, std::move(arrived));
    arrival_.set(under_way_.front().first);
  }

 private:
  void arrive() {
    const auto self = this->shared_from_this();
    const std::function<void()> arrived = std::move(under_way_.front().second);
    under_way_.pop_front();
    if (!under_way_.empty()) arrival_.set(under_way_.front().first);
    arrived();
  }

  void finish(const protocol_server::RpcEnd& how) override {
    if (port_.is_closed_) {
      exchange_->end = how;
      under_way_.clear();
      return arrival_.cancel();
    }
    after_delay([this, how] {
      exchange_->end = how;
      std::erase(port_.calls_, this->shared_from_this());
    });
  }

  std::optional<Duration> time_left() const override {
    if (!exchange_->has_deadline) return std::nullopt;
    return given_up_at_ - port_.loop().now();
  }

  RpcPort& port_;
  const std::shared_ptr<RpcExchange> exchange_;
  const Instant given_up_at_;
  protocol_link::Timer giving_up_;
  std::deque<std::pair<Instant, std::function<void()>>> under_way_;
  protocol_link::Timer arrival_;
};

class RpcPort::Unary final : public Transport<protocol_server::RpcUnaryCall> {
 public:
  using Transport::Transport;

 private:
  void respond(const protocol_client::Response& response) override {
    after_delay([this, response] { exchange().response = response; });
  }
};

class RpcPort::Read final : public Transport<protocol_server::RpcReadCall> {
 public:
  using Transport::Transport;

 private:
  void write(const protocol_client::Entries& page) override {
    after_delay([this, page] {
      exchange().pages.push_back(page);
      if (!ended()) written();
    });
  }
};

class RpcPort::AppendStream final : public Transport<protocol_server::RpcAppendStreamCall> {
 public:
  using Transport::Transport;

 private:
  // One, two or three requests arrive together, as far as the call has room for them.
  void read(const protocol_server::RpcStreamLoad& held) override {
    held_ = held;
    if (std::exchange(is_reading_, true)) return;
    after_delay([this] {
      is_reading_ = false;
      if (ended()) return;
      const auto& requests = std::get<RpcExchange::Stream>(exchange().request);
      if (taken_ == requests.size()) return stop_reading(std::nullopt);
      const std::size_t count = 1 + (requests.size() + taken_) % 3;
      std::vector<protocol_server::RpcAppends> arrived;
      while (arrived.size() < count && taken_ < requests.size() && !held_.is_full())
        held_ += protocol_server::RpcStreamLoad::of(arrived.emplace_back(requests[taken_++]));
      take(std::move(arrived));
    });
  }

  void write(const std::vector<std::vector<protocol_server::RpcAppended>>& responses) override {
    after_delay([this, responses] {
      for (const auto& results : responses)
        exchange().results.push_back(results);
      if (!ended()) written();
    });
  }

  protocol_server::RpcStreamLoad held_;
  bool is_reading_ = false;
  std::size_t taken_ = 0;
};

void RpcPort::accept(const std::shared_ptr<RpcExchange>& exchange) {
  if (const auto* const body = std::get_if<RpcExchange::Body>(&exchange->request)) {
    calls_.push_back(std::make_shared<Unary>(*this, exchange, *body));
  } else if (const auto* const read =
                 std::get_if<protocol_server::RpcReading>(&exchange->request)) {
    calls_.push_back(std::make_shared<Read>(*this, exchange, *read));
  } else {
    calls_.push_back(std::make_shared<AppendStream>(*this, exchange));
  }
  calls_.back()->begin();
}

void RpcPort::check_calls() const {
  check_state();
  for (const auto& call : calls_)
    if (!call->ended()) call->check_state();
}

void RpcPort::close() {
  is_closed_ = true;
  for (const auto& call : calls_)
    call->stop();
}

}  // namespace holdfast::scenarios

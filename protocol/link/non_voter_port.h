#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "protocol/env/non_voter_network.h"

#include "protocol/link/dial.h"
#include "protocol/link/lingering_connections.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_link {

struct NetworkOptions;

// The port NonVoterNetwork: a line is a connection to the members' port of another machine.
class NonVoterPort final : public NonVoterNetwork {
 public:
  // NonVoterNetwork on which this machine was called, at the same time.
  static constexpr std::size_t kCallersMax = 64;

  struct Callbacks {
    std::function<void(ConnectionId, const Frame&)> deliver;
    // Not for lines that this process hung up.
    std::function<void(ConnectionId, const std::string& why)> ended;
  };

  // What is given by reference outlives it.
  NonVoterPort(Loop& loop, const Dial& dial, const NetworkOptions& options, Callbacks callbacks);
  ~NonVoterPort() override;

  void call(ConnectionId line, const std::string& address) override;
  void send(ConnectionId line, Frame frame) override;
  void hang_up(ConnectionId line) override;

  // A machine called this one, and was welcomed.  The caller of this function passes on what
  // comes, and its end.  None: there are too many.
  std::optional<ConnectionId> take(ConnectionPtr connection);

  void heard(ConnectionId line, const Frame& frame) { callbacks_.deliver(line, frame); }

  void lost(ConnectionId line, const std::string& why);

  // Ends all lines; nothing is said of that.
  void close();

 private:
  class Call;

  Loop& loop_;
  const Dial& dial_;
  const NetworkOptions& options_;
  Callbacks callbacks_;
  LingeringConnections lingering_connections_{kCallersMax};
  std::map<ConnectionId, std::unique_ptr<Call>> calls_;
  std::map<ConnectionId, ConnectionPtr> callers_;
  std::uint64_t answered_ = 0;
};

}  // namespace holdfast::protocol_link

#pragma once

// Connections that have a non-voting machine at one end or both, such as a machine that only keeps
// a copy of the log.  They use the same TCP port as the connections between members.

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
#include "protocol/link/pacer.h"

namespace holdfast::protocol_link {

struct NetworkOptions;

// Implements the interface in protocol/env/non_voter_network.h.  Each `line` parameter identifies
// one connection, either opened by this machine or accepted from another one.
class NonVoterPort final : public NonVoterNetwork {
 public:
  // Maximum number of incoming connections at the same time.
  static constexpr std::size_t kCallersMax = 64;

  struct Callbacks {
    std::function<void(ConnectionId, const Frame&)> deliver;
    // Called when a connection ends, unless this process closed it.
    std::function<void(ConnectionId, const std::string& why)> ended;
  };

  // The arguments passed by reference must outlive this object.
  NonVoterPort(Loop& loop, const Dial& dial, const NetworkOptions& options, Callbacks callbacks);
  ~NonVoterPort() override;

  void call(ConnectionId line, const std::string& address) override;
  void send(ConnectionId line, Frame frame) override;
  void hang_up(ConnectionId line) override;
  LinkView line_view(ConnectionId line) override;

  // Registers an incoming connection whose handshake (hello.h) has succeeded, and returns its id.
  // The caller of this function must then report each frame to heard() and the end of the
  // connection to lost().  Returns nullopt if there are already kCallersMax incoming connections.
  std::optional<ConnectionId> take(ConnectionPtr connection);

  // Returns why the connection must be closed, or an empty string.
  std::string heard(ConnectionId line, const Frame& frame);

  void lost(ConnectionId line, const std::string& why);

  // Drops all connections without calling Callbacks::ended.
  void close();

  std::size_t callers() const { return callers_.size(); }

  void check_state() const;

 private:
  class Call;

  struct Caller {
    ConnectionPtr connection;
    std::optional<Pacer> pacer;
  };

  Loop& loop_;
  const Dial& dial_;
  const NetworkOptions& options_;
  Callbacks callbacks_;
  LingeringConnections lingering_connections_{kCallersMax};
  std::map<ConnectionId, std::unique_ptr<Call>> calls_;
  std::map<ConnectionId, Caller> callers_;
  std::uint64_t answered_ = 0;
};

}  // namespace holdfast::protocol_link

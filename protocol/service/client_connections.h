#pragma once

// Where clients connect: their frames become requests, and answers find their way back.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "protocol/client/messages.h"
#include "protocol/link/connection.h"
#include "protocol/link/hello.h"
#include "protocol/link/journal.h"
#include "protocol/link/lingering_connections.h"
#include "protocol/link/refusal_log.h"

namespace holdfast::protocol_service {

struct ClientConnectionsOptions {
  // Of the member: party kClient, and the member as the sender.
  Hello hello;
  Connection::Limits limits{.frame_bytes_max = 2 << 20, .queue_bytes_max = 16 << 20};
  // A caller has this long to say hello, and so many may be about to: of those that come
  // then, the oldest is sent away.
  Duration hello_deadline = Duration::seconds(5);
  std::size_t strangers_max = 64;
  // Of those that said it.  An eighth of the places is never taken by clients that only read: any
  // member may become the coordinator, which writers must be able to reach.
  std::size_t connections_max = 1024;
  // Requests of one connection that wait for their answers; beyond them nothing more is read from
  // it.
  std::size_t requests_max = 256;
};

class ClientConnections {
 public:
  // Must be called once, with an answer to the request, on the loop's thread.
  using Reply = std::function<void(const Response&)>;
  using Handle = std::function<void(Request, Reply)>;

  // Everything given by reference outlives it.
  ClientConnections(Loop& loop, Journal& journal, ClientConnectionsOptions options, Handle handle);
  ~ClientConnections();

  ClientConnections(const ClientConnections&) = delete;
  ClientConnections& operator=(const ClientConnections&) = delete;

  // A client has called; the connection is not yet started, and takes frames of kHelloBytesMax.
  void accept(ConnectionPtr connection);

  // Takes no more requests: those that come are answered kStopping.  What is under way may end.
  void wind_down();

  // Requests that wait for their answers.
  std::size_t waiting() const { return waiting_; }

  // Those without a hello included.
  std::size_t connections() const { return callers_.size(); }

  // Connections that were none of a client's, so far.
  std::uint64_t refused() const { return refusals_.count(); }

  // Ends all connections; late replies go nowhere.
  void close();

 protected:
  RefusalLog& refusals() { return refusals_; }

 private:
  class Caller;

  // Tells replies that come after the end that nobody waits for them.
  struct Owner {
    ClientConnections* port;
  };

  void take(Caller& caller, const Frame& frame);
  bool has_place_for(Caller& caller, const Request& request);
  void deliver(std::uint64_t number, const Response& response);
  void make_room_for_pending();
  // The answer to this caller's hello.  After kWelcome the caller is a client.
  Verdict admit(std::uint64_t number, const std::optional<Hello>& hello);
  void drop(std::uint64_t number);

  Loop& loop_;
  ClientConnectionsOptions options_;
  Handle handle_;
  RefusalLog refusals_;
  LingeringConnections lingering_connections_;
  std::map<std::uint64_t, std::unique_ptr<Caller>> callers_;
  std::uint64_t last_caller_ = 0;
  // Of these, who was not let in yet.
  std::set<std::uint64_t> pending_;
  // And who has read, but never written.
  std::set<std::uint64_t> readers_;
  std::size_t waiting_ = 0;
  bool winding_down_ = false;
  std::shared_ptr<Owner> owner_;
};

}  // namespace holdfast::protocol_service

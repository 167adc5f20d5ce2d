#pragma once

// Serves the incoming connections of clients.  It decodes their frames into requests, passes each
// request to a handler, and sends the response back on the same connection.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "protocol/client/messages.h"
#include "protocol/link/connection.h"
#include "protocol/link/hello.h"
#include "protocol/link/journal.h"
#include "protocol/link/lingering_connections.h"
#include "protocol/link/refusal_log.h"
#include "protocol/server/page_budget.h"

namespace holdfast::protocol_server {

struct ClientConnectionsOptions {
  // A client's first frame is a *hello*, which says which cluster and member the client wants to
  // reach.  It is checked against this value.  Here `party` must be kClient, and `sender` must be
  // this member.
  Hello hello;
  Connection::Limits limits{.frame_bytes_max = 2 << 20, .queue_bytes_max = 16 << 20};
  // A new connection is pending until it sends its hello, and is closed if that takes longer than
  // `hello_deadline`.  At most `pending_max` connections may be pending; one more closes the
  // oldest.
  Duration hello_deadline = Duration::seconds(5);
  std::size_t pending_max = 64;
  // The maximum number of established connections.  Clients that only read may use at most seven
  // eighths of them.  The rest is kept for writers, because any member may become the coordinator.
  // Members that forward writes, and urgent clients (hello.h), may have up to 16 further ones.
  std::size_t connections_max = 1024;
  // The maximum number of unanswered requests on one connection.  At this limit, the member stops
  // reading from that connection.
  std::size_t requests_max = 256;
  // The size of the budget for pages that wait to be sent.
  std::size_t read_memory_bytes = PageBudget::kBytesDefault;
  // Returns true while entries move from this member to others.  Writers that wait for a response
  // then get kProgressFrame (protocol/client/codec.h).
  std::function<bool()> are_entries_moving = [] { return false; };
};

class ClientConnections {
 public:
  // Sends the response to a request.  It must be called exactly once, on the loop's thread.
  using Reply = std::function<void(const Response&)>;
  using Handle = std::function<void(Request, Reply)>;

  // `loop` and `journal` (the log of messages for operators) must outlive this object.
  ClientConnections(Loop& loop, Journal& journal, ClientConnectionsOptions options, Handle handle);
  ~ClientConnections();

  ClientConnections(const ClientConnections&) = delete;
  ClientConnections& operator=(const ClientConnections&) = delete;

  // Takes over a new connection.  The connection must not be started yet, and its frame limit must
  // be kHelloBytesMax.
  void accept(ConnectionPtr connection);

  // Applies to new connections only.
  void set_heritage(Heritage heritage) { heritage_ = std::move(heritage); }

  // After this call, new requests are answered with the error kStopping.  Requests in progress may
  // still finish.
  void wind_down();

  // The number of requests that wait for their responses.
  std::size_t waiting() const { return waiting_; }

  // The number of open connections, including the pending ones.
  std::size_t connections() const { return callers_.size(); }

  // The number of connections so far that were refused, for example because of an invalid hello.
  std::uint64_t refused() const { return refusals_.count(); }

  // The memory budget for pages that wait to be sent.  The machine's other ports use the same one.
  const std::shared_ptr<PageBudget>& page_budget() const { return page_budget_; }

  // Closes all connections.  Responses that are produced later are discarded.
  void close();

  void check_state() const;

 protected:
  RefusalLog& refusals() { return refusals_; }

 private:
  class Caller;

  // Shared with each Reply, so that a Reply which is called after this object is gone does nothing.
  struct Owner {
    ClientConnections* port;
  };

  void take(Caller& caller, const Frame& frame);
  bool has_place_for(Caller& caller, const Request& request);
  // Passes the request of the connection with this number to the handler.
  void start(std::uint64_t number, Request request, Instant deadline);
  void deliver(std::uint64_t number, const Response& response, PageBudget::Charge charge = {});
  void deliver_page(std::uint64_t number, const Request& request, Instant deadline, Entries page);
  void report_progress();
  void make_room_for_pending();
  // Decides whether the connection with this number is accepted, given its hello.  If the result is
  // kWelcome, the connection is established.
  Verdict admit(std::uint64_t number, const std::optional<Hello>& hello);
  // Returns how many connections beyond `connections_max` are allowed when `newcomer` asks to be
  // admitted.
  std::size_t further_places_for(const Caller& newcomer) const;
  void drop(std::uint64_t number);

  Loop& loop_;
  ClientConnectionsOptions options_;
  Heritage heritage_;
  Handle handle_;
  RefusalLog refusals_;
  const std::shared_ptr<PageBudget> page_budget_;
  LingeringConnections lingering_connections_;
  std::map<std::uint64_t, std::unique_ptr<Caller>> callers_;
  std::uint64_t last_caller_ = 0;
  // The numbers of the connections that are still pending.
  std::set<std::uint64_t> pending_;
  // The numbers of the connections that have sent reads, but no writes.
  std::set<std::uint64_t> readers_;
  std::size_t waiting_ = 0;
  bool winding_down_ = false;
  std::shared_ptr<Owner> owner_;
  Timer progress_due_;
};

}  // namespace holdfast::protocol_server

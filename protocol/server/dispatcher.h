#pragma once

// Starts the requests of clients on a member's Node (protocol/node.h), where RequestHandler answers
// each on a fiber.  The dispatcher limits the number of requests in progress, refuses those that
// the member cannot serve at present, and starts the others in groups.  Appends first wait in an
// AppendBatcher, reads of future positions in WaitingReads, and watches in WaitingQueries.
//
// A *step* is one call into the node, which lasts until all of the node's fibers wait.  A position
// is *learned* when this member knows its chosen value.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/amount.h"

#include "protocol/client/messages.h"
#include "protocol/link/journal.h"
#include "protocol/link/live_callbacks.h"
#include "protocol/link/loop.h"
#include "protocol/node.h"
#include "protocol/server/append_batcher.h"
#include "protocol/server/disk_gauge.h"
#include "protocol/server/request_handler.h"
#include "protocol/server/waiting_changes.h"
#include "protocol/server/waiting_queries.h"
#include "protocol/server/waiting_reads.h"

namespace holdfast::protocol_server {

// A member gives up on a request when 1/kTimeoutParts of the client's timeout is left, so that its
// response still arrives in time.
inline constexpr int kTimeoutParts = 8;

class Dispatcher {
 public:
  // Receives the response to a request.  It is called once, on the loop's thread, either inside a
  // step of the node or outside.
  using Reply = std::function<void(Response)>;

  struct Limits {
    // The maximum number of requests in progress.  Each of them needs a fiber with its own stack.
    std::size_t requests_max = 8192;
    RequestHandler::Limits answers = {};
    // The maximum number of reads that wait for a position which is not learned yet.
    std::size_t awaiting_max = 4096;
    // While this gauge reports low space and no other member can take over as coordinator, appends
    // are refused.  Null if the disk is not watched.
    const DiskGauge* disk = nullptr;
    // These two are passed on to RequestHandler::Host (request_handler.h), which describes them.
    std::vector<ListedMember> founders = {};
    std::function<void(MemberStatus&)> describe = {};
    // Returns how far the repair has come while the store opens, or nullopt if there is none.
    std::function<std::optional<unsigned>()> repair_percent = {};
  };

  // What the dispatcher uses of the machine on which the node runs.
  struct Host {
    using Body = std::function<void()>;

    // Runs `body` as one step of the node.
    std::function<void(const Body& body)> step;
    // Returns the members to which this one is connected, each with the version of the network
    // protocol that it speaks.
    std::function<std::map<NodeId, std::uint16_t>()> connected;
    // An optional hook that records the requests that are about to start, so that the member's run
    // can be replayed.  It is called inside the step that starts them, and must call `begin`, which
    // starts them.
    std::function<void(std::vector<StartingRequest>&,
                       std::optional<std::uint64_t> wanted_bytes,
                       const Body& begin)>
        record = {};
    // Returns the machine's wall clock in Unix milliseconds.  If it is left empty, entries get no
    // timestamp.
    std::function<std::uint64_t()> wall_ms = {};
  };

  // `node` and `loop` must outlive the dispatcher.  The node's fibers must end before the
  // dispatcher is destroyed.
  Dispatcher(Node& node, Loop& loop, Host host, Limits limits);

  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  // The number of requests in progress, and the number of reads that wait for a future position.
  std::size_t requests() const { return requests_.used(); }

  std::size_t awaiting() const { return waiting_reads_.size(); }

  std::size_t watches() const { return waiting_queries_ ? waiting_queries_->size() : 0; }

  std::size_t consumers() const { return waiting_changes_ ? waiting_changes_->size() : 0; }

  // Must be called when this member becomes the coordinator or stops being it.
  void on_term();

  // Must be called when this member has learned a position.  It may be called inside a step.
  void on_learned() { waiting_reads_.on_learned(); }

  // See the functions of Server (server.h) with these names.
  void serve(Replicator& service,
             Journal& journal,
             std::function<void(NodeId, const std::string&)> send_report);

  void leave_log_to_state_machine() { handler_.leave_log_to(nullptr); }

  MemberStatus status() const { return handler_.status(); }

  ListOfMembers members() const { return handler_.members(); }

  std::vector<ListedMember> present_members() const { return handler_.present_members(); }

  Branch branch() const { return handler_.branch(); }

  std::uint64_t wall_ms() const { return host_.wall_ms ? host_.wall_ms() : 0; }

  // New entries get their timestamp from this source, or from the machine's clock if no source is
  // set.  While the source returns nothing, a coordinator keeps appends waiting.  Call on_time()
  // when the source may know the time again.
  using TimeSource = std::function<std::optional<EntryTime>()>;

  void take_time_from(TimeSource source) { time_source_ = std::move(source); }

  void on_time();

  // Handles a request, and calls `reply` once.  It may be called inside a step, because it only
  // queues the request.  All requests that arrive in one iteration of the event loop start in one
  // later step, so that their writes share a disk sync.  Appends may wait a moment longer for
  // further appends.
  void handle(Request request, Reply reply);

  void check_state() const;

 private:
  bool is_learned(Position p) const;
  void enqueue(PendingRequest pending);
  std::optional<EntryTime> entry_time() const;
  void set_turn();
  void end_turn();
  void begin_all(std::vector<PendingRequest> all, std::optional<EntryTime> time);
  RequestHandler::Host handler_host();
  std::optional<std::uint64_t> wanted_bytes() const;
  std::string obstacle_to_finish() const;
  std::optional<Failed> staleness() const;
  std::optional<unsigned> repair_percent() const;
  void describe_repair(MemberStatus& status) const;
  std::optional<Failed> refusal_of(const Request& request) const;

  Node& node_;
  Loop& loop_;
  Host host_;
  Limits limits_;
  TimeSource time_source_;
  RequestHandler handler_;
  Log::Reader reader_;
  // The number of requests that have started or are queued to start, and are not answered yet.
  Amount requests_{limits_.requests_max};
  LiveCallbacks started_;
  // The requests other than appends that start at the end of this iteration of the event loop.
  std::vector<PendingRequest> queued_;
  bool turn_set_ = false;
  LiveCallbacks turns_;
  // True if the last turn left the appends waiting, because their timestamp was not known.
  bool waits_for_time_ = false;
  AppendBatcher batcher_;
  WaitingReads waiting_reads_;
  // These two are set if the member has a service.
  std::optional<WaitingQueries> waiting_queries_;
  std::optional<WaitingChanges> waiting_changes_;
  // Deferred tasks hold a weak pointer to this, and do nothing after this object is destroyed.
  const std::shared_ptr<Dispatcher*> self_ = std::make_shared<Dispatcher*>(this);
};

// Returns the value for MemberStatus::log_time_ahead_ms.
std::uint64_t log_time_ahead_of(const Node& node, std::uint64_t wall_ms);

}  // namespace holdfast::protocol_server

#pragma once

// Takes the requests of clients to a member, whose answers come from fibers
// (protocol/service/request_handler.h): how many are taken, which wait for what is to come, and
// which begin together.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/link/loop.h"
#include "protocol/node.h"
#include "protocol/service/append_batcher.h"
#include "protocol/service/disk_gauge.h"
#include "protocol/service/request_handler.h"
#include "protocol/service/waiting_reads.h"

namespace holdfast::protocol_service {

// A member answers when one of this many parts of a client's patience is left, so that the answer
// arrives in time.
inline constexpr int kTimeoutParts = 8;

class Dispatcher {
 public:
  // Called once, on the loop's thread, in a step or outside.
  using Reply = std::function<void(Response)>;

  struct Limits {
    // Under way, each on a fiber with a stack of its own.
    std::size_t requests_max = 8192;
    RequestHandler::Limits answers = {};
    // Reads that wait for what is not learned.
    std::size_t awaiting_max = 4096;
    // While it is low, and no other member can take over, no appends are taken; null: nobody
    // watches.
    const DiskGauge* disk = nullptr;
    // As RequestHandler::World has them.
    std::vector<ListedMember> founders = {};
    std::function<void(MemberStatus&)> describe = {};
  };

  // The machine that the node runs on.
  struct Host {
    using Body = std::function<void()>;

    // Runs `body` as one step of the node.
    std::function<void(const Body& body)> step;
    // The wire version of each member that there is a connection to.
    std::function<std::map<NodeId, std::uint16_t>()> connected;
    // In that step, in place of `begin`, which it calls; empty: nobody writes requests down.
    std::function<void(std::vector<StartingRequest>&,
                       std::optional<std::uint64_t> wanted_bytes,
                       const Body& begin)>
        record = {};
    // The machine's clock in Unix milliseconds; empty: entries get no time.
    std::function<std::uint64_t()> wall_ms = {};
  };

  // All outlive it; the node's fibers end before it.
  Dispatcher(Node& node, Loop& loop, Host host, Limits limits);

  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  // Requests under way, and reads that wait for what is not learned.
  std::size_t requests() const { return requests_; }

  std::size_t awaiting() const { return waiting_reads_.size(); }

  // A term of the member began or ended.
  void on_term();

  // The member learned something, in a step.
  void on_learned() { waiting_reads_.on_learned(); }

  MemberStatus status() const { return handler_.status(); }

  ListOfMembers members() const { return handler_.members(); }

  Branch branch() const { return handler_.branch(); }

  std::uint64_t wall_ms() const { return host_.wall_ms ? host_.wall_ms() : 0; }

  bool has_times() const { return handler_.has_times(); }

  // Entries get their time from `source`; without one, from the machine's clock.  While the source
  // knows no time, a coordinator keeps appends waiting until on_time().
  using TimeSource = std::function<std::optional<std::uint64_t>()>;

  void take_time_from(TimeSource source) { time_source_ = std::move(source); }

  void on_time();

  // Not from inside a step.  All that come in one turn of the loop begin in one step, so that their
  // writes are synced together; appends wait for a moment for others (gathering.h).
  void handle(Request request, Reply reply);

 private:
  bool is_learned(Position p) const;
  void enqueue(PendingRequest pending);
  void set_turn();
  void end_turn();
  void begin_all(std::vector<PendingRequest> all, std::optional<std::uint64_t> time_ms);
  RequestHandler::Host handler_host();
  std::optional<std::uint64_t> wanted_bytes() const;
  std::string unready_for_lists() const;
  std::optional<Failed> refusal_of(const Request& request) const;

  Node& node_;
  Loop& loop_;
  Host host_;
  Limits limits_;
  TimeSource time_source_;
  RequestHandler handler_;
  Log::Reader reader_;
  // Begun, or about to begin.
  std::size_t requests_ = 0;
  // The requests other than appends that start at the end of this turn of the loop.
  std::vector<PendingRequest> queued_;
  bool turn_set_ = false;
  AppendBatcher batcher_;
  WaitingReads waiting_reads_;
  // Deferred tasks hold a weak pointer to this, and do nothing after this object is destroyed.
  const std::shared_ptr<Dispatcher*> self_ = std::make_shared<Dispatcher*>(this);
};

}  // namespace holdfast::protocol_service

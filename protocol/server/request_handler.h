#pragma once

// Computes a member's response to each client request, on a fiber of its node.  The response
// depends only on the node, the request and what `Host` returns.  So a replay of the member's
// recorded inputs gives the same responses.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/node.h"
#include "protocol/server/backup_pins.h"
#include "protocol/server/leadership.h"
#include "protocol/server/stamp_search.h"

namespace holdfast::protocol_service {
class Replicator;
}  // namespace holdfast::protocol_service

namespace holdfast::protocol_server {

// A request that has not started yet, and the function that takes its response.
struct PendingRequest {
  Request request;
  std::function<void(Response)> reply;
};

// A request that is about to start on its own fiber.
struct StartingRequest {
  // The value of `wall_ms` for an append if the member has not yet compared its clock with those of
  // the other members.
  static constexpr std::uint64_t kTimeUnknown = ~std::uint64_t{0};

  Request request;
  Instant deadline;
  std::function<void(Response)> reply;
  // The time at which the request started, in Unix milliseconds; 0 if the machine provides no time.
  std::uint64_t wall_ms = 0;
  // For an append: see EntryTime (protocol/model/action.h).
  bool is_time_unsure = false;

  EntryTime entry_time() const { return {wall_ms == kTimeUnknown ? 0 : wall_ms, is_time_unsure}; }
};

class RequestHandler {
 public:
  struct Limits {
    // The maximum number of reads in progress.  Each of them holds several entries in memory.
    std::size_t reads_max = 8;
    // The approximate limit on the bytes of entries in the response to a read.  The first entry is
    // included even if it is larger.
    std::size_t page_bytes = 1 << 20;
    std::size_t page_positions = 4096;
  };

  struct Host {
    // Returns the number of other members to which this member is connected.
    std::function<std::uint32_t()> connected;
    // While disk space is low, returns the number of free bytes that the disk needs before space
    // counts as sufficient again.  Otherwise returns nothing.
    std::function<std::optional<std::uint64_t>()> wanted_bytes;
    // Returns the state of the disk for status responses.  It may be left empty if the disk is not
    // watched.
    std::function<std::optional<DiskStatus>()> disk = {};
    // The *founders*, the members with which the log was first configured, with the addresses from
    // this member's configuration.
    std::vector<ListedMember> founders = {};
    // Fills in the fields of a status response that the node does not know: the program's version,
    // the expiry of its certificate, and the wall clock.  It may be left empty.
    std::function<void(MemberStatus&)> describe = {};
  };

  // `node` must outlive the handler, and the node's fibers must end before the handler is
  // destroyed.
  RequestHandler(Node& node, const Limits& limits, Host host);

  // Must be called when this member becomes the coordinator or stops being it.
  void on_term() { leadership_.on_term(); }

  // Starts a fiber for each request.  Must be called inside a step of the node, that is, while the
  // node handles an event (see Node::act()).
  void begin(std::vector<StartingRequest> starting);

  MemberStatus status() const;
  ListOfMembers members() const;
  // Returns the members of the present list, or the founders if the log has no list.
  std::vector<ListedMember> present_members() const;
  Branch branch() const;

  // True if appends must be refused for lack of disk space.  Requires: this member is the
  // coordinator.
  bool refuses_appends(std::optional<std::uint64_t> wanted_bytes) const;

  // The lowest position that a running backup has yet to copy.  Returns nullopt while disk space is
  // low, because appends matter more than a backup.
  std::optional<Position> pinned() const;

  // From now on a program inside the member writes the log: `service`, or a StateMachine if that is
  // null.
  void leave_log_to(Replicator* service) {
    node_.lost_entries().forbid_passing();
    has_program_ = true;
    service_ = service;
  }

  // The number of reads in progress.
  std::size_t reads() const { return reads_; }

 private:
  using Answer = decltype(Response::body);

  // Most kinds of request need only the deadline, and not the time at which they started.
  template <typename Body>
  Answer answer(const Body& request, const StartingRequest& starting) {
    return answer(request, starting.deadline);
  }

  Answer answer(const AppendRequest& request, const StartingRequest& starting);
  Answer answer(const RetentionRequest& request, const StartingRequest& starting);
  Answer answer(const FindRequest& request, Instant deadline);
  Answer answer(const TruncateRequest& request, const StartingRequest& starting);
  Answer answer(const ReadRequest& request, Instant deadline);
  Answer answer(const StatusRequest& request, Instant deadline);
  Answer answer(const CatchupRequest& request, Instant deadline);
  Answer answer(const HandOverRequest& request, Instant deadline);
  Answer answer(const MembersRequest& request, Instant deadline);
  Answer answer(const ChangeMembersRequest& request, const StartingRequest& starting);
  Answer answer(const ListenersRequest& request, Instant deadline);
  Answer answer(const KickListenerRequest& request, Instant deadline);
  Answer answer(const ResetUpstreamsRequest& request, Instant deadline);

  // service_requests.cc
  Answer answer(const SubmitRequest& request, const StartingRequest& starting);
  Answer answer(const QueryRequest& request, Instant deadline);
  Answer answer(const WatchRequest& request, Instant deadline);
  Answer answer(const ChangesRequest& request, Instant deadline);
  Answer answer(const DumpRequest& request, Instant deadline);
  Answer answer(const ServiceRequest& request, const StartingRequest& starting);
  std::optional<Failed> refusal_by_program(const Request& request) const;

  // Waits for a coordinator.  Returns nothing if that is this member, and it can take a new entry.
  std::optional<Failed> refusal_of_entry(const StartingRequest& starting);
  Answer write(const StartingRequest& starting,
               const std::function<WriteResult(Log::Writer&)>& write);
  Answer read(Position from, Position to);

  // Returns the present member list.  Founders without an address in the list get the one from the
  // configuration.
  MemberList present_list() const;

  Retention retention() const;
  LearnedLog learned_log();
  Answer pin(const Retention::Hold& wanted, Instant deadline);
  std::optional<Failed> change_retention(const RetentionRequest& request,
                                         const StartingRequest& starting);
  std::optional<Failed> refusal_of_truncation(Position to) const;

  Node& node_;
  Limits limits_;
  Host host_;
  Instant started_;
  Leadership leadership_;
  Log::Reader reader_;
  std::size_t reads_ = 0;
  BackupPins pins_;
  LostBytes lost_bytes_;
  bool has_program_ = false;
  Replicator* service_ = nullptr;
};

}  // namespace holdfast::protocol_server

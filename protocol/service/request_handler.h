#pragma once

// What a member answers to a request, on a fiber of its node: a function of the node, the request
// and the little that `World` tells, so that a recorded life answers again as it did.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/node.h"
#include "protocol/service/leadership.h"
#include "protocol/service/stamp_search.h"

namespace holdfast::protocol_service {

// A request that has not started yet, and the function that takes its response.
struct PendingRequest {
  Request request;
  std::function<void(Response)> reply;
};

// A request that is about to get its fiber.
struct StartingRequest {
  // As `wall_ms` of an append: the member has yet to compare its clock with those of the others.
  static constexpr std::uint64_t kTimeUnknown = ~std::uint64_t{0};

  Request request;
  Instant deadline;
  std::function<void(Response)> reply;
  // The time when it began, in Unix milliseconds; 0: there is none.
  std::uint64_t wall_ms = 0;
};

class RequestHandler {
 public:
  struct Limits {
    // Reads take memory of several entries each.
    std::size_t reads_max = 8;
    // An answer holds entries of about so many bytes, and at least one.
    std::size_t page_bytes = 1 << 20;
    std::size_t page_positions = 4096;
  };

  struct Host {
    // How many other members there is a connection to.
    std::function<std::uint32_t()> connected;
    // So much must be free on the disk, and is not; none: it is.
    std::function<std::optional<std::uint64_t>()> wanted_bytes;
    // May be empty: nobody watches it.
    std::function<std::optional<DiskStatus>()> disk = {};
    // Those that founded the log, as the configuration has them.
    std::vector<ListedMember> founders = {};
    // Adds what only the process knows: version, certificate, clock.  May be empty.
    std::function<void(MemberStatus&)> describe = {};
  };

  // The node outlives it, and the node's fibers end before it.
  RequestHandler(Node& node, const Limits& limits, Host host);

  // A term of the member began or ended.
  void on_term() { leadership_.on_term(); }

  // In a step: a fiber for each.
  void begin(std::vector<StartingRequest> starting);

  MemberStatus status() const;
  ListOfMembers members() const;
  Branch branch() const;

  // New entries get a time.
  bool has_times() const { return node_.members().list() || node_.image().last_stamp(); }

 private:
  using Answer = decltype(Response::body);

  // Most need no clock.
  template <typename Body>
  Answer answer(const Body& request, const StartingRequest& starting) {
    return answer(request, starting.deadline);
  }

  Answer answer(const AppendRequest& request, const StartingRequest& starting);
  Answer answer(const RetentionRequest& request, const StartingRequest& starting);
  Answer answer(const FindRequest& request, Instant deadline);
  Answer answer(const TruncateRequest& request, Instant deadline);
  Answer answer(const ReadRequest& request, Instant deadline);
  Answer answer(const StatusRequest& request, Instant deadline);
  Answer answer(const CatchupRequest& request, Instant deadline);
  Answer answer(const HandOverRequest& request, Instant deadline);
  Answer answer(const MembersRequest& request, Instant deadline);
  Answer answer(const ChangeMembersRequest& request, Instant deadline);
  Answer answer(const ListenersRequest& request, Instant deadline);
  Answer answer(const KickListenerRequest& request, Instant deadline);
  Answer answer(const ResetUpstreamsRequest& request, Instant deadline);

  // Requires: this member coordinates.
  bool refuses_appends(std::optional<std::uint64_t> wanted_bytes) const;

  template <typename Write>
  Answer write(Instant deadline, const Write& write);
  Answer read(Position from, Position to);

  // The present list; where it has no addresses, with those of the configuration.
  MemberList present_list() const;

  Retention retention() const;
  LearnedLog learned_log();
  std::optional<Failed> change_retention(const RetentionRequest& request, Instant deadline);
  std::optional<Failed> refusal_of_truncation(Position to) const;

  Node& node_;
  Limits limits_;
  Host host_;
  Instant started_;
  Leadership leadership_;
  Log::Reader reader_;
  std::size_t reads_ = 0;
};

}  // namespace holdfast::protocol_service

#pragma once

// The calls of the client library, with deadlines, over the ports of dialer.h.  Client
// (real/client/client.h) is this on sockets; simulated clients run it on fibers.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/client/dialer.h"
#include "protocol/client/route.h"

namespace holdfast::protocol_client {

// What follow() has found.
struct Followed {
  enum class Kind : std::uint8_t {
    kEntries,     // `entries` is empty if the positions before `next` hold none
    kNothingYet,  // nothing new was learned in time
    kTruncated,   // the log no longer has that position, and begins at `begin`
  };

  Kind kind = Kind::kNothingYet;
  std::vector<ReadEntry> entries = {};
  // The first position that was not returned or passed; it never skips truncated ones.
  Position next = {};
  Position begin = {};
};

class ClusterClient {
 public:
  // Does not connect yet.
  ClusterClient(ClientOptions options, std::unique_ptr<Dialer> dialer);
  virtual ~ClusterClient();

  ClusterClient(const ClusterClient&) = delete;
  ClusterClient& operator=(const ClusterClient&) = delete;

  // Both calls write through the coordinator: they follow redirects and try the members in turn for
  // up to `patience`.  After kUnknown the entry may be in the log, or may still be added; after any
  // other error nothing was written.
  //
  // If the outcome of an append with a key is unknown, the client sends it again with the same key,
  // and the log holds the entry once (docs/program/cpp.md, Keys).  An append without a key is not
  // sent again after its outcome became unknown.
  ClientResult<Position> append(std::string entry, Duration patience, IdempotencyKey key = {});
  ClientResult<Position> truncate(Position to, Duration patience);

  // Asks the coordinator to finish the writes in flight and to step down in favour of `to`. Returns
  // the new coordinator.  After kUnknown the hand-over may have happened; repeating it is harmless.
  ClientResult<NodeId> hand_over(NodeId to, Duration patience);

  // These calls ask one member, and do not retry.
  ClientResult<Entries> read(NodeId member, const ReadRequest& range, Duration patience);
  ClientResult<MemberStatus> status(NodeId member, Duration patience);
  ClientResult<std::optional<Position>> catchup(NodeId member, Duration patience);
  ClientResult<ListOfMembers> members(NodeId member, Duration patience);

  // The next entries from `from` on, as soon as the member has any.  It waits for them for at most
  // `patience`, and for each reply ClientOptions::silence longer.  After an error, go on at the
  // same position with any member.  No loop around it spins: it pauses before an error or a
  // truncation.
  ClientResult<Followed> follow(NodeId member, Position from, Duration patience);

  // The same at a client port, which need not be that of a member.  An address that is not that of
  // a member needs release 0.2 there.
  ClientResult<Entries> read(const Address& at, const ReadRequest& range, Duration patience);
  ClientResult<MemberStatus> status(const Address& at, Duration patience);
  ClientResult<std::optional<Position>> catchup(const Address& at, Duration patience);
  ClientResult<Followed> follow(const Address& at, Position from, Duration patience);

  // Where the entries begin that were appended at this Unix time or later, by what that machine
  // has learned.
  ClientResult<Position> find(const Address& at, std::uint64_t since_ms, Duration patience);

  // Shows or changes what the log keeps.  After kUnknown, repeating it is harmless.
  ClientResult<RetentionReport> retention(const RetentionRequest& request, Duration patience);

  // From whom a machine learns the log, and who learns it there.
  ClientResult<Branch> listeners(const Address& at, Duration patience);
  // Sends the listener at `address` away from `at`, for a minute.
  ClientResult<Branch> kick_listener(const Address& at, std::string address, Duration patience);
  // Has the listener at `at` learn from these machines only; none: from any.
  ClientResult<Branch> reset_upstreams(const Address& at,
                                       std::vector<std::string> upstreams,
                                       Duration patience);

  // The list of members, from the coordinator if the first member that answers knows one, else from
  // that member.  From now on the client knows where those are that joined since its configuration
  // was written.
  ClientResult<ListOfMembers> members(Duration patience);

  // Asks the coordinator to change the members.  kNewcomerWaits: nothing has changed, and the text
  // says for what it waits; ask again.  An answer with a goal: the change is under way, and goes on
  // by itself unless somebody cancels it; progress_of() judges later lists.  kUnknown: the list may
  // have changed, and need not be the one that was asked for.  The reply may take
  // ClientOptions::silence longer than `patience`.
  ClientResult<ListOfMembers> change_members(const ChangeMembersRequest& request,
                                             Duration patience);

  const ClientOptions& options() const { return route_.options(); }

  Dialer& dialer() { return *dialer_; }

 private:
  // Sends a request to the coordinator, and returns its reply.
  template <typename Answer>
  ClientResult<Answer> ask_coordinator(const Request& request,
                                       Duration patience,
                                       Duration grace = {});
  ClientResult<Channel*> channel(const Address& at, Instant deadline);
  // 0: no member is known at that address.
  NodeId member_at(const Address& at) const;
  // The member is given `patience`; its reply may take `grace` longer.
  ClientResult<Response> ask(const Address& at,
                             Request request,
                             Duration patience,
                             Duration grace = {});
  ClientResult<Followed> read_on(const Address& at, Position from, Duration patience);
  const Address& address_of(NodeId member) const;
  void follow_list(const std::vector<ListedClient>& list);
  void hang_up_on_leavers(const std::vector<ClientOptions::Member>& before);

  Route route_;
  const std::unique_ptr<Dialer> dialer_;
  // By address.
  std::map<std::string, std::unique_ptr<Channel>> channels_;
  std::uint64_t last_id_ = 0;
};

}  // namespace holdfast::protocol_client

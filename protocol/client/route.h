#pragma once

// The client's retry policy for writes: which member to try next, and how long to wait first.

#include <cstddef>
#include <optional>
#include <set>
#include <vector>

#include "protocol/env/random.h"

#include "protocol/client/options.h"

namespace holdfast::protocol_client {

// Returns true if the error is temporary: nothing was written, and the same write may succeed
// within seconds if it is sent again to this member or another.
bool is_temporary_error(ErrorKind kind);

// Returns the index in `options.members` of the member to try after the one at index `target`
// failed with `why`.  This is the same member if it is overloaded, else the coordinator (leader)
// that the error names, else the next member in the list.
std::size_t next_target(const ClientOptions& options, std::size_t target, const Failed& why);

// Replaces `options.members` with a `list` received from a member.  An entry without a client
// address keeps the address already known for it, or is skipped if none is known.  Returns false
// and changes nothing if no member would remain.
bool follow_list(ClientOptions& options, const std::vector<ListedClient>& list);

// `options.configured` holds the members' addresses as the client was first given them, before
// follow_list() replaced any.  Returns the entry of `member` there.  Returns null if there is no
// such entry, or if its address is also in `options.members`.
const ClientOptions::Member* fallback_of(const ClientOptions& options, NodeId member);

// Returns the member's index in `options.members`, or 0 if it is not in the list.
std::size_t place_of(const ClientOptions& options, NodeId member);

// Returns a random pause between half of `at_most` and all of it.
Duration drawn_pause(Random& random, Duration at_most);

// Holds the members that a client knows, and tracks the target: the member that gets its next
// write.
class Route {
 public:
  // Requires: `options.members` is not empty.
  explicit Route(ClientOptions options);

  const ClientOptions& options() const { return options_; }

  // Returns the member that gets the next write.  The result normally has the address from the
  // cluster's member list.  If the last attempt at that address failed, it has the address from the
  // client's original configuration.
  const ClientOptions::Member& target() const;

  // Adopts `list` as follow_list() does, and keeps the target unless it has left the cluster.  If
  // ClientOptions::forward is set, it does nothing and returns false.
  bool follow(const std::vector<ListedClient>& list);

  // Like follow(), for a list that may be older than the known one: the members that it lacks stay,
  // until a member sends its list.  A member at a new address becomes the target.
  void add(std::vector<ListedClient> list);

  // Reports that the target refused or did not answer, and that this is failure number `refusals`
  // in a row.  Chooses the next target, and returns how long to wait before asking it.
  Duration move_on(const Failed& why, std::size_t refusals, Random& random);

  // Returns true if the target is to pass writes on: with ClientOptions::forward, and after a
  // member has named a coordinator whose address the client does not know.
  bool forwards() const { return options_.forward || lacks_coordinator_; }

  // Call before each attempt that follows a failure.  Returns true if the client should now look
  // for other members (seed_search.h): after no member has answered, or writes have failed for
  // ClientOptions::silence.
  bool begin_search(Instant now);

  // Ends a run of failures, which may span several calls.
  void note_success();

 private:
  ClientOptions options_;
  // The index of the target in `options_.members`.
  std::size_t target_ = 0;
  // The members that did not answer at their addresses from the cluster's member list.
  std::set<NodeId> silent_;
  bool lacks_coordinator_ = false;
  // Attempts in a row at which no member answered.
  std::size_t unanswered_ = 0;
  // When the present run of failures began, or its last search.
  std::optional<Instant> failing_since_;
  bool has_searched_ = false;
};

}  // namespace holdfast::protocol_client

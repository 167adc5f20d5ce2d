#pragma once

// The client's retry policy for writes: which member to try next, and how long to wait first.

#include <cstddef>
#include <cstdint>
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

// The pauses between the attempts of one client.  After ordinary failures they grow slowly, so that
// the client is back soon after an election.  They double after each sign of *strain*: an overload,
// a refused handshake, or an attempt that has waited as long as a connection may take.  Otherwise a
// crowd of clients keeps members that are short of processor time busy with handshakes.
class Backoff {
 public:
  // The longest pause, as a multiple of ClientOptions::pause.
  static constexpr int kPausesMax = 32;

  explicit Backoff(const ClientOptions& options)
      : first_(options.pause),
        late_(options.connect_deadline),
        next_(first_) {}

  // Returns true if an attempt that has failed with `why` after the time `taken` shows strain.
  bool is_strain(const Failed& why, Duration taken) const;

  // Returns how long to pause after an attempt that has failed with `why` after the time `taken`.
  Duration after(const Failed& why, Duration taken, Random& random);

  void reset() { next_ = first_; }

 private:
  Duration first_;
  Duration late_;
  Duration next_;
};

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

  // Like follow(), for a list that may be older than the known one.  Known members that `list`
  // lacks are therefore kept, until a member sends its own list.  If `list` has an address that was
  // unknown, the member there becomes the target.
  void add(std::vector<ListedClient> list);

  // Makes the client name this cluster, which has replaced its own (Channel::heir()).
  void turn_to(std::uint64_t heir) { options_.cluster = heir; }

  // Reports that the target refused or did not answer, and that this is failure number `refusals`
  // in a row.  Chooses the next target, and returns how long to wait before asking it.
  Duration move_on(const Failed& why, std::size_t refusals, Instant now, Random& random);

  // Returns how long the next connection may take.  It grows while attempts are late, because a
  // handshake that the client gives up has cost the member as much as one that succeeds.
  Duration connect_time() const { return connect_time_; }

  // Returns true if the target is to pass writes on: with ClientOptions::forward, and after a
  // member has named a coordinator whose address the client does not know.
  bool forwards() const { return options_.forward || lacks_coordinator_; }

  // Call before each attempt that follows a failure.  Returns true if the client should now look
  // for other members (seed_search.h): after no member has answered, or writes have failed for
  // ClientOptions::silence.
  bool begin_search(Instant now);

  // Ends a run of failures, which may span several calls.
  void note_success();

  void check_state() const;

 private:
  ClientOptions options_;
  Backoff backoff_;
  Duration connect_time_;
  // When the attempt after the last failure was due.
  Instant due_at_;
  // The index of the target in `options_.members`.
  std::size_t target_ = 0;
  // The members that did not answer at their addresses from the cluster's member list.
  std::set<NodeId> silent_;
  bool lacks_coordinator_ = false;
  // Attempts in a row at which no member answered.
  std::size_t unanswered_ = 0;
  // When the present series of failures began or, if that is later, when the client last searched
  // for other members.
  std::optional<Instant> failing_since_;
  bool has_searched_ = false;
};

}  // namespace holdfast::protocol_client

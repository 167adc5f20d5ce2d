#pragma once

// When and where those who write through a cluster try again.

#include <cstddef>
#include <set>
#include <vector>

#include "protocol/env/random.h"

#include "protocol/client/options.h"

namespace holdfast::protocol_client {

// Whether the same write, sent again to this member or another, may succeed within seconds; nothing
// was written.
bool is_passing(ErrorKind kind);

// Who is asked after that: whom the refusal names, the same if it is overloaded, else the next in
// the list.
std::size_t next_target(const ClientOptions& options, std::size_t target, const Failed& why);

// Takes over a list of members that a member has sent.  Those without an address stay where they
// were; false, and nothing changes, if none is left.
bool follow_list(ClientOptions& options, const std::vector<ListedClient>& list);

// The member with its configured address; null: there is none besides those in `members`.
const ClientOptions::Member* fallback_of(const ClientOptions& options, NodeId member);

// Where the member stands in the list; the first place if it has left.
std::size_t place_of(const ClientOptions& options, NodeId member);

// Between half of it and the whole.
Duration drawn_pause(Random& random, Duration at_most);

// The members as a client knows them, and which of them gets its next write.
class Route {
 public:
  // Requires: there are members.
  explicit Route(ClientOptions options);

  const ClientOptions& options() const { return options_; }

  // With its configured address, if it was last called at the listed one and failed.
  const ClientOptions::Member& target() const;

  // As follow_list(); the target stays, unless it has left.  Not with ClientOptions::forward.
  bool follow(const std::vector<ListedClient>& list);

  // The target has refused, or did not answer, for the `refusals`-th time in a row.  Chooses the
  // next one, and returns how long to wait before asking it.
  Duration move_on(const Failed& why, std::size_t refusals, Random& random);

 private:
  ClientOptions options_;
  // An index into the members.
  std::size_t target_ = 0;
  // Those that did not answer at their listed addresses.
  std::set<NodeId> silent_;
};

}  // namespace holdfast::protocol_client

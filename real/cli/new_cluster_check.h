#pragma once

// Checks that a cluster is really new.  A command needs this check before it creates a data
// directory with which a member acts as a Paxos acceptor (votes) at once, without first recovering
// from the other members.  An empty directory does not prove that the cluster is new, because the
// member may have lost its disk.  Such a member must not vote, because it has forgotten its
// promises.

#include <optional>
#include <vector>

#include "real/client/client.h"
#include "real/config/config.h"

namespace holdfast::tools {

// The second half of an error message.  The caller writes the first half, which gives the evidence
// that the cluster has been in use.
inline constexpr const char* kInUse =
    ", so this cluster has been in use, and this member may have voted in it: start the member "
    "with an empty directory, and it recovers by itself (docs/operate/disasters.md, A disk is "
    "lost)";

struct OtherMember {
  NodeId id;
  real::ClientResult<real::MemberStatus> status;
};

// Asks each of the other members for its status, waiting a second or two for each.  Requires:
// config.self is set.
std::vector<OtherMember> ask_others(const real::Config& config, const real::ClientOptions& options);

// Decides whether the member in `config` may be created from a backup or another copy of a log.  It
// may not if another member answers with a status other than EMPTY (the status of a member without
// data), because the cluster has then been in use.  If some member does not answer, the operator
// must confirm with `never_started` that this member has never run.  Returns nullopt if the member
// may be created.  Otherwise prints the reason and returns the exit code.
std::optional<int> refuse_if_cluster_in_use(const real::Config& config, bool never_started);

}  // namespace holdfast::tools

#pragma once

// What the other members say, before one is made that votes at once: an empty directory may be a
// lost one, and what its member had promised must not be forgotten by making it a second time.

#include <optional>
#include <vector>

#include "real/client/client.h"
#include "real/config/config.h"

namespace holdfast::tools {

// Follows what proves it, in what is said to the operator.
inline constexpr const char* kInUse =
    ", so this cluster has been in use, and this member may have voted in it: start the member "
    "with an empty directory, and it recovers by itself (docs/operate/maintenance.md, A disk is "
    "lost)";

struct OtherMember {
  NodeId id;
  real::ClientResult<real::MemberStatus> status;
};

// Each for a second or two.  Requires: config.self.
std::vector<OtherMember> ask_others(const real::Config& config, const real::ClientOptions& options);

// Whether the member that `config` is for may be made from a copy of a log.  Not if another answers
// and is not EMPTY: the cluster was in use.  One that does not answer proves nothing, and then
// `never_started`, the operator's word for this member, decides.  None: it may; else what is wrong
// was said, and this is the exit code.
std::optional<int> refuse_to_make(const real::Config& config, bool never_started);

}  // namespace holdfast::tools

#pragma once

// What the status of members means for their clients: for readiness probes and `holdfast status`.

#include <span>
#include <string>

#include "protocol/client/options.h"

namespace holdfast::protocol_client {

// What keeps a member with such a disk from coordinating well, for people; empty: nothing.
std::string trouble_of(const DiskStatus& disk);

// Why a client that comes to this machine is neither served nor sent on; empty: it is.
std::string why_unready(const MemberStatus& status, const Branch& branch);

struct Health {
  // A member whose disk does not answer casts no votes.
  bool quorum_votes = false;
  bool has_coordinator = false;
  bool appends_refused = false;

  bool appends_work() const { return quorum_votes && has_coordinator && !appends_refused; }
};

// From the answers of all members.
Health health_of(std::span<const ClientResult<MemberStatus>> members);

}  // namespace holdfast::protocol_client

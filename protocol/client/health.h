#pragma once

// Derives from the status of members whether clients can be served.  Used by readiness probes and
// by `holdfast status`.

#include <span>
#include <string>
#include <vector>

#include "protocol/client/options.h"

namespace holdfast::protocol_client {

// Describes, for people, the disk problem that keeps a member from working well as the coordinator
// (the leader): the disk does not respond or is nearly full.  Returns an empty string if there is
// no problem.
std::string trouble_of(const DiskStatus& disk);

// Returns why a machine with this status can neither serve nor redirect clients, or an empty string
// if the machine is ready.
std::string why_unready(const MemberStatus& status, const Branch& branch);

// Says for how long a machine that is out of touch has not been up to date.
std::string out_of_touch_text(Duration age);

// Returns the members that vote but answer no coordinator.  They do not help to choose entries.
std::vector<NodeId> cut_off_among(std::span<const MemberStatus* const> members);

struct Health {
  // True if a quorum of members can vote.  A member that is cut off, or whose disk does not
  // respond, does not count.
  bool quorum_votes = false;
  bool has_coordinator = false;
  bool appends_refused = false;

  bool appends_work() const { return quorum_votes && has_coordinator && !appends_refused; }
};

// Computes the cluster's health.  `members` has one status, or one error, for every member.
Health health_of(std::span<const ClientResult<MemberStatus>> members);

}  // namespace holdfast::protocol_client

#pragma once

// Builds the requested member list for a change of members (protocol/members/changer.h) in a
// simulated world.  There, a machine's member id equals its node id, and its address comes from the
// simulated network (sim/network/sim_non_voter_network.h).

#include <vector>

#include "protocol/model/member_list.h"

#include "sim/network/sim_non_voter_network.h"
#include "sim/plan/topology.h"

namespace holdfast::scenarios {

// Returns the list entries for the nodes in `wanted`.  Nodes that are neither members nor newcomers
// (machines that may join but have never been members) are left out.
template <typename IsNewcomer>
std::vector<ListedMember> wanted_members(const MemberList& now,
                                         const sim::NodeSet& wanted,
                                         const IsNewcomer& is_newcomer) {
  std::vector<ListedMember> goal;
  for_each_node(wanted, [&](NodeId id) {
    if (const ListedMember* member = now.find(id)) {
      goal.push_back(*member);
    } else if (is_newcomer(id)) {
      goal.push_back({.id = id,
                      .first_life = {},
                      .directory = {},
                      .address = sim::SimNonVoterNetwork::address_of(id)});
    }
  });
  return goal;
}

}  // namespace holdfast::scenarios

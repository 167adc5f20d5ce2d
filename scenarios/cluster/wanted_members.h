#pragma once

// The goal of a change of members (protocol/members/changer.h) in a world where the id of a machine
// is that of its node, and its address that of a node on lines between frames.

#include <vector>

#include "protocol/model/member_list.h"

#include "sim/network/sim_non_voter_network.h"
#include "sim/plan/topology.h"

namespace holdfast::scenarios {

// Those that are neither members nor newcomers are left out.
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

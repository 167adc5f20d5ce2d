#pragma once

// Compares a cluster's folder with its machines and its log.  Nothing here asks or changes a
// machine.

#include <map>
#include <string>
#include <vector>

#include "real/cli/apply/apply.h"
#include "real/cli/machine/report.h"

namespace holdfast::tools {

// What is known of one machine that apply works on.
struct Sighting {
  MachineReport report;
  // What its process answers at the port for clients.
  real::ClientResult<real::Branch> branch;
};

// By the names of the machines' folders.
using Sightings = std::map<std::string, Sighting>;

struct Plan {
  // One line for each step, in their order.  Empty if there is nothing to do.
  std::vector<std::string> lines;
  // Differences that apply leaves alone, each with its cure.
  std::vector<std::string> notes;
  // The machines that get their file or are waited for, but keep their process if they have one.
  std::vector<std::string> installs;
  // The machines that are restarted, in this order.
  std::vector<std::string> restarts;
};

// Fails if a machine cannot be restarted without a pause of a cluster that should need none, or if
// the folder contradicts the log.
SetupResult<Plan> plan_for(const ClusterFolder& folder,
                           const Sightings& sightings,
                           const ApplyOptions& options);

// Returns `folder.pending` without the work that the log shows to be done, and with the folders of
// the members that are about to be replaced.
Pending settled(const ClusterFolder& folder);

// Returns false for a machine that has left the cluster, or is about to.  `branch` is its answer.
bool is_wanted(const ClusterFolder& folder,
               const Holder& machine,
               const real::ClientResult<real::Branch>& branch);

// Returns the change of the members that is still to be requested.  It includes only those new
// machines that are among `sightings`.
real::ChangeMembersRequest change_of_members(const ClusterFolder& folder,
                                             const Sightings& sightings);

// Returns true if the holder's file lists too few of `members`.
bool needs_new_addresses(const ClusterFolder& folder,
                         const Holder& holder,
                         const std::vector<real::Config::Member>& members);

// Returns the members after `change`.  The new ones are empty.
std::vector<real::Config::Member> members_after(const ClusterFolder& folder,
                                                const real::ChangeMembersRequest& change);

// Returns why the machine's process does not use the certificates of its folder, or "" if it does.
std::string why_not_in_use(const Holder& machine, const real::ClientResult<real::Branch>& branch);

// Returns why the machine must not be restarted now, or "".  `starting` members count as voters.
std::string why_no_restart(const ClusterFolder& folder,
                           const Holder& machine,
                           const std::vector<NodeId>& starting = {});

}  // namespace holdfast::tools

#pragma once

// The folder that `holdfast new-cluster` wrote, as the commands that add to it see it.

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "real/config/config.h"

#include "tools/holdfast/setup/authority.h"
#include "tools/holdfast/setup/files.h"

namespace holdfast::tools {

// The folder of one member, listener or client.
struct Holder {
  // Such as member1, listener1, client or client-shop.
  std::string name;
  real::Config config;
  // The machine's id in the present list; 0 if it is not listed, or if the cluster does not answer.
  NodeId listed_as = {};
  // True if the machine was meant to be a member, but is not listed and does not answer.
  bool is_gone = false;

  bool is_machine() const { return config.self.has_value(); }

  bool is_listener() const { return name.starts_with("listener") && listed_as == NodeId{}; }

  // Returns the number at the end of `name` if `kind` comes before it, else 0.
  unsigned number_as(const std::string& kind) const;
};

struct ClusterFolder {
  std::filesystem::path path;
  // Members, listeners, clients.  At least one is a machine.
  std::vector<Holder> holders;
  // Unset if no machine answered.
  std::optional<std::vector<real::Config::Member>> present;
  // The roles in the cluster's log, and whether a member runs a service, as the cluster reported
  // them.
  RoleTable log_roles = {};
  bool runs_service = false;
  // An address at which another cluster answers, unless a quorum of this one answers too.
  std::optional<real::Address> other_cluster_at = {};

  // Reads the configurations, and asks each machine for the members, for `patience` at most.
  static SetupResult<ClusterFolder> open(const std::string& path, Duration patience);

  // Fails if another cluster has taken the place of this one, as after a restore.
  SetupResult<void> check_is_current() const;

  // Returns the machine whose settings new machines get: the first present member, if one is known.
  const Holder& model() const;

  // Returns the present members, or else those in the file of model().
  const std::vector<real::Config::Member>& members() const;

  // The error lists the names that exist.
  SetupResult<const Holder*> find(const std::string& name) const;

  // `kind` is "members" or "clients".
  std::filesystem::path authority_file(const std::string& kind) const;
  SetupResult<Authority> authority(const std::string& kind) const;
};

}  // namespace holdfast::tools

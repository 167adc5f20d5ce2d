#pragma once

// The folder that `holdfast new-cluster` wrote, as the commands that add to it see it.

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "real/cli/setup/authority.h"
#include "real/cli/setup/files.h"
#include "real/cli/setup/steps.h"
#include "real/config/config.h"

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

  Bearer bearer() const { return is_machine() ? Bearer::kMachine : Bearer::kClient; }

  bool is_listener() const { return name.starts_with("listener") && listed_as == NodeId{}; }

  // `mark` is kToPrepare or kPrepared.
  bool has_mark(const char* mark) const;

  // This file has a line for each key that --new-key has replaced.
  std::filesystem::path file_of_replaced_keys() const;

  // Requires: is_machine().
  MachineSteps steps() const;
  MachineSteps steps_with_key() const;

  // Returns the name and the key in its certificate, or nullopt without a readable one.
  std::optional<real::Peer> certificate() const;

  // Returns the number at the end of `name` if `kind` comes before it, else 0.
  unsigned number_as(const std::string& kind) const;
};

// `prepare-restore` leaves this file in the folder that it writes.
inline constexpr const char* kRestorePlanFile = ".restore";

// This file has a line for each name that the machines' certificates have besides their hosts.
inline constexpr const char* kFurtherNamesFile = "authorities/members.names";

// Records the revoked `keys` of the log in the cluster's folder that contains the configuration
// `file`, if there is one.  A restore needs them if the cluster no longer answers.
SetupResult<void> remember_revoked(const std::string& file, const KeyNames& keys);

struct ClusterFolder {
  std::filesystem::path path;
  // Members, listeners, clients.  At least one is a machine.
  std::vector<Holder> holders;
  // Unset if no machine answered.
  std::optional<std::vector<real::Config::Member>> present;
  // The roles and revocations in the cluster's log, and whether a member runs a service, as the
  // cluster reported them.
  std::optional<Access> access = {};
  bool runs_service = false;
  // The latest time on a member's clock, in Unix milliseconds, or 0.
  std::uint64_t clock_ms = 0;
  // An address at which another cluster answers, unless a quorum of this one answers too.
  std::optional<real::Address> other_cluster_at = {};
  // How long a machine may take to answer.
  Duration patience = {};

  // Reads the configurations, and asks no machine.
  static SetupResult<ClusterFolder> read(const std::string& path);

  // Reads the configurations, and asks each machine for the members, for `patience` at most.
  static SetupResult<ClusterFolder> open(const std::string& path, Duration patience);

  // Fails if another cluster has taken the place of this one, as after a restore.
  SetupResult<void> check_is_current() const;

  // Returns true if `prepare-restore` wrote this folder, and `restore` has not used it yet.
  bool awaits_restore() const;

  // Returns the machine whose settings new machines get: the first present member, if one is known.
  const Holder& model() const;

  // Returns the present members, or else those in the file of model().
  const std::vector<real::Config::Member>& members() const;

  // The error lists the names that exist.
  SetupResult<const Holder*> find(const std::string& name) const;

  bool has_log_roles() const { return access && !access->roles.empty(); }

  bool is_revoked(const Holder& holder) const;

  // Returns the keys that --new-key has replaced, unless they are known to be revoked.
  std::vector<std::string> keys_to_revoke(const Holder& holder) const;

  // Returns the keys that the log has revoked, or else those that the folder knows of.
  KeyNames revoked_keys() const;

  // Asks a machine what it uses.
  real::ClientResult<real::MachineFiles> files_at(const Holder& machine) const;

  // Returns the names for a new certificate of the machine at `host`.
  std::vector<std::string> names_for(const std::string& host) const;

  // `kind` is "members" or "clients".  While an authority is being changed, there is also one whose
  // kind ends with kNew.
  static constexpr const char* kNew = "-new";
  std::filesystem::path authority_file(const std::string& kind) const;
  SetupResult<Authority> authority(const std::string& kind) const;

  bool is_changing_authority(const std::string& kind) const;

  // Returns the authority for new certificates.  That is the new one once it has signed a
  // certificate of the folder, because all trust it by then.
  SetupResult<Authority> signer(const std::string& kind) const;
};

}  // namespace holdfast::tools

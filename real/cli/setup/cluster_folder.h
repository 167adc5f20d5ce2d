#pragma once

// The folder that `holdfast new-cluster` wrote, which says what the cluster should be.

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "real/cli/setup/authority.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/files.h"
#include "real/cli/setup/pending.h"
#include "real/config/config.h"

namespace holdfast::tools {

// The folder of one member, listener or client.
struct Holder {
  // The file in a machine's folder that has the path of a service's program.
  static constexpr const char* kProgramFile = "program";

  // Such as member1, listener1, client or client-shop.
  std::string name;
  real::Config config;
  // The path of the service's program on the machine, or "" if the folder names none.
  std::string program;
  // The machine's id in the present list; 0 if it is not listed, or if the cluster does not answer.
  NodeId listed_as = {};

  bool is_machine() const { return config.self.has_value(); }

  Bearer bearer() const { return is_machine() ? Bearer::kMachine : Bearer::kClient; }

  // Returns "members" or "clients": the authority that signs its certificate.
  std::string kind() const { return is_machine() ? "members" : "clients"; }

  bool is_listener() const { return name.starts_with("listener") && listed_as == NodeId{}; }

  // Returns the name and the key in its certificate, or nullopt without a readable one.
  std::optional<real::Peer> certificate() const;

  // Returns the number at the end of `name` if `prefix` comes before it, else 0.
  unsigned number_as(const std::string& prefix) const;
};

// Returns the file in the machine's `folder` from which Holder::program is read.
File program_file(const std::filesystem::path& folder, const std::string& program);

// This file has a line for each name that the machines' certificates have besides their hosts.
inline constexpr const char* kFurtherNamesFile = "authorities/members.names";

// Records the revoked `keys` of the log in the cluster's folder that contains the configuration
// `file`, if there is one.  A restore needs them if the cluster no longer answers.
SetupResult<void> remember_revoked(const std::string& file, const KeyNames& keys);

// Hold a FolderLock from before read() until the last change.
struct ClusterFolder {
  // The folders of machines that have left are moved into this one.
  static constexpr const char* kRetired = "retired";

  std::filesystem::path path;
  // Members, listeners, clients.  At least one is a machine.
  std::vector<Holder> holders;
  Pending pending = {};
  // The files with the revoked keys and with the members' further names; empty if they are absent.
  std::string revoked_text = {};
  std::string further_names_text = {};

  // The following fields are what open() has heard.

  // Unset if no machine answered.
  std::optional<std::vector<real::Config::Member>> present = {};
  // The newest list as the cluster has it, with its version and a change that is under way.
  real::ListOfMembers list = {};
  // The roles and revocations in the cluster's log.  Unset if no coordinator has told them.
  std::optional<Access> access = {};
  // The limits and holds.  They are valid only if `access` is set.
  Retention retention = {};
  bool runs_service = false;
  // The status of each member that answers.
  std::map<NodeId, real::MemberStatus> statuses = {};
  // The latest time on a member's clock, in Unix milliseconds, or 0.
  std::uint64_t clock_ms = 0;
  // An address at which a cluster answers that has taken this one's place, as after a restore.
  std::optional<real::Address> other_cluster_at = {};
  // True if the members answer a machine of the folder, but not its client.
  bool refuses_administrator = false;
  // How long a machine may take to answer.
  Duration patience = {};

  // Reads the configurations and pending.toml, and asks no machine.
  static SetupResult<ClusterFolder> read(const std::string& path);

  // Like read(), and asks each machine for the members, for `patience` at most.
  static SetupResult<ClusterFolder> open(const std::string& path, Duration patience);

  // Writes `pending`.
  SetupResult<void> save() const;

  // Fails if another cluster has taken the place of this one.
  SetupResult<void> check_no_other_cluster() const;

  // Also fails if a restore is under way.
  SetupResult<void> check_is_current() const;

  // Returns the machine whose settings new machines get: the first present member, if one is known.
  const Holder& model() const;

  // Returns the administrator's client, or model() if the folder has none that works.
  const Holder& administrator() const;

  // Returns the options with which `as` calls members().
  tl::expected<real::ClientOptions, std::string> options_of(const Holder& as) const;

  // Returns the present members, or else those in the file of model().
  const std::vector<real::Config::Member>& members() const;

  // The error lists the names that exist.
  SetupResult<const Holder*> find(const std::string& name) const;

  // Moves the holder's folder into kRetired, where no command looks.  `holders` stays as it is.
  SetupResult<void> retire(const std::string& name) const;

  // Like write_pem_texts().  A client that gets new texts has to be given its file anyway, so it
  // also gets the present members if its file lists one that has left.
  SetupResult<void> write_pems(const Holder& holder, const PemTexts& texts) const;

  bool has_log_roles() const { return access && !access->roles.empty(); }

  // Returns true if the holder's key is among revoked_keys().
  bool is_revoked(const Holder& holder) const;

  // Returns the keys that the log has revoked, or else those that the folder knows of.  Both
  // include the keys that are still to be revoked.
  KeyNames revoked_keys() const;

  // Asks a machine what it is and which files it uses.
  real::ClientResult<real::Branch> inspect(const Holder& machine) const;

  // Returns the names for a new certificate of the machine at `host`.
  std::vector<std::string> names_for(const std::string& host) const;

  // `kind` is "members" or "clients".  While an authority is being changed, there is also one whose
  // kind ends with kNew.
  static constexpr const char* kNew = "-new";
  std::filesystem::path authority_file(const std::string& kind) const;
  SetupResult<Authority> authority(const std::string& kind) const;

  // Returns the authority for new certificates, which during a change depends on the stage.
  SetupResult<Authority> signer(const std::string& kind) const;
};

}  // namespace holdfast::tools

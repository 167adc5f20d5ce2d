#pragma once

// The configuration file of a member; clients can read it as well
// (docs/reference/configuration.md).

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/client/roles.h"
#include "protocol/link/heritage.h"
#include "protocol/model/member_list.h"
#include "protocol/replica/options.h"

#include "real/client/client.h"
#include "real/client/cluster_config.h"
#include "real/config/text_journal.h"
#include "real/ports/member_network.h"

namespace holdfast::real {

struct Config {
  using Member = ClusterConfig::Member;
  using Security = ClusterConfig::Security;

  std::string cluster_name;
  std::uint64_t cluster = 0;
  std::uint64_t log = 1;
  // Sorted by id; not empty.
  std::vector<Member> members;

  // The member that this file configures.  `self` is unset for a client's file, which has no
  // [member] table.
  struct Self {
    // The member's id, or 0 for a machine that may join the cluster later and has not been given an
    // id yet (give_id()).
    NodeId id;
    // An absolute path.
    std::string data_directory;
    // The addresses at which others reach this machine.  They come from the machine's entry in the
    // file's [[members]] list or, for a machine that may join the cluster later, from the [member]
    // table.
    Member reached{};

    // The [listen] table: addresses to listen at instead of those in `reached`.
    struct Listen {
      std::optional<Address> address, client_address, http_address, grpc_address;
    };

    Listen listen{};

    // True if the file has no member.id, so that `id` was taken from the [[members]] table whose
    // address is member.address.
    bool has_id_by_address = false;

    // Returns the addresses to listen at: those of `listen` where they are set, else those of
    // `reached`.
    Member listens() const;
  };

  std::optional<Self> self;

  // Unset if connections use plain text.
  std::optional<Security> tls;

  // The roles with which the log begins (docs/operate/access.md).
  std::optional<Roles> roles;

  LogOptions logging;

  // The name of the file, and its text.  The text may hold a private key, so never show or send it.
  std::string file;
  std::string text;

  // The options of the log's protocol.  They are complete only if `self` is set.
  NodeOptions node;
  std::size_t write_buffer_bytes = 8 << 20;
  // Free space that the coordinator (the leader) needs on its file system to accept appends.
  std::uint64_t disk_reserve_bytes = 64 << 20;
  // Set by `holdfastd --verify`: the start checks every stored record.
  bool verifies_at_start = false;

  // Settings that are valid but probably mistakes.
  ConfigErrors warnings = {};

  std::vector<ClusterConfig::Seed> seeds = {};

  // The memory for entries that wait to be sent to readers.  Unset: the default of PageBudget.
  std::optional<std::size_t> read_memory_bytes = {};
  // If true, this machine refuses clients' writes while it has no vote, instead of forwarding them
  // to the coordinator.
  bool listener_refuses_writes = false;
  // The origins of the web pages that may read the HTTP port's answers, or "*" for all.
  std::vector<std::string> http_origins = {};
  // The table [settings], which only a service's program reads.
  std::map<std::string, std::string> service_settings = {};
  // False if store.on_damage is "stop".
  bool repairs_damage = true;
  // Set by `holdfastd --repair`: this start repairs damage, even if damage has been found too often
  // for an automatic repair.
  bool repairs_at_start = false;
  // True if tls.mode is "off".  Otherwise a machine without `tls` listens only on loopback.
  bool accepts_clear_text = false;
  // The key store.in_memory: if true, the data directory is allowed to be on a tmpfs or a ramfs.
  bool may_be_in_memory = false;

  // The keys cluster.earlier_ids and cluster.on_trial.
  Heritage heritage = {};

  // Returns the member with this id.  Requires: `id` is in `members`.
  const Member& member(NodeId id) const;

  // Returns the entries of `members` for the members with which the log began, converted to
  // ListedMember.
  std::vector<ListedMember> founders() const;

  // Returns the ids of `members`.  They differ from `node.membership` if the data directory names
  // other founders.
  Membership listed_ids() const;

  // Sets this machine's id, which a joining machine learns from the cluster.  Requires: `self` is
  // set.
  void give_id(NodeId id);

  // Returns the options that the member runs with.  They equal `node`, with two exceptions.
  // `key_positions` (for how many positions idempotency keys are remembered) is always at its
  // maximum, because it must be the same on all members.  And `window` and `resend_min` adapt to
  // the links between the members only if they have their default values.
  NodeOptions member_options() const;

  // Returns how many bytes may be queued for sending to one member.  This is the maximum number of
  // appends in flight (NodeOptions::window) times the maximum size of an entry, but at least 64 MiB
  // and at most 256 MiB.
  std::size_t member_queue_bytes_max() const;
  // Returns the largest frame that a member accepts from a client.
  std::size_t client_frame_bytes_max() const;

  // Returns the options for a client of this cluster.  They include this machine if `members` lacks
  // it, under the id 0 if it has none of its own.  The error names the file of [tls] that could not
  // be loaded.
  tl::expected<ClientOptions, std::string> client_options() const;
};

// Reads the configuration `file`.  The error lists every mistake, sorted by line.
tl::expected<Config, ConfigErrors> load_config(const std::string& file);

// Like load_config(), but parses `text` as if it were the contents of `file`.  Relative paths start
// at the folder of `file`.
tl::expected<Config, ConfigErrors> parse_config(std::string_view text, const std::string& file);

}  // namespace holdfast::real

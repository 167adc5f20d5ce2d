#pragma once

// The configuration file of a member; clients can read it as well (docs/operate/deploy.md).

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/client/roles.h"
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

  // The member that this file configures; none: a client's file, without a [member] table.
  struct Self {
    // 0: a machine that may join, and was not told its id yet (give_id()).
    NodeId id;
    // An absolute path.
    std::string data_directory;
    // Its addresses: of its [[members]] table or, of a machine that may join, of [member].
    Member reached{};

    // From [listen]: where it listens instead.
    struct Listen {
      std::optional<Address> address, client_address, http_address, grpc_address;
    };

    Listen listen{};

    // `reached`, with what `listen` has.
    Member listens() const;
  };

  std::optional<Self> self;

  // None: plain text.
  std::optional<Security> tls;

  // None: every client may do everything.
  std::optional<Roles> roles;

  LogOptions logging;

  // The name of the file, and its text.
  std::string file;
  std::string text;

  // Complete only if `self` is set.
  NodeOptions node;
  std::size_t write_buffer_bytes = 8 << 20;
  // Free space that a coordinator needs on its file system to accept appends.
  std::uint64_t disk_reserve_bytes = 64 << 20;

  // What is valid, but probably a mistake.
  ConfigErrors warnings = {};

  // Requires: `id` is in the member list.
  const Member& member(NodeId id) const;

  // Those that founded the log, as a list of members has them.
  std::vector<ListedMember> founders() const;

  // A machine that joins learns its id from the cluster.  Requires: `self` is set.
  void give_id(NodeId id);

  // The options that the member runs with: `node`, except for those that must be the same at all
  // members whatever their files say.
  NodeOptions member_options() const;

  // The longest frames that members, and clients, may send to a member.
  std::size_t member_frame_bytes_max() const;
  // How many bytes may be queued for one member: a window of entries of the maximum size, up to a
  // fixed limit.
  std::size_t member_queue_bytes_max() const;
  std::size_t client_frame_bytes_max() const;

  // Options for a client of this cluster.  The error names the file of [tls] that failed.
  tl::expected<ClientOptions, std::string> client_options() const;
};

// The error lists every mistake, sorted by line.
tl::expected<Config, ConfigErrors> load_config(const std::string& file);

// The same for `text`, as if it were in `file`: relative paths start at the folder of `file`.
tl::expected<Config, ConfigErrors> parse_config(std::string_view text, const std::string& file);

}  // namespace holdfast::real

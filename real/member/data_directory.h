#pragma once

// Creates, locks and initialises the data directory of a member.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/model/replica_store.h"

#include "real/config/config.h"
#include "real/wire/descriptor.h"

namespace holdfast::storage {
class RepairingStore;
}

namespace holdfast::real {

// The data directory of one member.  It contains `lock`, a file that is locked while this object
// exists; `identity`, which says which member owns the directory; `log`, the LevelDB database;
// and `flight`, the member's recent events (real/record/flight_record.h).
class DataDirectory {
 public:
  // Locks the directory for the member in `config`, first creating it if necessary (its parent must
  // exist).  Fails with kForeign if it belongs to another member or contains unrelated files, and
  // with kLocked if another process is using it.  Existing data is not changed.  Requires:
  // config.self is set.
  //
  // It also fails as check_on_disk() does, and takes all permissions from the group and from
  // others.
  static StoreResult<DataDirectory> take(const Config& config);

  DataDirectory(DataDirectory&&) = default;
  DataDirectory& operator=(DataDirectory&&) = delete;

  const std::string& path() const { return path_; }

  std::string log_path() const { return path_ + "/log"; }

  // Durably records the member id under which this machine joins the cluster.  Later starts use
  // that id.
  StoreResult<void> give_id(NodeId id);

  // Durably replaces the founders in `identity`.  Requires: the member has never voted with this
  // directory.
  StoreResult<void> set_founders(const Membership& founders);

  // Who removes a half-filled directory.  If the operator does, the error says how.
  enum class Cleanup : std::uint8_t { kByOperator, kByCaller };

  // Calls `fill_it` to fill the empty directory, and then calls mark().  If that fails or is
  // interrupted, take() refuses the directory until it is removed.
  StoreResult<void> fill(const std::function<StoreResult<void>()>& fill_it,
                         Cleanup cleanup = Cleanup::kByOperator) const;

  // Durably writes the file `identity` if it does not exist yet.  Call this once the log in the
  // directory has been opened, and is therefore known to belong to this member.
  StoreResult<void> mark() const;

 private:
  DataDirectory(std::string path, std::string identity, Descriptor lock)
      : path_(std::move(path)),
        identity_(std::move(identity)),
        lock_(std::move(lock)) {}

  StoreResult<void> write_identity() const;

  std::string path_;
  std::string identity_;
  // Closing the descriptor releases the lock.  The lock file stays.
  Descriptor lock_;
};

// Fails with kForeign if the data directory is on a tmpfs or a ramfs, or would be created there,
// unless the configuration allows that.
StoreResult<void> check_on_disk(const Config& config);

// Returns an error if the directory belongs to another member than the one in `config`.  It takes
// no lock, so it also works while the member runs.
StoreResult<void> check_owner(const Config& config);

// Checks the file `identity` of the data directory `path` without a configuration: its form, and
// that it agrees with `metadata` from the log, if that could be read.  A missing file is no error,
// because a start writes it.  Fails with kCorrupt, or with kForeign if a later release wrote it.
StoreResult<void> verify_identity(const std::string& path, const std::optional<Metadata>& metadata);

// For a machine whose configuration has no member id, returns the id that give_id() recorded in its
// directory.  Returns nullopt if it has not been given one yet.
std::optional<NodeId> given_id(const Config& config);

// Returns `config`, corrected from its directory: the id, if the configuration names none, and the
// founders (docs/reference/configuration.md, The file and the directory).  Settings that contradict
// the directory stay, so that DataDirectory::take() refuses them.  If check_founders() fails for
// the result, automatic initialisation is turned off in it.  Idempotent.
Config with_given_id(Config config);

// Fails with kForeign unless [[members]] lists the founders.  Only then may the member found a log.
StoreResult<void> check_founders(const Config& config);

// Returns the size of LevelDB's memtable for this member, between 1 and 1.5 times
// `write_buffer_bytes`.
//
// All members append the same entries, and each writes a table when its memtable is full.  With
// equal sizes they would all do so at the same moment, and there would be no majority with idle
// disks and processors.
std::size_t memtable_bytes(std::size_t write_buffer_bytes, NodeId member);

// Creates the store of the member in `config`, on the real file system.  Its open() raises the file
// `identity` to format 4.  If the metadata has a lower format, the first batch must raise that too.
std::shared_ptr<ReplicaStore> make_store(const DataDirectory& directory, const Config& config);

// Returns the store of the folder `log` within `store`.  Requires: `store` is from make_store().
storage::RepairingStore& log_store_of(const ReplicaStore& store);

// Fails if a file of the data directory was removed, emptied or replaced.  Call it on the lane for
// reads.  Requires: `store` is from make_store(), and open.
StoreResult<void> look_at_files(const ReplicaStore& store);

// Like look_at_files(), but checks only the file `identity`, which log_store_of() does not cover.
StoreResult<void> look_at_identity(const ReplicaStore& store);

// Returns metadata with the cluster, log and member that a file `identity` names, and nothing else.
// Returns nullopt if the file is absent or names none, and an error if it cannot be read.
StoreResult<std::optional<Metadata>> owner_in(const std::string& identity_file);

// Describes each unfinished write that was left out when `store` was opened.  Requires: the store
// is from make_store(), and open.
std::vector<std::string> dropped_writes(const ReplicaStore& store);

// Opens the store of a directory that is to get a new log.  If the directory was ever in use or is
// damaged, this fails and changes nothing.  `refusal` ends the error for a directory with a log.
StoreResult<std::shared_ptr<ReplicaStore>> open_unused(const DataDirectory& directory,
                                                       Config config,
                                                       const std::string& refusal);

// Initialises an empty data directory for a member of a new log, and gives it the status VOTING, so
// that the member may vote from its first start.  Fails with kForeign, and changes nothing, if the
// directory already holds this member's records or any other data.  Requires: config.self is set.
StoreResult<void> initialise(const Config& config);

// Returns what the store of the data directory `path` holds, without repairing it.  Fails if it has
// no store, or if a member runs there.
StoreResult<Restored> open_stopped(const std::string& path);

// While the data directory has this file, its member may take part in a first start
// (first_start.h).
inline constexpr const char* kMayFound = "may-found";

// While the data directory has this file, a restore exchanges its contents, and take() refuses it.
inline constexpr const char* kSwapping = "swapping";

// The error for a data directory that has the file kSwapping.
StoreError unfinished_swap(const std::string& path);

// The file of the data directory in which a member notes the last backup.
inline constexpr const char* kLastBackup = "last-backup";

// Returns the size of LevelDB's MANIFEST in the member's directory, or 0 if it cannot be read.
std::uint64_t manifest_bytes(const Config& config);

}  // namespace holdfast::real

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/model/replica_store.h"

#include "real/config/config.h"

namespace holdfast::real {

// The directory of one member: `lock`, held for as long as this lives; `identity`, whose it is;
// `log`, LevelDB's; and `flight` (real/record/flight_record.h).
class DataDirectory {
 public:
  // Makes the directory if there is none (its parent must exist), and takes it for the member that
  // `config` is for.  kForeign: it is another's, or holds something that is not a member's.
  // kLocked: another process has it.  Nothing that was there is changed.  Requires: config.self.
  static StoreResult<DataDirectory> take(const Config& config);

  DataDirectory(DataDirectory&& other) noexcept;
  DataDirectory& operator=(DataDirectory&&) = delete;
  ~DataDirectory();

  const std::string& path() const { return path_; }

  std::string log_path() const { return path_ + "/log"; }

  // The machine is to join as that member, and starts as such from now on.
  StoreResult<void> give_id(NodeId id);

  // Has the empty directory filled, and marked.  What is cut short, or fails, leaves a directory
  // that nobody takes, until it is removed.
  StoreResult<void> fill(const std::function<StoreResult<void>()>& fill_it) const;

  // Writes down whose it is, durably, if that is not written down yet.  To be called once the log
  // in it was opened, and so is known to be this member's.
  StoreResult<void> mark() const;

 private:
  DataDirectory(std::string path, std::string identity, int lock)
      : path_(std::move(path)),
        identity_(std::move(identity)),
        lock_(lock) {}

  StoreResult<void> write_identity() const;

  std::string path_;
  std::string identity_;
  int lock_;
};

// An error if the directory is not that of the member that `config` is for; also while it runs.
StoreResult<void> check_owner(const Config& config);

// The id that the directory was given, of a machine whose file has none; none: it has yet to be
// told.
std::optional<NodeId> given_id(const Config& config);

// LevelDB's memtable at that member, 1 to 1.5 times `write_buffer_bytes`.
//
// All members append the same, and each writes a table when its memtable is full.  With one size
// for all they would do so at the same moment, and no majority would be left whose disks and cores
// have nothing else to do.
std::size_t memtable_bytes(std::size_t write_buffer_bytes, NodeId member);

// The store of the member that `config` is for, on the files of this machine.
std::shared_ptr<ReplicaStore> make_store(const DataDirectory& directory, const Config& config);

// What makes an empty directory a VOTING member's.  kForeign: it holds a member's records already,
// or those of something else; nothing was changed then.  Requires: config.self.
StoreResult<void> initialise(const Config& config);

}  // namespace holdfast::real

#pragma once

// Replaces the contents of a data directory by those for a restored cluster, so that the work can
// be broken off at any moment and repeated (docs/internals/adr/0014-restored-clusters.md).

#include <cstdint>
#include <string>
#include <utility>

#include "real/backup/backup.h"

namespace holdfast::real {

struct Replacement {
  // The directory belonged to the restored cluster already, and is unchanged.
  bool was_done = false;
  // The folder into which this call has moved earlier contents, or empty.
  std::string old_folder{};
};

// Writes the backup `file` beside the contents of the data directory, which a member of another
// cluster may be using, so that replace_directory() only has to move files.  Fails with kFull, and
// writes nothing, if the disk would be left without room for a member to work.  Requires:
// config.self is a member of `config.members`.
StoreResult<void> stage_directory(const std::string& file,
                                  const Config& config,
                                  const BackupProgress& at);

// Like stage_directory(), for a backup that is read from the descriptor `input`.  A copy of it
// lies in the data directory meanwhile.
StoreResult<void> stage_stream(int input, const Config& config);

// Returns the free space that stage_directory() needs for a backup of this size.
std::uint64_t room_to_restore(std::uint64_t bytes, std::uint64_t entries, const Config& config);

// Moves any data of another cluster into a folder old.N of the data directory.  If this machine is
// in `config.members`, its directory then holds the backup `file`, as after restore().  Any other
// machine is left without data.  After stage_directory(), `file` can be an empty string.  The
// earlier contents are not touched until the backup is written.  Waits up to `patience` for another
// process to unlock the directory.  Requires: config.self is set, and the machine has never voted
// in the restored cluster, unless its directory already belongs to that cluster.
StoreResult<Replacement> replace_directory(const std::string& file,
                                           const Config& config,
                                           Duration patience,
                                           const BackupProgress& at);

// A data directory as one restore sees it, for a restore that can be undone until its commit.
// Each step can be repeated.  Except for deleting staged data, the steps that move or delete data
// fail with kLocked while a member runs, and require that close() has been called.
class DirectorySwap {
 public:
  // `heir` is the id of the restored cluster.
  DirectorySwap(std::string directory, std::uint64_t heir)
      : directory_(std::move(directory)),
        heir_(heir) {}

  // Returns the folder in which `log` is the heir's, staged or swapped in, or "".
  std::string new_folder() const;
  // Returns the folder old.N with the data that this restore has set aside, or "".
  std::string old_folder() const;
  bool is_committed() const;

  // From close() until open(), no member starts in the directory.
  StoreResult<void> close() const;
  StoreResult<void> open() const;
  bool is_closed() const;

  // Sets the earlier data aside, and puts the staged data, if any, in its place.
  StoreResult<void> swap() const;
  // Deletes the heir's data.
  StoreResult<void> discard() const;
  // Moves the earlier data back.  Requires: discard() has succeeded, and !is_committed().
  StoreResult<void> put_back() const;
  StoreResult<void> commit() const;

 private:
  const std::string directory_;
  const std::uint64_t heir_;
};

}  // namespace holdfast::real

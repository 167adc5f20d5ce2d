#pragma once

// Follows the damage on one machine's disk, in a run whose members repair damage.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sim/disk/file_system.h"

namespace holdfast::scenarios {

class DamagedDisk {
 public:
  // `files` must outlive this object.  The file SYNCED records how much of the write-ahead logs is
  // durable.  `key` decides which of two kinds of damage this disk can suffer: lost sectors in
  // those logs, or damage to SYNCED.  It never suffers both, because together they look like an
  // unfinished write, which is a documented limit.  A flipped bit in a log is always possible.
  DamagedDisk(sim::FileSystem& files, std::string directory, std::uint64_t key);

  // Chooses a kind of file, a file, and a byte of it that is in use.  Returns nullopt if the store
  // has no files, and otherwise does what before_damage() does.
  std::optional<sim::DamageSite> choose_site(std::uint64_t key);
  void before_damage(const std::string& path);

  // Call when the files have been replaced by an empty disk, or by an older copy.
  void on_wiped();
  void on_put_back();

  // A power failure can undo the last writes to SYNCED.  Lost sectors of a write-ahead log could
  // then go unnoticed, so no such damage is chosen until the store has been opened again.
  void on_power_failed() { may_synced_be_old_ = true; }

  // Call at each boot.  The file STATE keeps what a stopped member knew of its store.  If
  // `keeps_state_file`, on_opened() puts that file back, as if the store had failed to remove it.
  void on_boot(bool keeps_state_file);

  // Call when the store has been opened.  Returns true if it has been rebuilt since the last call.
  bool on_opened();

  void on_scrubbed();

  // True if the files may be damaged.
  bool is_damaged() const { return is_damaged_; }

  // True until the damaged files are gone, or until two rounds of the scrub have passed since the
  // last damage.
  bool may_find_damage() const { return scrubs_left_ > 0; }

  bool was_ever_damaged() const { return was_ever_damaged_; }

  bool has_damaged_copy() const;

  // False if the file of a user's state machine, which before_damage() has created, is gone.
  bool has_users_file() const;

 private:
  void note_damage(const std::string& path);
  void write(const std::string& path, const std::string& bytes);
  std::uint64_t used_bytes(const std::string& path);

  sim::FileSystem& files_;
  const std::string directory_;
  const std::string spared_;
  // The directory that the store had when it was last opened.
  std::shared_ptr<sim::Directory> opened_;
  // The directory that the last damage struck.  It may be a copy that has not been opened yet.
  std::shared_ptr<sim::Directory> struck_;
  std::optional<std::string> state_file_;
  // The damaged tables by their paths, if no other file is damaged.
  std::map<std::string, std::shared_ptr<sim::File>> tables_;
  int scrubs_left_ = 0;
  bool is_damaged_ = false;
  bool was_ever_damaged_ = false;
  bool made_users_file_ = false;
  bool may_synced_be_old_ = false;
};

}  // namespace holdfast::scenarios

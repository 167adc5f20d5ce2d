#pragma once

// Merges copies of simulated disks with the code of `holdfast rescue`, as after the loss of all
// other disks, and compares the result with what was chosen.

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/replica/options.h"

#include "sim/disk/file_system.h"
#include "storage/memory_store.h"
#include "storage/rescue.h"

#include "properties/facts/chosen_log.h"

namespace holdfast::scenarios {

struct RescueCheck {
  // Describes the first thing that the rescue has got wrong, or is empty.
  std::string wrong;
  // False if the disks were empty.
  bool has_merged = false;
  // The rescue's own claims: that the disks are a quorum, and that no entry can be missing.
  bool has_quorum = false;
  bool is_complete = false;
  // True if a chosen entry is missing or replaced.
  bool has_lost = false;
};

class Rescuer {
 public:
  // `founder` has the options of any founder of the log, which began at `first`.  `chosen` must
  // outlive the rescuer.
  Rescuer(const properties::ChosenLog& chosen, NodeOptions founder, Position first)
      : chosen_(chosen),
        founder_(std::move(founder)),
        first_(first) {}

  // These add a disk, unless it is empty.  The last two also run `holdfast check` on the LevelDB
  // files in `directory`.  Only add_damaged() takes damaged files, and adds what the salvage reader
  // finds in them.
  void add(NodeId machine, const storage::MemoryImage& image);
  void add(NodeId machine, const sim::FileSystemImage& files, const std::string& directory);
  void add_damaged(NodeId machine, const sim::FileSystemImage& files, const std::string& directory);

  // Call if a disk may be an older copy.  The rescue may then miss entries without knowing it.
  void allow_older_copy() { has_older_copy_ = true; }

  RescueCheck merge() const;

 private:
  struct Disk {
    storage::Survivor survivor;
    std::vector<Action> records;
  };

  using Merged = std::map<Position, storage::Rescued>;

  void add(NodeId machine, Disk disk);
  std::string check_learned(const storage::Rescue& rescue, const Merged& merged) const;
  std::string check_certain(const storage::Rescue& rescue, const Merged& merged) const;
  std::optional<Position> first_lost(const storage::Rescue& rescue, const Merged& merged) const;

  const properties::ChosenLog& chosen_;
  const NodeOptions founder_;
  const Position first_;
  std::vector<Disk> disks_;
  // Why a disk could not be read, or "".
  std::string unreadable_;
  bool has_older_copy_ = false;
};

}  // namespace holdfast::scenarios

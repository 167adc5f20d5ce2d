#pragma once

// Puts older copies of disks back, and follows whether the members detect them.  The rules are in
// properties/rules/copies.h.

#include <cstdint>
#include <optional>
#include <vector>

#include "scenarios/cluster/copies/older_copies.h"
#include "scenarios/cluster/machines/cluster_context.h"

namespace holdfast::scenarios {

class CopyWatch {
 public:
  explicit CopyWatch(const ClusterContext& context)
      : context_(context),
        watched_(context.machines.count()) {}

  // Keeps a copy of the machine's disk under the id `copy`.
  void take(NodeId id, std::uint64_t copy);

  // True if the members look for older copies, and one that `id` can reach would notice this one.
  bool would_be_noticed(NodeId id, std::uint64_t copy) const;
  void put_back(NodeId id, std::uint64_t copy);

  // True while the member runs on an older copy and has not found that out.
  bool is_suspect(NodeId id) const { return copies_.is_suspect(id); }

  // True once the machine's disk was replaced by an older copy.
  bool had_copy(NodeId id) const { return watched_[sim::index_of(id)].had_copy; }

  void on_boot(NodeId id);
  void on_ready(NodeId id);

  void on_wiped(NodeId id) { copies_.clear(id); }

  void on_disk_lost(NodeId id) { copies_.heard_votes().forget(id); }

  // Call when the member has stopped waiting for a witness.
  void on_witness_missing(NodeId id);
  // Call when the member does not wait for witnesses, because it trusts its previous boot.
  void on_boot_continued(NodeId id);

  // Call for an event of the kind kStatus, before the membership tracker knows of it.
  void on_status(const sim::TraceEvent& status);
  void on_event(const sim::TraceEvent& event);

 private:
  struct Watched {
    bool had_copy = false;
    // True until a boot has become ready on the copy.
    bool is_copy_new = false;
    Instant booted_at;
    std::uint64_t frames_harmed_at_boot = 0;
  };

  // Returns the members that are up and have opened their directories.  With `linked_to`, returns
  // only the other members that this node can reach now.
  std::vector<OlderCopies::Other> open_members(
      std::optional<NodeId> linked_to = std::nullopt) const;
  // Returns how many frames the network has lost, damaged or delayed by chance.
  std::uint64_t frames_harmed() const;

  const ClusterContext context_;
  OlderCopies copies_;
  std::vector<Watched> watched_;
};

}  // namespace holdfast::scenarios

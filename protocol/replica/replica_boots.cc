// This file maintains the number of synced batches and the list of process starts (boots) of a data
// directory, which tell it from an older copy (protocol/model/lineage.h).

#include "protocol/replica/replica.h"

namespace holdfast {

std::optional<std::uint64_t> Replica::count() const {
  if (!options_.keeps_marks || image_.metadata().status != Status::kVoting) return std::nullopt;
  return count_;
}

std::optional<Lineage> Replica::durable_lineage() const {
  // The incarnation (disk generation) comes from Peers, which has the durable value.  The metadata
  // in memory is ahead of the disk while the member takes a new incarnation.
  if (count() > 0) return Lineage{peers_.incarnation(), count_, image_.metadata().boots};
  return std::nullopt;
}

bool Replica::has_this_boot(const Metadata& metadata) const {
  return !metadata.boots.empty() && metadata.boots.back().nonce == peers_.boot();
}

// Adds this run of the process to the metadata's list of boots.  begin_commit() calls this first,
// so the boot is written in the same batch as the status that makes the data directory start
// counting its synced batches.
void Replica::stage_boot() {
  Metadata& metadata = image_.metadata();
  if (!count() || has_this_boot(metadata)) return;
  if (metadata.boots.size() == Lineage::kBootsMax) metadata.boots.erase(metadata.boots.begin());
  metadata.boots.push_back({peers_.boot(), metadata.count});
  commits_.stage(metadata);
}

}  // namespace holdfast

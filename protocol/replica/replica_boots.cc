// This file maintains the count of synced batches and the list of boots of a replica's directory
// (protocol/model/lineage.h).

#include "protocol/replica/replica.h"

namespace holdfast {

std::optional<std::uint64_t> Replica::count() const {
  if (members_.format() < kFormat3 || image_.metadata().status != Status::kVoting)
    return std::nullopt;
  return count_;
}

std::optional<Lineage> Replica::durable_lineage() const {
  // The incarnation comes from Peers, because the metadata in memory is ahead of the disk while the
  // member takes a new incarnation.
  if (count() > 0) return Lineage{peers_.incarnation(), count_, image_.metadata().boots};
  return std::nullopt;
}

bool Replica::has_this_boot(const Metadata& metadata) const {
  return !metadata.boots.empty() && metadata.boots.back().nonce == peers_.boot();
}

// Adds this boot to the metadata.  begin_commit() calls this first, so the boot is in the same
// batch as the status or the member list with which the directory starts to count.
void Replica::stage_boot() {
  Metadata& metadata = image_.metadata();
  if (!count() || has_this_boot(metadata)) return;
  if (metadata.boots.size() == Lineage::kBootsMax) metadata.boots.erase(metadata.boots.begin());
  metadata.boots.push_back({peers_.boot(), metadata.count});
  commits_.stage(metadata);
}

}  // namespace holdfast

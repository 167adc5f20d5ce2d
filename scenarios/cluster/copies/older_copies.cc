#include "scenarios/cluster/copies/older_copies.h"

#include <algorithm>

namespace holdfast::scenarios {

void OlderCopies::take(std::uint64_t copy,
                       const Node* node,
                       const storage::MemoryImage& image,
                       const Metadata* durable) {
  Copy& taken = copies_[copy];
  taken.image.copy_from(image);
  if (node == nullptr || !node->is_ready() || !node->watermark()) return;
  const Metadata& metadata = node->image().metadata();
  if (metadata.status != Status::kVoting) return;
  taken.incarnation = metadata.incarnation;
  if (durable != nullptr) taken.count = durable->count;
  taken.members = node->members().now().members;
  taken.proposals = heard_.on_copy(node->options().self, node->image());
  taken.version = node->members().version();
}

std::map<NodeId, std::uint64_t> OlderCopies::witnesses(NodeId id,
                                                       std::uint64_t copy,
                                                       const std::vector<Other>& others) const {
  const Copy& taken = copies_.at(copy);
  std::map<NodeId, std::uint64_t> found;
  for (const auto& [node, life, durable] : others) {
    const NodeId other = node->options().self;
    const bool is_asked =
        std::ranges::count(taken.members, other) != 0 && node->members().contains(id);
    if (is_asked && heard_.has_heard(other, life, id, taken.proposals)) found.emplace(other, life);
  }
  return found;
}

bool OlderCopies::would_be_noticed(NodeId id,
                                   std::uint64_t copy,
                                   const std::vector<Other>& others) const {
  return !witnesses(id, copy, others).empty();
}

void OlderCopies::put_back(NodeId id,
                           std::uint64_t copy,
                           const std::vector<Other>& others,
                           storage::MemoryImage& image) {
  image.copy_from(copies_.at(copy).image);
  suspects_[id] = {.witnesses = witnesses(id, copy, others), .copy = copy};
}

void OlderCopies::gave_up_waiting(NodeId id) {
  suspects_.at(id).gave_up_waiting = true;
}

bool OlderCopies::Copy::is_older_than_mark(NodeId owner, const Metadata* stored) const {
  if (stored == nullptr || stored->status != Status::kVoting || !stored->marks.contains(owner))
    return false;
  const VoterMark& mark = stored->marks.at(owner);
  return count && mark.life == incarnation && mark.count > *count;
}

void OlderCopies::on_restored(NodeId id, const Metadata* durable) {
  for (auto& [owner, suspect] : suspects_)
    if (!copies_.at(suspect.copy).is_older_than_mark(owner, durable)) suspect.witnesses.erase(id);
}

// Returns true if member `id` may vote from an older copy of its disk without being detected.  A
// witness is a member that knows of a vote which the copy lacks; after a restart it counts if its
// disk has that knowledge.  If the copy has stopped waiting for witnesses, detection is required
// only if all other members are witnesses, because they then all refuse the copy.
bool OlderCopies::is_excused(NodeId id, const std::vector<Other>& up) const {
  const Suspect& suspect = suspects_.at(id);
  const Copy& copy = copies_.at(suspect.copy);
  const auto is_witness = [&](const Other& other) {
    const auto witness = suspect.witnesses.find(other.node->options().self);
    if (witness == suspect.witnesses.end()) return false;
    if (witness->second == other.life) return true;
    return copy.version == other.node->members().version() &&
           copy.is_older_than_mark(id, other.durable);
  };
  if (!suspect.gave_up_waiting) return std::ranges::none_of(up, is_witness);
  const auto refuses = [&](const Other& other) {
    return is_witness(other) && copy.version == other.node->members().version();
  };
  return std::ranges::count_if(up, refuses) + 1 != std::ssize(copy.members);
}

std::vector<NodeId> OlderCopies::impatient() const {
  std::vector<NodeId> ids;
  for (const auto& [id, suspect] : suspects_)
    if (suspect.gave_up_waiting) ids.push_back(id);
  return ids;
}

}  // namespace holdfast::scenarios

#include "protocol/replica/replica_members.h"

#include <array>

#include "protocol/model/events.h"
#include "protocol/model/points.h"

namespace holdfast {

ReplicaMembers::ReplicaMembers(const Wiring& wiring)
    : options_(wiring.options),
      ports_(wiring.ports),
      members_(wiring.members),
      peers_(wiring.peers),
      image_(wiring.image),
      commits_(wiring.commits) {}

DirectoryId ReplicaMembers::draw_directory() {
  return {ports_.random.draw(RandomStream::kBootNonce) | 1};
}

bool ReplicaMembers::has_membership() const {
  // A newcomer may have got the id of a founder that left.
  if (!members_.list()) return !options_.newcomer && members_.contains(options_.self);
  const ListedMember* const seat = members_.list()->find(options_.self);
  // An empty directory lost what it had; another one may be that of a former holder of the id.
  return seat != nullptr && (image_.metadata().status == Status::kEmpty ||
                             seat->first_life <= image_.metadata().incarnation);
}

void ReplicaMembers::hear_founders(std::uint64_t digest) {
  if (digest == 0 || members_.founders() != 0) return;
  members_.set_founders(digest);
  image_.metadata().config = digest;
  commits_.stage(image_.metadata());
}

bool ReplicaMembers::take_over(const MemberListPtr& list) {
  if (!list || list->version <= members_.version()) return false;
  // Not one of this log.
  if (list->founders != members_.founders()) return false;
  ports_.tracer.reach(Point::kListLearned);
  Metadata& metadata = image_.metadata();
  metadata.list = list;
  bool is_news = false;
  for (const Incarnations::Entry& entry : list->known.list())
    is_news |= metadata.known.raise(entry);
  const MemberList before = members_.describe();
  members_.take_over(list);
  record_list();
  apply_to_directory(*list, before);
  commits_.stage(metadata);
  commits_.when_durable([this, version = list->version, is_news] {
    ports_.tracer.record(EventKind::kMembersStored, {version});
    if (is_news) record_known();
  });
  peers_.set_known(metadata.known);
  return true;
}

void ReplicaMembers::hear_founding(const Founding& founding) {
  if (!members_.learn_founding(founding)) return;
  image_.metadata().founding = members_.founding();
  commits_.stage(image_.metadata());
}

// The directory that the list names begins to vote; one that voted, and is not in the list or
// belongs to a former holder of its id, never does so again.
void ReplicaMembers::apply_to_directory(const MemberList& list, const MemberList& before) {
  Metadata& metadata = image_.metadata();
  const ListedMember* const seat = list.find(options_.self);
  const ListedMember* const had = before.find(options_.self);
  const bool is_empty = metadata.status == Status::kEmpty;
  if (is_named()) {
    begin_to_vote();
  } else if (is_empty && seat == nullptr && metadata.directory == DirectoryId{}) {
    // It may join again, as a newcomer.
    metadata.directory = draw_directory();
  } else if (!is_empty && !has_membership() && metadata.status != Status::kRecovering) {
    ports_.tracer.reach(Point::kRetired);
    metadata.status = Status::kRecovering;
    // Names it among those that learn from others.
    if (metadata.directory == DirectoryId{}) metadata.directory = draw_directory();
    // It votes no more from now on; if the disk never has it, it voted for nothing that counts.
    record_status();
  }
  // The number of a recovery may be known to nobody, so that the next holder of the id has the
  // same.
  const bool is_anothers =
      seat != nullptr && (had == nullptr || had->first_life != seat->first_life);
  if (metadata.status == Status::kRecovering && is_anothers) metadata.incarnation = {};
}

// The list is about this very directory, which has never voted.
bool ReplicaMembers::is_named() const {
  const Metadata& metadata = image_.metadata();
  if (metadata.status != Status::kEmpty || metadata.directory == DirectoryId{}) return false;
  const ListedMember* const seat = members_.list() ? members_.list()->find(options_.self) : nullptr;
  return seat != nullptr && seat->directory == metadata.directory;
}

void ReplicaMembers::begin_to_vote() {
  HOLDFAST_REQUIRE(is_named(), options_.self);
  ports_.tracer.reach(Point::kBorn);
  Metadata& metadata = image_.metadata();
  metadata.status = Status::kVoting;
  metadata.incarnation = members_.list()->find(options_.self)->first_life;
  peers_.set_incarnation(metadata.incarnation);
  commits_.stage(metadata);
  commits_.when_durable([this] {
    if (image_.metadata().status == Status::kVoting) record_status();
  });
}

void ReplicaMembers::record_status() {
  const Metadata& metadata = image_.metadata();
  ports_.tracer.record(EventKind::kStatus,
                       {static_cast<std::uint64_t>(metadata.status),
                        metadata.incarnation.value,
                        metadata.promised.value});
}

void ReplicaMembers::record_known() {
  for (const auto& [member, registered, voted] : image_.metadata().known.list())
    ports_.tracer.record(EventKind::kKnown, {member.value, registered.value, voted.value});
}

void ReplicaMembers::record_list() {
  std::array<std::uint64_t, 4> ids{};
  for (const NodeId id : members_.now().members)
    ids[id.value / 64] |= std::uint64_t{1} << id.value % 64;
  ports_.tracer.record(
      EventKind::kMembersChanged,
      {members_.version(), members_.list()->digest(), ids[0], ids[1], ids[2], ids[3]});
}

}  // namespace holdfast

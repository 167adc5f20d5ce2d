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
  // Without a stored list, the members are the log's initial ones.  A machine that joins later is
  // not among them, even if it has been given the id of one that left.
  if (!members_.list()) return !options_.newcomer && members_.contains(options_.self);
  const ListedMember* const seat = members_.list()->find(options_.self);
  // An empty data directory under a listed id has lost its data, and may recover.  A directory
  // whose incarnation (generation number) is below `first_life` belongs to an earlier member with
  // that id.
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
  // A member list that names other initial members (`founders`) belongs to another log.
  if (list->founders != members_.founders()) return false;
  ports_.tracer.reach(Point::kListLearned);
  Metadata& metadata = image_.metadata();
  metadata.list = list;
  // The new list may have a lower format than the one that it replaces.  The directory must still
  // say format 4, so that no older release opens it.
  if (metadata.stored_format() < kFormat4) metadata.confirmed_format = kFormat4;
  bool is_news = false;
  for (const Incarnations::Entry& entry : list->known.list())
    is_news |= metadata.known.raise(entry);
  const MemberList before = members_.describe();
  members_.take_over(list);
  // What this member remembers of a removed member's directory (its mark) is dropped, because a
  // later list may give that id to another machine.
  std::erase_if(metadata.marks, [&](const auto& mark) { return !members_.contains(mark.first); });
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

// Updates this data directory's status for the new member list `list`.  A joining machine begins to
// vote if the list admits it.  A directory that has voted never votes again if the list lacks its
// member id, or has given that id to another machine.
void ReplicaMembers::apply_to_directory(const MemberList& list, const MemberList& before) {
  Metadata& metadata = image_.metadata();
  const ListedMember* const seat = list.find(options_.self);
  const ListedMember* const had = before.find(options_.self);
  const bool is_empty = metadata.status == Status::kEmpty;
  if (is_named()) {
    begin_to_vote();
  } else if (is_empty && seat == nullptr && metadata.directory == DirectoryId{}) {
    // The directory gets an id, so that the machine can join again as a newcomer.
    metadata.directory = draw_directory();
  } else if (!is_empty && !has_membership() && metadata.status != Status::kRecovering) {
    ports_.tracer.reach(Point::kRetired);
    metadata.status = Status::kRecovering;
    // The removed member goes on as a listener, which copies the log without voting.  Listeners are
    // identified by the ids of their data directories.
    if (metadata.directory == DirectoryId{}) metadata.directory = draw_directory();
    // The new status is reported before it is durable, because the member stops voting at once.  If
    // a crash loses the status, the member has still cast no vote that counts.
    record_status();
  }
  // An unfinished recovery may have taken an incarnation (disk generation) that no other member
  // knows, and the next machine with this member id may get the same one.  Resetting the
  // incarnation keeps this data directory from being taken for that machine's.
  const bool id_has_new_holder =
      seat != nullptr && (had == nullptr || had->first_life != seat->first_life);
  if (metadata.status == Status::kRecovering && id_has_new_holder) metadata.incarnation = {};
}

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

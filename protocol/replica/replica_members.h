#pragma once

// Applies member lists to a replica.  It stores each new list in the replica's metadata, and
// decides what the list means for this data directory: whether the directory starts to vote, goes
// on voting, or must never vote again.

#include <cstdint>

#include "protocol/env/process.h"

#include "protocol/replica/commit_queue.h"
#include "protocol/replica/log_image.h"
#include "protocol/replica/options.h"
#include "protocol/replica/peers.h"

namespace holdfast {

class ReplicaMembers {
 public:
  // The references must outlive this object.  Only the metadata of `image` is used.
  struct Wiring {
    const NodeOptions& options;
    Ports ports;
    Members& members;
    Peers& peers;
    LogImage& image;
    CommitQueue& commits;
  };

  explicit ReplicaMembers(const Wiring& wiring);

  // has_membership() returns true if this data directory votes under its member id, or may do so
  // after a recovery.  hear_founders() stores the digest of the log's initial member list, which
  // another machine has sent.
  bool has_membership() const;
  void hear_founders(std::uint64_t digest);

  // Stores those of the founders' random numbers in `founding` that this directory does not have
  // yet (protocol/model/founding.h).
  void hear_founding(const Founding& founding);

  // Puts a chosen list into effect, and queues it to be written to disk.  Returns false, and does
  // nothing, if the list is null, is not newer than the present one, or belongs to another log.
  bool take_over(const MemberListPtr& list);

  // True if this data directory has never voted, and the present member list names exactly this
  // directory as a member.
  bool is_named() const;

  // Gives the directory the status VOTING.  Requires: is_named().
  void begin_to_vote();

  // Returns a new random id for a data directory; never zero.
  DirectoryId draw_directory();

  // These functions write trace events, which tests use to check invariants.  record_status()
  // reports the replica's status, and record_list() the present member list.  record_known()
  // reports the highest incarnation that the replica knows for each member.  An incarnation is a
  // number that rises when a member replaces a lost disk.
  void record_status();
  void record_list();
  void record_known();

 private:
  void apply_to_directory(const MemberList& list, const MemberList& before);

  const NodeOptions& options_;
  Ports ports_;
  Members& members_;
  Peers& peers_;
  LogImage& image_;
  CommitQueue& commits_;
};

}  // namespace holdfast

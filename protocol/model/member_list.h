#pragma once

// The member list in the form in which it is stored in a log entry (docs/internals/protocol.md,
// 11).  The *founders* are the members that the log was first configured with, and a *newcomer* is
// a machine that joins later.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/model/access.h"
#include "protocol/model/incarnations.h"
#include "protocol/model/restore_gaps.h"
#include "protocol/model/types.h"

namespace holdfast {

// A random id that a newcomer's data directory gets when it is created, so that a member list can
// name exactly which directory may vote.  A founder's directory has the id 0.
struct DirectoryId {
  std::uint64_t value = 0;

  constexpr auto operator<=>(const DirectoryId&) const = default;
};

struct ListedMember {
  // May be 0 only in MemberList::goal, where it means that give_ids()
  // (protocol/paxos/member_steps.h) will assign an id.
  NodeId id;
  // The first incarnation that belongs to this member.  An incarnation numbers the data directories
  // that have been used under one member id.  Lower incarnations belong to earlier members that had
  // the same id.
  Incarnation first_life;
  DirectoryId directory;
  // The addresses at which other members and clients reach this member.  If an address is empty,
  // the one in the configuration file applies.
  std::string address;
  std::string client_address;
  // The addresses for browsers and for clients of the gRPC API.  If an address is empty here, it is
  // taken from the configuration file.  If that file gives none either, the member has no such
  // address.
  std::string http_address{};
  std::string grpc_address{};

  bool operator==(const ListedMember&) const = default;
};

// The retention settings, which say which entries the log must keep (docs/operate/retention.md).
// The protocol only stores and replicates them; the server, holdfastd, does the truncating.
struct Retention {
  static constexpr std::size_t kHoldsMax = 256;
  static constexpr std::size_t kNameBytesMax = 64;

  // A named hold keeps the positions from `from` on, because a reader still needs them.
  struct Hold {
    std::string name;
    Position from;

    bool operator==(const Hold&) const = default;
  };

  // The limits on the age and on the total size of the entries.  0 means no limit.
  std::uint64_t age_ms = 0;
  std::uint64_t bytes = 0;
  // Sorted by name.
  std::vector<Hold> holds{};

  bool operator==(const Retention&) const = default;

  bool has_limit() const { return age_ms != 0 || bytes != 0; }

  // Returns the hold with the lowest position, or null if there are no holds.
  const Hold* lowest_hold() const;
};

// A format says which releases can read what the members of a log store and send.  It does not
// change how a member behaves.  Release 0.4.0 reads format 4, and format 5 adds the gaps of
// restores.  Logs in older formats are migrated to format 4 (docs/internals/protocol.md, 13).
inline constexpr std::uint32_t kFormat4 = 4;
inline constexpr std::uint32_t kFormat5 = 5;
inline constexpr std::uint32_t kNewestFormat = kFormat5;
// The format that is assumed for a record or message that does not state one.
inline constexpr std::uint32_t kUnstatedFormat = 2;

struct MemberList {
  // Rises by one with each new list.  Version 0 is the configured list of founders, which is not
  // stored in any entry.
  std::uint64_t version = 0;
  // Sorted by id.
  std::vector<ListedMember> members;
  // The members that the log should have at the end of the membership change that is in progress.
  // Empty if there is no such change.
  std::vector<ListedMember> goal;
  // The highest incarnation that each member had announced to the others when this list was written
  // (protocol/model/incarnations.h).
  Incarnations known;
  // The digest of the list of founders.  It identifies the log in messages and data directories.
  std::uint64_t founders = 0;
  // The retention settings are stored in the member list because the list reaches every member and
  // survives truncations.
  Retention retention{};
  // The number of versions that changed nothing but settings, such as `retention` or `format`.
  std::uint64_t retention_changes = 0;
  // The log's format.  It never falls, and rises above kFormat4 only after every member has
  // confirmed that it can read the new format.
  std::uint32_t format = kNewestFormat;
  Access access{};
  // The positions that restores from a backup have left out.  A restore sets them, and they never
  // change afterwards.  Only lists in format 5 or later have them.
  RestoreGaps gaps{};

  // Returns the version that operators see, which does not count changes of settings.
  std::uint64_t members_version() const { return version - retention_changes; }

  bool operator==(const MemberList&) const = default;

  const ListedMember* find(NodeId id) const;

  std::uint64_t digest() const;

  // Returns the approximate number of bytes that the list occupies in memory.
  std::size_t size() const;
};

// A shared pointer to an immutable MemberList, which messages, records and the member itself all
// hold.  Two pointers compare equal if their lists are equal.
class MemberListPtr : public std::shared_ptr<const MemberList> {
 public:
  MemberListPtr() = default;

  explicit MemberListPtr(MemberList list)
      : shared_ptr(std::make_shared<const MemberList>(std::move(list))) {}

  friend bool operator==(const MemberListPtr& a, const MemberListPtr& b) {
    return a.get() == b.get() || (a.get() != nullptr && b.get() != nullptr && *a == *b);
  }
};

}  // namespace holdfast

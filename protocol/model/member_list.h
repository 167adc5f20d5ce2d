#pragma once

// A list of members as an entry of the log holds it (docs/internals/protocol.md, 11).

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/model/incarnations.h"
#include "protocol/model/types.h"

namespace holdfast {

// Drawn when the directory of a newcomer is made, so that a list can name the very directory that
// is to vote.  0 is none: the directory of a founder.
struct DirectoryId {
  std::uint64_t value = 0;

  constexpr auto operator<=>(const DirectoryId&) const = default;
};

struct ListedMember {
  // 0: one is given when the member joins (give_ids).  Only in a goal.
  NodeId id;
  // The first incarnation that votes under this id.  One below belongs to a former holder.
  Incarnation first_life;
  DirectoryId directory;
  // Where other members, and clients, reach it; empty: as the configuration says.
  std::string address;
  std::string client_address;
  // Where browsers, and clients of the gRPC API, do; empty: nowhere, or as the configuration says.
  std::string http_address{};
  std::string grpc_address{};

  bool operator==(const ListedMember&) const = default;
};

// What the log keeps (docs/operate/retention.md).  The protocol only carries it; holdfastd carries
// it out.
struct Retention {
  static constexpr std::size_t kHoldsMax = 256;
  static constexpr std::size_t kNameBytesMax = 64;

  // A reader that still needs the positions from `from` on.
  struct Hold {
    std::string name;
    Position from;

    bool operator==(const Hold&) const = default;
  };

  // 0: no limit.
  std::uint64_t age_ms = 0;
  std::uint64_t bytes = 0;
  // Ascending by name.
  std::vector<Hold> holds{};

  bool operator==(const Retention&) const = default;

  bool has_limit() const { return age_ms != 0 || bytes != 0; }

  // The one that holds the lowest position; null: there is none.
  const Hold* lowest_hold() const;
};

struct MemberList {
  // 0 is the configured list, which no entry holds.
  std::uint64_t version = 0;
  // Ascending by id.
  std::vector<ListedMember> members;
  // The members wanted, while a change is not complete.
  std::vector<ListedMember> goal;
  // The incarnations that had registered when the list was written.
  Incarnations known;
  // Digest of the configured list: names the log in envelopes and directories.
  std::uint64_t founders = 0;
  // It stands here because a list reaches every member and survives truncations.
  Retention retention{};
  // So many versions changed nothing but `retention`.
  std::uint64_t retention_changes = 0;

  // The version that operators see: it rises only with changes of the members.
  std::uint64_t members_version() const { return version - retention_changes; }

  bool operator==(const MemberList&) const = default;

  const ListedMember* find(NodeId id) const;

  std::uint64_t digest() const;

  // Bytes of memory, about.
  std::size_t size() const;
};

// Shared, since messages, records and the member itself hold it; equal when what it points to is.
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

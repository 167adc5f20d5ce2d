#pragma once

// Messages between clients and members, as plain structs; codec.h encodes them.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/link/peer.h"
#include "protocol/model/action.h"
#include "protocol/model/text.h"
#include "protocol/model/types.h"

namespace holdfast::protocol_client {

// Why a call did not succeed.
enum class ErrorKind : std::uint8_t {
  // Errors of writes.  After all except kUnknown nothing was written, and nothing will be.
  kNotCoordinator = 1,  // ask the named coordinator, or any other member
  kUnknown = 2,         // may be written now or later; the next election decides
  kLostElection = 3,    // another member is, or wants to become, the coordinator
  kTooFewVoters = 4,    // no quorum votes
  kNotVoting = 5,       // this member does not vote
  kDeadline = 6,        // no quorum answered in time
  kTooLarge = 7,        // the entry is over entry_bytes_max
  kBadTruncate = 8,     // not begin <= to <= the acknowledged end + 1

  // Errors of reads (protocol/model/read_error.h).
  kBadRange = 9,
  kTruncated = 10,
  kPastEnd = 11,
  kPending = 12,
  kMissing = 13,
  kNotCaughtUp = 14,
  kNoQuorum = 15,  // fewer than a quorum of voting members answered in time

  // Errors of any request.
  kNotReady = 16,    // the member is opening its directory
  kOverloaded = 17,  // too many requests in progress
  kStopping = 18,    // the member is shutting down
  kBadRequest = 19,  // the request is invalid

  // An error of appends.
  kDiskLow = 20,  // the coordinator's disk is nearly full

  // Errors of changes of the members; nothing was changed.
  kChangeRefused = 21,  // it cannot be done as it was asked for
  kNewcomerWaits = 22,  // a machine that is to join is not ready yet; ask again

  // The client's certificate lacks the role; nothing was done.
  kNotAllowed = 23,

  // Errors of the client library; members never send them.
  kUnreachable = 101,  // no connection; nothing was sent
  kRefused = 102,      // another cluster, or not a holdfast member
  kBroken = 103,       // invalid reply, or none: the request may have been carried out
};

inline constexpr ErrorKind kLastSentError = ErrorKind::kNotAllowed;

// The name of the kind, for programs: "not_coordinator".
std::string_view error_name(ErrorKind kind);

// A member as a list of members has it.
struct ListedClient {
  // 0, in a goal: none yet.
  NodeId id;
  // Where members, and clients, reach it; empty: as the configuration says.
  std::string address{};
  std::string client_address{};
  // Empty: nowhere, or as the configuration says.
  std::string http_address{};
  std::string grpc_address{};

  bool operator==(const ListedClient&) const = default;
};

struct Failed {
  ErrorKind kind = ErrorKind::kBadRequest;
  // For people: what failed, and why.
  std::string text;
  // For reads: the first position that caused the error.
  std::optional<Position> position{};
  // For kNotCoordinator: the coordinator, as far as this member knows.
  std::optional<NodeId> coordinator{};
  // The present members, if they have changed since the log was founded.
  std::vector<ListedClient> members{};

  bool operator==(const Failed&) const = default;
};

struct AppendRequest {
  Payload entry;
  IdempotencyKey key;
};

// Reads entries that the member has learned.  `from` defaults to the beginning of the log, `to` to
// the last position before the first gap.
struct ReadRequest {
  std::optional<Position> from;
  std::optional<Position> to;
  // First wait until this position is learned or truncated; fails with kNotCaughtUp after the
  // deadline.
  std::optional<Position> await = std::nullopt;
};

// Removes every position below `to`.
struct TruncateRequest {
  Position to;
};

struct StatusRequest {};

// Makes the member learn every entry that was acknowledged to any client before.
struct CatchupRequest {};

// Asks the coordinator to finish the writes in flight and to step down in favour of `to`.
struct HandOverRequest {
  NodeId to;
};

// Asks for the list of members.
struct MembersRequest {};

// Asks the coordinator to change the members: those named leave, machines at those addresses join.
struct ChangeMembersRequest {
  enum class Purpose : std::uint8_t {
    kChange = 0,
    kCancel = 1,         // the members stay as they are once a step under way is over
    kFinishUpgrade = 2,  // older releases need not understand the log any more
  };

  // Of the list that the client saw; the request is refused if there is another one.
  std::optional<std::uint64_t> version{};
  std::vector<std::string> add{};
  std::vector<NodeId> remove{};
  // A member that is reached at other addresses from now on.
  std::optional<ListedClient> moved{};
  Purpose purpose = Purpose::kChange;
  // In place of a change that is under way.
  bool instead = false;
  // Two members, which survive no loss, are wanted.
  bool two = false;
};

// Asks a machine from whom it learns the log, and who learns it from there.
struct ListenersRequest {};

// Sends a machine without a vote away, by its address; for a minute it may not come back.
struct KickListenerRequest {
  std::string address;
};

// Asks a machine without a vote to learn from these addresses only; none: from wherever it finds a
// place.
struct ResetUpstreamsRequest {
  std::vector<std::string> upstreams;
};

// Asks where the entries begin that were appended at this Unix time or later.
struct FindRequest {
  std::uint64_t since_ms = 0;
};

// A hundred years.
inline constexpr std::uint64_t kRetentionAgeMaxMs = std::uint64_t{36'500} * 86'400'000;

// Asks the coordinator what the log keeps, or to change that (docs/operate/retention.md).
struct RetentionRequest {
  enum class Purpose : std::uint8_t {
    kShow = 0,      // as if the limits were those given; changes nothing
    kSet = 1,       // the limits given
    kHold = 2,      // adds or moves `hold`
    kRelease = 3,   // the hold with that name
    kCarryOut = 4,  // truncates what is due at `now_ms`; the coordinator asks this of itself
  };

  Purpose purpose = Purpose::kShow;
  // None: as it is.  0: no limit.
  std::optional<std::uint64_t> age_ms{};
  std::optional<std::uint64_t> bytes{};
  Retention::Hold hold{};
  // 0: not known, so that nothing goes by its age.
  std::uint64_t now_ms = 0;
};

struct Request {
  // Chosen by the client, unique on its connection; the reply has the same id.
  std::uint64_t id = 0;
  // How long the client waits for the reply: whole milliseconds, at least one.
  Duration patience = Duration::seconds(10);
  std::variant<AppendRequest,
               ReadRequest,
               TruncateRequest,
               StatusRequest,
               CatchupRequest,
               HandOverRequest,
               MembersRequest,
               ChangeMembersRequest,
               ListenersRequest,
               KickListenerRequest,
               ResetUpstreamsRequest,
               FindRequest,
               RetentionRequest>
      body;
  // Of an append or a truncation: a member that does not coordinate passes it on to the one that
  // does, instead of refusing it.
  bool forward = false;
  // Not sent: the member fills in who asks.  Null: the member itself.
  std::shared_ptr<const Peer> peer{};
};

struct Written {
  Position position;

  bool operator==(const Written&) const = default;
};

struct ReadEntry {
  Position position;
  Payload bytes;
  IdempotencyKey key;
  // Unix time in milliseconds by the coordinator's clock; 0: the entry has none.
  std::uint64_t time_ms = 0;

  // Programs of release 0.1 bind three names to an entry.
  template <std::size_t kField>
  auto& get() & {
    return std::get<kField>(std::tie(position, bytes, key));
  }

  template <std::size_t kField>
  const auto& get() const& {
    return std::get<kField>(std::tie(position, bytes, key));
  }

  template <std::size_t kField>
  auto&& get() && {
    return std::move(get<kField>());
  }
};

struct Entries {
  // Ascending.
  std::vector<ReadEntry> entries;
  // The next position to read if the range did not fit into one reply; none: it is complete.
  std::optional<Position> next;
};

enum class MemberRole : std::uint8_t {
  kFollower = 1,
  kCoordinator = 2,
};

// Under the name that programs of release 0.1 use.
using holdfast::status_name;

// The state of a member's disk.
struct DiskStatus {
  std::uint64_t free_bytes = 0;
  // The free space that a coordinator needs to accept appends; none: enough is free.
  std::optional<std::uint64_t> wanted_bytes{};
  // How long the disk has not completed a job that is due; 0: it responds in time.
  Duration silent{};

  bool operator==(const DiskStatus&) const = default;
};

struct MemberStatus {
  NodeId member;
  Status status = Status::kEmpty;
  MemberRole role = MemberRole::kFollower;
  Position begin;
  // The highest position with any record.
  std::optional<Position> end;
  // The member has learned every position from `begin` to this one; none: not even `begin`.
  std::optional<Position> learned;
  // The coordinator, as far as this member knows.
  std::optional<NodeId> coordinator;
  Incarnation incarnation;
  // How many other members it has a connection to.
  std::uint32_t connected = 0;
  Duration uptime;
  // For people: why the member does not vote, and what to do; empty if it votes.
  std::string waits_for;
  // None: the member runs release 0.1.0, which does not report it.
  std::optional<DiskStatus> disk{};
  // The member coordinates but refuses appends: its disk is nearly full, and no other member can
  // take over.
  bool refuses_appends = false;
  // Of its program; empty: release 0.1.0, which reports none of these three.
  std::string version{};
  // In Unix seconds; none: it has no certificate.
  std::optional<std::int64_t> certificate_expires{};
  // What its machine's clock shows, in Unix milliseconds.
  std::uint64_t clock_ms = 0;

  bool operator==(const MemberStatus&) const = default;
};

struct CaughtUp {
  // The last position a read may include; none: the log is empty.
  std::optional<Position> upto;

  bool operator==(const CaughtUp&) const = default;
};

struct HandedOver {
  // The coordinator now, which may be another member than the requested one.
  NodeId coordinator;

  bool operator==(const HandedOver&) const = default;
};

// The answer to requests about the members.
struct ListOfMembers {
  // Rises by one with each step of a change.  0: those that founded the log.
  std::uint64_t version = 0;
  std::vector<ListedClient> members{};
  // The members wanted, while a change is under way.
  std::vector<ListedClient> goal{};
  // The coordinator only: what that change waits for; empty: nothing.
  std::string waits_for{};
  // Those that founded the log, as far as the member knows.
  std::vector<NodeId> founders{};

  bool operator==(const ListOfMembers&) const = default;
};

// One machine of the trees in which those without a vote learn the log.
struct Branch {
  // 0: it has no id.
  NodeId member;
  bool votes = false;
  // The machine it learns from, by address; none: it votes, or has found nobody.
  std::optional<std::string> upstream{};
  // Machines from a member to this one; 0: as above.
  std::uint32_t depth = 0;
  // How long ago a member that heard its coordinator said what this machine knows.
  Duration age{};
  // As in MemberStatus.
  std::optional<Position> learned{};
  // Why it has no upstream.
  std::string waits_for{};
  // Those it may learn from, by an administrator's wish; empty: any.
  std::vector<std::string> upstreams{};

  // A machine that learns from this one, and where others, clients and browsers reach it; empty:
  // nowhere.
  struct Fed {
    std::string address;
    std::string client_address;
    std::string http_address;

    bool operator==(const Fed&) const = default;
  };

  std::vector<Fed> listeners{};
  // How many it takes.
  std::uint32_t places = 0;

  bool operator==(const Branch&) const = default;
};

// The answer to a FindRequest.  It may lie behind the last entry.
struct Found {
  Position position;

  bool operator==(const Found&) const = default;
};

// The answer to a RetentionRequest.  Entries without a stamp count for no bytes.
struct RetentionReport {
  Retention retention{};
  // The upgrade is finished, so new entries get a time.
  bool has_times = false;
  Position begin{};
  std::uint64_t bytes = 0;
  // Of the first entry with a time; 0: there is none.
  std::uint64_t oldest_ms = 0;
  // What lies below is to go, or has just gone (kCarryOut).
  Position keep_from{};
  std::uint64_t bytes_to_go = 0;
  // Enough is to go to be worth a truncation.
  bool is_due = false;
  // The hold without which more would go; empty: none.
  std::string held_by{};

  bool operator==(const RetentionReport&) const = default;
};

struct Response {
  std::uint64_t id = 0;
  std::variant<Failed,
               Written,
               Entries,
               MemberStatus,
               CaughtUp,
               HandedOver,
               ListOfMembers,
               Branch,
               Found,
               RetentionReport>
      body;
};

}  // namespace holdfast::protocol_client

template <>
struct std::tuple_size<holdfast::real::ReadEntry> : std::tuple_size<holdfast::EntryFields> {};

template <std::size_t kField>
struct std::tuple_element<kField, holdfast::real::ReadEntry>
    : std::tuple_element<kField, holdfast::EntryFields> {};

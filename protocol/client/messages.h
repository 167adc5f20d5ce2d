#pragma once

// Messages between clients and members, as plain structs; codec.h encodes them.  The coordinator is
// the member that leads.  A machine has *learned* a position when it knows the value chosen there.
// A listener is a machine that learns the log but does not vote.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/client/error_cause.h"
#include "protocol/link/peer.h"
#include "protocol/model/action.h"
#include "protocol/model/founding.h"
#include "protocol/model/restore_gaps.h"
#include "protocol/model/text.h"
#include "protocol/model/types.h"

namespace holdfast::protocol_client {

// Why a call did not succeed.
enum class ErrorKind : std::uint8_t {
  // Errors of writes.  After any of these except kUnknown, nothing was written and nothing will be.
  kNotCoordinator = 1,  // ask the coordinator that the error names, or any other member
  kUnknown = 2,         // the entry may be written now or later; the next election decides
  kLostElection = 3,    // another member is, or wants to become, the coordinator
  kTooFewVoters = 4,    // fewer than a quorum of members can vote
  kNotVoting = 5,       // this member does not vote
  kDeadline = 6,        // no quorum answered in time
  kTooLarge = 7,        // the entry is larger than the setting entry_bytes_max allows
  kBadTruncate = 8,     // `to` is below the log's start, or above the last acked position + 1

  // Errors of reads (protocol/model/read_error.h).
  kBadRange = 9,
  kTruncated = 10,
  kPastEnd = 11,
  kPending = 12,
  kMissing = 13,
  kNotCaughtUp = 14,
  kNoQuorum = 15,  // fewer than a quorum of voting members answered in time

  // Errors of any request.
  kNotReady = 16,    // the member is still starting, or is out of touch
  kOverloaded = 17,  // too many requests in progress
  kStopping = 18,    // the member is shutting down
  kBadRequest = 19,  // the request is invalid

  // An error of appends.
  kDiskLow = 20,  // the coordinator's disk is nearly full

  // Errors of membership changes.  After these, nothing was changed.
  kChangeRefused = 21,  // the change cannot be made as requested
  kNewcomerWaits = 22,  // a machine that is to join is not ready yet; ask again

  // The client's certificate lacks the role that the request needs (roles.h).  Nothing was done.
  kNotAllowed = 23,

  // Errors of the client library; members never send them.
  kUnreachable = 101,  // no connection could be made; nothing was sent
  kRefused = 102,      // the server belongs to another cluster, or is not a holdfast member
  kBroken = 103,       // the reply was invalid or missing; the request may have been carried out
};

inline constexpr ErrorKind kLastSentError = ErrorKind::kNotAllowed;

// Returns the machine-readable name of `kind`, such as "not_coordinator".
std::string_view error_name(ErrorKind kind);

// One entry of a member list, as it is sent to clients.
struct ListedClient {
  // In the target list of a membership change (ListOfMembers::goal), 0 marks a joining machine that
  // has no id yet.
  NodeId id;
  // The member's addresses for other members and for clients.  An empty string means that the
  // address in the configuration applies.
  std::string address{};
  std::string client_address{};
  // The member's HTTP and gRPC addresses.  If a string is empty, the address in the configuration
  // applies.  If the configuration has none either, the member has no such address.
  std::string http_address{};
  std::string grpc_address{};

  bool operator==(const ListedClient&) const = default;
};

struct Failed {
  ErrorKind kind = ErrorKind::kBadRequest;
  // A message for people that says what failed and why.
  std::string text;
  // For reads: the first position that caused the error.  For an append with kBadRequest: the
  // position of a different entry that already has the same idempotency key.
  std::optional<Position> position{};
  // For kNotCoordinator: the coordinator, as far as this member knows.
  std::optional<NodeId> coordinator{};
  // The current members if they have changed since the log was founded; otherwise empty.
  std::vector<ListedClient> members{};
  // For kUnknown: the coordinator no longer knows all keys above AppendRequest::after, so a repeat
  // cannot help.  That attempt wrote nothing, and `position` is the last chosen position, or
  // unset if the entry with this key is truncated.
  bool is_too_old = false;
  // For kUnknown, from the client library: pass this position when the append is repeated.
  std::optional<Position> after{};
  // For kUnknown, from the client library: pass this key too.
  IdempotencyKey key{};
  // For kTruncated: set if a restore has lost `position`, with all others in this range.  The
  // backup ended just below the range, and the log goes on just above it.
  std::optional<Interval> gap{};
  // Set for the errors that code must tell from others of their kind.
  ErrorCause cause = ErrorCause::kNone;

  bool operator==(const Failed&) const = default;
};

// Keeps the entries of a stream in the order of its calls, however often they are sent
// (docs/internals/proofs.md, 8).  An entry that would break the order is refused with kMissing.
struct StreamOrder {
  // The key of the stream's entry just before this request, or empty if the client already knows
  // that entry's outcome.  If the coordinator lacks that entry, it refuses the request with an
  // error that has no position, and the client can send the entries again.
  IdempotencyKey follows{};
  // The keys of the stream have consecutive sequence numbers from the request's first key up to
  // this number.  If an entry with a later one of these keys is already in the log, the request is
  // refused for good, and the error has the position of that entry.
  std::uint64_t last_sequence = 0;

  bool operator==(const StreamOrder&) const = default;
};

struct AppendRequest {
  // The decoder refuses a request with more entries.
  static constexpr std::size_t kEntriesMax = 256;

  Payload entry;
  IdempotencyKey key;
  // A position that was chosen before the first attempt with this key was sent.  If it is set, the
  // entry is never appended twice, however late the attempt arrives (docs/internals/proofs.md, 8).
  std::optional<Position> after = std::nullopt;
  // Further entries with the same `after`, each an append of its own.  The reply is then Appended,
  // or one Failed that holds for all.
  std::vector<KeyedEntry> more{};
  // Sent only from version 7 of the client protocol on.
  StreamOrder order{};

  std::size_t count() const { return more.size() + 1; }

  KeyedEntry at(std::size_t index) const {
    return index == 0 ? KeyedEntry{entry, key} : more[index - 1];
  }
};

// Reads entries that the member has learned.  `from` defaults to the beginning of the log, `to` to
// the last position before the first gap.
struct ReadRequest {
  std::optional<Position> from;
  std::optional<Position> to;
  // If set, the member first waits until this position is learned or truncated.  The read fails
  // with kNotCaughtUp if the deadline passes first, and with kNotReady if the member is out of
  // touch (MemberStatus::out_of_touch).
  std::optional<Position> await = std::nullopt;

  bool operator==(const ReadRequest&) const = default;
};

// Removes every position below `to`.
struct TruncateRequest {
  Position to;
};

struct StatusRequest {
  // If true, a machine that does not coordinate answers with the error that a write would get.
  bool before_write = false;
  // If set, the client has just completed a backup that ends at this position, and the machine
  // notes that (MemberStatus::last_backup).  This takes the role `read`.
  std::optional<Position> backed_up{};
};

// Makes the member learn every entry that was acknowledged to any client before this request.
struct CatchupRequest {};

// Asks the coordinator to finish the writes in flight and to step down in favour of `to`.
struct HandOverRequest {
  NodeId to;
};

// Asks for the list of members.
struct MembersRequest {};

// Asks the coordinator to change the members: the members in `remove` leave, and the machines at
// the addresses in `add` join.
struct ChangeMembersRequest {
  enum class Purpose : std::uint8_t {
    kChange = 0,
    kCancel = 1,         // stop the change after the addition or removal in progress
    kFinishUpgrade = 2,  // allow the log to use features that older releases cannot read
    // Any member answers the following three by itself, without a quorum (member_move.h).
    kCheckMove = 3,  // check that `moved` answers at its new addresses, and not at its old one
    kCallMoved = 4,  // check that, and call it there until the list changes its address
    kMarkMoved = 5,  // check that, and count no other directory of that member any more
  };

  // The version of the member list that the client saw.  If set, the request is refused when the
  // current version differs.
  std::optional<std::uint64_t> version{};
  std::vector<std::string> add{};
  std::vector<NodeId> remove{};
  // An existing member with its new addresses, if the request changes a member's addresses.
  std::optional<ListedClient> moved{};
  Purpose purpose = Purpose::kChange;
  // If true, this change replaces a change that is under way.
  bool instead = false;
  // Confirms that a cluster of two members is intended, although it cannot survive the loss of
  // either.
  bool two = false;
  // For kFinishUpgrade: the format that the log should have at least.  Not sent otherwise.
  std::uint32_t format = kFormat4;
  // With `moved`: other members that move in the same step, because addresses are exchanged.
  std::vector<ListedClient> also_moved{};

  bool finishes() const { return purpose == Purpose::kFinishUpgrade; }

  bool needs_no_quorum() const { return purpose >= Purpose::kCheckMove; }
};

// Asks a machine from which machine it learns the log, and which listeners learn the log from it.
struct ListenersRequest {
  // Selects an optional part of the reply.
  enum class Detail : std::uint8_t {
    kNone = 0,
    kReaders = 1,  // Branch::readers
    kFiles = 2,    // Branch::files
  };

  Detail detail = Detail::kNone;
};

// Asks a machine to disconnect its listener at `address` and to refuse it for one minute.
struct KickListenerRequest {
  std::string address;
};

// Asks a listener to learn the log only from the machines at these addresses.  An empty list allows
// any machine that has room for it.
struct ResetUpstreamsRequest {
  std::vector<std::string> upstreams;
};

// Asks for the position of the first entry that was appended at the Unix time `since_ms` or later.
struct FindRequest {
  std::uint64_t since_ms = 0;
};

// The largest allowed age limit for retention: a hundred years.
inline constexpr std::uint64_t kRetentionAgeMaxMs = std::uint64_t{36'500} * 86'400'000;

// Asks the coordinator to show or change how much of the log is kept (docs/operate/retention.md).
// A hold is a named position; retention does not delete the entries from that position on.
// The request also carries the other settings of the log, its roles (docs/operate/access.md).
struct RetentionRequest {
  enum class Purpose : std::uint8_t {
    kShow = 0,      // report the effect that the given limits would have; change nothing
    kSet = 1,       // set the given limits
    kHold = 2,      // add `hold`, or move the hold that has its name
    kRelease = 3,   // remove the hold that has the name of `hold`
    kCarryOut = 4,  // apply the limits as of `now_ms`; the coordinator sends this to itself
    kPin = 5,       // like kHold, but for a while and in memory; Position::max() ends it
    kSetRoles = 6,  // replace the roles that `roles` names; if it names none, remove all roles
    kRevoke = 7,    // revoke `keys`
    kAdmit = 8,     // take the revocation of `keys` back
  };

  Purpose purpose = Purpose::kShow;
  // The limits on the age of entries and on the size of the log.  An unset limit keeps its current
  // value, and 0 means no limit.
  std::optional<std::uint64_t> age_ms{};
  std::optional<std::uint64_t> bytes{};
  Retention::Hold hold{};
  // The current Unix time.  0 means that it is unknown, and then no entry is deleted for its age.
  std::uint64_t now_ms = 0;
  RoleTable roles{};
  KeyNames keys{};
};

// Has a command applied by the cluster's service (docs/program/services.md).  The reply is
// Answered.
struct SubmitRequest {
  Payload command;
  // A client has at most one command outstanding, and numbers its commands in rising order.  A
  // repeat gets the answer that the command got when it was applied.  A command without a key is
  // applied each time that it arrives.
  IdempotencyKey key;
  // Like AppendRequest::after.  If it is unset, the key prevents duplicates only until the service
  // forgets the client's session (its last command and answer).
  std::optional<Position> after = std::nullopt;
};

enum class Consistency : std::uint8_t {
  kLinearizable,  // the answer includes every write that was answered before the call
  kStale,         // the machine answers from the state that it has, even without a quorum
};

// Asks the service on any member or listener a question.  The reply is Answered.
struct QueryRequest {
  std::string question;
  Consistency consistency = Consistency::kLinearizable;
};

// Like QueryRequest, but waits until the answer differs from one that the client has.  The reply is
// Answered, or the error kNotCaughtUp if the answer has stayed the same for Request::patience.
struct WatchRequest {
  std::string question;
  // These two identify the answer that the client has: its Answered::position, and hash_bytes() of
  // its text.
  Position position = {};
  std::uint64_t hash = 0;
};

// An operator's request to the service of the coordinator.  The reply is that member's status.  It
// can always be repeated.
struct ServiceRequest {
  enum class Purpose : std::uint8_t {
    kSnapshot = 0,      // have a snapshot above `after`
    kAccept = 1,        // the same, with this member's state even if the other members differ
    kRaiseVersion = 2,  // apply later commands with `version`, unless the log has a higher one
  };

  Purpose purpose = Purpose::kSnapshot;
  Position after = {};
  std::uint32_t version = 0;
  // For kAccept: the operator agrees to give up the answers that clients have got from this
  // position on, which the accepted member's state may contradict.
  std::optional<Position> discards_from = {};
};

// Asks any member or listener for the events that the service has emitted at the positions from
// `from` on (docs/program/feed.md).  The reply is an EventPage, which is empty if there was no
// event within Request::patience.
struct ChangesRequest {
  Position from = {};
};

// Asks for a page of the events with which the service describes its whole state.  The default
// value asks for the first page of a new dump, and EventPage::rest for the next page.
struct DumpRequest {
  // Identifies the dump by its contents.
  std::uint64_t hash = 0;
  // The number of events on the earlier pages.
  std::uint64_t offset = 0;

  bool operator==(const DumpRequest&) const = default;
};

struct Request {
  // Chosen by the client, unique on its connection; the reply has the same id.
  std::uint64_t id = 0;
  // How long the client waits for the reply: whole milliseconds, at least one.
  Duration patience = Duration::seconds(10);
  // request_traits.h says how each kind is treated.  A new kind goes at the end.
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
               RetentionRequest,
               SubmitRequest,
               QueryRequest,
               WatchRequest,
               ServiceRequest,
               ChangesRequest,
               DumpRequest>
      body;
  // Applies to writes.  If true, a member that is not the coordinator forwards the request to the
  // coordinator instead of refusing it.
  bool forward = false;
  // The identity of the client.  It is not sent; the receiving member fills it in.  Null means that
  // the member itself made the request.
  std::shared_ptr<const Peer> peer{};
  // True for a read with which the client polls for new entries.  It is not sent either.
  bool polls = false;
  // The name of the client that made the request; unset for a member.  The first member fills it in
  // from `peer`, and sends it along when it forwards the request.
  std::optional<std::string> client{};
  // True if `patience` starts again whenever the coordinator reports progress of a forwarded write.
  // It is not sent; the receiving member fills it in.
  bool waits_while_moving = false;
  // For a forwarded request: Peer::key of the connection on which it reached the first machine.
  std::string client_key{};
};

// Returns the number of entries that `request` appends.
inline std::size_t appends_in(const Request& request) {
  const auto* const append = std::get_if<AppendRequest>(&request.body);
  return append == nullptr ? 0 : append->count();
}

// Like appends_in(), but a command for a service counts too.
std::size_t entries_in(const Request& request);

// The answer of a service.
struct Answered {
  // The position at which the command was applied.  For a query: the position of the last command
  // that was applied before it, or 0 if there is none.
  Position position;
  std::string answer;

  bool operator==(const Answered&) const = default;
};

struct ServiceEvent {
  // The position of the command that has emitted the event.  In a dump: that of the last command.
  Position position;
  std::string bytes;

  bool operator==(const ServiceEvent&) const = default;
};

// The reply to a ChangesRequest or a DumpRequest.
struct EventPage {
  // In the order in which they were emitted.  A page of changes has all events of its commands.
  std::vector<ServiceEvent> events{};
  // The position at which the consumer goes on.
  Position next{};
  // Set if this is a page of a dump, and not its last one.
  std::optional<DumpRequest> rest{};

  bool operator==(const EventPage&) const = default;
};

struct Written {
  Position position;

  bool operator==(const Written&) const = default;
};

// The result of one entry: its position, unless `failed` is set.  Entries that fail in the same way
// share the error.
struct AppendOutcome {
  Position position{};
  std::shared_ptr<const Failed> failed{};
};

// The reply to an AppendRequest with several entries.
struct Appended {
  std::vector<AppendOutcome> outcomes;
};

struct ReadEntry {
  Position position;
  Payload bytes;
  IdempotencyKey key;
  // The Unix time of the append by the coordinator's clock, or 0 if the entry has no timestamp.
  std::uint64_t time_ms = 0;
  // True if the entry may be much younger than `time_ms`, because the clocks disagreed.
  bool is_time_unsure = false;
};

struct Entries {
  // The entries, in ascending order of position.
  std::vector<ReadEntry> entries;
  // The next position to read if the range did not fit into one reply; unset if the reply is
  // complete.
  std::optional<Position> next;
};

enum class MemberRole : std::uint8_t {
  kFollower = 1,
  kCoordinator = 2,
};

// The state of a member's disk.
struct DiskStatus {
  std::uint64_t free_bytes = 0;
  // The free space that a coordinator needs to accept appends.  Set only if the disk has too
  // little.
  std::optional<std::uint64_t> wanted_bytes{};
  // How long the disk has been unresponsive, or 0 if the disk responds in time.
  Duration silent{};

  bool operator==(const DiskStatus&) const = default;
};

// The state of the service that runs on a machine.
struct ServiceStatus {
  // The first position that is not applied.
  Position next;
  // False while the service restores a snapshot, applies what its log had at the start, hangs, or
  // is suspended.
  bool is_ready = false;
  // The position and the size of the latest snapshot; both are 0 if there is none.
  Position snapshot;
  std::uint64_t snapshot_bytes = 0;
  std::uint64_t sessions = 0;
  // The name and the versions of this machine's program.
  std::string name{};
  std::uint32_t oldest = 1;
  std::uint32_t newest = 1;
  // The version with which the next command is applied.
  std::uint32_t version = 1;
  // False if this machine only warns of differences.
  bool compares = false;
  // True if this machine's answers or state differ from what the log records, or if the members do
  // not agree with each other.
  bool differs = false;
  // True if the service answers no client until the next snapshot, because it differs from the
  // other machines or has skipped a command.
  bool is_suspended = false;

  bool operator==(const ServiceStatus&) const = default;
};

// A member's connection to another member.
struct LinkStatus {
  NodeId to;
  Duration round_trip{};
  // The bytes of entries whose arrival is not confirmed yet, and the age of the oldest.
  std::uint64_t backlog_bytes = 0;
  Duration backlog_age{};

  bool operator==(const LinkStatus&) const = default;
};

// The last backup of which a machine was told.
struct LastBackup {
  // The last position that the backup holds.
  Position end;
  // The time since the backup was completed.  Unset if a change of the machine's clock hides it.
  std::optional<Duration> age{};

  bool operator==(const LastBackup&) const = default;
};

struct MemberStatus {
  NodeId member;
  Status status = Status::kEmpty;
  MemberRole role = MemberRole::kFollower;
  Position begin;
  // The highest position for which the member has stored any record.
  std::optional<Position> end;
  // The member has learned every position from `begin` up to this one.  Unset if it has not even
  // learned `begin`.
  std::optional<Position> learned;
  // The coordinator, as far as this member knows.
  std::optional<NodeId> coordinator;
  Incarnation incarnation;
  // The number of other members to which this member is connected.
  std::uint32_t connected = 0;
  Duration uptime;
  // A message for people that says why the member does not vote and what to do.  If it votes,
  // it says what holds its service back, or is empty.
  std::string waits_for;
  // Unset if the member does not watch its disk.
  std::optional<DiskStatus> disk{};
  // True if the member is the coordinator but refuses appends, because its disk is nearly full and
  // no other member can take over.
  bool refuses_appends = false;
  // The release that the member runs.
  std::string version{};
  // When the member's certificate expires, in Unix seconds.  Unset if it has no certificate.
  std::optional<std::int64_t> certificate_expires{};
  // The time on the member's wall clock, in Unix milliseconds.
  std::uint64_t clock_ms = 0;
  // The time since the machine last had every entry that a coordinator knew to be chosen.  If it
  // has never had them, the time since the machine's start.
  std::optional<Duration> age{};
  // True if the age is so high that readers should use another machine.
  bool out_of_touch = false;
  // For the coordinator: the members that have not answered it for an election timeout.
  std::vector<NodeId> unheard{};
  // A digest of [roles] in the machine's file, or 0 if the file has none.
  std::optional<std::uint64_t> roles_digest{};
  // The number of learned positions above the first missing one.
  std::uint64_t learned_above = 0;
  // Every stored entry has been checked, or written, within this time.  Unset without a scrub.
  std::optional<Duration> scrub_age{};
  // Unset if the machine runs no service.
  std::optional<ServiceStatus> service{};
  // Distinguishes the machine's log from other logs that have the same cluster id.
  Founding founding{};
  // The established connections to other members.
  std::vector<LinkStatus> links{};
  // The number of positions that damage has destroyed here, and that are not fetched yet.
  std::uint64_t lost = 0;
  // When the machine last dealt with damage of its disk, in Unix milliseconds; 0 if it never did.
  std::uint64_t damage_found_ms = 0;
  // True from the start of a repair until the member has nothing left to fetch or to recover.
  bool is_repairing = false;
  // How far the timestamp of the log's last entry is ahead of the member's clock.  A lead of less
  // than 10 s is reported as 0.
  std::uint64_t log_time_ahead_ms = 0;
  // The positions that restores have left out.
  RestoreGaps gaps{};
  // Why the machine refuses every client that needs a role, and what to do; empty if it does not.
  std::string refuses_clients{};
  // What the files of the log take on the machine's disk, or 0 if that is not known.
  std::uint64_t log_disk_bytes = 0;
  std::optional<LastBackup> last_backup{};
  // Set while the machine rewrites damaged files.  Only its own pages and metrics show this,
  // because it refuses all requests meanwhile (ErrorCause::kRepairsDirectory).
  std::optional<unsigned> repair_percent{};

  bool operator==(const MemberStatus&) const = default;
};

struct CaughtUp {
  // The last position that a read may include.  Unset if the log is empty.
  std::optional<Position> upto;

  bool operator==(const CaughtUp&) const = default;
};

struct HandedOver {
  // The current coordinator, which may be another member than the requested one.
  NodeId coordinator;

  bool operator==(const HandedOver&) const = default;
};

// The reply to a MembersRequest or a ChangeMembersRequest.
struct ListOfMembers {
  // Increases by one with each new member list, including the intermediate lists of a change.  A
  // change of the retention settings (RetentionRequest) does not count.  Version 0 lists the
  // members with which the log began.
  std::uint64_t version = 0;
  std::vector<ListedClient> members{};
  // While a change is under way, the members that the cluster will have after it; otherwise empty.
  std::vector<ListedClient> goal{};
  // What the change under way is waiting for, or empty if it is not waiting.  Only the coordinator
  // fills this in.
  std::string waits_for{};
  // The members that founded the log, as far as the replying member knows.
  std::vector<NodeId> founders{};
  // The format of the log (MemberList::format).  It is below kFormat4 until the log is migrated.
  std::uint32_t format = kFormat4;

  bool operator==(const ListOfMembers&) const = default;
};

// A client that is connected to a machine, and has read entries there.
struct ConnectedReader {
  // Like the fields of Peer.
  std::string name;
  std::string address;
  // The position at which its last read began, and how long ago that was.
  Position from;
  Duration idle;

  bool operator==(const ConnectedReader&) const = default;
};

// The configuration and the certificates of a running machine.
struct MachineFiles {
  // A hash of each key's value in the configuration file, as that file is now.
  std::map<std::string, std::uint64_t> values{};
  // The configuration keys whose values in the file differ from those in force.
  std::vector<std::string> pending{};
  // The TLS material in use: the fingerprint of the machine's key (as in Peer::key), a hash of its
  // certificate, and a hash of the certificate authorities that it trusts.  They are empty or 0
  // without TLS.
  std::string key{};
  std::uint64_t certificate = 0;
  std::uint64_t authorities = 0;

  bool operator==(const MachineFiles&) const = default;
};

// Describes one machine's place in a tree of listeners.  A member is the root of each tree, and
// every listener learns the log from its parent, which is called its upstream.
struct Branch {
  // The machine's member id, or 0 if it has none.
  NodeId member;
  bool votes = false;
  // The address of the machine's upstream.  Unset if the machine votes or has not found an
  // upstream.
  std::optional<std::string> upstream{};
  // The number of hops from a member to this machine, or 0 if the machine has no upstream.
  std::uint32_t depth = 0;
  // Has the same meaning as MemberStatus::age.
  Duration age{};
  // Has the same meaning as MemberStatus::learned.
  std::optional<Position> learned{};
  // A message for people that says why the machine has no upstream.
  std::string waits_for{};
  // The upstreams to which an administrator has restricted this machine.  Empty if any is allowed.
  std::vector<std::string> upstreams{};

  // A listener that learns the log from this machine, with its addresses for other machines, for
  // clients and for HTTP.  An address is empty if the listener does not offer it.
  struct Fed {
    std::string address;
    std::string client_address;
    std::string http_address;

    bool operator==(const Fed&) const = default;
  };

  std::vector<Fed> listeners{};
  // The maximum number of listeners that this machine accepts.
  std::uint32_t places = 0;
  // The newest format that the machine reads.
  std::uint32_t format_max = kFormat4;
  // Has the same meaning as MemberStatus::roles_digest.
  std::optional<std::uint64_t> roles_digest{};

  // A listener that has stopped learning from this machine.  It may learn from another one.
  struct Gone {
    std::string address;
    Duration since;

    bool operator==(const Gone&) const = default;
  };

  std::vector<Gone> gone{};
  // The readers that are furthest behind, and the number of all readers.
  std::vector<ConnectedReader> readers{};
  std::uint64_t reader_count = 0;
  std::optional<MachineFiles> files{};
  // True if the machine is a listener, with or without an upstream.
  bool is_listener = false;

  bool operator==(const Branch&) const = default;
};

// The reply to a FindRequest.  The position may be past the last entry.
struct Found {
  Position position;

  bool operator==(const Found&) const = default;
};

// The reply to a RetentionRequest.  Its byte counts include only the entries that have a timestamp.
struct RetentionReport {
  Retention retention{};
  Position begin{};
  std::uint64_t bytes = 0;
  // The Unix time of the first entry that has a timestamp, or 0 if there is no such entry.
  std::uint64_t oldest_ms = 0;
  // The entries below this position are to be deleted or, for kCarryOut, have just been deleted.
  Position keep_from{};
  std::uint64_t bytes_to_go = 0;
  // True if there is enough to delete to make a truncation worthwhile.
  bool is_due = false;
  // The name of the hold that prevents more entries from being deleted, or empty if there is none.
  std::string held_by{};
  Access access{};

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
               RetentionReport,
               Appended,
               Answered,
               EventPage>
      body;
};

}  // namespace holdfast::protocol_client

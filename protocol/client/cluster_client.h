#pragma once

// The blocking calls of the client library, written against the interfaces in dialer.h.  Client
// (real/client/client.h) runs this class on sockets, and simulated clients run it on fibers.  The
// parameter `patience` is always the timeout of the call.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/env/at_scope_end.h"

#include "protocol/client/chosen_position.h"
#include "protocol/client/dialer.h"
#include "protocol/client/route.h"
#include "protocol/client/seed_search.h"

namespace holdfast::protocol_client {

// The result of ClusterClient::follow().
struct Followed {
  enum class Kind : std::uint8_t {
    kEntries,     // the log has advanced; `entries` is empty if the new positions hold no entries
    kNothingYet,  // the machine received no new chosen entries before the timeout
    kTruncated,   // the requested position was truncated; the log now starts at `begin`
  };

  Kind kind = Kind::kNothingYet;
  std::vector<ReadEntry> entries = {};
  // The position at which to continue: the first one that was neither returned nor found to hold no
  // entry.  After kTruncated it does not move to `begin`, so that no entry is skipped unnoticed.
  Position next = {};
  Position begin = {};
};

// Limits on the age of entries and on the size of the log (docs/operate/retention.md).  An unset
// limit keeps its present value, and 0 means no limit.
struct RetentionLimits {
  std::optional<std::uint64_t> age_ms{};
  std::optional<std::uint64_t> bytes{};
};

// Whether a search by time is allowed to succeed although entries since that time may have been
// truncated.
enum class Gap : std::uint8_t { kRefused, kAccepted };

class WriteCall;

class ClusterClient {
 public:
  // The constructor does not connect; connections are opened on demand.
  ClusterClient(ClientOptions options, std::unique_ptr<Dialer> dialer);
  virtual ~ClusterClient();

  ClusterClient(const ClusterClient&) = delete;
  ClusterClient& operator=(const ClusterClient&) = delete;

  // Both calls write through the coordinator (the leader): they follow redirects and try the
  // members in turn for up to `patience`.  After kUnknown the entry may be in the log, or may still
  // be added; after any other error nothing was written.
  //
  // The client sends an append again as often as necessary, and the log holds the entry once.  For
  // that it draws an idempotency key (docs/program/cpp.md, Keys).  Give a `key` of your own only to
  // a first attempt, or to a repeat of this client's last append with an unknown outcome.  If an
  // entry with other bytes has that key, the call fails with kBadRequest.
  ClientResult<Position> append(std::string entry, Duration patience, IdempotencyKey key = {});
  ClientResult<Position> truncate(Position to, Duration patience);

  // Repeats an append that has failed with kUnknown, with Failed::key and Failed::after of that
  // error.  The entry is not appended twice however late the repeat is: if the members have
  // forgotten keys since `after`, the call fails with kUnknown and Failed::is_too_old.  Without
  // `after`, an earlier attempt may lie anywhere, and other errors refer only to this call.
  ClientResult<Position> append_again(std::string entry,
                                      Duration patience,
                                      IdempotencyKey key,
                                      std::optional<Position> after);

  // Has the cluster's service (docs/program/services.md) apply `command`, and returns its answer.
  // The client repeats the command as often as necessary, and it is applied once.  After kUnknown
  // the command may have been applied, or may be applied later, but not after this client's next
  // command.  After any other error it was not applied.  Without `key`, the client numbers its
  // commands itself.
  ClientResult<Answered> submit(std::string command, Duration patience, IdempotencyKey key = {});

  // Repeats a command that has failed with kUnknown, with Failed::key and Failed::after of that
  // error, like append_again().  Fails with Failed::is_too_old if the service no longer knows what
  // became of it.
  ClientResult<Answered> submit_again(std::string command,
                                      Duration patience,
                                      IdempotencyKey key,
                                      std::optional<Position> after);

  // Returns the service's answer to `question`.  The first overload tries the members in turn; the
  // second asks only the member or listener at `at`, once.
  ClientResult<Answered> query(std::string question,
                               Duration patience,
                               Consistency consistency = Consistency::kLinearizable);
  ClientResult<Answered> query(const Address& at,
                               std::string question,
                               Duration patience,
                               Consistency consistency = Consistency::kLinearizable);

  // Waits until the answer to `question` differs from `previous`, which query() or watch() has
  // returned, and returns the new answer.  That answer never comes from an older state than
  // `previous`.  If the answer is still the same after `patience`, returns `previous`.  The second
  // overload asks only the machine at `at`.
  ClientResult<Answered> watch(const std::string& question,
                               const Answered& previous,
                               Duration patience);
  ClientResult<Answered> watch(const Address& at,
                               const std::string& question,
                               const Answered& previous,
                               Duration patience);

  // Returns the next events that the service has emitted at the positions from `from` on, as soon
  // as there are any, or an empty page after `patience` (docs/program/feed.md).  Go on at
  // EventPage::next, or at `from` after an error.  Fails with kTruncated if those events are gone,
  // or if a restore has dropped earlier ones: start again with dump().  The second overload asks
  // only the machine at `at`.
  ClientResult<EventPage> changes(Position from, Duration patience);
  ClientResult<EventPage> changes(const Address& at, Position from, Duration patience);

  // Returns all events with which the service's dump() describes its state, and the position at
  // which changes() goes on from that state.  The state includes every command that was answered
  // before the call.  It arrives in pages, and `patience` applies to each.
  ClientResult<EventPage> dump(Duration patience);
  ClientResult<EventPage> dump(const Address& at, Duration patience);

  // Sends an operator's request to the service on the coordinator.  The second overload sends it to
  // the member at `at` instead, and does not retry.  Both return the status of the member that has
  // handled the request.
  ClientResult<MemberStatus> administer(const ServiceRequest& request, Duration patience);
  ClientResult<MemberStatus> administer(const Address& at,
                                        const ServiceRequest& request,
                                        Duration patience);

  // Asks the coordinator to finish the writes in flight and to step down in favour of `to`. Returns
  // the new coordinator.  After kUnknown the hand-over may have happened; repeating it is harmless.
  ClientResult<NodeId> hand_over(NodeId to, Duration patience);

  // Each of these four calls asks only the given member, and does not retry.  A read includes every
  // entry of its range that was acknowledged before the call.  With Consistency::kStale it needs no
  // quorum, and returns what the member has.
  ClientResult<Entries> read(NodeId member,
                             const ReadRequest& range,
                             Duration patience,
                             Consistency consistency = Consistency::kLinearizable);
  ClientResult<MemberStatus> status(NodeId member, Duration patience);
  ClientResult<std::optional<Position>> catchup(NodeId member, Duration patience);
  ClientResult<ListOfMembers> members(NodeId member, Duration patience);

  // Returns the next entries starting at `from`, as soon as the member has any.  The member waits
  // at most `patience` for new entries, and the client waits an additional ClientOptions::silence
  // (options.h) for each reply, or longer while the reply is arriving.  After an error, continue at
  // the same position with any member.
  // A member that is out of touch with the coordinator fails with kNotReady instead of waiting.
  // The call pauses before it returns an error or kTruncated, so a loop around it does not spin.
  // The pauses grow while calls fail.
  ClientResult<Followed> follow(NodeId member, Position from, Duration patience);

  // These overloads ask the machine with the client address `at`, which need not be a member.
  ClientResult<Entries> read(const Address& at,
                             const ReadRequest& range,
                             Duration patience,
                             Consistency consistency = Consistency::kLinearizable);
  ClientResult<MemberStatus> status(const Address& at, Duration patience);
  ClientResult<std::optional<Position>> catchup(const Address& at, Duration patience);
  ClientResult<Followed> follow(const Address& at, Position from, Duration patience);

  // Like read(), but `patience` starts again whenever a part of the page arrives.  The call takes
  // at most `time_max`, or `patience` if that is longer.
  static constexpr Duration kWhileMoving = Duration::seconds(86'400);
  ClientResult<Entries> read_while_moving(const Address& at,
                                          const ReadRequest& range,
                                          Duration patience,
                                          Duration time_max = kWhileMoving,
                                          Consistency consistency = Consistency::kLinearizable);

  // Asks for a page without waiting for it, so that the machine reads it while the caller works on
  // the previous page.  The next read with Consistency::kStale returns this page if it names the
  // same address and range.
  void read_ahead(const Address& at, const ReadRequest& range, Duration patience);

  // Returns the position of the first entry that was appended at the Unix time `since_ms` or later,
  // or a position past the last entry if there is none.  It asks only the machine at `at`.  Fails
  // with kTruncated if the log is truncated and has no entry from before that time, unless the
  // caller accepts that gap.
  ClientResult<Position> find(const Address& at,
                              std::uint64_t since_ms,
                              Duration patience,
                              Gap gap = Gap::kRefused,
                              Consistency consistency = Consistency::kLinearizable);

  // These calls show or change the settings of the log at the coordinator: its limits, holds and
  // roles.  Each reports the settings after the call.  After kUnknown, a repeat is harmless.
  ClientResult<RetentionReport> show_retention(Duration patience);
  ClientResult<RetentionReport> set_limits(RetentionLimits limits, Duration patience);
  // Reports what set_limits() would do, and changes nothing.
  ClientResult<RetentionReport> preview_limits(RetentionLimits limits, Duration patience);
  // Adds the hold, or moves the hold that has its name.
  ClientResult<RetentionReport> set_hold(Retention::Hold hold, Duration patience);
  ClientResult<RetentionReport> release_hold(std::string name, Duration patience);
  // Replaces the roles that `roles` names.  If it names none, all roles are removed.
  ClientResult<RetentionReport> set_roles(RoleTable roles, Duration patience);
  // Sets a pin (pin.h): a hold that expires, and that the coordinator keeps only in memory.  The
  // position Position::max() removes the pin.  Only RetentionReport::begin is set in the result.
  ClientResult<RetentionReport> set_pin(Retention::Hold pin, Duration patience);
  // Sends any of the above requests, as RetentionRequest::purpose says.
  ClientResult<RetentionReport> retention(const RetentionRequest& request, Duration patience);
  // Asks only the machine at `at`, which has to be the coordinator, for the retention settings.
  ClientResult<RetentionReport> show_retention(const Address& at, Duration patience);

  // Tells the machine at `at` that a backup which ends at `end` has just been completed.
  ClientResult<MemberStatus> note_backup(const Address& at, Position end, Duration patience);

  // Asks the machine at `at` for its upstream (the machine from which it receives the log) and its
  // listeners (the non-voting machines that receive the log from it).
  ClientResult<Branch> listeners(const Address& at, Duration patience);
  // Like listeners(), with the machine's readers or its files.
  ClientResult<Branch> inspect(const Address& at,
                               ListenersRequest::Detail detail,
                               Duration patience);
  // Makes the machine at `at` disconnect its listener at `address` and refuse it for one minute.
  ClientResult<Branch> kick_listener(const Address& at, std::string address, Duration patience);
  // Restricts the listener at `at` to receiving the log from the machines in `upstreams`.  An empty
  // list allows any machine.
  ClientResult<Branch> reset_upstreams(const Address& at,
                                       std::vector<std::string> upstreams,
                                       Duration patience);

  // Returns the newest member list that it finds.  It asks the members until one knows a
  // coordinator, and then that coordinator; if none does, it also asks the seeds.  The client also
  // adopts the list, so from then on it can reach members that are missing from its own
  // configuration.
  ClientResult<ListOfMembers> members(Duration patience);

  // Asks only the machine at `at`, and adopts its list unless the client has seen a newer one.
  ClientResult<ListOfMembers> members(const Address& at, Duration patience);

  // Closes all connections except the one to `at`.
  void keep_only(const Address& at);

  // Marks the client as a reader, so that its new connections do not claim the places that a full
  // member keeps for urgent clients (kUrgentClient in hello.h).  A read or a query has the same
  // effect, and a write or a change ends it.
  void begin_reading() { is_reader_ = true; }

  // Calls `search`, and returns its result.  During that call, each new connection closes the one
  // that the call opened before.  Otherwise a reader that waits for a silent machine would keep its
  // connections to all other members, and many such readers would leave no room for writers.
  template <typename Search>
  auto visit_one_at_a_time(const Search& search) {
    begin_reading();
    const bool is_outermost = !visited_;
    if (is_outermost) visited_.emplace();
    const AtScopeEnd leave([&] {
      if (is_outermost) visited_.reset();
    });
    return search();
  }

  // Asks the coordinator to change the members.  The client waits for the reply for `patience` plus
  // ClientOptions::silence.
  // * If the returned list has a `goal` (the members after the change), the change is under way and
  //   continues by itself unless it is cancelled.  To see whether it has finished, pass a later
  //   list to progress_of() (change_progress.h).
  // * After kNewcomerWaits (a joining machine is not ready), nothing has changed, and the error
  //   text says what the change waits for.  Ask again.
  // * After kUnknown the list may have changed, and not necessarily to the requested one.
  ClientResult<ListOfMembers> change_members(const ChangeMembersRequest& request,
                                             Duration patience);

  // Sends a request that needs no quorum to the machine at `at`, once.
  ClientResult<ListOfMembers> tell_of_move(const Address& at,
                                           const ChangeMembersRequest& request,
                                           Duration patience);

  // ClientOptions::cluster changes when a restored cluster takes this client over.
  const ClientOptions& options() const { return route_.options(); }

  Dialer& dialer() { return *dialer_; }

 private:
  // Sends a request to the coordinator, and returns its reply.
  template <typename Answer>
  ClientResult<Answer> ask_coordinator(const Request& request,
                                       Duration patience,
                                       Duration grace = {});
  // `attempt(call)` makes one attempt at the target of the route.
  template <typename Answer, typename Attempt>
  ClientResult<Answer> retry(WriteCall call, const Attempt& attempt);
  // `Body` is AppendRequest or SubmitRequest.  write_new() draws a key if the body has none.
  template <typename Answer, typename Body>
  ClientResult<Answer> write_new(Body body, Duration patience);
  template <typename Answer, typename Body>
  ClientResult<Answer> write_again(Body body, Duration patience);
  template <typename Answer, typename Body>
  ClientResult<Answer> write_once(Body body, Duration patience);
  // Gives up the connections and the keys of the parent, if this is the child of a fork().
  void leave_parent();
  // `after` must refer to the field of that name inside `request`, which this function sets.
  ClientResult<Response> first_attempt(const Request& request,
                                       std::optional<Position>& after,
                                       const WriteCall& call);
  std::optional<Failed> refusal_of_large(std::size_t entry_bytes, Duration patience);
  ClientResult<Channel*> channel(const Address& at, Instant deadline);
  // Returns the id of the member at that address, or 0 if no member is known there.
  NodeId member_at(const Address& at) const;
  // Sends one request to `at`.  The request carries the timeout `patience`, and the client waits
  // `grace` longer for the reply.
  ClientResult<Response> ask(const Address& at,
                             Request request,
                             Duration patience,
                             Duration grace = {},
                             const WaitExtension& extension = {});
  ClientResult<Response> watch_once(const Address& at,
                                    const std::string& question,
                                    const Answered& previous,
                                    Instant deadline);
  // Sends a request that calls the service's class, and so may hold up or stop its machine.
  template <typename Answer>
  ClientResult<Answer> ask_service(Request request, Duration patience);
  // These two try the members in turn.
  ClientResult<EventPage> first_page_of_dump(Duration patience);
  ClientResult<EventPage> wait_for_changes(Position from, Instant deadline);
  ClientResult<Response> changes_once(const Address& at, Position from, Instant deadline);
  ClientResult<EventPage> complete_dump(const Address& at, EventPage first, Duration patience);
  ClientResult<Followed> read_on(const Address& at, Position from, Duration patience);
  const Address& address_of(NodeId member) const;
  // Does nothing if `heir` (Channel::heir()) is 0.  Otherwise it closes all connections.
  void turn_to(std::uint64_t heir);
  void adopt(const ListOfMembers& list);
  void hang_up_on_leavers(const std::vector<ClientOptions::Member>& before);

  Route route_;
  SeedSearch search_;
  ChosenPosition chosen_;
  const std::unique_ptr<Dialer> dialer_;
  // The open connections, keyed by the text of their address.
  std::map<std::string, std::unique_ptr<Channel>> channels_;
  // Set during visit_one_at_a_time(): the key of the connection that it has opened last.
  std::optional<std::string> visited_;
  bool is_reader_ = false;

  // A connection on which the answer to read_ahead() is due.
  struct Ahead {
    Address at;
    ReadRequest range;
    std::uint64_t id = 0;
    std::unique_ptr<Channel> channel;
  };

  std::optional<Ahead> ahead_;
  std::uint64_t last_id_ = 0;
  // The process to which the connections and `session_` belong.
  std::uint64_t process_;
  // The last key that this client has drawn.
  IdempotencyKey session_;
  // Failed::key and Failed::after of the last write whose outcome was unknown.
  IdempotencyKey unknown_key_;
  std::optional<Position> unknown_after_;
  Backoff follow_backoff_;
  // The highest version of a member list that this client has adopted.
  std::uint64_t list_version_ = 0;
};

}  // namespace holdfast::protocol_client

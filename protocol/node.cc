#include "protocol/node.h"

#include <algorithm>
#include <utility>

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"
#include "protocol/replica/learner.h"
#include "protocol/replica/member_lists.h"

namespace holdfast {
namespace {

template <typename... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};

template <typename... Handlers>
Overloaded(Handlers...) -> Overloaded<Handlers...>;

// Returns the part of the frame's founding that member `self` may adopt.  Provisional numbers are
// safe in a reply to a promise request, because only a member that is past the first start sends
// such a request.  They are also safe once `self` has registered an incarnation with the sender,
// because a quorum has voted by then (docs/internals/proofs.md, 14).
Founding usable_founding(const Envelope& envelope, NodeId self) {
  const bool is_current = std::holds_alternative<PromiseReply>(envelope.body) ||
                          envelope.known.of(self) != Incarnation{};
  return is_current ? envelope.founding : envelope.founding.without_provisional_numbers();
}

bool is_by_member_or_upstream(const LineMessage& message) {
  const LineBody& body = message.body;
  // A StandingRequest asks for a machine's state.  In a log that has a `founding`
  // (protocol/model/founding.h), a coordinator attaches its member list to the request.  So a
  // request without a list could come from any machine, and is not trusted.
  if (std::holds_alternative<StandingRequest>(body))
    return message.list || message.founding.empty();
  if (const auto* const standing = std::get_if<StandingReply>(&body))
    return standing->status == Status::kVoting;
  if (const auto* const feed = std::get_if<FeedReply>(&body))
    return feed->refusal == FeedRefusal::kNone || feed->refusal == FeedRefusal::kCoordinates;
  return !std::holds_alternative<FeedRequest>(body) &&
         !std::holds_alternative<BarrierRequest>(body);
}

}  // namespace

Node::Node(NodeOptions options,
           Ports ports,
           std::shared_ptr<ReplicaStore> store,
           Callbacks callbacks,
           StackPool* stacks)
    : options_(std::move(options)),
      disk_(ports.disk, [this](const Disk::Done& done) { on_disk_done(done); }),
      ports_{ports.clock, ports.network, disk_, ports.random, ports.tracer, ports.lines},
      store_(std::move(store)),
      callbacks_(std::move(callbacks)),
      scheduler_(ports_.clock, stacks),
      members_(options_.membership, options_.newcomer),
      peers_(options_, members_, ports_),
      non_voter_channel_(options_, members_, peers_, ports_),
      requests_(ports_.tracer),
      replica_({options_, ports_, scheduler_, members_, peers_, store_, *this}),
      ballots_(options_, replica_),
      wiring_{options_, ports_, scheduler_, members_, peers_, requests_, replica_, ballots_},
      proposer_(wiring_),
      catchup_(wiring_, proposer_),
      comparison_(wiring_, proposer_),
      witness_(wiring_),
      coordinator_(wiring_, proposer_, catchup_),
      elector_(wiring_, coordinator_),
      freshness_(replica_.image()),
      listener_(wiring_, non_voter_channel_, catchup_, freshness_),
      feeds_(wiring_, non_voter_channel_, coordinator_, listener_, freshness_),
      list_search_(non_voter_channel_, options_.election_timeout),
      standing_query_(scheduler_, non_voter_channel_),
      lost_entries_(wiring_, non_voter_channel_, feeds_, proposer_, catchup_),
      changer_(wiring_, non_voter_channel_, coordinator_, elector_),
      recovery_(wiring_, {proposer_, catchup_, coordinator_, witness_, *this}),
      member_barrier_(wiring_, non_voter_channel_),
      log_(wiring_, proposer_, catchup_, coordinator_, member_barrier_) {
  HOLDFAST_REQUIRE(options_.invalid().empty(), options_.invalid());
  peers_.on_succession([this](NodeId member) {
    requests_.on_succession(member);
    if (member == options_.self) recovery_.on_outnumbered();
  });
}

Node::~Node() {
  scheduler_.shut_down();
}

void Node::start() {
  HOLDFAST_REQUIRE(state_ == State::kOpening, state_);
  ports_.tracer.record(EventKind::kBooted, {peers_.boot().value});
  auto opened = std::make_shared<StoreResult<Restored>>();
  ports_.disk.submit(
      Lane::kCommit,
      [opened, store = store_] { *opened = store->open(); },
      [this, opened] { on_opened(std::move(*opened)); });
}

void Node::on_opened(StoreResult<Restored> restored) {
  if (!restored) {
    stop(restored.error());
    return;
  }
  if (const auto error = replica_.restore(std::move(*restored))) {
    stop(*error);
    return;
  }
  HOLDFAST_CHECK(state_ == State::kOpening, state_);
  state_ = State::kAsking;
  if (callbacks_.opened) callbacks_.opened();
  if (witness_.continues_previous_boot()) elector_.on_own_restart();
  if (!witness_.begin()) return become_ready();
  scheduler_.spawn([this] {
    witness_.ask();
    has_asked_ = true;
  });
}

void Node::become_ready() {
  state_ = State::kReady;
  freshness_.restart(scheduler_.now());
  if (witness_.is_on()) scheduler_.spawn([this] { witness_.announce(); });
  scheduler_.spawn([this] { coordinator_.drive(); });
  scheduler_.spawn([this] { catchup_.follow(); });
  if (options_.comparisons == Comparisons::kOn) scheduler_.spawn([this] { comparison_.run(); });
  if (options_.elections == Elections::kByElector) {
    scheduler_.spawn([this] { elector_.drive(); });
    scheduler_.spawn([this] { elector_.run(); });
  }
  scheduler_.spawn([this] { changer_.drive(); });
  scheduler_.spawn([this] { listener_.run(); });
  scheduler_.spawn([this] { recovery_.run(); });
  find_own_id();
  if (callbacks_.ready) callbacks_.ready();
  lost_entries_.wake();
}

void Node::on_frame(const Frame& frame) {
  if (!is_open()) return;
  receive(frame, true);
  if (is_ready() && witness_.has_objection()) {
    coordinator_.on_vote_lost();
    recovery_.on_outnumbered();
  }
  end_step();
}

void Node::receive(const Frame& frame, bool may_hold) {
  auto envelope = peers_.accept(frame);
  if (!envelope) return stop_if_of_another_log();
  replica_.hear_founding(usable_founding(*envelope, options_.self));
  if (witness_.hear(*envelope)) {
    for (const Witness::Held& held : witness_.take_held(*envelope))
      receive(held.frame, false);
    return;
  }
  // The message is dropped if another member has shown that this data directory is an older copy,
  // because new entries would hide that the directory is old.
  if (!is_ready() || witness_.has_objection()) return;
  replica_.hear_founders(envelope->config);
  dispatch(*envelope, may_hold ? frame : nullptr);
}

ChangeResult Node::mark_moved(NodeId member, const std::string& address, Instant deadline) {
  const std::uint64_t version = members_.version();
  const auto reply = standing_query_.ask(address, deadline);
  if (!reply || reply->id != member || !reply->lineage || version != members_.version())
    return {.failure = Failure::kDeadline,
            .why = address + " does not answer as a voting member",
            .is_machine_silent = true};
  if (!witness_.mark(member, *reply->lineage)) {
    return {.failure = Failure::kBadMembers,
            .why = address + " has an older copy of the directory of member " +
                   std::to_string(member.value) + "; start it with the latest directory"};
  }
  replica_.wait_until_durable();
  return {};
}

void Node::on_line(ConnectionId line, const Frame& frame) {
  if (state_ == State::kStopped) return;
  auto message = non_voter_channel_.accept(frame);
  if (!message) return;
  if (!is_ready()) return non_voter_channel_.refuse(line, message->body);
  if (members_.founding().contradicts(message->founding)) {
    refuse_another_log(line, message->body);
  } else {
    dispatch(line, *message);
  }
  end_step();
}

// Handles a message from a log that has the same ids as this one, but was founded separately.
// StandingRequest and StandingReply are still handled, because a member that the other log does not
// list can discover that log only by asking for the member list with them.
void Node::refuse_another_log(ConnectionId line, const LineBody& body) {
  ports_.tracer.reach(Point::kFrameForeign);
  non_voter_channel_.refuse(line, body);
  if (std::holds_alternative<FeedReply>(body)) listener_.on_another_log(line);
  if (std::holds_alternative<StandingRequest>(body))
    reply_with_status(line, members_.version(), {});
  if (const auto* const standing = std::get_if<StandingReply>(&body)) {
    list_search_.end(line);
    if (standing->status == Status::kVoting && standing->id != options_.self)
      peers_.note_another_log(standing->id);
    stop_if_of_another_log();
  }
}

void Node::stop_if_of_another_log() {
  if (replica_.has_membership() && peers_.has_quorum_of_another_log())
    replica_.give_up_for_another_log();
}

void Node::on_line_end(ConnectionId line, std::string_view why) {
  if (state_ != State::kReady) return;
  feeds_.on_line_end(line);
  listener_.on_line_end(line, why);
  member_barrier_.on_line_end(line);
  lost_entries_.on_line_end(line);
  changer_.newcomers().on_line_end(line, why);
  end_step();
}

// Returns true if this member may have missed a change of the member list, normally because it has
// heard no coordinator for too long.  Without automatic elections such silence is normal, so then
// only a member that does not vote suspects its list.
bool Node::may_have_an_old_list() const {
  if (!is_ready() || !replica_.has_membership() || coordinator_.claims()) return false;
  if (options_.elections == Elections::kByApplication)
    return image().metadata().status != Status::kVoting;
  return scheduler_.now() - freshness_.heard_at() > age_limit(options_);
}

// The search for a newer member list runs on every alarm.  It needs no timer of its own, because
// the election timeouts or the recovery set alarms often enough.
void Node::on_alarm() {
  if (may_have_an_old_list()) list_search_.ask(scheduler_.now());
  coordinator_.prolong_election();
  feeds_.keep_places();
  end_step();
}

void Node::on_disconnect(NodeId member) {
  if (state_ != State::kReady) return;
  elector_.on_disconnect(member);
  end_step();
}

void Node::act(const std::function<void()>& action) {
  if (state_ != State::kReady) return;
  action();
  end_step();
}

void Node::set_unfit(bool is_unfit) {
  elector_.set_short_of_space(is_unfit);
  replica_.set_short_of_space(is_unfit);
  if (state_ == State::kReady) end_step();
}

// Returns true if `message` must be dropped because the disk is overloaded.  These kinds of message
// occupy memory until a batch is durable.  To the sender, the frame looks lost.
bool Node::must_drop_for_overload(const Message& message) const {
  const bool is_kept = std::holds_alternative<PromiseRequest>(message) ||
                       std::holds_alternative<WriteRequest>(message) ||
                       std::holds_alternative<RecoverRequest>(message) ||
                       std::holds_alternative<Learned>(message);
  if (!is_kept || !replica_.overloaded()) return false;
  ports_.tracer.reach(Point::kDiskBehind);
  return true;
}

// Returns true if the message must be dropped because its sender has another version of the member
// list.  Votes and most requests need the same list on both sides.  Fetch requests are valid under
// any list.  So are learned values, but they are dropped while the sender's list is the newer one,
// because that list may restrict which clients are allowed to read them.
bool Node::is_fenced(const Envelope& envelope) {
  if (envelope.version == members_.version()) return false;
  peers_.settle_lists(envelope);
  const bool has_values = std::holds_alternative<Learned>(envelope.body) ||
                          std::holds_alternative<FetchReply>(envelope.body);
  const bool is_fact = has_values ? envelope.version < members_.version()
                                  : std::holds_alternative<FetchRequest>(envelope.body);
  if (!is_fact) ports_.tracer.reach(Point::kFenced);
  return !is_fact;
}

// Returns true if the present coordinator sent `envelope`.  The highest known ballot must be the
// sender's own.  That remains true after the sender has stepped down, so the message must also be
// of a kind that only a coordinator sends.
bool Node::is_by_coordinator(const Envelope& envelope) const {
  const Ballot ballot = envelope.chosen.ballot;
  if (ballot != peers_.chosen().ballot || ballot.proposer() != envelope.sender) return false;
  if (const auto* const beat = std::get_if<Heartbeat>(&envelope.body)) return beat->elected;
  if (const auto* const write = std::get_if<WriteRequest>(&envelope.body))
    return write->ballot == ballot;
  return std::holds_alternative<ChosenNotice>(envelope.body);
}

void Node::dispatch(Envelope& envelope, const Frame& frame) {
  elector_.on_message(envelope.sender);
  // The sender's statement of how far the log is chosen is handled first, so that a member that
  // voted for a new member list learns that list before it handles a request under it.
  hear_chosen(envelope.chosen);
  if (envelope.list && envelope.list->founders == members_.founders()) {
    replica_.take_over(envelope.list);
  }
  // A coordinator with a newer member list does not count as heard, because it may have an address
  // that this member can find only by searching for that list.
  if (is_by_coordinator(envelope) && envelope.version <= members_.version())
    feeds_.heard_coordinator();
  if (is_fenced(envelope) || !witness_.admits(envelope, frame)) return;
  const Asker asker{envelope.sender, envelope.boot, envelope.request};
  const bool must_drop = must_drop_for_overload(envelope.body);
  const auto reply = [&](auto&) {
    // A reply repeats in `echo` the random number that identifies the process that asked.  Without
    // that number, it cannot belong to a request of this process.
    if (envelope.echo == BootNonce{}) {
      ports_.tracer.reach(Point::kStaleAnswer);
      return;
    }
    const ReplySender speaker{.node = envelope.sender,
                              .boot = envelope.boot,
                              .incarnation = envelope.incarnation,
                              .knows_voting = envelope.known.voted(options_.self)};
    requests_.on_reply(speaker, envelope.request, envelope.body);
  };
  std::visit(Overloaded{
                 [&](PromiseRequest& request) {
                   if (must_drop) return;
                   if (request.settles) hear_chosen({request.ballot, *request.settles});
                   replica_.on_promise(asker, request);
                 },
                 [&](WriteRequest& request) {
                   // `chosen.ballot` is an elected coordinator's ballot.  A write under it comes
                   // from that coordinator, because ballots for single positions never reuse it.
                   if (request.ballot == envelope.chosen.ballot) {
                     elector_.on_coordinator_frame(envelope.sender, request.ballot);
                   }
                   if (!must_drop) replica_.on_write(asker, request);
                 },
                 [&](FetchRequest& request) { replica_.on_fetch(asker, request); },
                 [&](RecoverRequest& request) {
                   if (!must_drop) replica_.on_recover(asker, request);
                 },
                 [&](CloseRequest& request) { coordinator_.close(request.upto); },
                 [&](Learned& learned) {
                   if (!must_drop) replica_.on_learned(learned.action);
                 },
                 [&](ChosenNotice&) {
                   elector_.on_coordinator_frame(envelope.sender, envelope.chosen.ballot);
                 },
                 [&](Heartbeat& heartbeat) { elector_.on_heartbeat(asker, heartbeat); },
                 [&](CanvassRequest&) { elector_.on_canvass(asker); },
                 [&](HandOver& message) { elector_.on_hand_over(message); },
                 // Witness::hear() has already handled these three messages, by which members
                 // detect that a data directory is an outdated copy.
                 [](WatermarkNotice&) {},
                 [](RecallRequest&) {},
                 [](RecallReply&) {},
                 [&](PromiseReply& r) { reply(r); },
                 [&](WriteReply& r) { reply(r); },
                 [&](FetchReply& r) { reply(r); },
                 [&](RecoverReply& r) { reply(r); },
                 [&](HeartbeatReply& r) { reply(r); },
                 [&](CanvassReply& r) { reply(r); },
             },
             envelope.body);
}

void Node::dispatch(ConnectionId line, LineMessage& message) {
  if (lost_entries_.on_message(line, message)) return;
  replica_.hear_founders(message.founders);
  // A listener (a machine without a vote) may be left over from an earlier log with the same
  // cluster id, so it is not trusted.  Its statement of how far the log is chosen would make the
  // members drop their votes, and its member list would replace theirs.
  const bool is_trusted = is_by_member_or_upstream(message);
  if (is_trusted || message.list)
    replica_.hear_founding(message.founding.without_provisional_numbers());
  if (is_trusted) hear_chosen(message.chosen);
  if (message.list && message.list->founders == members_.founders() &&
      (is_trusted || !coordinator_.elected())) {
    replica_.take_over(message.list);
  }
  std::visit(
      Overloaded{
          [&](FeedRequest& request) {
            feeds_.on_request(line, message.version, request);
            lost_entries_.wake();
          },
          [&](FeedReply& reply) {
            list_search_.end(line);
            listener_.on_reply(line, reply);
          },
          [&](StandingRequest& request) { reply_with_status(line, message.version, request); },
          [&](StandingReply& reply) {
            changer_.newcomers().on_reply(line, message.version, reply);
            list_search_.end(line);
            standing_query_.on_reply(line, reply);
          },
          [&](BarrierRequest&) { reply_to_barrier(line); },
          [&](BarrierReply& reply) { member_barrier_.on_reply(line, reply); },
      },
      message.body);
}

// Reports this machine's state to a coordinator that wants to add it.  The reply states the
// machine's version of the member list, and the coordinator relies on the machine never voting
// under an older one.  So the reply leaves only when that list is durable.
void Node::reply_with_status(ConnectionId line,
                             std::uint64_t version,
                             const StandingRequest& request) {
  const Metadata& metadata = replica_.image().metadata();
  const bool never_voted = metadata.status == Status::kEmpty && !replica_.has_membership();
  if (never_voted && request.id != NodeId{} && request.id != options_.self) {
    invitation_ = request.id;
  }
  // An id left over from a cancelled membership change may have been used by another member since,
  // so the machine asks for a new one.  A machine whose own address is in `options_.contacts` has
  // its id from the configuration, and cannot take another.
  const bool can_take_another =
      callbacks_.invited && std::ranges::count(options_.contacts, options_.address) == 0;
  const bool wants_another = never_voted && request.id == NodeId{} && can_take_another &&
                             members_.describe().known.of(options_.self) != Incarnation{};
  replica_.when_durable([this, line, version, id = wants_another ? NodeId{} : options_.self] {
    const Metadata& now = replica_.image().metadata();
    non_voter_channel_.say(line,
                           StandingReply{.id = id,
                                         .status = now.status,
                                         .directory = now.directory,
                                         .missing = replica_.image().first_missing(Position{}),
                                         .client_address = options_.client_address,
                                         .http_address = options_.http_address,
                                         .grpc_address = options_.grpc_address,
                                         .lineage = replica_.durable_lineage()},
                           members_.version() > version ? NonVoterChannel::Attachment::kMembers
                                                        : NonVoterChannel::Attachment::kNothing);
  });
}

void Node::reply_to_barrier(ConnectionId line) {
  // A listener asks for a barrier to find out how far it must read to be up to date.
  const bool votes = replica_.image().metadata().status == Status::kVoting;
  if (!votes || barriers_.is_full()) return non_voter_channel_.say(line, BarrierReply{});
  barriers_.add(1);
  scheduler_.spawn_counted(&barriers_, [this, line] {
    const StackNote note(scheduler_, "say the end", [&](StateHash& hash) { hash.add(line); });
    const auto upto = log_.reader().past_lost().barrier(options_.recovery_deadline);
    barriers_.remove(1);
    BarrierReply reply{.is_known = upto.has_value(), .upto = upto.value_or(std::nullopt)};
    if (reply.upto) reply.upto = members_.gaps().slot_of(*reply.upto);
    non_voter_channel_.say(line, reply);
  });
}

void Node::hear_chosen(const ChosenUpto& chosen) {
  const ChosenUpto& known = peers_.chosen();
  // `chosen` says that the coordinator of `ballot` has chosen all positions up to `upto`.  It is
  // skipped if it says nothing new, but not merely for an older ballot, because it may show that
  // this replica's votes at that ballot are chosen.
  if (chosen.ballot == Ballot{} || (chosen.ballot == known.ballot && chosen.upto <= known.upto)) {
    return;
  }
  const bool rose = chosen > known;
  coordinator_.on_chosen_heard(chosen);
  replica_.on_chosen(chosen);
  if (!rose) return;
  catchup_.on_chosen_rose();
  comparison_.on_chosen_rose();
}

// A stopped node ignores its remaining disk jobs.  Otherwise a commit that succeeds after a failed
// read would release the replies that it held.
void Node::on_disk_done(const Disk::Done& done) {
  if (state_ == State::kStopped) return;
  done();
  end_step();
}

void Node::end_step() {
  if (state_ == State::kStopped) return;
  while (!failure_) {
    while (!own_answers_.empty() && !failure_) {
      auto [request, reply] = std::move(own_answers_.front());
      own_answers_.pop_front();
      if (!peers_.counts(options_.self, peers_.incarnation(), reply)) continue;
      requests_.on_reply({options_.self, peers_.boot(), peers_.incarnation()}, request, reply);
    }
    scheduler_.run();
    if (std::exchange(has_asked_, false)) {
      become_ready();
      continue;
    }
    // A new member list is reported before writes are sent, so that there is a connection to each
    // new member.
    const bool has_reported = report_members();
    if (coordinator_.send_new()) continue;
    if (own_answers_.empty() && !report_term() && !has_reported) break;
  }
  report_invitation();
  if (failure_) {
    stop(*failure_);
    return;
  }
  if (is_open()) replica_.begin_commit();
}

// Returns true if a term began or ended.  The application's callbacks may then have started new
// work.
bool Node::report_term() {
  const std::uint64_t term = coordinator_.elected() ? coordinator_.term() : 0;
  if (term == reported_term_) return false;
  const std::uint64_t before = std::exchange(reported_term_, term);
  if (before != 0) feeds_.heard_coordinator();
  if (before != 0 && callbacks_.lost) callbacks_.lost(before, coordinator_.stepped_down_for());
  changer_.on_news();
  if (term != 0 && callbacks_.elected) callbacks_.elected(term);
  return true;
}

// Calls Callbacks::members if the member list has changed, and returns true if there was a change.
// It also counts as a change when a directory without a list stops being EMPTY, because the member
// must then refuse machines of the previous release (protocol/server/follow_members.h).
bool Node::report_members() {
  const bool is_blank = !members_.list() && image().metadata().status == Status::kEmpty;
  if (std::exchange(was_blank_, is_blank) && !is_blank) members_reported_ = false;
  if (std::exchange(members_reported_, true)) return false;
  if (callbacks_.members) callbacks_.members();
  return true;
}

void Node::report_invitation() {
  const auto id = std::exchange(invitation_, std::nullopt);
  if (id && callbacks_.invited) callbacks_.invited(*id);
}

// A member that has lost its disk, and with it its id, finds the id by looking up its own address
// in the member list.
void Node::find_own_id() {
  if (options_.self != NodeId{} || !members_.list()) return;
  for (const ListedMember& member : members_.list()->members)
    if (member.address == options_.address) invitation_ = member.id;
}

void Node::check_state() const {
  if (!is_open()) return;
  scheduler_.check_state();
  replica_.check_state();
  catchup_.check_state();
  witness_.check_state();
  coordinator_.check_state();
  elector_.check_state();
  listener_.check_state();
  feeds_.check_state();
  changer_.check_state();
  log_.quorum_rounds_.check_state();
  log_.listener_rounds_.check_state();
  const std::size_t barriers = scheduler_.fibers_counted_in(&barriers_);
  HOLDFAST_CHECK(barriers == barriers_.used(), barriers, barriers_.used());
  // A step leaves nothing to deliver or to report.
  HOLDFAST_CHECK(own_answers_.empty() && !has_asked_ && members_reported_ && !invitation_);
  HOLDFAST_CHECK(reported_term_ == (coordinating() ? coordinator_.term() : 0), reported_term_);
}

void Node::stop(const StoreError& error) {
  HOLDFAST_REQUIRE(state_ != State::kStopped, error.text);
  state_ = State::kStopped;
  failure_ = error;
  ports_.tracer.record(EventKind::kStopped, {static_cast<std::uint64_t>(error.kind)}, error.text);
  ports_.tracer.reach(error.kind == StoreError::Kind::kFull ? Point::kStoreFull
                                                            : Point::kStoreError);
  own_answers_.clear();
  scheduler_.shut_down();
  ports_.clock.set_alarm(Instant::never());
  if (callbacks_.stopped) callbacks_.stopped(error);
}

void Node::on_own_answer(RequestId request, Message reply) {
  own_answers_.emplace_back(request, std::move(reply));
}

void Node::on_implicit_promise(Ballot ballot) {
  coordinator_.on_implicit_promise(ballot);
  elector_.on_implicit_promise(ballot);
}

void Node::on_learned(Position last) {
  coordinator_.on_learned(last);
}

// Every count of replies starts again, because replies given under two member lists are not a
// quorum of either list.
void Node::on_members_changed() {
  coordinator_.on_members_changed();
  elector_.on_members_changed();
  requests_.on_members_changed();
  recovery_.on_members_changed();
  witness_.on_members_changed();
  changer_.on_news();
  changer_.newcomers().tell();
  listener_.on_news();
  find_own_id();
  catchup_.on_chosen_rose();
  members_reported_ = false;
}

void Node::on_store_failed(const StoreError& error) {
  if (!failure_) failure_ = error;
}

WriteBatch initial_batch(const NodeOptions& options,
                         Position first,
                         std::optional<std::uint32_t> random) {
  WriteBatch batch;
  batch.metadata = Metadata{.status = Status::kVoting,
                            .promised = {},
                            .cluster = options.cluster,
                            .log = options.log,
                            .config = options.membership.digest(),
                            .member = options.self,
                            .incarnation = {},
                            .known = {},
                            .settled = {},
                            .list = founding_list(options.membership),
                            .directory = {},
                            .rounds_reserved = 0};
  if (random)
    batch.metadata->founding = {options.self, *random, options.membership.founders().quorum()};
  if (auto tombstone = tombstone_for(Begin{first, std::nullopt}, Begin{})) {
    batch.actions.emplace_back(std::move(*tombstone));
  }
  return batch;
}

}  // namespace holdfast

#include "protocol/client/cluster_client.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "protocol/client/answer_of.h"
#include "protocol/client/causes.h"
#include "protocol/client/codec.h"
#include "protocol/client/request_traits.h"
#include "protocol/client/write_call.h"
#include "protocol/model/points.h"

namespace holdfast::protocol_client {
namespace {

using RetentionPurpose = RetentionRequest::Purpose;

// Like answer_of(), for a request that changes something.  If no valid reply arrives, the change
// may have happened, so the error is kUnknown.
template <typename Answer>
ClientResult<Answer> outcome_of(ClientResult<Response> response) {
  auto answer = answer_of<Answer>(std::move(response));
  if (!answer && answer.error().kind == ErrorKind::kBroken) {
    answer.error().kind = ErrorKind::kUnknown;
  }
  return answer;
}

// True if the machine has sent the client to another one.
bool is_turned_away(const ClientResult<Response>& response) {
  const auto* const failed = response ? std::get_if<Failed>(&response->body) : nullptr;
  return failed != nullptr && is_temporary_error(failed->kind) &&
         failed->kind != ErrorKind::kOverloaded;
}

std::size_t bytes_of(const AppendRequest& request) {
  return request.entry->size();
}

std::size_t bytes_of(const SubmitRequest& request) {
  return request.command->size();
}

}  // namespace

ClusterClient::ClusterClient(ClientOptions options, std::unique_ptr<Dialer> dialer)
    : route_(std::move(options)),
      dialer_(std::move(dialer)),
      process_(dialer_->process()),
      follow_backoff_(route_.options()) {}

ClusterClient::~ClusterClient() = default;

ClientResult<Position> ClusterClient::append(std::string entry,
                                             Duration patience,
                                             IdempotencyKey key) {
  AppendRequest request{std::make_shared<const std::string>(std::move(entry)), key};
  return write_new<Written>(std::move(request), patience).map(&Written::position);
}

ClientResult<Position> ClusterClient::append_again(std::string entry,
                                                   Duration patience,
                                                   IdempotencyKey key,
                                                   std::optional<Position> after) {
  AppendRequest request{std::make_shared<const std::string>(std::move(entry)), key, after};
  return write_again<Written>(std::move(request), patience).map(&Written::position);
}

ClientResult<Answered> ClusterClient::submit(std::string command,
                                             Duration patience,
                                             IdempotencyKey key) {
  SubmitRequest request{std::make_shared<const std::string>(std::move(command)), key};
  return write_new<Answered>(std::move(request), patience);
}

ClientResult<Answered> ClusterClient::submit_again(std::string command,
                                                   Duration patience,
                                                   IdempotencyKey key,
                                                   std::optional<Position> after) {
  SubmitRequest request{std::make_shared<const std::string>(std::move(command)), key, after};
  return write_again<Answered>(std::move(request), patience);
}

template <typename Answer>
ClientResult<Answer> ClusterClient::ask_service(Request request, Duration patience) {
  const Instant deadline = dialer_->now() + patience;
  begin_reading();
  QueryCall query(*dialer_, deadline, options().silence);
  const auto attempt = [&](const WriteCall& call) -> ClientResult<Response> {
    const Address at = route_.target().address;
    const Instant start_by = dialer_->now() + call.patience(dialer_->now());
    const auto open = channel(at, start_by);
    if (!open) return tl::unexpected(open.error());
    request.id = last_id_ + 1;
    last_id_ += 2;
    auto response = query.attempt(**open, request, start_by);
    if (!query.may_keep_channel() ||
        (is_turned_away(response) && fallback_of(options(), member_at(at)) != nullptr))
      channels_.erase(at.text());
    return response;
  };
  auto answered = retry<Answer>({route_, request, deadline}, attempt);
  // A query changes nothing, so its outcome is never unknown.
  if (!answered && answered.error().kind == ErrorKind::kUnknown)
    answered.error().kind = ErrorKind::kUnreachable;
  return answered;
}

ClientResult<Answered> ClusterClient::query(std::string question,
                                            Duration patience,
                                            Consistency consistency) {
  return ask_service<Answered>({.body = QueryRequest{std::move(question), consistency}}, patience);
}

ClientResult<EventPage> ClusterClient::first_page_of_dump(Duration patience) {
  return ask_service<EventPage>({.body = DumpRequest{}}, patience);
}

ClientResult<EventPage> ClusterClient::wait_for_changes(Position from, Instant deadline) {
  const auto attempt = [&](const WriteCall&) {
    return changes_once(route_.target().address, from, deadline);
  };
  return retry<EventPage>({route_, {.body = ChangesRequest{}}, deadline}, attempt);
}

ClientResult<Answered> ClusterClient::query(const Address& at,
                                            std::string question,
                                            Duration patience,
                                            Consistency consistency) {
  return answer_of<Answered>(
      ask(at, {.body = QueryRequest{std::move(question), consistency}}, patience));
}

// Sends one watch request to `at`, and returns `previous` if the answer stays the same.  The wait
// is kept short even if the deadline is far away, because a dead machine is as silent as one whose
// answer has not changed.
ClientResult<Response> ClusterClient::watch_once(const Address& at,
                                                 const std::string& question,
                                                 const Answered& previous,
                                                 Instant deadline) {
  const Duration silence = options().silence;
  const Request request{.body =
                            WatchRequest{question, previous.position, hash_bytes(previous.answer)}};
  begin_reading();
  const auto open = channel(at, std::min(deadline, dialer_->now() + silence));
  if (!open) return tl::unexpected(open.error());
  const Duration wait =
      std::clamp(deadline - dialer_->now(), Duration::milliseconds(1), silence * 2);
  auto response = ask(at, request, wait, silence);
  const auto* const failed = response ? std::get_if<Failed>(&response->body) : nullptr;
  if (failed != nullptr && failed->kind == ErrorKind::kNotCaughtUp) response->body = previous;
  return response;
}

ClientResult<Answered> ClusterClient::watch(const std::string& question,
                                            const Answered& previous,
                                            Duration patience) {
  const Instant deadline = dialer_->now() + patience;
  const auto attempt = [&](const WriteCall&) {
    return watch_once(route_.target().address, question, previous, deadline);
  };
  while (true) {
    auto answered = retry<Answered>({route_, {.body = WatchRequest{}}, deadline}, attempt);
    if (answered != previous || dialer_->now() + kWatchMin > deadline) return answered;
  }
}

ClientResult<Answered> ClusterClient::watch(const Address& at,
                                            const std::string& question,
                                            const Answered& previous,
                                            Duration patience) {
  const Instant deadline = dialer_->now() + patience;
  while (true) {
    auto answered = answer_of<Answered>(watch_once(at, question, previous, deadline));
    if (answered != previous || dialer_->now() + kWatchMin > deadline) return answered;
  }
}

ClientResult<MemberStatus> ClusterClient::administer(const ServiceRequest& request,
                                                     Duration patience) {
  return ask_coordinator<MemberStatus>({.body = request}, patience, options().silence);
}

ClientResult<MemberStatus> ClusterClient::administer(const Address& at,
                                                     const ServiceRequest& request,
                                                     Duration patience) {
  return answer_of<MemberStatus>(ask(at, {.body = request}, patience, options().silence));
}

// After a fork(), the child drops the idempotency keys and connections that it has inherited.  With
// the same keys it would get the answers meant for other processes, and on the same connections it
// would read their replies.  Closing the child's copy of a connection sends nothing, so the parent
// can go on using it.
void ClusterClient::leave_parent() {
  const std::uint64_t process = dialer_->process();
  if (std::exchange(process_, process) == process) return;
  channels_.clear();
  ahead_.reset();
  session_ = {};
}

template <typename Answer, typename Body>
ClientResult<Answer> ClusterClient::write_new(Body body, Duration patience) {
  leave_parent();
  if (body.key == IdempotencyKey{}) {
    if (session_.sequence == 0) session_.client = dialer_->random().draw(RandomStream::kBackoff);
    ++session_.sequence;
    body.key = session_;
  } else if (body.key == unknown_key_) {
    body.after = unknown_after_;
    return write_again<Answer>(std::move(body), patience);
  }
  return write_once<Answer>(std::move(body), patience);
}

template <typename Answer, typename Body>
ClientResult<Answer> ClusterClient::write_again(Body body, Duration patience) {
  if (body.key == IdempotencyKey{}) {
    return tl::unexpected(
        Failed{.kind = ErrorKind::kBadRequest,
               .text = "a repeat needs the key of its first attempt: pass Failed::key"});
  }
  const bool was_sent = body.after.has_value();
  body.after = body.after.value_or(Position{});
  const IdempotencyKey key = body.key;
  const std::optional<Position> after = body.after;
  auto written = write_once<Answer>(std::move(body), patience);
  if (written || !was_sent || written.error().kind == ErrorKind::kUnknown ||
      is_key_in_use(written.error()))
    return written;
  Failed& failed = written.error();
  make_unknown(failed);
  failed.text = "outcome unknown: an earlier attempt may be in the log; last error: " + failed.text;
  failed.key = key;
  failed.after = after;
  return written;
}

template <typename Answer, typename Body>
ClientResult<Answer> ClusterClient::write_once(Body body, Duration patience) {
  is_reader_ = false;
  const IdempotencyKey key = body.key;
  HOLDFAST_REQUIRE(key != IdempotencyKey{});
  const bool is_repeat = body.after.has_value();
  const std::size_t bytes = bytes_of(body);
  Request request{.body = std::move(body)};
  std::optional<Position>& after = std::get<Body>(request.body).after;
  const auto attempt = [&](const WriteCall& call) -> ClientResult<Response> {
    if (auto refusal = refusal_of_large(bytes, call.patience(dialer_->now())))
      return tl::unexpected(std::move(*refusal));
    const Duration left = call.patience(dialer_->now());
    const bool is_first = !is_repeat && !call.may_have_written();
    return is_first ? first_attempt(request, after, call)
                    : ask(route_.target().address, request, left, {}, call.extension());
  };
  auto written = retry<Answer>({route_, request, dialer_->now() + patience}, attempt);
  if (written) chosen_.note(written->position, dialer_->now());
  if (!written && written.error().kind == ErrorKind::kUnknown) {
    written.error().key = unknown_key_ = key;
    written.error().after = unknown_after_ = after;
  }
  return written;
}

// Returns the error that a large write would get from a target that does not coordinate, so that
// the entry is not sent to the wrong member.  A target that just accepted a write is not asked.
std::optional<Failed> ClusterClient::refusal_of_large(std::size_t entry_bytes, Duration patience) {
  if (route_.forwards() || chosen_.is_recent(options(), dialer_->now()) ||
      !is_worth_asking_first(entry_bytes, std::numeric_limits<std::size_t>::max()))
    return std::nullopt;
  const Address at = route_.target().address;
  const Instant deadline = dialer_->now() + patience;
  const auto open = channel(at, deadline);
  if (!open) return open.error();
  if (!is_worth_asking_first(entry_bytes, (*open)->frame_bytes_max())) return std::nullopt;
  auto known = answer_of<MemberStatus>(
      ask(at, {.body = StatusRequest{.before_write = true}}, deadline - dialer_->now()));
  if (known) {
    chosen_.note(known->learned, dialer_->now());
    return std::nullopt;
  }
  dialer_->reach(Point::kLargeWriteSpared);
  if (known.error().kind == ErrorKind::kBroken) known.error().kind = ErrorKind::kUnreachable;
  return known.error();
}

// Sends a write for the first time, and sets `after` to a recently chosen position, above which the
// coordinator looks for duplicates of it.  A retry must keep `after`, because a higher one could
// hide an earlier attempt that is in the log.
ClientResult<Response> ClusterClient::first_attempt(const Request& request,
                                                    std::optional<Position>& after,
                                                    const WriteCall& call) {
  const Address at = route_.target().address;
  const Instant deadline = dialer_->now() + call.patience(dialer_->now());
  HOLDFAST_REQUIRE(!call.may_have_written());
  after.reset();
  const auto open = channel(at, deadline);
  if (!open) return tl::unexpected(open.error());
  if (!chosen_.is_recent(options(), dialer_->now())) {
    auto known = status(at, deadline - dialer_->now());
    if (!known && known.error().kind == ErrorKind::kBroken)
      known.error().kind = ErrorKind::kUnreachable;
    if (!known) return tl::unexpected(known.error());
    chosen_.note(known->learned, dialer_->now());
  }
  while (dialer_->now() < deadline) {
    after = chosen_.get();
    auto response = ask(at, request, deadline - dialer_->now(), {}, call.extension());
    const auto* const failed = response ? std::get_if<Failed>(&response->body) : nullptr;
    if (failed == nullptr || !failed->is_too_old || !failed->position) return response;
    chosen_.note(failed->position, dialer_->now());
  }
  return tl::unexpected(
      Failed{.kind = ErrorKind::kDeadline, .text = "nothing written: the time ran out"});
}

ClientResult<Position> ClusterClient::truncate(Position to, Duration patience) {
  const auto written = ask_coordinator<Written>({.body = TruncateRequest{to}}, patience);
  if (!written) return tl::unexpected(written.error());
  return written->position;
}

ClientResult<NodeId> ClusterClient::hand_over(NodeId to, Duration patience) {
  const Request request{.body = HandOverRequest{to}};
  std::optional<NodeId> named;
  // If a member names a coordinator that this client cannot reach, the request goes to `to`, the
  // intended successor, instead.
  const auto attempt = [&](const WriteCall& call) {
    const ClientOptions::Member target = route_.target();
    auto response = ask(target.address, request, call.patience(dialer_->now()));
    const bool is_unsent = !response && is_temporary_error(response.error().kind);
    const ClientOptions::Member successor = options().members[place_of(options(), to)];
    const Duration left = call.patience(dialer_->now());
    if (is_unsent && named == target.id && target.id != to && successor.id == to &&
        left > Duration()) {
      response = ask(successor.address, {.body = request.body, .forward = true}, left);
    }
    const auto* const failed = response ? std::get_if<Failed>(&response->body) : nullptr;
    if (failed != nullptr && failed->coordinator) named = failed->coordinator;
    return response;
  };
  const auto done = retry<HandedOver>({route_, request, dialer_->now() + patience}, attempt);
  if (!done) return tl::unexpected(done.error());
  return done->coordinator;
}

ClientResult<ListOfMembers> ClusterClient::members(Duration patience) {
  const Instant end = dialer_->now() + patience;
  // If the client has DNS names at which it can look for the present members (`seeds`), the known
  // members get only half of the time, because they may all be gone.
  Instant deadline = options().seeds.empty() ? end : dialer_->now() + patience / 2;
  ClientResult<ListOfMembers> list =
      tl::unexpected(Failed{.kind = ErrorKind::kUnreachable, .text = "no member answers"});
  const std::vector<ClientOptions::Member> known = options().members;
  const auto left = [&] { return std::min(deadline - dialer_->now(), options().silence); };
  std::optional<NodeId> coordinator;
  bool is_from_coordinator = false;
  // The search goes on until a member knows a coordinator.  A member that knows none may have
  // missed its own removal, and have an old list.
  for (const ClientOptions::Member& member : known) {
    if (coordinator || left() <= Duration()) break;
    const std::uint64_t cluster = options().cluster;
    auto its = members(member.id, left());
    if (const auto known_to_it = its ? status(member.id, left()) : tl::unexpected(its.error()))
      coordinator = known_to_it->out_of_touch ? std::nullopt : known_to_it->coordinator;
    is_from_coordinator = coordinator == member.id;
    // The versions of a restored cluster's lists begin again, so the old cluster's are given up.
    if (options().cluster != cluster) return members(end - dialer_->now());
    if (!list || (its && its->version > list->version)) list = std::move(its);
  }
  deadline = end;
  if (!coordinator) {
    auto found = search_.run(*dialer_, options(), dialer_->now() + left());
    turn_to(search_.heir());
    if (search_.heir() != 0 && !found) return members(end - dialer_->now());
    if (found && (!list || search_.heir() != 0 || found->version > list->version))
      list = std::move(*found);
  }
  if (!list) return tl::unexpected(search_.explain(std::move(list.error())));
  adopt(*list);
  // The coordinator is asked too, because other members learn each step of a change a little later,
  // and only the coordinator knows what a change waits for.
  if (!coordinator || is_from_coordinator ||
      options().members[place_of(options(), *coordinator)].id != *coordinator) {
    return list;
  }
  auto latest = members(*coordinator, left());
  if (!latest || latest->version < list->version) return list;
  adopt(*latest);
  return latest;
}

ClientResult<ListOfMembers> ClusterClient::members(const Address& at, Duration patience) {
  auto list = answer_of<ListOfMembers>(ask(at, {.body = MembersRequest{}}, patience));
  // A member list of version 0 does not come from the log, and is not adopted: a listener (a
  // machine without a vote) takes such a list from its own configuration file.
  if (list && list->version > 0) adopt(*list);
  return list;
}

void ClusterClient::keep_only(const Address& at) {
  std::erase_if(channels_, [&](const auto& channel) { return channel.first != at.text(); });
}

ClientResult<ListOfMembers> ClusterClient::change_members(const ChangeMembersRequest& request,
                                                          Duration patience) {
  return ask_coordinator<ListOfMembers>({.body = request}, patience, options().silence);
}

ClientResult<ListOfMembers> ClusterClient::tell_of_move(const Address& at,
                                                        const ChangeMembersRequest& request,
                                                        Duration patience) {
  HOLDFAST_REQUIRE(request.needs_no_quorum() && request.moved);
  // The handshake does not say which member it expects at `at`, because the member list may still
  // give this address to another member.
  const Duration grace = options().silence;
  const Instant deadline = dialer_->now() + patience + grace;
  const auto open =
      dialer_->open(at, urgent_hello_of(options(), NodeId{}), dialer_->now() + patience);
  if (!open) return tl::unexpected(open.error());
  return answer_of<ListOfMembers>(
      exchange(**open, {.id = 1, .body = request}, dialer_->now() + grace, deadline));
}

void ClusterClient::turn_to(std::uint64_t heir) {
  if (heir == 0) return;
  route_.turn_to(heir);
  channels_.clear();
  ahead_.reset();
  list_version_ = 0;
}

void ClusterClient::adopt(const ListOfMembers& list) {
  if (list.version < list_version_) return;
  list_version_ = list.version;
  const std::vector<ClientOptions::Member> before = options().members;
  if (route_.follow(list.members)) hang_up_on_leavers(before);
}

void ClusterClient::hang_up_on_leavers(const std::vector<ClientOptions::Member>& before) {
  for (const ClientOptions::Member& old : before) {
    const bool stays =
        std::ranges::any_of(options().members, [&](const ClientOptions::Member& now) {
          return now.id == old.id && now.address == old.address;
        });
    if (!stays) channels_.erase(old.address.text());
  }
}

template <typename Answer>
ClientResult<Answer> ClusterClient::ask_coordinator(const Request& request,
                                                    Duration patience,
                                                    Duration grace) {
  return retry<Answer>({route_, request, dialer_->now() + patience}, [&](const WriteCall& call) {
    return ask(route_.target().address, request, call.patience(dialer_->now()), grace);
  });
}

template <typename Answer, typename Attempt>
ClientResult<Answer> ClusterClient::retry(WriteCall call, const Attempt& attempt) {
  while (true) {
    auto answer = answer_of<Answer>(attempt(call));
    if (answer) route_.note_success();
    if (answer) return answer;
    if (answer.error().kind != ErrorKind::kOverloaded) chosen_.distrust();
    const std::vector<ClientOptions::Member> before = options().members;
    const auto next = call.on_failure(std::move(answer.error()), dialer_->now(), dialer_->random());
    if (!next) return tl::unexpected(next.error());
    hang_up_on_leavers(before);
    dialer_->sleep_until(*next);
    if (const Instant now = dialer_->now(); !call.expired(now) && route_.begin_search(now)) {
      const Duration time = std::min(call.patience(now), options().silence);
      if (const auto list = search_.run(*dialer_, options(), now + time / 2, now + time))
        route_.add(list->members);
      turn_to(search_.heir());
    }
    if (auto failed = call.expired(dialer_->now()))
      return tl::unexpected(search_.explain(std::move(*failed)));
  }
}

const Address& ClusterClient::address_of(NodeId member) const {
  const auto at = std::ranges::find(options().members, member, &ClientOptions::Member::id);
  HOLDFAST_REQUIRE(at != options().members.end(), member);
  return at->address;
}

ClientResult<Entries> ClusterClient::read(NodeId member,
                                          const ReadRequest& range,
                                          Duration patience,
                                          Consistency consistency) {
  return read(address_of(member), range, patience, consistency);
}

ClientResult<MemberStatus> ClusterClient::status(NodeId member, Duration patience) {
  return status(address_of(member), patience);
}

ClientResult<std::optional<Position>> ClusterClient::catchup(NodeId member, Duration patience) {
  return catchup(address_of(member), patience);
}

ClientResult<ListOfMembers> ClusterClient::members(NodeId member, Duration patience) {
  return answer_of<ListOfMembers>(ask(address_of(member), {.body = MembersRequest{}}, patience));
}

ClientResult<Entries> ClusterClient::read(const Address& at,
                                          const ReadRequest& range,
                                          Duration patience,
                                          Consistency consistency) {
  return read_while_moving(at, range, patience, patience, consistency);
}

ClientResult<Entries> ClusterClient::read_while_moving(const Address& at,
                                                       const ReadRequest& range,
                                                       Duration patience,
                                                       Duration time_max,
                                                       Consistency consistency) {
  const Instant deadline = dialer_->now() + patience;
  const WaitExtension extension{patience, dialer_->now() + time_max};
  leave_parent();
  if (consistency == Consistency::kLinearizable) {
    ahead_.reset();
    if (const auto upto = catchup(at, patience); !upto) return tl::unexpected(upto.error());
    patience = deadline - dialer_->now();
  }
  if (auto ahead = std::exchange(ahead_, std::nullopt);
      ahead && ahead->at == at && ahead->range == range) {
    HOLDFAST_CHECK(ahead->channel != nullptr && ahead->id <= last_id_, ahead->id, last_id_);
    auto response = receive_response(*ahead->channel, ahead->id, deadline, extension);
    if (response) channels_[at.text()] = std::move(ahead->channel);
    // `response` answers a read that read_ahead() sent earlier.  If that connection has failed
    // since and time is left, the read is sent again below.
    if (response || dialer_->now() >= deadline) return answer_of<Entries>(std::move(response));
    patience = deadline - dialer_->now();
  }
  return answer_of<Entries>(ask(at, {.body = range}, patience, {}, extension));
}

void ClusterClient::read_ahead(const Address& at, const ReadRequest& range, Duration patience) {
  leave_parent();
  auto open = std::exchange(channels_[at.text()], nullptr);
  const Instant now = dialer_->now();
  if (open != nullptr &&
      send_request(*open, {.id = ++last_id_, .body = range}, now, now + patience))
    ahead_ = Ahead{at, range, last_id_, std::move(open)};
}

ClientResult<MemberStatus> ClusterClient::status(const Address& at, Duration patience) {
  return answer_of<MemberStatus>(ask(at, {.body = StatusRequest{}}, patience));
}

ClientResult<MemberStatus> ClusterClient::note_backup(const Address& at,
                                                      Position end,
                                                      Duration patience) {
  return answer_of<MemberStatus>(ask(at, {.body = StatusRequest{.backed_up = end}}, patience));
}

ClientResult<std::optional<Position>> ClusterClient::catchup(const Address& at, Duration patience) {
  const auto caught_up = answer_of<CaughtUp>(ask(at, {.body = CatchupRequest{}}, patience));
  if (!caught_up) return tl::unexpected(caught_up.error());
  return caught_up->upto;
}

ClientResult<Followed> ClusterClient::follow(NodeId member, Position from, Duration patience) {
  return follow(address_of(member), from, patience);
}

ClientResult<Followed> ClusterClient::follow(const Address& at, Position from, Duration patience) {
  const Instant began = dialer_->now();
  auto followed = read_on(at, from, std::max(patience, Duration::milliseconds(1)));
  const Instant now = dialer_->now();
  if (!followed) {
    dialer_->sleep_until(now +
                         follow_backoff_.after(followed.error(), now - began, dialer_->random()));
    return followed;
  }
  follow_backoff_.reset();
  if (followed->kind == Followed::Kind::kTruncated)
    dialer_->sleep_until(now + drawn_pause(dialer_->random(), options().pause));
  return followed;
}

ClientResult<Followed> ClusterClient::read_on(const Address& at, Position from, Duration patience) {
  using Kind = Followed::Kind;
  const Duration silence = options().silence;
  const ReadRequest awaiting{.from = from, .to = std::nullopt, .await = from};
  auto page = answer_of<Entries>(
      ask(at, {.body = awaiting}, patience, silence, {silence, Instant::never()}));
  if (!page && page.error().kind == ErrorKind::kNotCaughtUp)
    return Followed{.kind = Kind::kNothingYet, .next = from};
  if (!page && page.error().gap)
    return Followed{.kind = Kind::kTruncated, .next = from, .begin = page.error().gap->last.next()};
  // The status is needed here, because a response to a read tells neither where the log begins, nor
  // where a range without entries ended.
  if (page ? page->entries.empty() && !page->next : page.error().kind == ErrorKind::kTruncated) {
    const auto member = status(at, silence);
    if (!member) return tl::unexpected(member.error());
    if (member->gaps.skip(from) < member->begin)
      return Followed{.kind = Kind::kTruncated, .next = from, .begin = member->begin};
    const Position learned = std::max(member->gaps.skip(from), member->learned.value_or(from));
    page = read_while_moving(
        at, {.from = from, .to = learned}, silence, kWhileMoving, Consistency::kStale);
    if (page && !page->next) page->next = learned.next();
    // If the log was truncated between the status request and the read, this call pauses and
    // returns no entries.  The caller's next call then reports the log's new first position.
    if (!page && page.error().kind == ErrorKind::kTruncated) {
      dialer_->sleep_until(dialer_->now() + drawn_pause(dialer_->random(), options().pause));
      return Followed{.kind = Kind::kNothingYet, .next = from};
    }
  }
  if (!page) return tl::unexpected(std::move(page.error()));
  HOLDFAST_CHECK(page->next || !page->entries.empty(), from);
  const Position next = page->next ? *page->next : page->entries.back().position.next();
  return Followed{.kind = Kind::kEntries, .entries = std::move(page->entries), .next = next};
}

ClientResult<Position> ClusterClient::find(const Address& at,
                                           std::uint64_t since_ms,
                                           Duration patience,
                                           Gap gap,
                                           Consistency consistency) {
  const Instant deadline = dialer_->now() + patience;
  if (consistency == Consistency::kLinearizable) {
    if (const auto upto = catchup(at, patience); !upto) return tl::unexpected(upto.error());
  }
  const auto found =
      answer_of<Found>(ask(at, {.body = FindRequest{since_ms}}, deadline - dialer_->now()));
  if (!found) return tl::unexpected(found.error());
  if (gap == Gap::kAccepted) return found->position;
  const auto known = status(at, deadline - dialer_->now());
  if (!known) return tl::unexpected(known.error());
  if (auto failed = gap_since(since_ms, found->position, *known))
    return tl::unexpected(std::move(*failed));
  return found->position;
}

ClientResult<RetentionReport> ClusterClient::show_retention(Duration patience) {
  return retention({.purpose = RetentionPurpose::kShow}, patience);
}

ClientResult<RetentionReport> ClusterClient::set_limits(RetentionLimits limits, Duration patience) {
  return retention(
      {.purpose = RetentionPurpose::kSet, .age_ms = limits.age_ms, .bytes = limits.bytes},
      patience);
}

ClientResult<RetentionReport> ClusterClient::preview_limits(RetentionLimits limits,
                                                            Duration patience) {
  return retention(
      {.purpose = RetentionPurpose::kShow, .age_ms = limits.age_ms, .bytes = limits.bytes},
      patience);
}

ClientResult<RetentionReport> ClusterClient::set_hold(Retention::Hold hold, Duration patience) {
  return retention({.purpose = RetentionPurpose::kHold, .hold = std::move(hold)}, patience);
}

ClientResult<RetentionReport> ClusterClient::release_hold(std::string name, Duration patience) {
  return retention({.purpose = RetentionPurpose::kRelease, .hold = {std::move(name), {}}},
                   patience);
}

ClientResult<RetentionReport> ClusterClient::set_roles(RoleTable roles, Duration patience) {
  return retention({.purpose = RetentionPurpose::kSetRoles, .roles = std::move(roles)}, patience);
}

ClientResult<RetentionReport> ClusterClient::set_pin(Retention::Hold pin, Duration patience) {
  return retention({.purpose = RetentionPurpose::kPin, .hold = std::move(pin)}, patience);
}

ClientResult<RetentionReport> ClusterClient::retention(const RetentionRequest& request,
                                                       Duration patience) {
  return ask_coordinator<RetentionReport>({.body = request}, patience);
}

ClientResult<RetentionReport> ClusterClient::show_retention(const Address& at, Duration patience) {
  return answer_of<RetentionReport>(ask(at, {.body = RetentionRequest{}}, patience));
}

ClientResult<Branch> ClusterClient::listeners(const Address& at, Duration patience) {
  return answer_of<Branch>(ask(at, {.body = ListenersRequest{}}, patience));
}

ClientResult<Branch> ClusterClient::inspect(const Address& at,
                                            ListenersRequest::Detail detail,
                                            Duration patience) {
  return answer_of<Branch>(ask(at, {.body = ListenersRequest{detail}}, patience));
}

ClientResult<Branch> ClusterClient::kick_listener(const Address& at,
                                                  std::string address,
                                                  Duration patience) {
  return outcome_of<Branch>(ask(at, {.body = KickListenerRequest{std::move(address)}}, patience));
}

ClientResult<Branch> ClusterClient::reset_upstreams(const Address& at,
                                                    std::vector<std::string> upstreams,
                                                    Duration patience) {
  return outcome_of<Branch>(
      ask(at, {.body = ResetUpstreamsRequest{std::move(upstreams)}}, patience));
}

ClientResult<Response> ClusterClient::ask(const Address& at,
                                          Request request,
                                          Duration patience,
                                          Duration grace,
                                          const WaitExtension& extension) {
  const Instant deadline = dialer_->now() + patience + grace;
  const RequestTraits traits = traits_of(request);
  if (traits.counts_as == RequestTraits::CountsAs::kReader) begin_reading();
  if (traits.effect != RequestTraits::Effect::kNone) is_reader_ = false;
  const auto open = channel(at, deadline);
  if (!open) return tl::unexpected(open.error());
  request.id = ++last_id_;
  request.forward = request.forward || route_.forwards();
  auto response = exchange(**open, std::move(request), dialer_->now() + grace, deadline, extension);
  if (!response && response.error().kind == ErrorKind::kBroken) channels_.erase(at.text());
  // If the machine has redirected the client, and the member has a second address in the client's
  // configuration, the connection is dropped, because it may lead to that outdated address.
  if (is_turned_away(response) && fallback_of(options(), member_at(at)) != nullptr)
    channels_.erase(at.text());
  return response;
}

NodeId ClusterClient::member_at(const Address& at) const {
  const auto member = std::ranges::find(options().members, at, &ClientOptions::Member::address);
  if (member != options().members.end()) return member->id;
  return route_.target().address == at ? route_.target().id : NodeId{};
}

ClientResult<Channel*> ClusterClient::channel(const Address& at, Instant deadline) {
  leave_parent();
  auto& open = channels_[at.text()];
  // No response is due between two requests, so if the channel is readable now, the member has
  // closed it.
  if (open != nullptr && !open->is_readable()) return open.get();
  open = nullptr;
  if (visited_ && *visited_ != at.text()) channels_.erase(std::exchange(*visited_, at.text()));
  const NodeId member = member_at(at);
  const Hello hello = is_reader_ ? hello_of(options(), member) : urgent_hello_of(options(), member);
  const auto call = [&](const Address& address, Instant until) {
    return dialer_->open(address, hello, std::min(until, dialer_->now() + route_.connect_time()));
  };
  // If the member cannot be reached at `at`, its address from the client's configuration is tried.
  // Another member may have that address by now, but the handshake names the expected member.
  const auto fallback = std::ranges::find(options().configured, member, &ClientOptions::Member::id);
  const bool has_two = fallback != options().configured.end() && fallback->address != at;
  auto opened = call(at, has_two ? dialer_->now() + (deadline - dialer_->now()) / 2 : deadline);
  if (!opened && has_two) {
    dialer_->reach(Point::kSecondAddress);
    if (auto second = call(fallback->address, deadline)) opened = std::move(second);
  }
  if (!opened) return tl::unexpected(opened.error());
  turn_to((*opened)->heir());
  return (channels_[at.text()] = std::move(*opened)).get();
}

}  // namespace holdfast::protocol_client

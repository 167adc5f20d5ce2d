#include "protocol/client/append_queue.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/client/append_many.h"
#include "protocol/client/causes.h"
#include "protocol/client/codec.h"

namespace holdfast::protocol_client {
namespace {

// At most this many appends are in flight, which is many times what a member processes at once for
// one connection.  Further appends would only wait in the socket, until the coordinator refuses
// them as too old to be checked for duplicates (AppendRequest::after).
constexpr std::uint64_t kSentMax = 4096;
// The status request can use the id 0, because the ids of appends begin at 1.
constexpr std::uint64_t kStatusId = 0;

}  // namespace

AppendQueue::AppendQueue(ClientOptions options, Duration patience, Random& random)
    : route_(std::move(options)),
      patience_(patience),
      random_(random),
      overload_(route_.options()) {}

IdempotencyKey AppendQueue::append(std::string entry, IdempotencyKey key, Done done, Instant now) {
  const bool is_drawn = key == IdempotencyKey{};
  if (is_drawn) {
    if (drawn_.sequence == 0) drawn_.client = random_.draw(RandomStream::kBackoff);
    ++drawn_.sequence;
    key = drawn_;
  }
  if (!last_sequence_ || key != IdempotencyKey{last_key_.client, last_key_.sequence + 1})
    last_sequence_ = std::make_shared<std::uint64_t>();
  *last_sequence_ = is_drawn ? std::numeric_limits<std::uint64_t>::max() : key.sequence;
  last_key_ = key;
  pending_.emplace_hint(pending_.end(),
                        ++last_id_,
                        Pending{.entry = std::make_shared<const std::string>(std::move(entry)),
                                .key = key,
                                .deadline = now + patience_,
                                .done = std::move(done),
                                .last_sequence = last_sequence_});
  return key;
}

void AppendQueue::append_again(
    std::string entry, IdempotencyKey key, std::optional<Position> after, Done done, Instant now) {
  HOLDFAST_REQUIRE(key != IdempotencyKey{});
  append(std::move(entry), key, std::move(done), now);
  Pending& pending = pending_.rbegin()->second;
  pending.after = after.value_or(Position{});
  pending.is_repeat = true;
  // A repeat is not refused because later entries of the stream are in the log.  The caller already
  // knows their outcomes, and has asked for this entry all the same.
  pending.last_sequence = nullptr;
  pending.sent_before = after.has_value();
}

void AppendQueue::submit(std::string command, IdempotencyKey key, DoneCommand done, Instant now) {
  HOLDFAST_REQUIRE(key != IdempotencyKey{});
  const auto answer = std::make_shared<std::string>();
  const auto with_answer = [answer, done = std::move(done)](const ClientResult<Position>& result) {
    done(result.map([&](Position position) { return Answered{position, std::move(*answer)}; }));
  };
  append(std::move(command), key, with_answer, now);
  pending_.rbegin()->second.answer = answer;
}

bool AppendQueue::has_more() const {
  const bool has_room =
      pending_.empty() ||
      next_to_send_ < pending_.begin()->first + lowered(Limit::kSentAppends, kSentMax);
  return next_to_send_ <= last_id_ && has_room && !awaits_status_ &&
         !(awaits_answers_ && has_unanswered());
}

bool AppendQueue::has_unanswered() const {
  return std::ranges::any_of(pending_, [](const auto& each) { return each.second.sent; });
}

bool AppendQueue::should_ask_first() const {
  HOLDFAST_REQUIRE(is_connected());
  return !route_.forwards() && std::ranges::any_of(pending_, [this](const auto& pending) {
    return is_worth_asking_first(pending.second.entry->size(), *frame_bytes_max_);
  });
}

std::string AppendQueue::ask_status(Instant now) {
  HOLDFAST_REQUIRE(!awaits_status_);
  awaits_status_ = true;
  has_asked_first_ = should_ask_first();
  if (!silent_since_) silent_since_ = now;
  return encode(Request{.id = kStatusId, .body = StatusRequest{has_asked_first_}}, version_);
}

// Handles the reply to the status request that precedes appends.  If a large entry waits and the
// member would turn it away, the queue leaves that member without sending the entry.  Otherwise the
// appends are sent even after an error, and refused() handles their errors.
void AppendQueue::take_status(const Response& response, Instant now) {
  HOLDFAST_REQUIRE(awaits_status_);
  awaits_status_ = false;
  const auto* const failed = std::get_if<Failed>(&response.body);
  if (has_asked_first_ && failed != nullptr && failed->kind != ErrorKind::kOverloaded &&
      is_temporary_error(failed->kind))
    return disconnect(*failed, now);
  const auto* const status = std::get_if<MemberStatus>(&response.body);
  chosen_.note(status == nullptr ? std::nullopt : status->learned, now);
}

bool AppendQueue::is_due_to_connect(Instant now) const {
  return !is_connected() && !pending_.empty() && now >= connect_at_;
}

bool AppendQueue::search_if_due(Dialer& dialer) {
  const ClientOptions& options = route_.options();
  if (!std::exchange(has_failed_since_search_, false) || !route_.begin_search(dialer.now()))
    return false;
  const Instant deadline = dialer.now() + options.connect_deadline;
  const auto list = search_.run(dialer, options, deadline, deadline + options.connect_deadline);
  if (search_.heir() != 0) route_.turn_to(search_.heir());
  if (list) route_.add(list->members);
  return true;
}

Instant AppendQueue::wake_at(Instant now) const {
  if (pending_.empty()) return Instant::never();
  Instant wake = pending_.begin()->second.deadline;
  if (!is_connected()) return std::min(wake, connect_at_);
  if (has_more() && now < resume_at_) wake = std::min(wake, resume_at_);
  return silent_since_ ? std::min(wake, *silent_since_ + route_.options().silence) : wake;
}

void AppendQueue::disconnect(const Failed& why, Instant now) {
  frame_bytes_max_.reset();
  silent_since_.reset();
  awaits_status_ = false;
  chosen_.distrust();
  resume_at_ = {};
  has_failed_since_search_ = true;
  next_to_send_ = pending_.empty() ? last_id_ + 1 : pending_.begin()->first;
  counts_.clear();
  const auto refusal = std::make_shared<const Failed>(why);
  for (auto& [id, pending] : pending_) {
    pending.refusal = refusal;
    pending.sent_before |= std::exchange(pending.sent, false);
  }
  connect_at_ = now + route_.move_on(why, ++refusals_, now, random_);
}

std::optional<Position> AppendQueue::after_of(const Pending& pending) const {
  if (pending.sent_before || pending.is_repeat) return pending.after;
  return chosen_.get();
}

// Packs the appends that are queued behind `first` into its request, as long as they are sure to
// fit into a frame.
decltype(Request::body) AppendQueue::pack(std::map<std::uint64_t, Pending>::iterator first) {
  HOLDFAST_REQUIRE(is_connected() && !first->second.sent, first->first);
  if (first->second.answer)
    return SubmitRequest{first->second.entry, first->second.key, first->second.after};
  const std::size_t room =
      *frame_bytes_max_ - std::min(*frame_bytes_max_, kClientOverheadBytes / 2);
  AppendPack pack({first->second.entry, first->second.key, first->second.after},
                  std::min(room, lowered(Limit::kPackBytes, AppendPack::kBytes)));
  StreamOrder& order = pack.request().order;
  if (first != pending_.begin() && !std::prev(first)->second.answer)
    order.follows = std::prev(first)->second.key;
  if (first->second.last_sequence) order.last_sequence = *first->second.last_sequence;
  for (auto at = std::next(first); at != pending_.end() && at->first == next_to_send_ && has_more();
       ++at) {
    Pending& pending = at->second;
    const auto& last = pending.last_sequence;
    const bool needs_own_order =
        last && last != first->second.last_sequence && *last != pending.key.sequence;
    if (pending.sent || pending.answer || needs_own_order ||
        !pack.add(pending.entry, pending.key, after_of(pending)))
      break;
    pending.after = pack.request().after;
    pending.sent = true;
    ++next_to_send_;
  }
  if (pack.request().count() > 1) counts_[first->first] = pack.request().count();
  return std::move(pack.request());
}

std::optional<std::string> AppendQueue::next_frame(Instant now) {
  HOLDFAST_REQUIRE(is_connected());
  while (has_frames(now)) {
    awaits_answers_ = false;
    if (!chosen_.is_recent(route_.options(), now)) return ask_status(now);
    const auto at = pending_.lower_bound(next_to_send_);
    next_to_send_ = (at == pending_.end() ? last_id_ : at->first) + 1;
    if (at == pending_.end() || at->second.sent) continue;
    Pending& pending = at->second;
    pending.after = after_of(pending);
    std::string frame =
        encode({.id = at->first,
                .patience = std::max(pending.deadline - now, Duration::milliseconds(1)),
                .body = pack(at),
                .forward = route_.forwards()},
               version_);
    if (frame.size() > *frame_bytes_max_) {
      fail(at->first,
           {.kind = ErrorKind::kTooLarge,
            .text = "request too large: the member accepts at most " +
                    std::to_string(*frame_bytes_max_) + " bytes"});
      continue;
    }
    pending.sent = true;
    if (!silent_since_) silent_since_ = now;
    return frame;
  }
  return std::nullopt;
}

void AppendQueue::on_frame(std::string_view frame, Instant now) {
  const auto response = decode_response(frame);
  if (!response) return disconnect({.kind = ErrorKind::kBroken, .text = response.error()}, now);
  take(*response, now);
  silent_since_ = awaits_status_ || has_unanswered() ? std::optional(now) : std::nullopt;
}

void AppendQueue::on_heard(Instant at) {
  if (silent_since_) silent_since_ = std::max(*silent_since_, at);
}

void AppendQueue::take(const Response& response, Instant now) {
  if (response.id == kStatusId && awaits_status_) return take_status(response, now);
  if (response.id > last_id_)
    return disconnect({.kind = ErrorKind::kBroken, .text = "reply with an unknown request id"},
                      now);
  const auto count = counts_.extract(response.id);
  const auto* const answered = std::get_if<Answered>(&response.body);
  const std::vector<AppendOutcome> outcomes =
      answered != nullptr ? std::vector{AppendOutcome{answered->position}}
                          : outcomes_of(response, count ? count.mapped() : 1);
  // Successes are handled before errors, because handling an error may end the connection.
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const auto& [position, failed] = outcomes[i];
    const auto at = find(response.id + i);
    // An append that is no longer pending has timed out, so its outcome is ignored.
    if (at == pending_.end()) continue;
    if (failed && failed->kind == ErrorKind::kNotCoordinator) at->second.sent = false;
    if (failed) continue;
    refusals_ = 0;
    route_.note_success();
    chosen_.note(position, now);
    if (now >= resume_at_) overload_.reset();
    if (answered != nullptr && at->second.answer) *at->second.answer = answered->answer;
    finish(at->first, position);
  }
  for (std::size_t i = 0; i < outcomes.size() && is_connected(); ++i) {
    if (outcomes[i].failed && pending_.contains(response.id + i))
      refused(response.id + i, *outcomes[i].failed, now);
  }
}

void AppendQueue::refused(std::uint64_t id, const Failed& failed, Instant now) {
  if (failed.kind == ErrorKind::kOverloaded) return hold_back(id, failed, now);
  // `is_too_old` without a position means that a replicated service has no stored answer to the
  // command.  A repeat cannot change that, so the command fails.
  if (failed.is_too_old && !failed.position) return fail(id, failed);
  if (failed.is_too_old) {
    chosen_.note(failed.position, now);
    if (pending_.at(id).sent_before || pending_.at(id).is_repeat) return fail(id, failed);
    return send_later(id,
                      {.kind = ErrorKind::kDeadline, .text = "nothing written: the time ran out"});
  }
  if (failed.kind == ErrorKind::kMissing && !failed.position)
    return send_later(id, {.kind = ErrorKind::kDeadline, .text = failed.text});
  // After a temporary refusal or an unknown outcome the queue gives up the connection, because the
  // member would treat the other appends in the same way.
  if (is_temporary_error(failed.kind) || failed.kind == ErrorKind::kUnknown)
    return disconnect(failed, now);
  pending_.at(id).sent = false;
  fail(id, failed);
}

// Marks an append to be sent again.  If its deadline passes first, it fails with `failed`.
void AppendQueue::send_later(std::uint64_t id, const Failed& failed) {
  Pending& pending = pending_.at(id);
  pending.sent = false;
  pending.refusal = std::make_shared<const Failed>(failed);
  next_to_send_ = std::min(next_to_send_, id);
  awaits_answers_ = true;
}

// The queue keeps the connection and the other appends in flight.  If it sent them to another
// member, they would be redirected to the overloaded one as more load.
void AppendQueue::hold_back(std::uint64_t id, const Failed& failed, Instant now) {
  send_later(id, failed);
  // One overload refuses many appends, and only the first refusal starts a pause.
  if (now < resume_at_) return;
  resume_at_ = now + overload_.after(failed, {}, random_);
}

// An append that may have reached a member fails with kUnknown, because the last error says nothing
// about earlier attempts.
void AppendQueue::fail(std::uint64_t id, Failed failed) {
  const Pending& pending = pending_.at(id);
  if ((pending.sent || pending.sent_before) && !is_key_in_use(failed)) {
    failed.key = pending.key;
    failed.after = pending.after;
    if (!failed.is_too_old)
      failed.text =
          "outcome unknown: the entry may already be in the log, or may still be added; last "
          "error: " +
          failed.text;
    make_unknown(failed);
  }
  finish(id, tl::unexpected(std::move(failed)));
}

// Appends usually end in their order, which needs no search.
std::map<std::uint64_t, AppendQueue::Pending>::iterator AppendQueue::find(std::uint64_t id) {
  const auto first = pending_.begin();
  return first != pending_.end() && first->first == id ? first : pending_.find(id);
}

void AppendQueue::finish(std::uint64_t id, const ClientResult<Position>& result) {
  const auto at = find(id);
  HOLDFAST_REQUIRE(at != pending_.end(), id);
  const Done done = std::move(at->second.done);
  pending_.erase(at);
  done(result);
}

// Only the first append needs checking, because deadlines rise with the ids.
void AppendQueue::expire(Instant now) {
  while (!pending_.empty() && pending_.begin()->second.deadline <= now) {
    const auto& [id, pending] = *pending_.begin();
    fail(id,
         pending.sent ? Failed{.kind = ErrorKind::kDeadline, .text = "no answer in time"}
                      : search_.explain(pending.refusal
                                            ? *pending.refusal
                                            : Failed{.kind = ErrorKind::kDeadline,
                                                     .text = "no member could be asked in time"}));
  }
}

void AppendQueue::fail_all(const Failed& why, Instant now) {
  disconnect(why, now);
  // A callback may add new appends.  These are not failed, because the loop might then never end.
  for (const std::uint64_t last = last_id_; !pending_.empty() && pending_.begin()->first <= last;)
    fail(pending_.begin()->first, why);
}

// The appends may have reached the silent member.  Sending them again is safe, because their keys
// prevent duplicates.
void AppendQueue::abandon_if_unresponsive(Instant now) {
  if (pending_.empty() || !silent_since_) return;
  if (now < *silent_since_ + route_.options().silence) return;
  disconnect(
      {.kind = ErrorKind::kBroken, .text = route_.target().address.text() + ": no answer in time"},
      now);
}

void AppendQueue::check_state() const {
  route_.check_state();
  HOLDFAST_CHECK(next_to_send_ <= last_id_ + 1, next_to_send_, last_id_);
  for (const auto& [id, pending] : pending_) {
    HOLDFAST_CHECK(pending.sent || id >= next_to_send_, id, next_to_send_);
    // After a refusal, the appends behind the refused one may still be in flight.
    HOLDFAST_CHECK(!pending.sent || id < next_to_send_ || (awaits_answers_ && id > next_to_send_),
                   id,
                   next_to_send_);
    HOLDFAST_CHECK(pending.is_repeat == (pending.last_sequence == nullptr), id);
    HOLDFAST_CHECK(pending.deadline >= pending_.begin()->second.deadline, id);
  }
  HOLDFAST_CHECK(!awaits_answers_ || pending_.empty() || next_to_send_ <= last_id_, last_id_);
  const bool awaits_reply = awaits_status_ || has_unanswered();
  HOLDFAST_CHECK(!awaits_reply || silent_since_.has_value());
  HOLDFAST_CHECK(is_connected() || (!silent_since_ && counts_.empty()), counts_.size());
  // Without a connection the position counts as outdated, however early the time is.
  HOLDFAST_CHECK(is_connected() || !chosen_.is_recent(route_.options(), Instant{}));
}

}  // namespace holdfast::protocol_client

#include "protocol/log.h"

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"

namespace holdfast {
namespace {

std::uint64_t word(Outcome outcome) {
  return static_cast<std::uint64_t>(outcome);
}

// Records the reason if a call failed, and returns the call's Outcome as a number for a trace
// event.
template <typename T>
std::uint64_t record_refusal(Tracer& tracer, std::uint64_t op, const ReadResult<T>& result) {
  if (result) return word(Outcome::kOk);
  const ReadError& error = result.error();
  tracer.record(EventKind::kReadRefused,
                {op, static_cast<std::uint64_t>(error.kind), error.position.value});
  return word(Outcome::kFailed);
}

void record_result(Tracer& tracer,
                   std::uint64_t op,
                   Interval range,
                   const ReadResult<Log::Reader::Page>& page) {
  if (page) {
    for (const Entry& entry : page->entries) {
      const Value value = Value::append(entry.bytes, entry.key);
      tracer.record(EventKind::kReadEntry, {op, entry.position.value, value.digest()});
    }
  }
  const std::uint64_t outcome = record_refusal(tracer, op, page);
  tracer.record(EventKind::kReadReturned, {op, outcome, range.first.value, range.last.value});
}

// Returns true if this machine holds entries of a restored log, but not yet the member list, as can
// happen after it has lost its state.  Only the list says which positions these entries have
// (restore_gaps.h), so readers must not see them yet.
bool lacks_gaps(const Proposer::Wiring& w) {
  const LogImage& image = w.replica.image();
  return !w.members.list() && image.metadata().status == Status::kEmpty &&
         image.begin().position >= RestoreGaps::kSlotMin;
}

// The store numbers the log densely, in *slots*, while callers see positions, which have gaps after
// a restore (restore_gaps.h).  These functions turn the slots in a result into positions.

std::optional<Position> in_positions(const Members& members, std::optional<Position> slot) {
  return slot ? std::optional(members.gaps().position_of(*slot)) : std::nullopt;
}

tl::unexpected<ReadError> in_positions(const Members& members, const ReadError& error) {
  return tl::unexpected(ReadError{error.kind, members.gaps().position_of(error.position)});
}

ReadResult<std::optional<Position>> end_in_positions(
    const Members& members, const ReadResult<std::optional<Position>>& end) {
  if (!end) return in_positions(members, end.error());
  return in_positions(members, *end);
}

WriteResult in_positions(const Members& members, WriteResult result) {
  result.position = members.gaps().position_of(result.position);
  return result;
}

}  // namespace

Position Log::Reader::first_lacked() const {
  const LogImage& image = w_.replica.image();
  return passes_lost_ ? image.first_needed() : image.first_missing(Position{});
}

std::optional<Position> Log::Reader::last_learned_slot() const {
  const Position lacked = first_lacked();
  if (lacked <= w_.replica.image().begin().position) return std::nullopt;
  return lacked.previous();
}

Position Log::Reader::beginning() const {
  return lacks_gaps(w_) ? Position{} : gaps().position_of(w_.replica.image().begin().position);
}

std::optional<Position> Log::Reader::ending() const {
  return lacks_gaps(w_) ? std::nullopt : in_positions(w_.members, w_.replica.image().end());
}

std::optional<Position> Log::Reader::learned() const {
  if (lacks_gaps(w_)) return std::nullopt;
  return in_positions(w_.members, last_learned_slot());
}

std::optional<ReadError> Log::Reader::refuse(Position from, Position to) const {
  using Kind = ReadError::Kind;
  const LogImage& image = w_.replica.image();
  Tracer& tracer = w_.ports.tracer;
  if (from < image.begin().position) {
    tracer.reach(Point::kReadTruncated);
    return ReadError{Kind::kTruncated, from};
  }
  if (!image.end() || to > *image.end()) {
    tracer.reach(Point::kReadPastEnd);
    return ReadError{Kind::kPastEnd, to};
  }
  const Position missing = image.first_missing(from);
  if (missing > to) return std::nullopt;
  if (image.runs().find(missing) != nullptr) {
    tracer.reach(Point::kReadPending);
    return ReadError{Kind::kPending, missing};
  }
  tracer.reach(Point::kReadMissing);
  return ReadError{Kind::kMissing, missing};
}

ReadResult<Log::Reader::Page> Log::Reader::do_read(Position from,
                                                   Position to,
                                                   std::size_t bytes_max) {
  if (const auto error = refuse(from, to)) return tl::unexpected(*error);
  std::vector<Entry> entries;
  std::size_t bytes = 0;
  Position at = from;
  while (true) {
    const std::size_t piece =
        std::min(bytes_max - bytes,
                 std::max(w_.options.fetch_bytes_max, w_.options.catch_up_answer_bytes()));
    Replica::LearnedRange range = w_.replica.read_learned(at, to, piece);
    if (from < w_.replica.image().begin().position) {
      w_.ports.tracer.reach(Point::kReadRaced);
      return tl::unexpected(ReadError{ReadError::Kind::kTruncated, from});
    }
    // The range has no holes, because every position was learned when the read began, and none has
    // been truncated since.
    HOLDFAST_CHECK(range.actions.size() == range.upto.value - at.value + 1, at, range.upto);
    if (entries.empty()) entries.reserve(range.actions.size());
    for (Action& action : range.actions) {
      // A tombstone marks a truncation that is already on the disk, but has not yet moved the log's
      // first position in memory.  The read fails as truncated in that case too.
      if (action.value->tombstone) {
        w_.ports.tracer.reach(Point::kReadRaced);
        return tl::unexpected(ReadError{ReadError::Kind::kTruncated, from});
      }
      if (action.value->type != ValueType::kAppend) continue;
      Value& value = *action.value;
      bytes += value.bytes->size();
      entries.push_back({action.position, std::move(value.bytes), value.key, value.stamp});
    }
    HOLDFAST_CHECK(range.upto >= at, range.upto, at);
    if (range.upto >= to || bytes >= bytes_max) return Page{std::move(entries), range.upto};
    at = range.upto.next();
  }
}

ReadResult<Log::Reader::Page> Log::Reader::read_positions(Position from,
                                                          Position to,
                                                          std::size_t bytes_max) {
  using Kind = ReadError::Kind;
  if (to < from) return tl::unexpected(ReadError{Kind::kBadRange, from});
  if (lacks_gaps(w_)) return tl::unexpected(ReadError{Kind::kMissing, from});
  if (const auto gap = gaps().around_start(from))
    return tl::unexpected(ReadError{Kind::kTruncated, from, gap});
  // A range that ends in a gap fails with kTruncated only if it has no position below the gap.  A
  // reader skips the gap after that error, and would otherwise miss the entries below it.
  if (const auto gap = gaps().around(to)) {
    const Kind kind = from == gap->first ? Kind::kTruncated : Kind::kBadRange;
    return tl::unexpected(ReadError{kind, to, gap});
  }
  const Position first = gaps().slot_of(from);
  Position last = gaps().slot_of(to);
  if (const Position missing = w_.replica.image().first_missing(first);
      passes_lost_ && missing > first && w_.replica.image().is_passed(missing))
    last = std::min(last, missing.previous());
  auto page = do_read(first, last, bytes_max);
  if (!page) return in_positions(w_.members, page.error());
  const RestoreGaps& left_out = gaps();
  for (Entry& entry : page->entries)
    entry.position = left_out.position_of(entry.position);
  page->last = left_out.position_of(page->last);
  return page;
}

ReadResult<std::vector<Entry>> Log::Reader::read(Position from, Position to) {
  const std::uint64_t op = calls_.next_number ? calls_.next_number() : 0;
  if (calls_.next_number) calls_.tracer.record(EventKind::kReadCalled, {op, from.value, to.value});
  auto page = read_positions(from, to, std::numeric_limits<std::size_t>::max());
  if (calls_.next_number) record_result(calls_.tracer, op, {from, to}, page);
  if (!page) return tl::unexpected(page.error());
  return std::move(page->entries);
}

// The simulator's checks expect a read to cover the whole range in its kReadCalled event.  So that
// event is recorded only after the read, when the page's range is known.
ReadResult<Log::Reader::Page> Log::Reader::read_page(Position from,
                                                     Position to,
                                                     std::size_t bytes_max) {
  HOLDFAST_REQUIRE(bytes_max > 0);
  auto page = read_positions(from, to, bytes_max);
  if (!calls_.next_number) return page;
  const std::uint64_t op = calls_.next_number();
  const Position last = page ? page->last : to;
  calls_.tracer.record(EventKind::kReadCalled, {op, from.value, last.value});
  record_result(calls_.tracer, op, {from, last}, page);
  return page;
}

// Learns every position up to `to` without running a ballot.  A position that no answering member
// has learned is left for a coordinator to decide.
std::optional<ReadError> Log::Reader::learn_to(Position to, Instant deadline, Unlearned unlearned) {
  bool followed = false;
  const StackNote note(w_.scheduler, "learn", [&](StateHash& hash) {
    hash.add(to);
    hash.add(deadline);
    hash.add(unlearned);
    hash.add(std::uint64_t{followed});
  });
  const auto wait_for = [&](std::string_view site, Duration pause) {
    const Instant until = std::min(deadline, w_.scheduler.now() + pause);
    const NotedWait wait(w_.scheduler, site);
    maybe(w_.replica.progress().await_until(until, [&] { return first_lacked() > to; }));
  };
  // The missing entries are usually in transit, so the reader waits before it fetches them.
  wait_for("on its way", w_.options.fetch_delay);
  while (first_lacked() <= to) {
    // The reader only waits, and fetches nothing itself, if the entries arrive anyway: a background
    // fiber fetches the positions known to be chosen, and a machine without a vote copies the log
    // continuously.
    const ChosenUpto& chosen = w_.peers.chosen();
    followed = (chosen.ballot != Ballot{} && to <= chosen.upto) || !w_.replica.has_membership();
    if (!followed && catchup_.complete(to, CatchUp::Means::kFetch, {deadline, nullptr}) &&
        first_lacked() > to)
      break;
    if (w_.scheduler.now() >= deadline) {
      return ReadError{ReadError::Kind::kNotCaughtUp, first_lacked()};
    }
    if (!followed && unlearned == Unlearned::kClosed) {
      w_.ports.tracer.reach(Point::kBarrierCloses);
      w_.peers.broadcast(RequestId{}, CloseRequest{to});
      coordinator_.close(to);
    }
    wait_for("not learned", w_.options.resend_min);
  }
  return std::nullopt;
}

std::optional<ReadError> Log::Reader::await_begin(Instant deadline) {
  if (catchup_.await_begin(deadline)) return std::nullopt;
  return ReadError{ReadError::Kind::kNotCaughtUp, w_.replica.image().begin().position};
}

ReadResult<void> Log::Reader::await(Position to, Duration patience) {
  const Instant deadline = w_.scheduler.now() + patience;
  // This is a loop because the member list, which names the gaps of a restored log, may arrive
  // during the wait.  `to` may then turn out to have a higher slot.
  while (!gaps().around_start(to)) {
    const Position slot = gaps().slot_of(to);
    if (first_lacked() > slot) return {};
    w_.ports.tracer.reach(Point::kAwaitWaits);
    if (const auto error = learn_to(slot, deadline, Unlearned::kWaitedFor))
      return in_positions(w_.members, *error);
  }
  return tl::unexpected(ReadError{ReadError::Kind::kTruncated, to, gaps().around(to)});
}

ReadResult<std::optional<Position>> Log::Reader::barrier_by_member(Instant deadline) {
  const auto reply = listener_rounds_.run(deadline, [&] { return member_barrier_.ask(deadline); });
  if (!reply) {
    const Position missing = first_lacked();
    return tl::unexpected(ReadError{ReadError::Kind::kNoQuorum, missing});
  }
  if (!reply->upto) return std::optional<Position>();
  if (const auto error = learn_to(*reply->upto, deadline, Unlearned::kWaitedFor)) {
    return tl::unexpected(*error);
  }
  if (const auto error = await_begin(deadline)) return tl::unexpected(*error);
  return reply->upto;
}

ReadResult<std::optional<Position>> Log::Reader::do_barrier(Duration patience) {
  const LogImage& image = w_.replica.image();
  const Position begin = first_lacked();
  const Instant deadline = w_.scheduler.now() + patience;
  if (image.metadata().status != Status::kVoting) {
    if (!w_.replica.has_membership()) return barrier_by_member(deadline);
    return tl::unexpected(ReadError{ReadError::Kind::kNotVoting, begin});
  }
  // A StackNote hashes local variables for the model checker.  This one leaves out `reply`,
  // because the waits that depend on it have their own notes.
  const StackNote note(w_.scheduler, "barrier", [&](StateHash& hash) { hash.add(begin); });
  const auto reply = quorum_rounds_.run(deadline, [&]() -> BarrierRounds::Answer {
    const auto bounds = proposer_.recover_bounds(deadline);
    if (!bounds) return std::nullopt;
    return BarrierReply{.is_known = true, .upto = bounds->end};
  });
  if (!reply) {
    w_.ports.tracer.reach(Point::kBarrierFails);
    return tl::unexpected(ReadError{ReadError::Kind::kNoQuorum, begin});
  }
  const Position end = reply->upto.value_or(Position{});
  // The end 0 may mean that the log is empty.  Position 0 never holds a client's entry, so the
  // barrier does not wait for it, and returns no position.
  if (end == Position{} && image.missing(Position{})) return std::optional<Position>();
  if (first_lacked() <= end) {
    w_.ports.tracer.reach(Point::kBarrierWaits);
    if (const auto error = learn_to(end, deadline, Unlearned::kClosed)) {
      w_.ports.tracer.reach(Point::kBarrierFails);
      return tl::unexpected(*error);
    }
  }
  if (const auto error = await_begin(deadline)) return tl::unexpected(*error);
  return std::optional(end);
}

ReadResult<std::optional<Position>> Log::Reader::barrier(Duration patience) {
  if (!calls_.next_number) return end_in_positions(w_.members, do_barrier(patience));
  const std::uint64_t op = calls_.next_number();
  calls_.tracer.record(EventKind::kBarrierCalled, {op});
  const auto end = end_in_positions(w_.members, do_barrier(patience));
  const std::uint64_t outcome = record_refusal(calls_.tracer, op, end);
  calls_.tracer.record(EventKind::kBarrierReturned,
                       {op, outcome, end && *end ? (*end)->value : kNoPosition});
  return end;
}

ReadResult<Log::Reader::Copy> Log::Reader::copy(Duration patience) {
  const Instant deadline = w_.scheduler.now() + patience;
  while (true) {
    const StackNote note(w_.scheduler, "copy", [&](StateHash& hash) { hash.add(deadline); });
    const auto end = barrier(deadline - w_.scheduler.now());
    if (!end) return tl::unexpected(end.error());
    // If the log was truncated beyond the end that barrier() returned, the copy has no entries.
    Copy copy{.begin = beginning(), .end = *end, .entries = {}};
    if (!*end || copy.begin > **end) return copy;
    auto entries = read(copy.begin, **end);
    if (entries) {
      copy.entries = std::move(*entries);
      return copy;
    }
    const bool overtaken = entries.error().kind == ReadError::Kind::kTruncated;
    if (!overtaken || w_.scheduler.now() >= deadline) return tl::unexpected(entries.error());
    w_.ports.tracer.reach(Point::kCopyRetried);
  }
}

ReadResult<std::optional<Position>> Log::Reader::do_catchup(Duration patience) {
  using Kind = ReadError::Kind;
  const LogImage& image = w_.replica.image();
  if (image.metadata().status != Status::kVoting) {
    return tl::unexpected(ReadError{Kind::kNotVoting, image.begin().position});
  }
  const Instant deadline = w_.scheduler.now() + patience;
  const Position begin = first_lacked();
  const StackNote note(w_.scheduler, "catch-up", [&](StateHash& hash) {
    hash.add(begin);
    hash.add(deadline);
  });
  const auto bounds = proposer_.recover_bounds(deadline);
  if (!bounds) return tl::unexpected(ReadError{Kind::kNoQuorum, begin});
  // The replies have raised `peers.chosen()` to the highest position known to be chosen.  The
  // catch-up stops there, because a write may be in flight above it, and a ballot would depose the
  // coordinator.
  const ChosenUpto& chosen = w_.peers.chosen();
  if (chosen.ballot == Ballot{}) return last_learned_slot();
  const Position upto = chosen.upto;
  if (!catchup_.complete(upto, CatchUp::Means::kFetchFill, {deadline, nullptr}) ||
      first_lacked() <= upto) {
    return tl::unexpected(ReadError{Kind::kNotCaughtUp, first_lacked()});
  }
  return std::optional(upto);
}

ReadResult<std::optional<Position>> Log::Reader::catchup(Duration patience) {
  if (!calls_.next_number) return end_in_positions(w_.members, do_catchup(patience));
  const std::uint64_t op = calls_.next_number();
  calls_.tracer.record(EventKind::kCatchupCalled, {op});
  const auto end = end_in_positions(w_.members, do_catchup(patience));
  record_refusal(calls_.tracer, op, end);
  const bool ok = end && *end;
  calls_.tracer.record(EventKind::kCatchupReturned,
                       {op, word(ok ? Outcome::kOk : Outcome::kFailed), ok ? (*end)->value : 0});
  return end;
}

ElectResult Log::Writer::start() {
  term_ = 0;
  ElectResult result = coordinator_->elect();
  result.end = calls_->members.gaps().position_of(result.end);
  if (result.ok()) term_ = result.term;
  return result;
}

WriteResult Log::Writer::append(Payload bytes, IdempotencyKey key) {
  return append_at(calls_->wall_ms ? calls_->wall_ms() : 0, std::move(bytes), key);
}

WriteResult Log::Writer::append_at(std::uint64_t time_ms, Payload bytes, IdempotencyKey key) {
  return append_timed({time_ms}, std::move(bytes), key);
}

WriteResult Log::Writer::append_timed(EntryTime time, Payload bytes, IdempotencyKey key) {
  if (!calls_->next_number)
    return in_positions(calls_->members, coordinator_->append(term_, std::move(bytes), key, time));
  return append_many(time, {{std::move(bytes), key}}).front();
}

std::vector<WriteResult> Log::Writer::append_many(EntryTime time, std::vector<KeyedEntry> entries) {
  const auto append = [&] {
    std::vector<WriteResult> results = coordinator_->append_many(term_, std::move(entries), time);
    for (WriteResult& result : results)
      result = in_positions(calls_->members, result);
    return results;
  };
  if (!calls_->next_number) return append();
  std::vector<std::uint64_t> ops;
  for (const auto& [bytes, key] : entries) {
    ops.push_back(calls_->next_number());
    calls_->tracer.record(
        EventKind::kAppendCalled,
        {ops.back(), Value::append(bytes, key).digest(), key.client, key.sequence});
  }
  std::vector<WriteResult> results = append();
  for (std::size_t i = 0; i < ops.size(); ++i)
    calls_->tracer.record(EventKind::kAppendReturned,
                          {ops[i], word(results[i].outcome), results[i].position.value});
  return results;
}

WriteResult Log::Writer::truncate(Position to) {
  const auto write = [&]() -> WriteResult {
    const RestoreGaps& gaps = calls_->members.gaps();
    if (gaps.around_start(to)) return {Outcome::kFailed, Failure::kBadTruncate, {}};
    return coordinator_->truncate(term_, gaps.slot_of(to));
  };
  if (!calls_->next_number) return write();
  Tracer& tracer = calls_->tracer;
  const std::uint64_t op = calls_->next_number();
  tracer.record(EventKind::kTruncateCalled, {op, to.value});
  WriteResult result = write();
  tracer.record(EventKind::kTruncateReturned, {op, word(result.outcome), result.position.value});
  return result;
}

}  // namespace holdfast

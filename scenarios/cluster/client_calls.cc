#include "scenarios/cluster/client_calls.h"

#include <algorithm>

#include "scenarios/cluster/client_events.h"

namespace holdfast::scenarios {

std::string error_text(const protocol_client::Failed& failed) {
  return std::string(error_name(failed.kind)) + ": " + failed.text;
}

protocol_client::ClientOptions ClientCalls::options_for(NodeId first, bool forward) const {
  const Duration bound = host_.options.clients.bound;
  const NodeOptions member = member_options(host_.options, host_.machines, first);
  protocol_client::ClientOptions options{.cluster = member.cluster,
                                         .log = member.log,
                                         .connect_deadline = bound / 20,
                                         .silence = bound / 8,
                                         .pause = bound / 60};
  if (host_.options.clients.is_production != 0)
    options = {.cluster = member.cluster, .log = member.log};
  options.forward = forward;
  for (int i = 0; i < host_.machines; ++i) {
    const NodeId id = sim::node_at((sim::index_of(first) + i) % host_.machines);
    options.members.push_back({id, machine_.addresses.client_address(id)});
  }
  return options;
}

std::optional<protocol_client::Failed> ClientCalls::ask_once(NodeId at,
                                                             Certificate certificate,
                                                             protocol_client::Request request) {
  StreamDialer dialer(machine_, certificate);
  const Instant deadline = dialer.now() + timeout();
  const auto channel = dialer.open(
      machine_.addresses.client_address(at), hello_of(options_for(at), NodeId{}), deadline);
  if (!channel) return channel.error();
  request.id = 1;
  const auto response = exchange(**channel, std::move(request), dialer.now(), deadline);
  if (!response) return response.error();
  const auto* const failed = std::get_if<protocol_client::Failed>(&response->body);
  return failed == nullptr ? std::nullopt : std::optional(*failed);
}

Notebook::Attempt ClientCalls::new_entry(std::optional<std::size_t> bytes) {
  const std::uint64_t number = host_.notebook.ids().next();
  std::string entry = "entry " + std::to_string(number);
  const std::size_t length = bytes ? *bytes : host_.options.drawn_bytes_max() >> below(8);
  entry.resize(std::max(entry.size(), length), '.');
  return {.key = {.client = host_.self.value, .sequence = number},
          .bytes = std::make_shared<const std::string>(std::move(entry))};
}

ClientCalls::Append ClientCalls::called(const Notebook::Attempt& entry) {
  const Append append{.op = host_.notebook.ids().next(),
                      .key = entry.key,
                      .bytes = entry.bytes,
                      .after = acknowledged()};
  tracer_.record(EventKind::kAppendCalled,
                 {append.op,
                  Value::append(entry.bytes, entry.key).digest(),
                  entry.key.client,
                  entry.key.sequence});
  if (entry.key != IdempotencyKey{}) host_.notebook.note(entry.key, entry.bytes, Outcome::kUnknown);
  if (auto* const judge = host_.judges.once_per_key(); judge && entry.key != IdempotencyKey{})
    judge->protect(entry.key, properties::OncePerKey::Protection::kAfter);
  return append;
}

protocol_client::ClientResult<Position> ClientCalls::append(SimClient& client,
                                                            const Notebook::Attempt& entry,
                                                            std::optional<Position> after) {
  const Append call = called(entry);
  auto result = after ? client.append_again(*entry.bytes, timeout(), entry.key, after)
                      : client.append(*entry.bytes, timeout(), entry.key);
  returned(call, result);
  auto* const judge = host_.judges.exactly_once();
  if (judge != nullptr && after && outcome_of(result) == Outcome::kFailed)
    judge->denied(Value::append(entry.bytes, entry.key).digest());
  return result;
}

// Notes that the append with `key` is sent again, and usually returns its `after`: a position that
// was chosen before the first attempt, which lets members detect a late duplicate.  `afters_` lacks
// the key while the first call is in progress, because that call may still pick a newer position.
std::optional<Position> ClientCalls::repeat(const IdempotencyKey& key) {
  repeated_.insert(key);
  if (afters_.contains(key) && below(4) != 0) return afters_.at(key);
  leave_unprotected(key);
  return std::nullopt;
}

void ClientCalls::leave_unprotected(const IdempotencyKey& key) {
  if (auto* const judge = host_.judges.once_per_key(); judge && key != IdempotencyKey{})
    judge->protect(key, properties::OncePerKey::Protection::kWindow);
}

void ClientCalls::returned(const Append& append,
                           const protocol_client::ClientResult<Position>& result) {
  const Outcome outcome = outcome_of(result);
  const bool has_key = append.key != IdempotencyKey{};
  afters_.try_emplace(append.key,
                      result ? append.after : result.error().after.value_or(append.after));
  if (has_key) host_.notebook.note(append.key, append.bytes, outcome);
  if (result) host_.notebook.acknowledged(*result);
  tracer_.record(EventKind::kAppendReturned,
                 {append.op, word(outcome), result ? result->value : 0});
}

void ClientCalls::add_to_stream(const Append& append, std::uint64_t stream) {
  if (auto* const judge = host_.judges.real_time_order())
    judge->add_to_stream(Value::append(append.bytes, append.key).digest(), stream);
}

std::optional<Ballot> ClientCalls::term() const {
  std::optional<Ballot> highest;
  for (int i = 0; i < host_.machines; ++i)
    highest = std::max(highest, host_.judges.facts().replica(sim::node_at(i)).elected);
  return highest;
}

// Reports a stream whose entry is missing from the log although later ones are in it.  That is
// acceptable only if the coordinator has changed, or if another client has repeated one of the
// stream's appends.  A request that was merely refused is no excuse.
void ClientCalls::check_not_overtaken(std::span<const Append> stream,
                                      std::optional<Ballot> first_term,
                                      const protocol_client::Failed& failed) {
  const auto is_repeated = [this](const auto& entry) { return repeated_.contains(entry.key); };
  if (failed.kind != protocol_client::ErrorKind::kMissing || !first_term || term() != first_term ||
      std::ranges::any_of(stream, is_repeated))
    return;
  object(
      properties::kRealTimeOrder,
      "the coordinator has not changed, but an entry of a stream fails with " + error_text(failed));
}

Position ClientCalls::first_of_last(std::uint32_t count) const {
  return host_.notebook.back(acknowledged(), count);
}

void ClientCalls::truncate(
    std::uint32_t keep,
    const std::function<protocol_client::ClientResult<Position>(Position)>& truncate) {
  const Position to = first_of_last(keep);
  const std::uint64_t op = host_.notebook.ids().next();
  tracer_.record(EventKind::kTruncateCalled, {op, to.value});
  const auto result = truncate(to);
  tracer_.record(EventKind::kTruncateReturned,
                 {op, word(outcome_of(result)), result ? result->value : 0});
}

// Tells the judges (the invariant checkers) that retention may truncate the log up to `to`.  Each
// position is recorded as a truncate call that never returns, so any further truncation is an
// error.
void ClientCalls::allow_retention(Position to) {
  const RestoreGaps& gaps = host_.notebook.gaps();
  if (!gaps.empty()) released_ = std::max(released_, Position{host_.options.first_position});
  while (gaps.skip(released_) < to) {
    released_ = gaps.advance(released_, 1);
    tracer_.record(EventKind::kTruncateCalled, {host_.notebook.ids().next(), released_.value});
  }
}

std::optional<Position> ClientCalls::barrier(const std::function<CatchUpResult()>& catch_up) {
  const std::uint64_t op = host_.notebook.ids().next();
  tracer_.record(EventKind::kBarrierCalled, {op});
  const CatchUpResult upto = catch_up();
  if (!upto) return std::nullopt;
  tracer_.record(EventKind::kBarrierReturned,
                 {op, word(Outcome::kOk), *upto ? (*upto)->value : kNoPosition});
  return *upto ? std::optional((*upto)->next()) : std::nullopt;
}

void ClientCalls::record_page(std::string_view caller,
                              std::optional<Position>& from,
                              const protocol_client::Entries& page) {
  if (page.entries.empty() && !(from && page.next > from)) {
    if (page.next) from = page.next;
    return;
  }
  const Position first = from ? *from : page.entries.front().position;
  const Position last = page.next ? page.next->previous() : page.entries.back().position;
  from = last.next();
  // The judges (the invariant checkers) keep no record of the positions below forgotten(), so they
  // cannot check a read that starts there.
  if (host_.notebook.gaps().slot_of(first) < host_.judges.facts().chosen().forgotten()) return;
  const std::uint64_t op = host_.notebook.ids().next();
  tracer_.record(EventKind::kReadCalled, {op, first.value, last.value}, caller);
  record_read_entries(tracer_, op, page.entries, &host_.judges);
  tracer_.record(EventKind::kReadReturned, {op, word(Outcome::kOk), first.value, last.value});
}

std::uint64_t ClientCalls::asked(const std::string& text) {
  const std::uint64_t op = host_.notebook.ids().next();
  tracer_.record(EventKind::kAsked, {op}, text);
  return op;
}

void ClientCalls::answered(std::uint64_t op, Outcome outcome, const std::string& text) {
  tracer_.record(EventKind::kAnswered, {op, word(outcome)}, text);
}

}  // namespace holdfast::scenarios

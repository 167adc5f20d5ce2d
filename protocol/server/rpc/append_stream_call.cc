#include "protocol/server/rpc/append_stream_call.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/append_many.h"

namespace holdfast::protocol_server {
namespace {

// Returns the order of a request to the member that begins with the entry at `index`.  An order
// only makes the coordinator refuse entries (appends.cc), so a wrong one cannot harm the log.
StreamOrder stream_order_at(const RpcAppends& request, std::size_t index) {
  const IdempotencyKey key = request.entries[index].key;
  if (request.last_sequence == 0 || key == IdempotencyKey{} || key.sequence > request.last_sequence)
    return {};
  return {.follows = index == 0 ? IdempotencyKey{} : request.entries[index - 1].key,
          .last_sequence = request.last_sequence};
}

// Returns true if the order of `packed` is also that of the entry at `index`.  The coordinator
// checks `last_sequence` only for keys that continue the first key of a request.
bool shares_stream_order(const AppendRequest& packed,
                         const RpcAppends& request,
                         std::size_t index) {
  const StreamOrder own = stream_order_at(request, index);
  if (own.last_sequence != packed.order.last_sequence) return false;
  const IdempotencyKey next{packed.key.client, packed.key.sequence + packed.count()};
  return own == StreamOrder{} || request.entries[index].key == next;
}

}  // namespace

RpcStreamLoad RpcStreamLoad::of(const RpcAppends& request) {
  RpcStreamLoad load{.requests = 1, .entries = request.entries.size()};
  for (const AppendRequest& entry : request.entries)
    load.bytes += entry.entry->size();
  return load;
}

RpcStreamLoad& RpcStreamLoad::operator+=(const RpcStreamLoad& other) {
  requests += other.requests;
  entries += other.entries;
  bytes += other.bytes;
  return *this;
}

RpcStreamLoad& RpcStreamLoad::operator-=(const RpcStreamLoad& other) {
  HOLDFAST_REQUIRE(other.requests <= requests && other.entries <= entries && other.bytes <= bytes);
  requests -= other.requests;
  entries -= other.entries;
  bytes -= other.bytes;
  return *this;
}

void RpcAppendStreamCall::take(std::vector<RpcAppends> requests) {
  for (RpcAppends& request : requests) {
    HOLDFAST_REQUIRE(!has_read_all_ && !held_.is_full());
    const RpcStreamLoad load = RpcStreamLoad::of(request);
    batches_.push_back({.request = std::move(request),
                        .load = load,
                        .results = std::vector<RpcAppended>(load.entries),
                        .missing = load.entries});
    held_ += load;
    unsent_ += load.entries;
  }
  hand_on();
  write_on();
  read_on();
}

// Moves `place` to the first entry at or after it, and returns the batch of that entry.  Requires:
// there is such an entry.
RpcAppendStreamCall::Batch& RpcAppendStreamCall::seek(Place& place) {
  if (place.batch < first_batch_) place = {first_batch_, 0};
  while (place.index == batches_.at(place.batch - first_batch_).load.entries)
    place = {place.batch + 1, 0};
  return batches_[place.batch - first_batch_];
}

// Entries of consecutive request messages share a request to the member if their timeouts and
// their orders agree.
void RpcAppendStreamCall::hand_on() {
  while (may_hand_on()) {
    RpcAppends& request = seek(next_).request;
    const Place first = next_;
    const StreamOrder order = stream_order_at(request, next_.index);
    AppendPack pack(std::move(request.entries[next_.index]));
    pack.request().order = order;
    const auto add_next = [&] {
      RpcAppends& later = seek(next_).request;
      AppendRequest& next = later.entries[next_.index];
      if (later.timeout != request.timeout ||
          !shares_stream_order(pack.request(), later, next_.index) ||
          !pack.add(next.entry, next.key, next.after))
        return false;
      next.entry = nullptr;
      return true;
    };
    do {
      ++next_.index;
      --unsent_;
      ++unanswered_;
    } while (may_hand_on() && add_next());
    const Duration timeout = request.timeout == Duration() ? kTimeout : request.timeout;
    const std::size_t count = pack.request().count();
    endpoint().ask(shared_from_this(),
                   {.id = 0,
                    .patience = std::min(timeout, kTimeoutMax),
                    .body = std::move(pack.request()),
                    .waits_while_moving = request.timeout == Duration()},
                   [this, first, count](const Response& response) {
                     answered(first, outcomes_of(response, count));
                   });
  }
}

void RpcAppendStreamCall::answered(Place place, const std::vector<AppendOutcome>& outcomes) {
  if (ended()) return;
  HOLDFAST_CHECK(outcomes.size() <= unanswered_, outcomes.size(), unanswered_);
  for (const auto& [position, failed] : outcomes) {
    if (failed && (!last_failed_ || *last_failed_ != *failed)) last_failed_ = failed;
    Batch& batch = seek(place);
    HOLDFAST_CHECK(batch.missing > 0);
    --batch.missing;
    batch.results[place.index++] = {position, failed ? last_failed_ : nullptr};
  }
  unanswered_ -= outcomes.size();
  // The remaining entries are passed on in a later task, because this may be called from inside an
  // event handler of the node.
  if (unsent_ > 0 && !std::exchange(will_hand_on_, true)) {
    post([this, token = posted_.token()] {
      will_hand_on_ = false;
      hand_on();
    });
  }
  write_on();
}

void RpcAppendStreamCall::write_on() {
  if (writing_ > 0) return;
  std::vector<std::vector<RpcAppended>> responses;
  for (; writing_ < batches_.size() && batches_[writing_].missing == 0; ++writing_)
    responses.push_back(std::move(batches_[writing_].results));
  if (writing_ > 0) write(responses);
}

void RpcAppendStreamCall::written() {
  HOLDFAST_REQUIRE(writing_ > 0);
  for (; writing_ > 0; --writing_, ++first_batch_) {
    HOLDFAST_CHECK(!batches_.empty() && batches_.front().missing == 0, first_batch_);
    held_ -= batches_.front().load;
    batches_.pop_front();
  }
  write_on();
  read_on();
  end_if_done();
}

void RpcAppendStreamCall::read_on() {
  if (!has_read_all_ && !held_.is_full()) read(held_);
}

void RpcAppendStreamCall::stop_reading(const std::optional<Failed>& refusal) {
  has_read_all_ = true;
  refusal_ = refusal;
  end_if_done();
}

void RpcAppendStreamCall::end_if_done() {
  if (!has_read_all_ || !batches_.empty()) return;
  refusal_ ? fail(*refusal_) : end({});
}

void RpcAppendStreamCall::check_state() const {
  RpcStreamLoad load;
  std::size_t missing = 0;
  for (const Batch& batch : batches_) {
    load += batch.load;
    missing += batch.missing;
  }
  HOLDFAST_CHECK(load.requests == held_.requests, load.requests, held_.requests);
  HOLDFAST_CHECK(load.entries == held_.entries, load.entries, held_.entries);
  HOLDFAST_CHECK(load.bytes == held_.bytes, load.bytes, held_.bytes);
  HOLDFAST_CHECK(missing == unsent_ + unanswered_, missing, unsent_, unanswered_);
  HOLDFAST_CHECK(will_hand_on_ ? posted_.count() > 0 : !may_hand_on(), unsent_, unanswered_);
  HOLDFAST_CHECK(writing_ <= batches_.size(), writing_, batches_.size());
  HOLDFAST_CHECK(writing_ > 0 || batches_.empty() || batches_.front().missing > 0);
}

}  // namespace holdfast::protocol_server

#include "protocol/server/rpc/append_stream_call.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/append_many.h"

namespace holdfast::protocol_service {

void RpcAppendStreamCall::take(RpcAppends request) {
  HOLDFAST_REQUIRE(reading_);
  HOLDFAST_CHECK(!has_more());
  reading_ = false;
  request_ = std::move(request);
  handed_on_ = 0;
  Batch& batch = *batches_.emplace_back(std::make_unique<Batch>());
  batch.missing = request_.entries.size();
  batch.results.resize(batch.missing);
  for (const AppendRequest& entry : request_.entries)
    batch.entry_bytes += entry.entry->size();
  entries_ += batch.missing;
  entry_bytes_ += batch.entry_bytes;
  hand_on();
  write_on();
}

void RpcAppendStreamCall::hand_on() {
  const Duration timeout = request_.timeout == Duration() ? kTimeout : request_.timeout;
  while (has_more() && unanswered_ < kEntriesMax) {
    const std::size_t index = handed_on_++;
    AppendPack pack(std::move(request_.entries[index]));
    for (++unanswered_; has_more() && unanswered_ < kEntriesMax; ++handed_on_, ++unanswered_) {
      AppendRequest& next = request_.entries[handed_on_];
      if (!pack.add(next.entry, next.key, next.after)) break;
      next.entry = nullptr;
    }
    endpoint().ask(
        shared_from_this(),
        {.id = 0, .patience = std::min(timeout, kTimeoutMax), .body = std::move(pack.request())},
        [this, batch = batches_.back().get(), index, count = handed_on_ - index](
            const Response& response) { answered(*batch, index, outcomes_of(response, count)); });
  }
  read_on();
}

void RpcAppendStreamCall::answered(Batch& batch,
                                   std::size_t index,
                                   const std::vector<AppendOutcome>& outcomes) {
  if (ended()) return;
  HOLDFAST_CHECK(outcomes.size() <= batch.missing, outcomes.size(), batch.missing);
  HOLDFAST_CHECK(outcomes.size() <= unanswered_, outcomes.size(), unanswered_);
  for (const auto& [position, failed] : outcomes) {
    if (failed && (!last_failed_ || *last_failed_ != *failed)) last_failed_ = failed;
    batch.results[index++] = {position, failed ? last_failed_ : nullptr};
  }
  unanswered_ -= outcomes.size();
  // The remaining entries are passed on in a later task, because this may be called from inside an
  // event handler of the node.
  if (has_more() && !std::exchange(will_hand_on_, true)) {
    post([this] {
      will_hand_on_ = false;
      hand_on();
    });
  }
  batch.missing -= outcomes.size();
  if (batch.missing == 0) write_on();
}

void RpcAppendStreamCall::write_on() {
  if (writing_ || batches_.empty() || batches_.front()->missing > 0) return;
  writing_ = true;
  write(batches_.front()->results);
}

void RpcAppendStreamCall::written() {
  HOLDFAST_REQUIRE(writing_);
  writing_ = false;
  entries_ -= batches_.front()->results.size();
  entry_bytes_ -= batches_.front()->entry_bytes;
  batches_.pop_front();
  write_on();
  read_on();
  end_if_done();
}

void RpcAppendStreamCall::read_on() {
  if (reading_ || has_read_all_ || has_more()) return;
  if (entries_ >= kEntriesMax || batches_.size() >= kBatchesMax || entry_bytes_ >= kBytesMax)
    return;
  reading_ = true;
  read();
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

}  // namespace holdfast::protocol_service

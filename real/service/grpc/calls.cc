#include "real/service/grpc/calls.h"

#include <algorithm>
#include <chrono>

#include <grpc/grpc_security_constants.h>

namespace holdfast::real::grpc_api {
namespace {

// Of clients that name no deadline; and of what a stream asks for at a time.
constexpr Duration kPatience = Duration::seconds(10);
constexpr Duration kPatienceMax = Duration::seconds(3600);
// A wait for what is not learned is asked for so long at a time: nobody tells the member that a
// client has gone.
constexpr Duration kWait = Duration::seconds(10);
// Before a read that the member had no time for is tried again.
constexpr Duration kPause = Duration::milliseconds(20);

Duration until(std::chrono::system_clock::time_point deadline) {
  if (deadline == std::chrono::system_clock::time_point::max()) return kPatience;
  const auto left = deadline - std::chrono::system_clock::now();
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(left).count();
  return Duration::milliseconds(
      std::clamp<std::int64_t>(milliseconds, 1, kPatienceMax.ns() / 1'000'000));
}

bool is_change(const decltype(Request::body)& body) {
  return std::holds_alternative<AppendRequest>(body) ||
         std::holds_alternative<TruncateRequest>(body) ||
         std::holds_alternative<RetentionRequest>(body) ||
         std::holds_alternative<ChangeMembersRequest>(body);
}

Failed stopping() {
  return {.kind = ErrorKind::kStopping, .text = "this member is shutting down; ask another one"};
}

}  // namespace

// --- what calls have in common

bool Calls::add(const std::shared_ptr<Call>& call) {
  const std::lock_guard lock(mutex_);
  calls_.insert(call);
  return !stopped_;
}

void Calls::remove(const std::shared_ptr<Call>& call) {
  const std::lock_guard lock(mutex_);
  calls_.erase(call);
}

void Calls::stop() {
  std::set<std::shared_ptr<Call>> all;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    all = calls_;
  }
  for (const auto& call : all)
    call->stop();
}

void Calls::ask(const std::shared_ptr<Call>& call,
                Request request,
                std::function<void(const Response&)> answered) {
  if (winding_down_) return answered({0, stopping()});
  const bool writes = is_change(request.body);
  waiting_ += writes ? 1 : 0;
  request.forward = true;
  request.peer = call->peer();
  handle_(std::move(request),
          [this, writes, weak = std::weak_ptr(call), answered = std::move(answered)](
              const Response& response) {
            waiting_ -= writes ? 1 : 0;
            if (const auto alive = weak.lock()) answered(response);
          });
}

Call::Call(Calls& calls, grpc::CallbackServerContext& context)
    : calls_(calls),
      context_(context),
      peer_(calls.credentials().peer_of(context)) {}

void Call::end(const grpc::Status& status) {
  if (std::exchange(ended_, true)) return;
  finish(status);
}

void Call::fail(const Failed& failed) {
  if (ended_) return;
  if (failed.kind != ErrorKind::kTruncated) return end_with(failed, std::nullopt);
  ask(StatusRequest{}, [this, failed](const Response& response) {
    const auto* const status = std::get_if<MemberStatus>(&response.body);
    if (status == nullptr) return end_with(std::get<Failed>(response.body), std::nullopt);
    if (failed.position < status->begin) return end_with(failed, status->begin);
    // The coordinator has refused a hold, and this member has yet to learn the truncation.
    ask(CatchupRequest{}, [this, failed](const Response& caught_up) {
      const auto* const other = std::get_if<Failed>(&caught_up.body);
      other == nullptr ? fail(failed) : end_with(*other, std::nullopt);
    });
  });
}

void Call::end_with(const Failed& failed, std::optional<Position> begin) {
  v1::Failure failure;
  fill(failure, failed, calls_.config());
  if (begin) failure.set_begin(begin->value);
  context_.AddTrailingMetadata(kFailureKey, failure.SerializeAsString());
  end(status_of(failed));
}

void Call::stop() {
  if (!owes_outcome()) return fail(stopping());
  fail({.kind = ErrorKind::kUnknown,
        .text = "outcome unknown: the write may already be in the log, or may still be added: this "
                "member is shutting down; repeat it at another one, an append with the same key"});
}

Duration Call::patience() const {
  return until(context_.deadline());
}

void Call::ask(decltype(Request::body) body,
               Duration patience,
               std::function<void(const Response&)> answered) {
  is_writing_ = is_change(body);
  calls_.ask(shared_from_this(),
             {.id = 0, .patience = patience, .body = std::move(body)},
             [this, answered = std::move(answered)](const Response& response) {
               is_writing_ = false;
               if (!ended_) answered(response);
             });
}

// --- reading

ReadCall::ReadCall(Calls& calls, grpc::CallbackServerContext& context, const Reading& reading)
    : WriterCall(calls, context),
      reading_(reading),
      again_(calls.loop(), [this] { read_on(); }) {}

void ReadCall::begin() {
  if (reading_.wrong) return fail(*reading_.wrong);
  reading_.await ? await_first() : catch_up_first();
}

void ReadCall::await_first() {
  const Duration left = patience();
  const bool again = left > kWait;
  ask(ReadRequest{reading_.await, reading_.await, reading_.await},
      std::min(left, kWait),
      [this, again](const Response& response) {
        const auto* failed = std::get_if<Failed>(&response.body);
        // What was waited for may be truncated: the range decides whether that matters.
        if (failed == nullptr || failed->kind == ErrorKind::kTruncated) return catch_up_first();
        if (again && failed->kind == ErrorKind::kNotCaughtUp) return await_first();
        fail(*failed);
      });
}

void ReadCall::catch_up_first() {
  if (!reading_.linearizable) return find_first();
  ask(CatchupRequest{}, [this](const Response& response) {
    if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
    find_first();
  });
}

void ReadCall::find_first() {
  if (!reading_.since_ms) return choose_range();
  ask(FindRequest{*reading_.since_ms}, [this](const Response& response) {
    if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
    reading_.from = std::get<Found>(response.body).position;
    if (reading_.to && *reading_.to < *reading_.from) return end(grpc::Status::OK);
    choose_range();
  });
}

void ReadCall::choose_range() {
  ask(StatusRequest{}, [this](const Response& response) {
    if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
    take_range(std::get<MemberStatus>(response.body));
  });
}

void ReadCall::take_range(const MemberStatus& status) {
  const Position after = status.learned ? status.learned->next() : status.begin;
  next_ = reading_.from.value_or(reading_.follow ? after : status.begin);
  if (reading_.to) {
    last_ = *reading_.to;
  } else if (after > next_) {
    last_ = after.previous();
  } else if (reading_.follow) {
    // Of what is to come, the first.
    last_ = next_;
  } else {
    return end(grpc::Status::OK);
  }
  read_on();
}

void ReadCall::read_on() {
  if (ended()) return;
  const auto await = reading_.follow ? std::optional(next_) : std::nullopt;
  ask(ReadRequest{next_, last_, await},
      reading_.follow ? std::min(patience(), kWait) : patience(),
      [this, to = last_](const Response& response) { take_page(response, to); });
}

void ReadCall::take_page(const Response& response, Position to) {
  if (const auto* failed = std::get_if<Failed>(&response.body)) {
    if (failed->kind == ErrorKind::kOverloaded) {
      again_.set(calls().loop().now() + kPause);
    } else if (reading_.follow && failed->kind == ErrorKind::kNotCaughtUp) {
      // Nothing came.
      read_on();
    } else {
      fail(*failed);
    }
    return;
  }
  Entries page = std::get<Entries>(response.body);
  next_ = page.next.value_or(to.next());
  // Entries that were appended after the search may be older than a time to come.
  const auto is_early = [this](const ReadEntry& entry) {
    return entry.time_ms != 0 && entry.time_ms < reading_.since_ms.value_or(0);
  };
  if (std::erase_if(page.entries, is_early) > 0 && page.entries.empty()) return written();
  v1::Page out;
  fill(out, page);
  out.set_next(next_.value);
  write(out);
}

void ReadCall::written() {
  if (next_ <= last_) return read_on();
  if (!reading_.follow) return end(grpc::Status::OK);
  reading_.from = next_;
  choose_range();
}

// --- appending

void AppendStreamCall::OnReadDone(bool ok) {
  const auto request = std::make_shared<v1::AppendStreamRequest>();
  const auto refusal = ok ? parse_payload(incoming_, calls().config(), *request) : std::nullopt;
  post([this, ok, request, refusal] {
    ok && !refusal ? take(std::move(*request)) : stop_reading(refusal);
  });
}

void AppendStreamCall::take(v1::AppendStreamRequest&& request) {
  reading_ = false;
  request_ = std::move(request);
  handed_on_ = 0;
  Batch& batch = *batches_.emplace_back(std::make_unique<Batch>());
  batch.missing = request_.entries_size();
  for (const v1::AppendRequest& entry : request_.entries()) {
    batch.response.add_results();
    batch.entry_bytes += entry.entry().size();
  }
  entries_ += static_cast<std::size_t>(batch.missing);
  entry_bytes_ += batch.entry_bytes;
  hand_on();
  write_on();
}

void AppendStreamCall::hand_on() {
  const Duration patience =
      request_.patience_ms() == 0 ? kPatience : Duration::milliseconds(request_.patience_ms());
  while (has_more() && unanswered_ < kEntriesMax) {
    const int index = handed_on_++;
    ++unanswered_;
    calls().ask(shared_from_this(),
                {.id = 0,
                 .patience = std::min(patience, kPatienceMax),
                 .body = request_of(std::move(*request_.mutable_entries(index)))},
                [this, batch = batches_.back().get(), index](const Response& response) {
                  answered(*batch, index, response);
                });
  }
  read_on();
}

void AppendStreamCall::answered(Batch& batch, int index, const Response& response) {
  if (ended()) return;
  v1::AppendResult& result = *batch.response.mutable_results(index);
  if (const auto* failed = std::get_if<Failed>(&response.body)) {
    v1::Failure& failure = *result.mutable_failure();
    if (batch.text_bytes < kTextBytesMax) {
      fill(failure, *failed, calls().config());
      batch.text_bytes += failure.text().size() + failure.coordinator_address().size();
    } else {
      failure.set_kind(std::string(error_name(failed->kind)));
    }
  } else {
    result.set_position(std::get<Written>(response.body).position.value);
  }
  --unanswered_;
  // Later: this may be inside a step of the member.
  if (has_more() && !std::exchange(will_hand_on_, true)) {
    post([this] {
      will_hand_on_ = false;
      hand_on();
    });
  }
  if (--batch.missing == 0) write_on();
}

void AppendStreamCall::write_on() {
  if (writing_ || batches_.empty() || batches_.front()->missing > 0) return;
  writing_ = true;
  write(batches_.front()->response);
}

void AppendStreamCall::written() {
  writing_ = false;
  entries_ -= static_cast<std::size_t>(batches_.front()->response.results_size());
  entry_bytes_ -= batches_.front()->entry_bytes;
  batches_.pop_front();
  write_on();
  read_on();
  end_if_done();
}

void AppendStreamCall::read_on() {
  if (reading_ || has_read_all_ || has_more()) return;
  if (entries_ >= kEntriesMax || batches_.size() >= kBatchesMax || entry_bytes_ >= kBytesMax)
    return;
  reading_ = true;
  StartRead(&incoming_);
}

void AppendStreamCall::stop_reading(const std::optional<Failed>& refusal) {
  has_read_all_ = true;
  refusal_ = refusal;
  end_if_done();
}

void AppendStreamCall::end_if_done() {
  if (!has_read_all_ || !batches_.empty()) return;
  refusal_ ? fail(*refusal_) : end(grpc::Status::OK);
}

}  // namespace holdfast::real::grpc_api

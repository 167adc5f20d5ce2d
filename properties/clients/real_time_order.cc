#include "properties/clients/real_time_order.h"

#include <algorithm>

#include <fmt/format.h>

namespace holdfast::properties {

RealTimeOrder::RealTimeOrder(const JudgeContext& context)
    : Judge(kRealTimeOrder,
            {EventKind::kAppendCalled,
             EventKind::kAppendReturned,
             EventKind::kTruncateCalled,
             EventKind::kTruncateReturned,
             EventKind::kElectCalled,
             EventKind::kElectReturned},
            context) {}

void RealTimeOrder::on_event(const Event& e) {
  const bool is_call = e.kind == EventKind::kAppendCalled || e.kind == EventKind::kTruncateCalled ||
                       e.kind == EventKind::kElectCalled;
  is_call ? called(e) : returned(e);
}

void RealTimeOrder::called(const Event& e) {
  Call& call = calls_.at(e.word(0)) = {.floor = acknowledged_, .seq = e.seq};
  if (e.kind != EventKind::kAppendCalled) return;
  call.digest = e.word(1);
  Appended& appended = appended_.at(call.digest);
  appended.is_repeated = appended.first.digest != 0;
  if (!appended.is_repeated) {
    appended.first = call;
    // The streams of machines have the highest numbers, which no client's stream reaches.
    if (e.node != facts().members().clients) appended.stream = ~std::uint64_t{e.node.value};
  } else if (e.word(2) != 0 || e.word(3) != 0) {
    // A repeat with the same key gets the position of the first append.
    call.floor = appended.first.floor;
    call.again = true;
  }
}

void RealTimeOrder::returned(const Event& e) {
  const OpResult result = OpResult::of(e);
  const Call* found = calls_.find(result.op);
  if (found == nullptr) return;
  const Call call = *found;
  calls_.erase(result.op);
  const bool is_of_machine = e.node != facts().members().clients;
  if (call.digest != 0 && is_of_machine) appended_.at(call.digest).returned_seq = e.seq;
  if (result.outcome != Outcome::kOk) return;
  if (e.kind == EventKind::kElectReturned) {
    election_seq_ = std::max(election_seq_, call.seq);
    return;
  }
  const Position p = result.position;
  check_floor(e, call, p);
  const Position frontier = facts().chosen().frontier();
  if (p >= frontier) {
    violated(e,
             fmt::format("operation {} was acknowledged at position {}, while position {} is not "
                         "chosen",
                         result.op,
                         p.value,
                         frontier.value));
  }
  // on_chosen() has checked the order of a value that was appended only once.
  const bool is_checked = call.digest != 0 && !appended_.at(call.digest).is_repeated;
  if (is_of_machine && !call.again && !is_checked)
    check_order(~std::uint64_t{e.node.value}, {call.seq, {p, e.seq}});
  if (!acknowledged_ || acknowledged_->position < p) acknowledged_ = Claim{p, e.seq};
}

void RealTimeOrder::on_chosen(const Event& e, const Decision& decision) {
  if (decision.value.type() != ValueType::kAppend) return;
  Appended* const appended = appended_.find(decision.value.digest);
  if (appended == nullptr) return;
  check_floor(e, appended->first, decision.position);
  if (appended->is_repeated || appended->chosen) return;
  appended->chosen = {decision.position, e.seq};
  if (appended->stream) check_order(*appended->stream, {appended->first.seq, *appended->chosen});
  if (!appended->returned_seq || *appended->returned_seq > election_seq_) return;
  violated(e,
           fmt::format("the append that returned{} is chosen at position {}, although the election "
                       "that began{} has settled its outcome",
                       at_event(*appended->returned_seq),
                       decision.position.value,
                       at_event(election_seq_)));
}

void RealTimeOrder::add_to_stream(std::uint64_t digest, std::uint64_t stream) {
  Appended& appended = appended_.at(digest);
  appended.stream = stream;
  if (appended.chosen) check_order(stream, {appended.first.seq, *appended.chosen});
}

void RealTimeOrder::check_floor(const Event& e, const Call& call, Position p) {
  if (!call.floor || p > call.floor->position) [[likely]]
    return;
  violated(e,
           fmt::format("a call{} landed at position {}, but began after position {} was "
                       "acknowledged{}",
                       at_event(call.seq),
                       p.value,
                       call.floor->position.value,
                       at_event(call.floor->seq)));
}

void RealTimeOrder::check_order(std::uint64_t stream, const Latest& call) {
  std::optional<Latest>& latest = latest_.at(stream);
  const bool is_highest = !latest || latest->place.position < call.place.position;
  if (latest && latest->called_seq != call.called_seq &&
      (latest->called_seq < call.called_seq) != is_highest) {
    violated(facts().members().clients,
             fmt::format("a call{} landed at position {}, and another call of the same machine or "
                         "stream{} at position {}",
                         at_event(call.called_seq),
                         call.place.position.value,
                         at_event(latest->called_seq),
                         latest->place.position.value));
  }
  if (is_highest) latest = call;
}

}  // namespace holdfast::properties

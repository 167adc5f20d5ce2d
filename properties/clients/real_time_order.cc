#include "properties/clients/real_time_order.h"

#include <algorithm>

#include <fmt/format.h>

namespace holdfast::properties {

RealTimeOrder::RealTimeOrder(const JudgeContext& context)
    : Judge(kRealTimeOrder,
            {EventKind::kAppendCalled,
             EventKind::kAppendReturned,
             EventKind::kTruncateCalled,
             EventKind::kTruncateReturned},
            context) {}

void RealTimeOrder::on_event(const Event& e) {
  if (e.kind == EventKind::kAppendCalled || e.kind == EventKind::kTruncateCalled) {
    called(e);
  } else {
    returned(e);
  }
}

void RealTimeOrder::called(const Event& e) {
  Call& call = calls_.at(e.word(0));
  call = {.floor = acknowledged_, .number = ++numbers_[e.node.value], .again = false};
  if (e.kind != EventKind::kAppendCalled) return;
  // A call's `floor` is the highest position that was acknowledged before the call began.  If a
  // value is appended again, the chosen entry may stem from the first call, so the first call's
  // floor, which is the lowest, is kept.
  const std::optional<Claim>* first = floors_.find(e.word(1));
  if (first == nullptr) {
    floors_.at(e.word(1)) = acknowledged_;
  } else if (e.word(2) != 0 || e.word(3) != 0) {
    // A repeated append with the same idempotency key gets the position of the first append.  So
    // its position need only lie above what was acknowledged before the first call (`floor`).
    call.floor = *first;
    call.again = true;
  }
}

void RealTimeOrder::returned(const Event& e) {
  const OpResult result = OpResult::of(e);
  const Call* found = calls_.find(result.op);
  if (found == nullptr) return;
  const Call call = *found;
  calls_.erase(result.op);
  if (result.outcome != Outcome::kOk) return;
  const Position p = result.position;
  if (call.floor && p <= call.floor->position) {
    violated(e,
             fmt::format("operation {} landed at position {}, but began after position {} was "
                         "acknowledged{}",
                         result.op,
                         p.value,
                         call.floor->position.value,
                         at_event(call.floor->seq)));
  }
  const Position frontier = facts().chosen().frontier();
  if (p >= frontier) {
    violated(e,
             fmt::format("operation {} was acknowledged at position {}, while position {} is not "
                         "chosen",
                         result.op,
                         p.value,
                         frontier.value));
  }
  if (!call.again && e.node != facts().members().clients) check_node_order(e, call, p);
  if (!acknowledged_ || acknowledged_->position < p) acknowledged_ = Claim{p, e.seq};
}

void RealTimeOrder::check_node_order(const Event& e, const Call& call, Position p) {
  std::optional<Latest>& latest = latest_[e.node.value];
  if (latest && (latest->number < call.number) != (latest->position < p)) {
    violated(
        e,
        fmt::format("call {} of this machine landed at position {}, its call {} was acknowledged "
                    "at position {}{}",
                    call.number,
                    p.value,
                    latest->number,
                    latest->position.value,
                    at_event(latest->seq)));
  }
  if (!latest || latest->position < p)
    latest = Latest{.number = call.number, .position = p, .seq = e.seq};
}

void RealTimeOrder::streamed(std::span<const Position> positions) {
  const auto later = std::is_sorted_until(positions.begin(), positions.end());
  if (later == positions.end()) return;
  violated(facts().members().clients,
           fmt::format("a stream sent two entries; the first landed at position {}, and "
                       "the second at position {}",
                       (later - 1)->value,
                       later->value));
}

void RealTimeOrder::on_chosen(const Event& e, const Decision& decision) {
  if (decision.value.type() != ValueType::kAppend) return;
  const std::optional<Claim>* floor = floors_.find(decision.value.digest);
  if (floor == nullptr || !*floor || decision.position > (*floor)->position) [[likely]]
    return;
  violated(e,
           fmt::format("append {:016x} is chosen at position {}, but began after position {} was "
                       "acknowledged{}",
                       decision.value.digest,
                       decision.position.value,
                       (*floor)->position.value,
                       at_event((*floor)->seq)));
}

}  // namespace holdfast::properties

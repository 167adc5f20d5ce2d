#include "properties/clients/exactly_once.h"

#include <fmt/format.h>

#include "protocol/model/action.h"

namespace holdfast::properties {

ExactlyOnce::ExactlyOnce(const JudgeContext& context)
    : Judge(kExactlyOnce,
            {EventKind::kAppendCalled,
             EventKind::kAppendReturned,
             EventKind::kTruncateCalled,
             EventKind::kTruncateReturned},
            context) {}

void ExactlyOnce::on_event(const Event& e) {
  if (e.kind == EventKind::kAppendCalled || e.kind == EventKind::kTruncateCalled) {
    const bool truncates = e.kind == EventKind::kTruncateCalled;
    const std::uint64_t digest = truncates ? Value::truncate({e.word(1)}).digest() : e.word(1);
    pending_.at(e.word(0)) = digest;
    Appended& appended = appended_.at(digest);
    appended.is_truncation = truncates;
    ++appended.calls;
    return;
  }
  const OpResult result = OpResult::of(e);
  const std::uint64_t* digest = pending_.find(result.op);
  if (digest != nullptr && result.outcome == Outcome::kFailed) {
    Appended& appended = appended_.at(*digest);
    ++appended.failed;
    appended.failed_seq = e.seq;
    check(e, *digest, appended);
  }
  pending_.erase(result.op);
}

void ExactlyOnce::on_chosen(const Event& e, const Decision& decision) {
  if (decision.value.type() == ValueType::kNop) return;
  Appended* appended = appended_.find(decision.value.digest);
  // A value that no client of this simulated run appended is not counted.  A separate check,
  // `validity`, reports it unless it was on a disk before the run began.
  if (appended == nullptr) return;
  // A value is counted only once per position.  The same value can be reported as chosen there
  // again, at each ballot, if a member on an older copy of its disk caused it to be chosen as a
  // second value.
  if (appended->chosen > 0 && appended->latest.position == decision.position) return;
  if (++appended->chosen == 1) appended->first = {decision.position, e.seq};
  appended->latest = {decision.position, e.seq};
  check(e, decision.value.digest, *appended);
}

void ExactlyOnce::denied(std::uint64_t digest) {
  const Appended& appended = appended_.at(digest);
  if (appended.chosen == 0) return;
  violated(facts().members().clients,
           fmt::format("a repeat of append {:016x} fails, but the entry is at position {}{}",
                       digest,
                       appended.first.position.value,
                       at_event(appended.first.seq)));
}

void ExactlyOnce::check(const Event& e, std::uint64_t digest, const Appended& appended) {
  if (appended.chosen + appended.failed <= appended.calls) [[likely]]
    return;
  if (appended.is_truncation && appended.failed < appended.calls) return;
  violated(e,
           fmt::format("{} {:016x} was called {} times, of which {} failed{}, but is chosen at {} "
                       "positions, first at position {}{} and last at position {}{}",
                       appended.is_truncation ? "truncation" : "append",
                       digest,
                       appended.calls,
                       appended.failed,
                       at_event(appended.failed_seq),
                       appended.chosen,
                       appended.first.position.value,
                       at_event(appended.first.seq),
                       appended.latest.position.value,
                       at_event(appended.latest.seq)));
}

}  // namespace holdfast::properties

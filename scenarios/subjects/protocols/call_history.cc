#include "scenarios/subjects/protocols/call_history.h"

#include <algorithm>
#include <exception>
#include <utility>

#include <fmt/format.h>

namespace holdfast::testing::user {

Call make_call(const ProtocolCall& kind,
               std::uint64_t number,
               const std::string& key,
               std::uint64_t seed) {
  return {.number = number,
          .name = kind.name,
          .role = kind.role,
          .key = kind.role == Role::kOther ? "" : key,
          .input = kind.role == Role::kWrite ? fmt::format("<{}>", number) : "",
          .seed = seed};
}

CallHistory::CallHistory(History history) : history_(std::move(history)) {
  for (const Call& call : history_)
    latest_ = std::max(latest_, call.outcome == Outcome::kUnknown ? call.called : call.returned);
}

bool CallHistory::update(const Call& call, Instant now) {
  latest_ = std::max(now, latest_ + Duration::nanoseconds(1));
  const auto known = std::ranges::lower_bound(history_, call.number, {}, &Call::number);
  if (known == history_.end() || known->number != call.number) {
    history_.insert(known, call)->called = latest_;
    return true;
  }
  if (known->outcome != Outcome::kUnknown || call.outcome == Outcome::kUnknown) return false;
  known->outcome = call.outcome;
  known->output = call.output;
  known->member = call.member;
  known->returned = latest_;
  return false;
}

std::optional<Violation> CallHistory::check(const Protocol& protocol,
                                            std::string& undecided) const {
  for (const Check& check : protocol.checks) {
    try {
      const std::optional<Objection> objection = check.find(history_);
      if (!objection) continue;
      if (!objection->is_undecided)
        return Violation{.judge = check.name, .text = objection->text, .calls = objection->calls};
      // The text from linearizable() recommends settings that only a state machine's test has, so
      // it is replaced by advice that suits a protocol.
      undecided =
          fmt::format("the check {} could not decide: {}",
                      check.name,
                      check.name == "linearizable" ? "more `keys` may help" : objection->text);
    } catch (const std::exception& error) {
      return Violation{.judge = std::string(kNoException),
                       .text = fmt::format("the check {} threw: {}", check.name, error.what())};
    }
  }
  return std::nullopt;
}

}  // namespace holdfast::testing::user

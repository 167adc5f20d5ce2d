#include "properties/clients/once_per_key.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/env/hash.h"

namespace holdfast::properties {

OncePerKey::OncePerKey(const JudgeContext& context)
    : Judge(kOncePerKey, {EventKind::kAppendCalled, EventKind::kAppendReturned}, context) {}

void OncePerKey::on_event(const Event& e) {
  if (e.kind == EventKind::kAppendCalled) {
    if (e.word(2) == 0 && e.word(3) == 0) return;
    const Key key = mix(e.word(2), e.word(3));
    keys_.at(e.word(1)) = key;
    pending_.at(e.word(0)) = key;
    return;
  }
  const OpResult result = OpResult::of(e);
  const Key* key = pending_.find(result.op);
  if (key != nullptr && result.outcome == Outcome::kOk) place(e, *key, result.position);
  pending_.erase(result.op);
}

void OncePerKey::on_chosen(const Event& e, const Decision& decision) {
  if (decision.value.type() != ValueType::kAppend) return;
  const Key* key = keys_.find(decision.value.digest);
  if (key != nullptr) place(e, *key, decision.position);
}

void OncePerKey::protect(const IdempotencyKey& key, Protection protection) {
  Protection& known = protections_.at(mix(key.client, key.sequence));
  known = std::max(known, protection);
}

void OncePerKey::place(const Event& e, Key key, Position p) {
  std::optional<Claim>& known = places_.at(key);
  if (!known) known = Claim{p, e.seq};
  if (known->position == p) return;
  const Claim before = *known;
  const Position first = std::min(before.position, p);
  const Position second = std::max(before.position, p);
  if (p == second) known = Claim{p, e.seq};
  if (protections_.at(key) == Protection::kAfter) {
    return violated(e,
                    fmt::format("entries with one key ({:016x}) are at positions {} and {}, "
                                "although every attempt was to send `after`",
                                key,
                                first.value,
                                second.value));
  }
  if (first < facts().chosen().truncated()) return;
  if (second.value - first.value > facts().members().key_positions) return;
  violated(
      e,
      fmt::format("entries with one key ({:016x}) are at positions {} and {}: the first is not "
                  "truncated, and keys are remembered for {} positions; position {} got the key{}",
                  key,
                  first.value,
                  second.value,
                  facts().members().key_positions,
                  before.position.value,
                  at_event(before.seq)));
}

}  // namespace holdfast::properties

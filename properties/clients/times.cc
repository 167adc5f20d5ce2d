#include "properties/clients/times.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

namespace holdfast::properties {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;

}  // namespace

void Times::stop_watching() {
  watches_ = false;
  called_ns_.clear();
}

void Times::asked_for_age(std::int64_t age_ns) {
  age_ns_ = std::min(age_ns, age_ns_.value_or(age_ns));
}

void Times::asked_to_truncate(Position to) {
  truncated_ = std::max(truncated_, to);
}

void Times::truncates(NodeId coordinator, Position to, std::int64_t age_ns, std::int64_t now_ns) {
  for (auto entry = chosen_ns_.lower_bound(truncated_);
       watches_ && entry != chosen_ns_.end() && entry->first < to;
       ++entry) {
    if (age_ns != 0 && now_ns - entry->second >= age_ns) continue;
    return violated(
        coordinator,
        fmt::format("retention removes position {} after {} ms, but the log now has {}",
                    entry->first.value,
                    (now_ns - entry->second) / kNsPerMs,
                    age_ns == 0 ? "no limit" : fmt::format("the limit {} ms", age_ns / kNsPerMs)));
  }
}

void Times::on_event(const Event& e) {
  if (!watches_) return;
  if (e.kind == EventKind::kBegin) return check_age(e, Position{e.word(0)});
  const IdempotencyKey key{.client = e.word(2), .sequence = e.word(3)};
  if (key != IdempotencyKey{}) called_ns_.try_emplace(key, e.time_ns);
  value_ns_.try_emplace(e.word(1), e.time_ns);
}

void Times::on_chosen(const Event&, const Decision& decision) {
  const auto called = value_ns_.find(decision.value.digest);
  if (called != value_ns_.end()) chosen_ns_[decision.position] = called->second;
}

void Times::check_age(const Event& e, Position begin) {
  const auto kept = chosen_ns_.lower_bound(begin);
  for (auto entry = chosen_ns_.begin(); entry != kept; ++entry) {
    const std::int64_t age_ns = e.time_ns - entry->second;
    if (entry->first < truncated_ || !age_ns_ || age_ns >= *age_ns_) continue;
    violated(e,
             fmt::format("retention removes position {} after {} ms; the limit is {} ms",
                         entry->first.value,
                         age_ns / kNsPerMs,
                         *age_ns_ / kNsPerMs));
    break;
  }
  chosen_ns_.erase(chosen_ns_.begin(), kept);
}

void Times::read(NodeId member, const Reading& entry, std::int64_t now_ns) {
  const auto called = called_ns_.find(entry.key);
  if (called == called_ns_.end()) return;
  const auto [at, is_new] = read_ns_.try_emplace(entry.position, entry.time_ns);
  if (!is_new) return;
  const auto object_that = [&](std::int64_t ns, const char* what) {
    violated(member,
             fmt::format(
                 "the time of position {} is {} ms {}", entry.position.value, ns / kNsPerMs, what));
  };
  if (entry.is_unsure && !doubtful_.contains(entry.position)) {
    violated(member,
             fmt::format("the time of position {} is unsure, but no fault has hidden a clock",
                         entry.position.value));
  }
  if (entry.is_unsure) unsure_ns_[entry.position] = called->second;
  if (!entry.is_unsure && entry.time_ns < called->second - kErrorMaxNs)
    object_that(called->second - entry.time_ns, "before its append");
  if (entry.time_ns > now_ns + kErrorMaxNs) object_that(entry.time_ns - now_ns, "in the future");
  if (at != read_ns_.begin() && std::prev(at)->second > entry.time_ns)
    object_that(std::prev(at)->second - entry.time_ns, "before that of an earlier position");
  if (std::next(at) != read_ns_.end() && std::next(at)->second < entry.time_ns)
    object_that(entry.time_ns - std::next(at)->second, "after that of a later position");
}

void Times::found(NodeId member, const Search& search) {
  for (auto at = read_ns_.lower_bound(search.begin); at != read_ns_.end(); ++at) {
    const bool is_skipped = at->first < search.position;
    const auto unsure = unsure_ns_.find(at->first);
    const bool is_right = unsure == unsure_ns_.end()
                              ? is_skipped == (at->second < search.since_ns)
                              : !is_skipped || unsure->second < search.since_ns + kErrorMaxNs;
    if (at->first >= search.end || is_right) continue;
    return violated(member,
                    fmt::format("a search by time returns position {}, but position {} is {}",
                                search.position.value,
                                at->first.value,
                                is_skipped ? "new enough" : "too old"));
  }
}

}  // namespace holdfast::properties

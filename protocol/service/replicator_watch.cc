// The part of Replicator that notices a slow, crashed or blocked service, and tells the operator.

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/service/replicator.h"
#include "protocol/text/units.h"

namespace holdfast::protocol_service {

void Replicator::watch() {
  const Instant now = host_.scheduler().now();
  const bool is_starting = is_searching_ || applied_ < ready_after_;
  starting_since_ = is_starting ? std::optional(starting_since_.value_or(now)) : std::nullopt;
  if (ServiceCallPtr call = worker_.oldest_call(); call != watched_.call)
    watched_ = {std::move(call), now};
  if (!has_slow_call() || std::exchange(watched_.is_logged, true)) return;
  say(Level::kWarning,
      "service_slow",
      {{"call", std::string(watched_.call->name())},
       {"position", std::to_string(applied_.value)},
       {"next",
        "commands and queries on this machine wait for that call; if it never returns, correct the "
        "program, and restart this machine"}});
}

Duration Replicator::age_of_call() const {
  const bool is_open = watched_.call != nullptr && !watched_.call->is_over();
  return is_open ? host_.scheduler().now() - watched_.since : Duration();
}

bool Replicator::is_unfit() const {
  const bool coordinates = host_.node().coordinating();
  // A slow command delays all members at about the same time.  Members that do not coordinate
  // report themselves as stuck after half of `stuck_after`, so that a stuck coordinator does not
  // hand its role to one of them.
  const Duration limit = coordinates ? settings_.stuck_after : settings_.stuck_after / 2;
  if (starting_since_ && host_.scheduler().now() - *starting_since_ > limit) return true;
  if (age_of_call() <= limit) return false;
  // A coordinator keeps its role during a slow save() or tick(), because the next coordinator would
  // make the same call.
  const std::string_view name = watched_.call->name();
  return !coordinates || (name != ServiceCall::kSave && name != ServiceCall::kTick);
}

void Replicator::on_crash(const std::string& signal) {
  crashed_ = worker_.oldest_call();
  answered_.notify_all();
  say(Level::kError,
      "service_crashed",
      {{"call", std::string(crashed_ == nullptr ? "none" : crashed_->name())},
       {"signal", signal},
       {"position", std::to_string(applied_.value)},
       {"next", "correct the service's program; a core dump shows the input and the function"}});
}

std::string Replicator::trouble() const {
  std::string all;
  for (const std::string& one :
       {trouble_with_calls(), trouble_with_snapshots(), trouble_with_plain_entries()})
    all += (all.empty() || one.empty() ? "" : "; ") + one;
  return all;
}

std::string Replicator::trouble_with_calls() const {
  if (!has_slow_call()) return "";
  return "its service has waited for " + std::string(watched_.call->name()) + " for " +
         std::to_string(age_of_call().ns() / 1'000'000'000) + " s";
}

std::string Replicator::trouble_with_snapshots() const {
  if (!failed_.why.empty()) return "its service could not write a snapshot: " + failed_.why;
  const std::uint64_t missing = missing_for(failed_.needed_bytes);
  if (missing == 0) return "";
  return "a snapshot of its service does not fit, so the log grows: free " + size_text(missing) +
         " more on its disk";
}

std::string Replicator::trouble_with_plain_entries() const {
  const auto plain = plain_entries();
  if (!plain || plain->first >= snapshot_.mark || !host_.node().coordinating()) return "";
  return "its service does not truncate the log, which has plain entries at positions " +
         std::to_string(plain->first.value) + " to " + std::to_string(plain->last.value) +
         ": if nobody needs them, run `holdfast truncate --to " +
         std::to_string(std::min(plain->last.next(), snapshot_.mark).value) + "`";
}

}  // namespace holdfast::protocol_service

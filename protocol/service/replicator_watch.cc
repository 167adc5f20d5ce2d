// The part of Replicator that notices a slow, crashed or blocked service, and tells the operator.

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <utility>

#include "protocol/service/replicator.h"
#include "protocol/text/units.h"

namespace holdfast::protocol_service {

std::string CommandSkip::text() const {
  std::array<char, 16> digits{};
  char* const end = std::to_chars(digits.begin(), digits.end(), hash, 16).ptr;
  return std::to_string(position.value) + ":" + std::string(digits.begin(), end);
}

std::optional<CommandSkip> CommandSkip::parse(std::string_view text) {
  CommandSkip skip;
  const auto first = std::from_chars(text.begin(), text.end(), skip.position.value);
  if (first.ec != std::errc() || first.ptr == text.end() || *first.ptr != ':') return std::nullopt;
  const auto second = std::from_chars(first.ptr + 1, text.end(), skip.hash, 16);
  return second.ec == std::errc() && second.ptr == text.end() ? std::optional(skip) : std::nullopt;
}

// Returns the fields of an event that name the command which `call` applies, if it applies one.
Journal::Fields Replicator::command_of(const ServiceCallPtr& call) const {
  const auto index = applying_ && applying_->call == call ? call->reached() : std::nullopt;
  if (!index) return {{"position", std::to_string(applied_.value)}};
  const Entry& entry = applying_->commands.at(*index);
  const ServiceRecord command = decode_service_record(*entry.bytes);
  const CommandSkip skip{command.origin.value_or(entry.position), hash_bytes(command.bytes)};
  return {{"position", std::to_string(skip.position.value)},
          {"command", quoted_bytes(command.bytes)},
          {"skip", skip.text()}};
}

// Returns what the operator should do after `call` has failed.  After a lack of memory it does not
// suggest --skip, because other machines may have applied the command and answered it.
std::string Replicator::advice_for(const ServiceCallPtr& call, const std::string& why) const {
  if (why.ends_with("bad_alloc")) return "give this machine more memory, and start it again";
  if (call != nullptr && call->name() == ServiceCall::kReport)
    return "start this machine again, which then no longer calls report()";
  const Journal::Fields command = command_of(call);
  const std::string correct = "correct the service's program, and start it again";
  if (command.size() == 1) return correct;
  return correct + "; or, if this command stops all members, start each with --skip " +
         command.back().value;
}

void Replicator::watch() {
  const Instant now = host_.scheduler().now();
  starting_since_ = is_starting() ? std::optional(starting_since_.value_or(now)) : std::nullopt;
  if (ServiceCallPtr call = worker_.oldest_call(); call != watched_.call)
    watched_ = {std::move(call), now};
  if (!has_slow_call() || std::exchange(watched_.is_logged, true)) return;
  if (watched_.call->name() == ServiceCall::kReport) turn_reports_off("report() took too long");
  const std::string next =
      "commands and queries on this machine wait for that call; if it never returns, " +
      advice_for(watched_.call, "");
  say(Level::kWarning,
      "service_slow",
      with({{"call", std::string(watched_.call->name())}, {"next", next}},
           command_of(watched_.call)));
}

Duration Replicator::age_of_call() const {
  const bool is_open = watched_.call != nullptr && !watched_.call->is_over();
  return is_open ? host_.scheduler().now() - watched_.since : Duration();
}

bool Replicator::is_unfit() const {
  if (is_suspended() && !is_accepted()) return true;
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
  if (crashed_ != nullptr && crashed_->name() == ServiceCall::kReport)
    turn_reports_off("report() crashed with " + signal);
  const std::string next =
      "a core dump shows the input and the function; " + advice_for(crashed_, "");
  say(Level::kError,
      "service_crashed",
      with({{"call", std::string(crashed_ == nullptr ? "none" : crashed_->name())},
            {"signal", signal},
            {"next", next}},
           command_of(crashed_)));
}

std::string Replicator::trouble() const {
  std::string all;
  for (const std::string& one : {trouble_with_answers(),
                                 trouble_with_skips(),
                                 trouble_with_identity(),
                                 trouble_with_calls(),
                                 trouble_with_snapshots(),
                                 trouble_with_plain_entries(),
                                 trouble_with_reports()})
    all += (all.empty() || one.empty() ? "" : "; ") + one;
  return all;
}

std::string Replicator::trouble_with_answers() const {
  if (!differs_ && !is_split_) return "";
  const Interval positions = differs_.value_or(answers_.unagreed_upto(answers_.check().at));
  const std::string where = " between positions " + std::to_string(positions.first.value) +
                            " and " + std::to_string(positions.last.value);
  if (!differs_) return "no quorum of members has given the same answers" + where;
  return "its service has given other answers than the log records" + where + ", and is suspended";
}

std::string Replicator::trouble_with_skips() const {
  if (skipped_ && !differs_) {
    return "its service has skipped the command at position " + std::to_string(skipped_->value) +
           ", and is suspended until the next snapshot";
  }
  const auto is_gone = [this](const CommandSkip& skip) {
    return skip.position < snapshot_.vote.at && host_.log().reader().beginning() >= snapshot_.mark;
  };
  if (settings_.skips.empty() || !std::ranges::all_of(settings_.skips, is_gone)) return "";
  return "it no longer needs the flag --skip, which only refuses further copies of that command";
}

std::string Replicator::trouble_with_identity() const {
  if (has_passed_over_)
    return "its service waits for a snapshot of version " + std::to_string(info_.oldest) +
           " or later";
  if (awaits_identity()) return "its service waits until a quorum of members runs the same program";
  if (is_starting() || context_.version >= info_.oldest) return "";
  return "its program lacks version 1, so the log needs `holdfast upgrade --finish`";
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

std::string Replicator::trouble_with_reports() const {
  if (report_failure_.empty()) return "";
  return "the metrics of its service are turned off until the program is corrected: " +
         quoted_bytes(report_failure_);
}

}  // namespace holdfast::protocol_service

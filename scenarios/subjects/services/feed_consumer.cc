// The part of ClientSession that follows a service's feed, and compares what it gets with the
// commands that the machines have applied.  Programs (programs.h) adds one byte to each event.

#include <algorithm>

#include <fmt/format.h>

#include "protocol/env/lowered_limits.h"

#include "protocol/service/kept_events.h"

#include "properties/clients/settings.h"
#include "scenarios/subjects/services/client_session.h"

namespace holdfast::testing {
namespace {

using protocol_client::EventPage;
using protocol_client::ServiceEvent;

constexpr Duration kConsumerPause = Duration::milliseconds(50);

// Returns the size of the events at the positions from `from` to below `to`.
std::uint64_t events_size(const AppliedCommands& commands,
                          Position from,
                          Position to = Position::max(),
                          std::uint64_t overhead = protocol_service::kKeptEventOverhead) {
  std::uint64_t bytes = 0;
  for (const AppliedCommand& command : commands) {
    if (command.position >= from.value && command.position < to.value)
      bytes += protocol_service::size_of_events(command.events, overhead + 1);
  }
  return bytes;
}

// Sets or releases a hold, and tells the judge of the settings.  Returns true if that succeeds.
bool change_hold(scenarios::ClientCalls& calls,
                 scenarios::SimClient& client,
                 const std::string& name,
                 std::optional<Position> from) {
  properties::SettingsJudge* const judge = calls.host().judges.settings();
  const std::uint64_t op = calls.asked("change the hold " + name);
  if (judge != nullptr) judge->began(op, {properties::SettingsJudge::hold(name, from)});
  const auto done = from ? client.set_hold({name, *from}, calls.timeout())
                         : client.release_hold(name, calls.timeout());
  calls.answered(op, scenarios::outcome_of(done), done ? "done" : done.error().text);
  // A hold below the log's beginning promises only events, which check_loss() judges.
  const bool is_only_for_events = done && from && *from < done->begin;
  if (judge != nullptr && !is_only_for_events) judge->ended(op, scenarios::outcome_of(done));
  return done.has_value();
}

}  // namespace

void ClientSession::demand_of_feed(bool condition, const std::string& text) {
  if (condition) return;
  records_.object(kFeedIsExact, text, request_, Site::here());
  throw ClientEnd{};
}

void ClientSession::consume() {
  begin_request("follow", "the feed");
  const AppliedCommands& all = records_.commands;
  const std::string name = fmt::format("consumer{}", number_);
  const std::uint64_t unheld = lowered(Limit::kFeedBytes, ServiceOptions().feed_bytes);
  const std::uint64_t held = lowered(Limit::kHeldFeedBytes, ServiceOptions().held_feed_bytes);
  const bool holds = chooses(2);
  std::uint64_t bytes_kept = unheld;
  std::optional<std::uint64_t> last;
  for (Position from = chooses(2) ? Position{} : start_with_dump(); !last || from.value <= *last;) {
    if (!last && records_.healed_at) last = all.empty() ? 0 : all.back().position;
    if (holds && !last && chooses(3) && change_hold(calls_, reader_, name, from) &&
        events_size(all, from) <= unheld)
      bytes_kept = std::max(unheld, held);
    if (!last && chooses(3))
      calls_.machine().scheduler.sleep_for(kConsumerPause * static_cast<std::int64_t>(draw(20)));
    const auto at = calls_.machine().addresses.client_address(calls_.any_machine());
    const auto page = chooses(2) ? reader_.changes(at, from, calls_.timeout() / 2)
                                 : reader_.changes(from, calls_.timeout() / 2);
    if (page) {
      check_events(from, *page);
      from = page->next;
      if (last == 0u) break;
    } else if (page.error().kind == protocol_client::ErrorKind::kTruncated) {
      check_loss(from, page.error(), bytes_kept);
      from = start_with_dump();
    } else {
      calls_.machine().scheduler.sleep_for(kConsumerPause);
    }
  }
  if (holds) change_hold(calls_, reader_, name, std::nullopt);
  check_lost_consumer();
  end_request("", Outcome::kOk, "all events");
}

Position ClientSession::start_with_dump() {
  for (;; calls_.machine().scheduler.sleep_for(kConsumerPause)) {
    const std::uint64_t floor = records_.acknowledged;
    const auto at = calls_.machine().addresses.client_address(calls_.any_machine());
    const auto dump =
        chooses(2) ? reader_.dump(at, calls_.timeout()) : reader_.dump(calls_.timeout());
    if (!dump) continue;
    std::vector<ServiceEvent> expected;
    for (const AppliedCommand& command : records_.commands) {
      if (command.position < dump->next.value)
        expected.push_back({dump->next.previous(), std::to_string(command.position)});
    }
    demand_of_feed(dump->events == expected && expected.size() >= floor,
                   fmt::format("a dump shows {} commands, but {} lie before its position {}, and "
                               "{} were answered before it began",
                               dump->events.size(),
                               expected.size(),
                               dump->next.value,
                               floor));
    return dump->next;
  }
}

void ClientSession::check_events(Position from, const EventPage& page) {
  std::vector<ServiceEvent> expected;
  for (const AppliedCommand& command : records_.commands) {
    if (command.position < from.value || command.position >= page.next.value) continue;
    for (const std::string& event : command.events)
      expected.push_back({Position{command.position}, event});
  }
  const auto is_same = [](const ServiceEvent& got, const ServiceEvent& wanted) {
    return got.position == wanted.position && got.bytes.size() == wanted.bytes.size() + 1 &&
           got.bytes.starts_with(wanted.bytes);
  };
  demand_of_feed(page.next >= from && std::ranges::equal(page.events, expected, is_same),
                 fmt::format("from position {} to below {} a consumer gets {} events, which are "
                             "not the {} that the commands have emitted, in their order",
                             from.value,
                             page.next.value,
                             page.events.size(),
                             expected.size()));
}

void ClientSession::check_loss(Position from,
                               const protocol_client::Failed& failed,
                               std::uint64_t bytes_kept) {
  const AppliedCommands& all = records_.commands;
  const Position at = failed.position.value_or(from);
  const bool is_too_large = events_size(all, at, at.next(), protocol_service::kSentEventOverhead) >
                            calls_.host().options.entry_bytes_max;
  demand_of_feed(is_too_large || events_size(all, from) > bytes_kept,
                 fmt::format("a consumer is {} bytes behind, and the feed must keep {}, but: {}",
                             events_size(all, from),
                             bytes_kept,
                             failed.text));
}

// This comes last, when the restored log has new commands above that consumer's position.
void ClientSession::check_lost_consumer() {
  if (!records_.lost_consumer) return;
  demand_of_feed(!reader_.changes(*records_.lost_consumer, calls_.timeout() / 2),
                 "a consumer may go on, although the restore has lost a command that it has seen");
}

}  // namespace holdfast::testing

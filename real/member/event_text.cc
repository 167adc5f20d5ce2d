#include "real/member/event_text.h"

#include <algorithm>

#include "protocol/model/events.h"
#include "protocol/model/text.h"
#include "protocol/paxos/coordinator.h"

namespace holdfast::real {
namespace {

constexpr EventKind kForOperators[] = {
    EventKind::kBooted,
    EventKind::kRestored,
    EventKind::kStatus,
    EventKind::kRegistered,
    EventKind::kBegin,
    EventKind::kElecting,
    EventKind::kElected,
    EventKind::kElectionLost,
    EventKind::kHandedOver,
    EventKind::kSteppedDown,
    EventKind::kOlderCopy,
};

std::string text_of(WordType type, std::uint64_t word) {
  if (type == WordType::kPositionOrNone && word == kNoPosition) return "none";
  if (type == WordType::kFailure) return std::string(failure_text(static_cast<Failure>(word)));
  if (type == WordType::kStatus) return std::string(status_name(static_cast<Status>(word)));
  return std::to_string(word);
}

}  // namespace

bool is_for_operators(EventKind kind) {
  return std::ranges::find(kForOperators, kind) != std::end(kForOperators);
}

Journal::Fields event_fields(const TracedEvent& event) {
  constexpr std::string_view kNumbers[] = {"w0", "w1", "w2", "w3", "w4", "w5", "w6", "w7"};
  std::span<const EventWord> known;
  if (is_for_operators(event.kind)) known = find_event(event.kind)->words;
  Journal::Fields fields;
  for (std::size_t i = 0; i < std::min(event.words.size(), std::size(kNumbers)); ++i) {
    const EventWord word = i < known.size() ? known[i] : EventWord{kNumbers[i]};
    fields.push_back({word.name, text_of(word.type, event.words[i])});
  }
  if (!event.bytes.empty()) fields.push_back({"text", event.bytes});
  return fields;
}

}  // namespace holdfast::real

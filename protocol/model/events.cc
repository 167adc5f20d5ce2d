#include "protocol/model/events.h"

#include <array>

#include "protocol/env/check.h"

namespace holdfast {
namespace {

constexpr std::size_t kWordsMax = 7;

// This flag marks a word (a numeric field of an event) that may hold kNoPosition instead of a
// position.
constexpr bool kOrNone = true;

struct NamedWord {
  std::string_view name;
  bool or_none = false;
};

struct Row {
  EventKind kind{};
  std::array<NamedWord, kWordsMax> words{};
};

constexpr Row kRows[] = {
    {EventKind::kBooted, {{{"boot"}}}},
    {EventKind::kRestored,
     {{{"status"},
       {"promised"},
       {"begin"},
       {"begin_at", kOrNone},
       {"end", kOrNone},
       {"rounds"},
       {"incarnation"}}}},
    {EventKind::kRestoredLearned, {{{"from"}, {"to"}}}},
    {EventKind::kRestoredAction,
     {{{"position"}, {"promised"}, {"performed"}, {"flags"}, {"digest"}}}},
    {EventKind::kStopped, {{{"error"}}}},
    {EventKind::kRestoredLost, {{{"from"}, {"to"}}}},
    {EventKind::kPromised, {{{"position", kOrNone}, {"ballot"}}}},
    {EventKind::kAccepted, {{{"position"}, {"ballot"}, {"flags"}, {"digest"}}}},
    {EventKind::kLearned, {{{"position"}, {"flags"}, {"digest"}, {"truncate_to"}}}},
    {EventKind::kBegin, {{{"begin"}, {"begin_at", kOrNone}}}},
    {EventKind::kRefused, {{{"answer"}, {"position", kOrNone}, {"ballot"}}}},
    {EventKind::kStatus, {{{"status"}, {"incarnation"}, {"promised"}}}},
    {EventKind::kKnown, {{{"member"}, {"incarnation"}, {"voted"}}}},
    {EventKind::kVouched, {{{"member"}, {"incarnation"}, {"voted"}}}},
    {EventKind::kMembersChanged, {{{"version"}, {"digest"}, {"ids"}, {"ids"}, {"ids"}, {"ids"}}}},
    {EventKind::kElecting, {{{"ballot"}}}},
    {EventKind::kElected, {{{"ballot"}, {"end"}}}},
    {EventKind::kElectionLost, {{{"ballot"}, {"why"}}}},
    {EventKind::kSteppedDown, {{{"ballot"}, {"why"}}}},
    {EventKind::kProposed, {{{"position"}, {"ballot"}, {"flags"}, {"digest"}}}},
    {EventKind::kChosen, {{{"position"}, {"ballot"}, {"flags"}, {"digest"}}}},
    {EventKind::kCanvassing, {{{"promised"}}}},
    {EventKind::kCanvassed, {{{"supporters"}, {"won"}}}},
    {EventKind::kHandedOver, {{{"member"}, {"ballot"}}}},
    {EventKind::kCatchingUp, {{{"from"}, {"to"}}}},
    {EventKind::kCaughtUp, {{{"from"}, {"to"}}}},
    {EventKind::kRegistered, {{{"incarnation"}, {"begin"}, {"end"}}}},
    {EventKind::kSettled, {{{"ballot"}, {"to"}, {"whole"}}}},
    {EventKind::kMembersStored, {{{"version"}}}},
    {EventKind::kListening, {{{"directory"}, {"upstream"}, {"depth"}}}},
    {EventKind::kFeeding, {{{"listeners"}, {"places"}}}},
    {EventKind::kOlderCopy, {{{"member"}, {"incarnation"}, {"promised"}, {"end"}}}},
    {EventKind::kPassedLost, {{{"position"}}}},
    {EventKind::kAppendCalled, {{{"op"}, {"digest"}, {"client"}, {"sequence"}}}},
    {EventKind::kAppendReturned, {{{"op"}, {"outcome"}, {"position"}}}},
    {EventKind::kTruncateCalled, {{{"op"}, {"to"}}}},
    {EventKind::kTruncateReturned, {{{"op"}, {"outcome"}, {"position"}}}},
    {EventKind::kElectCalled, {{{"op"}}}},
    {EventKind::kElectReturned, {{{"op"}, {"outcome"}, {"end"}}}},
    {EventKind::kReadCalled, {{{"op"}, {"from"}, {"to"}}}},
    {EventKind::kReadEntry, {{{"op"}, {"position"}, {"digest"}}}},
    {EventKind::kReadReturned, {{{"op"}, {"outcome"}, {"from"}, {"to"}}}},
    {EventKind::kCatchupCalled, {{{"op"}}}},
    {EventKind::kCatchupReturned, {{{"op"}, {"outcome"}, {"end"}}}},
    {EventKind::kReadRefused, {{{"op"}, {"reason"}, {"position"}}}},
    {EventKind::kBarrierCalled, {{{"op"}}}},
    {EventKind::kBarrierReturned, {{{"op"}, {"outcome"}, {"end", kOrNone}}}},
    {EventKind::kAwaitCalled, {{{"op"}, {"position"}}}},
    {EventKind::kAwaitReturned, {{{"op"}, {"outcome"}, {"position"}}}},
    {EventKind::kAsked, {{{"call"}}}},
    {EventKind::kAnswered, {{{"call"}, {"outcome"}}}},
    {EventKind::kNoted, {{{"end", kOrNone}}}},
    {EventKind::kMoment, {{{"end", kOrNone}}}},
};

struct Words {
  std::array<EventWord, kWordsMax> list{};
  std::size_t count = 0;
};

// The checks below run at compile time.  The build fails if an event has no words, uses a word that
// kEventWords lacks, or has the number of another event.

constexpr EventWord typed(const NamedWord& named) {
  for (EventWord word : kEventWords) {
    if (word.name != named.name) continue;
    HOLDFAST_CHECK(!named.or_none || word.type == WordType::kPosition);
    if (named.or_none) word.type = WordType::kPositionOrNone;
    return word;
  }
  HOLDFAST_UNREACHABLE("a word without a type");
}

constexpr Words words_with(EventKind kind) {
  for (const Row& row : kRows) {
    if (row.kind != kind) continue;
    Words words;
    while (words.count < kWordsMax && !row.words[words.count].name.empty()) {
      words.list[words.count] = typed(row.words[words.count]);
      ++words.count;
    }
    HOLDFAST_CHECK(words.count > 0);
    return words;
  }
  HOLDFAST_UNREACHABLE("an event without words");
}

namespace words_of {

#define HOLDFAST_EVENT_WORDS(kind, number, name) constexpr Words kind = words_with(EventKind::kind);
HOLDFAST_EVENTS(HOLDFAST_EVENT_WORDS)
#undef HOLDFAST_EVENT_WORDS

}  // namespace words_of

constexpr EventInfo kEvents[] = {
#define HOLDFAST_EVENT_INFO(kind, number, name) \
  {EventKind::kind, name, {words_of::kind.list.data(), words_of::kind.count}},
    HOLDFAST_EVENTS(HOLDFAST_EVENT_INFO)
#undef HOLDFAST_EVENT_INFO
};

constexpr auto by_number() {
  std::array<const EventInfo*, kEventNumbers> table{};
  for (const EventInfo& event : kEvents) {
    const EventInfo*& place = table[static_cast<std::size_t>(event.kind)];
    HOLDFAST_CHECK(place == nullptr);
    place = &event;
  }
  return table;
}

constexpr auto kByNumber = by_number();

}  // namespace

std::span<const EventInfo> all_events() {
  return kEvents;
}

const EventInfo* find_event(EventKind kind) {
  const auto number = static_cast<std::size_t>(kind);
  return number < kByNumber.size() ? kByNumber[number] : nullptr;
}

std::string_view event_name(EventKind kind) {
  const EventInfo* const event = find_event(kind);
  return event == nullptr ? "?" : event->name;
}

}  // namespace holdfast

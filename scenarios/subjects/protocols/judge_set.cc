#include "scenarios/subjects/protocols/judge_set.h"

#include <algorithm>
#include <exception>

#include <fmt/format.h>

#include "sim/plan/text.h"

namespace holdfast::testing::user {
namespace {

std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

std::int64_t take_number(std::string_view& text) {
  const auto number = sim::parse_integer(take_word(text));
  HOLDFAST_REQUIRE(number.has_value(), text);
  return *number;
}

}  // namespace

bool is_word(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-';
  });
}

std::string to_text(const Observation& observation) {
  std::string text = observation.what;
  for (const std::int64_t value : observation.values)
    text += " " + std::to_string(value);
  return text;
}

Observation observation_of(NodeId node, std::string_view text) {
  Observation observation{.node = node, .what = std::string(take_word(text)), .values = {}};
  while (!text.empty())
    observation.values.push_back(take_number(text));
  return observation;
}

// A judge is a user's invariant check, and remembers named numbers between events.  This class
// gives one judge access to its own numbers while it checks one event.
class JudgeSet::Memory final : public JudgeMemory {
 public:
  Memory(JudgeSet& judge_set, const ProtocolJudge& judge, std::uint64_t event)
      : entries_(judge_set.entries_),
        judge_(judge),
        event_(event) {}

  std::int64_t get(const std::string& name) override {
    const auto found = entries_.find(judge_.name + " " + name);
    if (found == entries_.end()) return 0;
    if (found->second.event != event_) read_.try_emplace(name, found->second.event);
    return found->second.value;
  }

  void set(const std::string& name, std::int64_t value) override {
    const std::string key = judge_.name + " " + name;
    Entry& entry = entries_[key];
    if (entry.value != value) entry = {.value = value, .event = event_};
    if (value == 0) entries_.erase(key);
  }

  // Returns a suffix for a violation's message, such as " ('acknowledged' was set at #12)".  It
  // names the earlier event that set each remembered number which the check has read.
  std::string claims() const {
    std::string text;
    for (const auto& [name, event] : read_)
      text += fmt::format("{}'{}' was set at #{}", text.empty() ? " (" : ", ", name, event);
    return text.empty() ? text : text + ")";
  }

 private:
  std::map<std::string, Entry>& entries_;
  const ProtocolJudge& judge_;
  const std::uint64_t event_;
  std::map<std::string, std::uint64_t> read_;
};

JudgeSet::JudgeSet(const Protocol& protocol, std::string_view memory) : protocol_(protocol) {
  while (!memory.empty()) {
    const std::int64_t value = take_number(memory);
    const auto size = static_cast<std::size_t>(take_number(memory));
    entries_[std::string(memory.substr(0, size))].value = value;
    memory.remove_prefix(size);
  }
}

std::string JudgeSet::memory() const {
  std::string bytes;
  for (const auto& [key, entry] : entries_)
    bytes += fmt::format("{} {} {}", entry.value, key.size(), key);
  return bytes;
}

std::optional<Violation> JudgeSet::hear(const Observation& observation, std::uint64_t event) {
  for (const ProtocolJudge& judge : protocol_.judges) {
    Memory memory(*this, judge, event);
    try {
      const std::string wrong = judge.check(memory, observation);
      if (!wrong.empty())
        return Violation{.judge = judge.name, .text = wrong + memory.claims(), .event = event};
    } catch (const std::exception& error) {
      return Violation{.judge = std::string(kNoException),
                       .text = fmt::format("the judge {} threw: {}", judge.name, error.what()),
                       .event = event};
    }
  }
  return std::nullopt;
}

}  // namespace holdfast::testing::user

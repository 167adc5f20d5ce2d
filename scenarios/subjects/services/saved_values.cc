#include "scenarios/subjects/services/saved_values.h"

#include <algorithm>
#include <stdexcept>

#include <fmt/format.h>

#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {

std::string SavedValues::bytes() const {
  std::string out;
  for (const Value& value : values_) {
    const auto* const text = std::get_if<std::string>(&value);
    out += text == nullptr ? fmt::format("{} ", std::get<0>(value))
                           : fmt::format("{}:{} ", text->size(), *text);
  }
  return out;
}

std::string SavedValues::text_beside(const SavedValues& other) const {
  constexpr std::size_t kAround = 6;
  const auto differs =
      static_cast<std::size_t>(std::ranges::mismatch(values_, other.values_).in1 - values_.begin());
  const std::size_t from = differs - std::min(differs, kAround);
  const std::size_t to = std::min(values_.size(), from + 2 * kAround);
  std::string out = from > 0 ? "..." : "";
  for (std::size_t i = from; i < to; ++i) {
    const auto* const text = std::get_if<std::string>(&values_[i]);
    out += out.empty() ? "" : " ";
    out += text == nullptr ? std::to_string(static_cast<std::int64_t>(std::get<0>(values_[i])))
                           : in_quotes(*text, 30);
  }
  return "[" + out + (to < values_.size() ? " ...]" : "]");
}

const SavedValues::Value& SavedValues::Reader::take(std::size_t type) {
  if (at_end())
    throw std::runtime_error(fmt::format("it reads more than the {} values of save()", next_));
  const Value& value = values_[next_++];
  if (value.index() == type) return value;
  throw std::runtime_error(fmt::format("it reads value {} as a {}, but save() wrote a {}",
                                       next_,
                                       type == 0 ? "number" : "string",
                                       type == 0 ? "string" : "number"));
}

void SavedValues::Reader::require_end() const {
  if (at_end()) return;
  throw std::runtime_error(
      fmt::format("it reads only {} of the {} values of save()", next_, values_.size()));
}

}  // namespace holdfast::testing

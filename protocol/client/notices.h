#pragma once

// What needs an operator's attention although it does not stop appends.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/client/survey.h"

namespace holdfast::protocol_client {

struct Notice {
  // "change", "members", "listeners", "certificate", "versions" or "clock".
  std::string topic;
  // Whole sentences.
  std::string text;
  std::string next_step;
};

// The most urgent first.
std::vector<Notice> notices_of(const Survey& found);

// "0.1.0" for a member that does not say.
std::string version_of(const MemberStatus& status);

// Until its certificate expires, by its own clock; negative: since.  None: it has none.
std::optional<std::int64_t> certificate_seconds_left(const MemberStatus& status);

// "is 12000 positions behind (it has 24% of the log)", and the like; empty: nothing.
std::string trouble_of(const Survey& found, const Survey::Listener& listener);

// "5 s ahead of", "3 min behind"; empty: they agree, as far as the readings can tell.
std::string difference_of(const ClockReading& one, const ClockReading& other);

// The member whose clock is in the middle; null: none tells its time.
const Survey::Row* middle_clock(const Survey& found);

// "45 s", "12 min", "3 h", "20 d"; rounded down.
std::string seconds_text(std::int64_t seconds);

}  // namespace holdfast::protocol_client

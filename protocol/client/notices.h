#pragma once

// Examines a Survey, which holds the status of all machines of a cluster (survey.h).  Finds the
// problems that need an operator's attention although they do not stop appends.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/client/survey.h"

namespace holdfast::protocol_client {

struct Notice {
  // One of "change", "damage", "logs", "retention", "members", "listeners", "certificate", "scrub",
  // "versions", "clock", "service" and "limits".
  std::string topic;
  // The problem and the recommended action, each in whole sentences.
  std::string text;
  std::string next_step;
};

// Returns the notices for the survey `found`, the most urgent first.
std::vector<Notice> notices_of(const Survey& found);

// Returns the number of positions that the machine has learned and its service has not applied, or
// 0 if it runs no service.
std::uint64_t unapplied_of(const MemberStatus& status);

// Returns the seconds until the member's certificate expires, by the member's own clock.  The
// result is negative if the certificate has expired, and nullopt if the member has none.
std::optional<std::int64_t> certificate_seconds_left(const MemberStatus& status);

// Describes the problem of a listener (a machine that copies the log but does not vote), such as
// "is 12000 positions behind (it has 24% of the log)".  Returns an empty string if it has no
// problem.
std::string trouble_of(const Survey& found, const Survey::Listener& listener);

// Describes how the clock `one` differs from `other`, such as "5 s ahead of" or "3 min behind".
// Returns an empty string unless the readings prove a difference of at least two seconds.
std::string difference_of(const ClockReading& one, const ClockReading& other);

// Returns the member whose clock shows the median time, or null if no member reports its time.
const Survey::Row* middle_clock(const Survey& found);

// Formats a duration, rounded down: "45 s", "12 min", "3 h", "20 d".
std::string seconds_text(std::int64_t seconds);

}  // namespace holdfast::protocol_client

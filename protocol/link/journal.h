#pragma once

// The journal is a program's diagnostic log for the operator: one line per event, with named
// fields.  The program never reads it back.  This header has the journal's interface and a rate
// limiter for its lines.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/namespaces.h"
#include "protocol/env/time.h"

namespace holdfast::protocol_link {

// Severity, in ascending order.  Enabling one level also enables the levels after it.
enum class Level : std::uint8_t {
  kInfo,
  kWarning,  // the program keeps working, but an operator should investigate
  kError,    // something does not work
};

class Journal {
 public:
  struct Field {
    std::string_view name;
    std::string value;
  };

  using Fields = std::vector<Field>;

  virtual ~Journal() = default;

  // Writes one line.  `event` is a stable lower_case name, because operators search for it.
  virtual void say(Level level, std::string_view event, const Fields& fields) = 0;
};

// A rate limiter that allows one log line per key and minute, so that a peer that connects a
// thousand times does not fill the disk.  It tracks at most 1024 keys; while the table is full, all
// further keys share the single key kOthers.
class OncePerMinute {
 public:
  static constexpr const char* kOthers = "others";
  static constexpr Duration kMinute = Duration::seconds(60);

  explicit OncePerMinute(Duration minute = kMinute) : minute_(minute) {}

  // Returns true if a line with this key may be written now, and then sets `held_back` to the
  // number of lines with this key that were suppressed since the last written one.  Returns false
  // if this line must be suppressed too.
  bool allows(const std::string& key, Instant now, std::uint64_t& held_back);

  // The number of suppressed lines of one key that no later line has reported yet.
  struct Unreported {
    std::string key;
    std::uint64_t held_back = 0;

    bool operator==(const Unreported&) const = default;
  };

  // Forgets all keys whose minute has ended, and returns their unreported counts.  This lets the
  // caller report suppressed lines even if the key never occurs again.
  std::vector<Unreported> take_unreported(Instant now);

  // Returns true if any suppressed line has not been reported yet.
  bool has_unreported() const;

 private:
  struct Seen {
    Instant said;
    std::uint64_t held_back = 0;
  };

  const Duration minute_;
  std::map<std::string, Seen> seen_;
};

}  // namespace holdfast::protocol_link

#pragma once

// The positions that running backups have yet to copy, and that retention therefore keeps.  Pins
// are only in the coordinator's memory, and expire, so a backup that is killed leaves nothing.

#include <map>
#include <optional>
#include <string>

#include "protocol/env/time.h"

#include "protocol/model/member_list.h"

namespace holdfast::protocol_server {

class BackupPins {
 public:
  explicit BackupPins(Duration lifetime) : lifetime_(lifetime) {}

  // Sets, moves or renews a pin.  Returns false if its name is too long, or there are too many.
  bool set(const Retention::Hold& pin, Instant now) {
    std::erase_if(pins_,
                  [&](const auto& old) { return old.first == pin.name || old.second.until < now; });
    if (pin.from == Position::max()) return true;
    if (pin.name.size() > Retention::kNameBytesMax || pins_.size() >= Retention::kHoldsMax)
      return false;
    pins_[pin.name] = {pin.from, now + lifetime_};
    return true;
  }

  std::optional<Position> lowest(Instant now) const {
    std::optional<Position> found;
    for (const auto& [name, pin] : pins_)
      if (now <= pin.until && (!found || pin.from < *found)) found = pin.from;
    return found;
  }

 private:
  struct Pin {
    Position from;
    Instant until;
  };

  const Duration lifetime_;
  std::map<std::string, Pin> pins_;
};

}  // namespace holdfast::protocol_server

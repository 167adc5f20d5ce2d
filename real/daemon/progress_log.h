#pragma once

// Reports the progress of a machine that is catching up with the replicated log.  It writes the
// line `catching_up` for the operator after two seconds and then every five seconds, and the line
// `caught_up` at the end.

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "protocol/link/journal.h"
#include "protocol/model/types.h"

namespace holdfast::real {

class ProgressLog {
 public:
  struct Moment {
    Instant now;
    Position begin;
    // The first position that the machine has not learned, that is, whose chosen value it does not
    // know.
    Position next;
    // How often the machine has learned entries by fetching them from others instead of by voting.
    std::uint64_t fetches = 0;
    // Set while the machine recovers from the loss of its disk.  To finish the recovery, the
    // machine must learn all positions below this one.
    std::optional<Position> recovers_to{};
    // True if the machine is a listener, which does not vote and therefore fetches all entries.
    bool listens = false;
  };

  // Asks the members for the first position that none of them has learned.  It never blocks, and
  // returns nullopt while they have not answered.
  using Ask = std::function<std::optional<Position>()>;

  // `journal` must outlive this object.
  ProgressLog(Journal& journal, Ask ask) : journal_(journal), ask_(std::move(ask)) {}

  // Takes a new snapshot of the machine's state, and logs a line if one is due.  Call it about once
  // a second.
  void note(const Moment& moment);

 private:
  void say(const Moment& moment, Position goal);
  void end(const Moment& moment);

  Journal& journal_;
  Ask ask_;
  std::uint64_t fetches_ = 0;
  // The time when the current catch-up began, and the last time at which it was seen to be in
  // progress.
  std::optional<Instant> since_;
  Instant busy_;
  // The time of the last `catching_up` line, and the position that the machine had reached then.
  std::optional<Instant> said_;
  Position said_at_;
  // The members are not asked again before this time.
  Instant asks_again_;
};

}  // namespace holdfast::real

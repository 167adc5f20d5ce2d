#pragma once

// Log lines that say how far a machine is while it learns what it missed: `catching_up` after two
// seconds and then every five, and `caught_up` at the end.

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
    // The first position that it has not learned.
    Position next;
    // How often it has fetched entries from others, instead of learning them by its vote.
    std::uint64_t fetches = 0;
    // While it recovers: the first position that it need not learn.
    std::optional<Position> recovers_to{};
    // It has no vote, and so fetches everything.
    bool listens = false;
  };

  // The first position that no member has learned.  It asks them, and never waits; none: they have
  // not answered yet.
  using Ask = std::function<std::optional<Position>()>;

  // `journal` outlives it.
  ProgressLog(Journal& journal, Ask ask) : journal_(journal), ask_(std::move(ask)) {}

  // About once a second.
  void note(const Moment& moment);

 private:
  void say(const Moment& moment, Position goal);
  void end(const Moment& moment);

  Journal& journal_;
  Ask ask_;
  std::uint64_t fetches_ = 0;
  // Since when it has been fetching, or has been known to be behind; and when that last held.
  std::optional<Instant> since_;
  Instant busy_;
  // The last line: when, and at which position.
  std::optional<Instant> said_;
  Position said_at_;
  // The members are left alone until then.
  Instant asks_again_;
};

}  // namespace holdfast::real

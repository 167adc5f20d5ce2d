#pragma once

// Decides how much a machine that catches up asks for in one *round* of parallel requests.  The
// *window* doubles while rounds are quick.  It halves when they get slow, because appends wait
// while a member reads, sends or stores a large answer.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "protocol/env/state_hash.h"

#include "protocol/model/messages.h"
#include "protocol/replica/options.h"

namespace holdfast {

class CopyWindow {
 public:
  static constexpr std::size_t kRequestsMax = 16;

  struct Round {
    std::size_t requests = 0;
    // These two limits apply to each request.
    std::size_t positions = 0;
    std::uint64_t bytes_max = 0;
  };

  // `options` must outlive the window.
  explicit CopyWindow(const NodeOptions& options) : options_(options) {}

  bool is_on() const { return options_.catch_up_bytes != 0; }

  Round plan() const;

  void on_reply(const FetchReply& reply);

  // Reports that the present round has waited for a source that did not answer.
  void on_timeout() { present_.has_timed_out = is_on(); }

  // Reports the end of a round that was answered.  Returns true if the window has grown.
  // `has_paused` says that the catch-up has paused for clients before this round.  Rounds then stay
  // short, because an append may have to wait for a whole round.
  bool on_round(Duration taken, bool has_paused = false);

  // Resets the window.  Call when a round has brought nothing.
  void close();

  Duration last_round() const { return last_round_; }

  // Returns how long to pause after the last round, to leave time for clients' appends.  `appended`
  // is the number of positions appended since the round before.  Unless the last round has copied
  // at least twice as many, there is no pause, so that the catch-up still gains on the log.
  Duration pause(std::uint64_t appended) const;

  void add_state(StateHash& hash) const;
  void check_state() const;

 private:
  const NodeOptions& options_;
  // The window: the bytes to request in one round.  0 until a round has been answered.
  std::size_t bytes_ = 0;

  // Counts the data that a round has received.
  struct Received {
    std::size_t positions = 0;
    std::size_t bytes = 0;
    bool has_timed_out = false;
  };

  Received present_;
  Received last_;
  Duration last_round_;
  std::optional<Duration> fastest_;
};

}  // namespace holdfast

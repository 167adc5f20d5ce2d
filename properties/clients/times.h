#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kTimes{
    .name = "times",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "whatever a minority of clocks shows, retention removes no entry before it is as old as "
        "the limit, and the time of an entry is that of its append and never decreases along the "
        "log",
    .reference = "docs/operate/retention.md, Clocks",
};

// Judges by the world's time.  No event shows limits or the times of entries, so the runner passes
// on what clients ask of members and what they read.
//
// Does not apply: without simulated clients; with wrong clocks at half of the members or more.  A
// time may be late if a clock is ahead and a fault may have kept a member from being asked.
class Times : public Judge {
 public:
  // By how much the time of an entry may be wrong.
  static constexpr std::int64_t kErrorMaxNs = 1'000'000'000;

  explicit Times(const Bench& bench)
      : Judge(kTimes,
              {EventKind::kAppendCalled, EventKind::kAppendReturned, EventKind::kBegin},
              bench) {}

  // The judge applies from now on.
  void watch() { watches_ = true; }

  // Times may be late by this much more from now on.
  void allow_lateness(std::int64_t ns) { lateness_ns_ = ns; }

  // A client's request has reached a member.
  void asked_for_age(std::int64_t age_ns);
  void asked_to_truncate(Position to);

  // An entry with its time, by the world's clock.
  struct Reading {
    Position position;
    IdempotencyKey key;
    std::int64_t time_ns = 0;
  };

  // A member sends a client this entry now.
  void read(NodeId member, const Reading& entry, std::int64_t now_ns);

  void on_event(const Event& e) override;

 private:
  void check_age(const Event& e, Position begin);

  bool watches_ = false;
  std::int64_t lateness_ns_ = 0;
  // The lowest limit, and the furthest truncation, that any client has asked for.
  std::optional<std::int64_t> age_ns_;
  Position truncated_;
  // When each key was first appended, and the key of each append under way.
  std::map<IdempotencyKey, std::int64_t> called_ns_;
  std::map<std::uint64_t, IdempotencyKey> pending_;
  // When the appends of the acknowledged entries that are left were called.
  std::map<Position, std::int64_t> acknowledged_ns_;
  // The times of the entries that were read.
  std::map<Position, std::int64_t> read_ns_;
};

}  // namespace holdfast::properties

#pragma once

// This judge checks that the timestamps of entries are right, and that retention (automatic
// truncation by age) removes no entry too early.

#include <cstdint>
#include <map>
#include <optional>
#include <set>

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

// Compares with the simulator's true time, not with any node's clock.  Events contain neither
// retention limits nor timestamps, so the code that runs the simulation reports to this judge what
// clients request and what they read.
//
// The judge does not apply to runs without simulated clients, or once at least half of the members
// have wrong clocks.
//
// The leader takes an entry's timestamp from the clocks of several members.  If a fault keeps it
// from reading enough correct clocks, it calls the time unsure.  The simulation allows that only
// just after such a fault.
class Times : public Judge {
 public:
  // The largest error allowed in the timestamp of an entry.
  static constexpr std::int64_t kErrorMaxNs = 1'000'000'000;

  explicit Times(const JudgeContext& context)
      : Judge(kTimes, {EventKind::kAppendCalled, EventKind::kBegin}, context) {}

  // Activates the judge.
  void watch() { watches_ = true; }

  // Deactivates the judge for the rest of the run.
  void stop_watching();

  // Allows the entry at `p` to say that its time is unsure.  For any other entry that is a
  // violation.
  void allow_doubt(Position p) { doubtful_.insert(p); }

  // These two tell the judge that a member has received a client's request to limit the age of
  // entries, or to truncate the log.
  void asked_for_age(std::int64_t age_ns);
  void asked_to_truncate(Position to);

  // Reports that a truncation to `to`, which `coordinator` proposed, was chosen while the log had
  // no size limit.  `age_ns` is the log's age limit at that moment, or 0 if it had none.
  void truncates(NodeId coordinator, Position to, std::int64_t age_ns, std::int64_t now_ns);

  // An entry that was read, with its timestamp converted to the simulator's time.
  struct Reading {
    Position position;
    IdempotencyKey key;
    std::int64_t time_ns = 0;
    // True if the entry says that its time is unsure.
    bool is_unsure = false;
  };

  // Reports that `member` is sending `entry` to a client at time `now_ns`.
  void read(NodeId member, const Reading& entry, std::int64_t now_ns);

  // Reports that `member` has searched the positions [begin, end) for the first entry with the time
  // `since_ns` or a later one, and names `position` as the result.
  struct Search {
    std::int64_t since_ns = 0;
    Position begin;
    Position end;
    Position position;
  };

  void found(NodeId member, const Search& search);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;

 private:
  void check_age(const Event& e, Position begin);

  bool watches_ = false;
  // The lowest age limit and the highest truncation position that any client has requested.
  std::optional<std::int64_t> age_ns_;
  Position truncated_;
  // The time of the first append with each idempotency key, and with each digest.
  std::map<IdempotencyKey, std::int64_t> called_ns_;
  std::map<std::uint64_t, std::int64_t> value_ns_;
  // For each chosen entry that is not truncated yet, the time at which its append was called.
  std::map<Position, std::int64_t> chosen_ns_;
  // The timestamps of the entries that were read.
  std::map<Position, std::int64_t> read_ns_;
  // For each entry whose time is unsure, the time at which its append was called.
  std::map<Position, std::int64_t> unsure_ns_;
  std::set<Position> doubtful_;
};

}  // namespace holdfast::properties

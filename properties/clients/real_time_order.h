#pragma once

// This judge checks that the order of entries in the log agrees with the order in which clients
// called and completed their operations.

#include <optional>

#include "properties/facts/claim.h"
#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kRealTimeOrder{
    .name = "real_time_order",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "an append that begins after another was acknowledged gets a higher position; the appends "
        "of a machine or a stream land in the order of the calls, also if their outcome is "
        "unknown; a new writer settles such an outcome; nothing is acknowledged above a position "
        "that is not chosen",
    .reference = "docs/internals/protocol.md 8.1, I15; Herlihy and Wing, Linearizability",
};

// An append is judged where it is chosen, so it does not matter what its client was told.  A value
// that is appended again may be chosen for either call.  It then only has to lie above what was
// acknowledged before the first call.
class RealTimeOrder : public Judge {
 public:
  explicit RealTimeOrder(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;

  // Reports that the append with this digest belongs to `stream`, which is any number above 0.
  // The appends of a member's own program form a stream without this call.
  void add_to_stream(std::uint64_t digest, std::uint64_t stream);

 private:
  struct Call {
    // The highest position that had been acknowledged when the call began, if there was one.
    std::optional<Claim> floor;
    // The event of the call.
    std::uint64_t seq = 0;
    // 0 unless the call is an append.
    std::uint64_t digest = 0;
    // True for an append that repeats the value and idempotency key of an earlier append.
    bool again = false;
  };

  struct Appended {
    Call first;
    bool is_repeated = false;
    std::optional<std::uint64_t> stream;
    // The event in which the call has returned, if a member's own program has made it.
    std::optional<std::uint64_t> returned_seq;
    // Where the value was chosen before any repeat.
    std::optional<Claim> chosen;
  };

  // Of the calls of one stream, that with the highest position.
  struct Latest {
    std::uint64_t called_seq = 0;
    Claim place;
  };

  void called(const Event& e);
  void returned(const Event& e);
  void check_floor(const Event& e, const Call& call, Position p);
  void check_order(std::uint64_t stream, const Latest& call);

  std::optional<Claim> acknowledged_;
  // The event in which the latest of the successful elections was called.
  std::uint64_t election_seq_ = 0;
  FlatMap<Call> calls_;                    // Indexed by operation id.
  FlatMap<Appended> appended_;             // Indexed by the value's digest.
  FlatMap<std::optional<Latest>> latest_;  // Indexed by stream.
};

}  // namespace holdfast::properties

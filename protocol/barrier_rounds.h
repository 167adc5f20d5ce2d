#pragma once

// Lets the linearizable reads of one machine share the messages of a barrier.  A *round* asks other
// machines once how far the log goes.  A read uses only a round that began after the read did,
// because an earlier round may miss an entry that was acknowledged before the read
// (docs/internals/proofs.md, section 9).

#include <functional>
#include <memory>
#include <optional>

#include "protocol/env/state_hash.h"
#include "protocol/env/time.h"

#include "protocol/fiber/scheduler.h"
#include "protocol/model/non_voter_messages.h"

namespace holdfast {

class BarrierRounds {
 public:
  // The next round begins when the newest one has ended, or has run this long.  So sharing delays a
  // read by at most this time, however far away or silent the other machines are.
  static constexpr Duration kGatherMax = Duration::milliseconds(2);

  // Has no value if no round succeeded before the deadline.
  using Answer = std::optional<BarrierReply>;

  // `scheduler` must outlive this object, which must outlive every call of run().
  explicit BarrierRounds(Scheduler& scheduler) : scheduler_(scheduler) {}

  // Returns the answer of a round that began after this call.  That round is a call of `ask`, by
  // this read or by another one.  `ask` must return by `deadline`.  The deadline or cancellation of
  // one read fails no other read.  Call only from a fiber.
  Answer run(Instant deadline, const std::function<Answer()>& ask);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  struct Round;

  bool may_share(Instant deadline) const;
  bool gather(Round& round, Instant deadline);
  Answer lead(Round& round, const std::function<Answer()>& ask);

  Scheduler& scheduler_;
  // `newest_` is the round that began last, or null once that round has ended.  `next_` is the
  // round for whose start reads are waiting, or null if no read waits.
  std::shared_ptr<Round> newest_;
  std::shared_ptr<Round> next_;
};

}  // namespace holdfast

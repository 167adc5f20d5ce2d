#include "protocol/replica/learner.h"

namespace holdfast {

LearnStep on_learned(const LearnerView& view, const Action& action) {
  HOLDFAST_REQUIRE(action.learned && action.value);
  if (action.position < view.begin.position) return LearnStep::kDrop;
  if (view.learned) return LearnStep::kKnown;
  const auto begin = begin_from(action);
  if (begin && *begin > view.begin.position) return LearnStep::kStoreBegin;
  return LearnStep::kStore;
}

std::optional<Action> tombstone_for(const Begin& begin, const Begin& local) {
  if (begin.position <= local.position) return std::nullopt;
  Value value = Value::nop();
  value.tombstone = true;
  value.begin_at = begin.made_at;
  // A tombstone is a learned NOP that stands for a truncated prefix of the log.  Its ballots decide
  // nothing, because no replica votes at a truncated position.  They are 1 because readers of the
  // format expect a record with a value to have ballots.
  return Action{.position = begin.position.previous(),
                .promised = Ballot{1},
                .performed = Ballot{1},
                .learned = true,
                .value = std::move(value)};
}

}  // namespace holdfast

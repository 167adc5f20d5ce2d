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

}  // namespace holdfast

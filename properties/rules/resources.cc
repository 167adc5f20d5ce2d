#include "properties/rules/resources.h"

#include <utility>

namespace holdfast::properties {
namespace {

// One recall per machine is the rule.  More are allowed, because the member's clock may run faster
// than the world's, and because a member asks again after a restart.
constexpr std::size_t kRecallsEach = 3;

}  // namespace

void ResourceCheck::check_unwritten(const Unwritten& bytes) {
  if (bytes.coordinates) {
    backlog_ = Backlog::kOfCoordinator;
  } else if (bytes.waiting == 0) {
    backlog_ = Backlog::kOfFollower;
  }
  if (backlog_ == Backlog::kOfCoordinator || bytes.waiting <= 2 * (bytes.limit + bytes.in_flight))
    return;
  report(std::to_string(bytes.waiting) + " bytes wait for the disk; the limit is " +
         std::to_string(bytes.limit));
}

void ResourceCheck::report(const std::string& excess, CheckSite where) {
  if (!std::exchange(has_reported_, true)) judges_.object(kBounded, id_, excess, where);
}

void RecallRate::on_recall(JudgeSet& judges, NodeId id, Instant now, Duration resend_min) {
  Burst& burst = bursts_[id];
  if (now >= burst.since + resend_min / 4) burst = {.since = now};
  if (++burst.recalls > kRecallsEach * judges.facts().members().ids.size())
    judges.object(kBounded, id, "a backlog of frames prompts a recall for each of them");
}

}  // namespace holdfast::properties

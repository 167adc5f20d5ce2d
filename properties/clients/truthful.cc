#include "properties/clients/truthful.h"

#include <fmt/format.h>

namespace holdfast::properties {

void Truthful::look(std::int64_t now_ns, const Turn& turn) {
  HOLDFAST_REQUIRE(bound_ns_ > 0, bound_ns_);
  compare("the status", status_, {turn.status_says_yes, now_ns}, turn.acknowledged);
  compare("readiness", readiness_, {turn.coordinator_is_ready, now_ns}, turn.acknowledged);
}

void Truthful::compare(std::string_view view,
                       std::optional<WrongStreak>& untruth,
                       const WrongStreak& now,
                       bool acknowledged) {
  if (now.says_yes == acknowledged) return untruth.reset();
  if (!untruth || untruth->says_yes != now.says_yes) untruth = now;
  const std::int64_t lasted_ns = now.since_ns - untruth->since_ns;
  if (lasted_ns <= bound_ns_) return;
  violated(facts().members().clients,
           fmt::format("for {} ms {} has said that appends {}, and {} was acknowledged",
                       lasted_ns / 1'000'000,
                       view,
                       now.says_yes ? "work" : "do not work",
                       acknowledged ? "every one" : "none"));
  untruth.reset();
}

}  // namespace holdfast::properties

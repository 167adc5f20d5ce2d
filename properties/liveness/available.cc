#include "properties/liveness/available.h"

#include <fmt/format.h>

namespace holdfast::properties {

void Available::on_event(const Event& e) {
  if (OpResult::of(e).outcome == Outcome::kOk) since_ns_ = e.time_ns;
}

void Available::look(std::int64_t now_ns) {
  HOLDFAST_REQUIRE(bound_ns_ > 0, bound_ns_);
  if (now_ns - since_ns_ <= bound_ns_) return;
  violated(facts().members().clients,
           fmt::format("no append was acknowledged for {} ms, although a quorum is healthy and the "
                       "client can reach it",
                       (now_ns - since_ns_) / 1'000'000));
  since_ns_ = now_ns;
}

}  // namespace holdfast::properties

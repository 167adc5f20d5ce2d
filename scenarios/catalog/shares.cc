#include "scenarios/catalog/shares.h"

#include <algorithm>

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {

void add_shares(std::vector<Operation>& operations,
                std::span<const Share> shares,
                const RunPlan& plan,
                const sim::KeyedRandom& key,
                std::int64_t repeats) {
  if (plan.world.length < ms(2)) return;
  const std::int64_t members = members_in(plan.world, plan.cluster);
  for (const Share& share : shares) {
    const sim::KeyedRandom kind = key.at(static_cast<std::uint64_t>(share.kind));
    if (!sim::chance(kind.draw(0), share.percent * 10'000)) continue;
    for (std::int64_t i = sim::uniform(kind.draw(1), 1, share.times_max * repeats); i > 0; --i) {
      const sim::KeyedRandom one = kind.at(static_cast<std::uint64_t>(i));
      operations.push_back(
          {.at = sim::uniform(one.draw(0), ms(1), plan.world.length - ms(1)),
           .node = sim::node_at(static_cast<unsigned>(sim::below(one.draw(1), members))),
           .kind = share.kind,
           .arg = static_cast<std::uint32_t>(sim::log_uniform(one.draw(2), 1, share.arg_max))});
    }
  }
}

std::vector<Share> few_of(std::span<const Share> shares,
                          std::size_t count,
                          const sim::KeyedRandom& key) {
  std::vector<Share> few(shares.begin(), shares.end());
  std::ranges::stable_sort(few, {}, [&](const Share& share) {
    return key.draw(static_cast<std::uint64_t>(share.kind));
  });
  few.resize(std::min(count, few.size()));
  for (Share& share : few)
    share.percent = 100;
  return few;
}

std::int64_t length_factor(std::uint64_t seed) {
  return sim::chance(sim::KeyedRandom(seed).at("long run").draw(), 20'000) ? 10 : 1;
}

}  // namespace holdfast::scenarios

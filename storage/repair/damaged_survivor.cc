#include "storage/repair/damaged_survivor.h"

#include <utility>

namespace holdfast::storage {

StoreResult<DamagedSurvivor> survey_damaged(const Salvage& salvage, std::string name) {
  Survivor survivor{.name = std::move(name),
                    .metadata = salvage.metadata().value_or(Metadata()),
                    .founders = {},
                    .begin = salvage.begin(),
                    .end = salvage.end(),
                    .lists = {},
                    .is_damaged = true};
  IntervalSet unknown;
  if (salvage.state() != nullptr) {
    unknown = salvage.state()->chosen();
  } else if (survivor.end >= survivor.begin.position) {
    unknown.add(survivor.begin.position, *survivor.end);
  }
  for (const auto records = salvage.records();;) {
    auto next = records->next();
    if (!next) return tl::unexpected(next.error());
    if (!*next) break;
    const Action& action = **next;
    if (action.learned) unknown.remove(action.position);
    if (action.value && action.value->list) survivor.lists.push_back(action);
    if (const auto begin = begin_made_by(action); begin > survivor.begin) survivor.begin = *begin;
  }
  if (survivor.begin.position > Position{0})
    unknown.remove({0}, survivor.begin.position.previous());
  if (salvage.state() != nullptr) {
    survivor.metadata.lost = unknown;
  } else {
    survivor.metadata.status = Status::kRecovering;
  }
  return DamagedSurvivor{std::move(survivor), std::move(unknown)};
}

}  // namespace holdfast::storage

#include "storage/repair/version_merge.h"

#include <algorithm>

namespace holdfast::storage {

void VersionMerge::step(Open& open) {
  open.head = open.scan->next();
  if (open.head != nullptr) {
    ++open.versions;
  } else if (open.versions != open.table->versions) {
    changed_table_ = open.table->name;
  }
}

std::optional<std::string_view> VersionMerge::lowest_key() const {
  std::optional<std::string_view> lowest;
  if (in_logs_ != logs_.end()) lowest = in_logs_->first;
  for (const Open& open : open_)
    if (open.head != nullptr && (!lowest || open.head->key < *lowest)) lowest = open.head->key;
  return lowest;
}

bool VersionMerge::advance() {
  std::erase_if(open_, [](const Open& open) { return open.head == nullptr; });
  auto lowest = lowest_key();
  while (opened_ < tables_.size() && (!lowest || tables_[opened_].first <= *lowest)) {
    const SurveyedTable& table = tables_[opened_++];
    step(open_.emplace_back(
        Open{&table,
             std::make_unique<TableScan>(
                 env_, table.name, table.size, KeyRange(), table.damaged_blocks)}));
    lowest = lowest_key();
  }
  if (!lowest) return false;
  key_ = *lowest;
  version_ = {};
  if (in_logs_ != logs_.end() && in_logs_->first == key_) version_ = in_logs_++->second;
  for (Open& open : open_) {
    for (; open.head != nullptr && open.head->key == key_; step(open)) {
      if (open.head->sequence < version_.sequence) continue;
      version_.sequence = open.head->sequence;
      version_.value = open.head->value;
    }
  }
  return true;
}

}  // namespace holdfast::storage

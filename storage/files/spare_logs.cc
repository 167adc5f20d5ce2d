#include "storage/files/spare_logs.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

namespace holdfast::storage {
namespace {

constexpr std::string_view kLogEnding = ".log";

}  // namespace

bool SpareLogs::keep(const std::string& log) {
  HOLDFAST_REQUIRE(log.ends_with(kLogEnding), log);
  const std::string name = log.substr(0, log.size() - kLogEnding.size()) + ".dbtmp";
  {
    const std::lock_guard lock(mutex_);
    if (kept_.size() >= lowered(Limit::kSpareLogs, kLogsMax) ||
        !kept_.emplace(name, std::nullopt).second)
      return false;
  }
  Spare spare;
  Generation before = 0;
  const bool fits = files_.size(log, &spare.bytes) == 0 &&
                    spare.bytes <= lowered(Limit::kSpareLog, kBytesMax) &&
                    files_.open(log, Opening::kKeep, &spare.file) == 0;
  // A file can be reused only if each of its sectors is tagged with the log that wrote it
  // (log_sectors.h).  Otherwise its old bytes could not be told from those of the next log.
  const bool taken = fits && generation_of(*spare.file, &before) == 0 && before != 0 &&
                     files_.rename(log, name) == 0;
  if (taken) {
    spare.generation = before + 1;
    if (begin_log(*spare.file, spare.generation) == 0) {
      const std::lock_guard lock(mutex_);
      kept_.at(name) = std::move(spare);
      return true;
    }
    (void)files_.remove(name);
  }
  const std::lock_guard lock(mutex_);
  kept_.erase(name);
  return taken;
}

std::optional<SpareLogs::Spare> SpareLogs::take(const std::string& log) {
  HOLDFAST_REQUIRE(log.ends_with(kLogEnding), log);
  const std::lock_guard lock(mutex_);
  const auto ready =
      std::ranges::find_if(kept_, [](const auto& kept) { return kept.second.has_value(); });
  if (ready == kept_.end()) return std::nullopt;
  const std::string name = ready->first;
  std::optional<Spare> spare = std::move(ready->second);
  kept_.erase(ready);
  HOLDFAST_CHECK(spare->file != nullptr, name);
  if (files_.rename(name, log) != 0) return std::nullopt;
  return spare;
}

bool SpareLogs::has(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  return kept_.contains(name);
}

}  // namespace holdfast::storage

#include "storage/file_scrub.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast::storage {
namespace {

// Each step of the check may read only a limited number of bytes.  Opening a table file and finding
// its end counts as this many bytes against that limit.
constexpr std::size_t kTableCostBytes = 16 << 10;

}  // namespace

FileScrub::FileScrub(SyncedLengthsEnv& env, std::string directory)
    : env_(env),
      directory_(std::move(directory)) {
  const SyncedLengthsEnv::Lengths lengths = env_.begin_watch();
  current_ = lengths.manifest.substr(lengths.manifest.rfind('/') + 1) + "\n";
  logs_.emplace_back(lengths.manifest, lengths.manifest_bytes, [this](std::string_view edit) {
    manifest_.apply(edit);
  });
  for (const auto& [name, bytes] : lengths.logs)
    logs_.emplace_back(name, bytes);
}

leveldb::Status FileScrub::advance(std::size_t budget) {
  leveldb::Status status = check_current();
  while (status.ok() && budget > 0 && !is_done())
    status = logs_.empty() ? check_next_table(budget) : check_next_log(budget);
  if (!status.IsNotFound()) return status;
  return leveldb::Status::Corruption("a file that is in use is missing", status.ToString());
}

leveldb::Status FileScrub::check_current() {
  if (current_.empty()) return {};
  std::string found;
  const leveldb::Status status = read_current(env_, directory_, found);
  if (!status.ok()) return status;
  if (found != current_)
    return leveldb::Status::Corruption(directory_ + "/CURRENT", "does not name the MANIFEST");
  current_.clear();
  return status;
}

leveldb::Status FileScrub::check_next_log(std::size_t& budget) {
  HOLDFAST_REQUIRE(!logs_.empty() && budget > 0, budget);
  LogFileScan& log = logs_.front();
  leveldb::Status status = log.advance(env_, budget);
  if (status.ok() && !log.is_done()) return status;
  if (status.ok()) status = check_synced_bytes(log.name(), log.result(), log.bytes());
  if (!status.ok() && !env_.was_removed(log.name())) return status;
  logs_.pop_front();
  return {};
}

leveldb::Status FileScrub::check_next_table(std::size_t& budget) {
  HOLDFAST_REQUIRE(logs_.empty() && !manifest_.tables.empty());
  const auto [number, size] = *manifest_.tables.begin();
  const std::string name = table_file(env_, directory_, number);
  budget -= std::min(budget, kTableCostBytes);
  const leveldb::Status status = check_table_end(env_, name, size, budget);
  const bool was_removed =
      env_.was_removed(name) || env_.was_removed(numbered_file(directory_, number, ".sst"));
  if (!status.ok() && !was_removed) return status;
  manifest_.tables.erase(number);
  return {};
}

}  // namespace holdfast::storage

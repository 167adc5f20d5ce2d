#pragma once

// Merges tables and the contents of logs into the newest version of each key.  A table is open only
// while the merge is within its keys, so the memory does not depend on the number of tables.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "storage/files/table_scan.h"

namespace holdfast::storage {

// A table as an earlier reading has found it.
struct SurveyedTable {
  std::string name;
  std::uint64_t size = 0;
  // The lowest key that was read.
  std::string first;
  std::uint64_t versions = 0;
  std::set<std::uint64_t> damaged_blocks{};
};

struct OwnedVersion {
  std::uint64_t sequence = 0;
  // Absent for a deletion.
  std::optional<std::string> value{};
};

using VersionsByKey = std::map<std::string, OwnedVersion, std::less<>>;

class VersionMerge {
 public:
  // The arguments must outlive the merge.  Requires: `tables` are sorted by their first keys.
  VersionMerge(leveldb::Env& env,
               const std::vector<SurveyedTable>& tables,
               const VersionsByKey& logs)
      : env_(env),
        tables_(tables),
        logs_(logs),
        in_logs_(logs.begin()) {}

  // Goes to the next key.  Returns false at the end.
  bool advance();

  const std::string& key() const { return key_; }

  const OwnedVersion& version() const { return version_; }

  // Returns the name of a table that now reads differently than in the earlier reading
  // (SurveyedTable), or "" if there is none.  If there is one, all results of the merge are
  // invalid, because the earlier reading has not seen that damage.
  const std::string& changed_table() const { return changed_table_; }

 private:
  struct Open {
    const SurveyedTable* table;
    std::unique_ptr<TableScan> scan;
    const KeyVersion* head = nullptr;
    std::uint64_t versions = 0;
  };

  void step(Open& open);
  std::optional<std::string_view> lowest_key() const;

  leveldb::Env& env_;
  const std::vector<SurveyedTable>& tables_;
  const VersionsByKey& logs_;
  VersionsByKey::const_iterator in_logs_;
  std::size_t opened_ = 0;
  std::vector<Open> open_;
  std::string key_;
  OwnedVersion version_;
  std::string changed_table_;
};

}  // namespace holdfast::storage

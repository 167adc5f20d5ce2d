#pragma once

// Reads the data directory of a surviving machine record by record, without modifying it.  A rescue
// (rescue.h) merges such directories after a majority of the members is lost.

#include <memory>
#include <string>

#include <leveldb/env.h>

#include "storage/inspect.h"
#include "storage/rescue.h"

namespace holdfast::storage {

class SurvivorDirectory final : public SurvivorRecords {
 public:
  // Opens the directory and scans all of it once.  Fails with kLocked if a process has it open,
  // with kForeign if it is not the log of a member, and with kCorrupt if it is damaged.
  // Survivor::founders, the log's initial members, is left empty for the caller to fill in.
  // `files` must outlive the returned object.
  static StoreResult<std::unique_ptr<SurvivorDirectory>> open(leveldb::Env& files,
                                                              const std::string& path,
                                                              LockProbe locked);

  ~SurvivorDirectory() override;

  const Survivor& survivor() const { return survivor_; }

  // Returns the next record.  Its flag `learned` says that its value is known to be chosen.  The
  // flag is also set if that fact is stored only in a later record (learned_mark.h).  At the end,
  // fails with kLocked if a process has opened the directory in the meantime.
  StoreResult<std::optional<Action>> next() override;

 private:
  struct Reading;

  SurvivorDirectory(std::string path, LockProbe locked);

  StoreResult<void> refuse_locked() const;
  StoreResult<void> survey();

  const std::string path_;
  const LockProbe locked_;
  std::unique_ptr<Reading> reading_;
  Survivor survivor_;
};

}  // namespace holdfast::storage

#pragma once

// Replaces a store's directory, `log`, or one of its tables by a repaired copy, so that a crash at
// any moment leaves one of the two.  A whole copy is written into `log.new`.  The originals are
// kept in `log.damaged`.

#include <string>
#include <utility>

#include "protocol/env/files.h"

#include "protocol/model/replica_store.h"

namespace holdfast::storage {

inline constexpr const char* kNewEnding = ".new";
inline constexpr const char* kDamagedEnding = ".damaged";
// The folder of a user's state machine, inside the store's directory.
inline constexpr const char* kUsersFolder = "state";

// Returns the path at which the copy of the table at the path `table` is written.  LevelDB leaves a
// temporary file alone if it has the number of a table in use.
inline std::string new_table_of(const std::string& table) {
  return table.substr(0, table.rfind('.')) + ".dbtmp";
}

class Replacement {
 public:
  // `files` must outlive this object.
  Replacement(Files& files, std::string path)
      : files_(files),
        path_(std::move(path)),
        new_(path_ + kNewEnding),
        damaged_(path_ + kDamagedEnding) {}

  // Finishes or undoes what a crash has interrupted.  Call this before the store is opened.
  StoreResult<void> resume();

  // Removes the remains of earlier rebuilds.  Returns the path at which the copy is to be written.
  StoreResult<std::string> prepare();

  // Requires: the copy is complete, durable and closed.
  StoreResult<void> commit();

  // Puts new_table_of(`table`) in the place of `table`.  Requires: the store is closed.
  StoreResult<void> swap_table(const std::string& table);

  bool has_damaged() const { return files_.exists(damaged_); }

  // These two return 0 or an errno value.  Neither removes a user's files.
  int remove_new() { return remove(new_); }

  int remove_damaged() { return remove(damaged_); }

 private:
  int finish_swaps();
  int remove(const std::string& directory);
  int rename(const std::string& from, const std::string& to);
  StoreResult<void> result_of(int error) const;

  Files& files_;
  const std::string path_;
  const std::string new_;
  const std::string damaged_;
};

}  // namespace holdfast::storage

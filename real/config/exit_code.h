#pragma once

// The exit codes of the programs (docs/reference/exit-codes.md lists them).

#include "protocol/model/replica_store.h"

namespace holdfast::real {

enum class ExitCode : int {
  kDone = 0,
  kUsage = 2,      // the command line or the configuration is wrong
  kDamaged = 3,    // the data directory is corrupt
  kForeign = 4,    // the data directory does not belong to this member
  kInUse = 5,      // another process is using the data directory
  kRefused = 6,    // the cluster refused the request; nothing was done
  kNoAnswer = 7,   // no member could answer in time; nothing was done
  kUnknown = 8,    // a write was sent, but its outcome is unknown
  kAddress = 9,    // cannot listen at a configured address
  kStorage = 10,   // the disk failed
  kDiskFull = 11,  // the disk is full
  kConflict = 12,  // this member and another disagree on a chosen value
  kService = 14,   // the service inside this member has failed
  kNoThread = 15,  // a limit of the machine allows no further thread
};

ExitCode exit_code_of(StoreError::Kind kind);

// Returns the exit code of a member that runs a service, and that `error` has stopped.
ExitCode exit_code_with_service(const StoreError& error);

// Returns what an operator should do about a store error of this kind.
std::string_view advice_for(StoreError::Kind kind);

// Like the overload above, but gives more specific advice if an I/O error has an errno or a cause.
std::string_view advice_for(const StoreError& error);

}  // namespace holdfast::real

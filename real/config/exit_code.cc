#include "real/config/exit_code.h"

#include <cerrno>
#include <string_view>

#include "protocol/env/check.h"

namespace holdfast::real {

ExitCode exit_code_of(StoreError::Kind kind) {
  switch (kind) {
    case StoreError::Kind::kIo:
      return ExitCode::kStorage;
    case StoreError::Kind::kFull:
      return ExitCode::kDiskFull;
    case StoreError::Kind::kCorrupt:
      return ExitCode::kDamaged;
    case StoreError::Kind::kLocked:
      return ExitCode::kInUse;
    case StoreError::Kind::kForeign:
      return ExitCode::kForeign;
    case StoreError::Kind::kConflict:
      return ExitCode::kConflict;
  }
  HOLDFAST_UNREACHABLE("store error");
}

ExitCode exit_code_with_service(const StoreError& error) {
  return error.cause == StoreError::Cause::kStateMachine ? ExitCode::kService
                                                         : exit_code_of(error.kind);
}

std::string_view advice_for(StoreError::Kind kind) {
  switch (kind) {
    case StoreError::Kind::kIo:
      return "check the kernel log for device errors; replace the disk if it fails, then start the "
             "member again: what it acknowledged is on its disk, or on a quorum of other members";
    case StoreError::Kind::kFull:
      return "free space (df) or inodes (df -i) on the file system, then start the member again; "
             "if it holds nothing but "
             "this log, truncate the log, and if `holdfast status` shows all other members VOTING, "
             "start this one with an empty directory";
    case StoreError::Kind::kCorrupt:
      return "start the member once with --repair, unless the cause says why that cannot work; "
             "`holdfast check` lists the damage (docs/operate/disasters.md, Damage)";
    case StoreError::Kind::kLocked:
      return "stop the other process, or configure another directory";
    case StoreError::Kind::kForeign:
      return "remove the cause that is named, or configure this member's own directory; nothing "
             "was changed in this one";
    case StoreError::Kind::kConflict:
      return "copy this directory to a safe place: it may hold acknowledged entries that the other "
             "members have lost. `holdfast dump` shows them; append or submit the missing ones "
             "again, then start this machine with an empty directory, and it copies the log from "
             "the others";
  }
  HOLDFAST_UNREACHABLE("store error");
}

std::string_view advice_for(const StoreError& error) {
  const int code = error.error_number;
  if (error.kind != StoreError::Kind::kIo) return advice_for(error.kind);
  if (code == EACCES || code == EPERM) {
    return "give the directory, with all that is in it, to the user that runs the member (chown "
           "-R); "
           "a command that was run as root may have created it";
  }
  if (code == EROFS) {
    return "mount the file system for writing; under systemd, add the directory to "
           "ReadWritePaths=. "
           "If it was writable before, check the kernel log for device errors";
  }
  if (code == EMFILE || code == ENFILE) {
    return "raise the limit of open files (LimitNOFILE=, ulimit -Hn), and start the member again";
  }
  if (code == ENOENT || code == ENOTDIR) {
    return "check member.data_directory, and that its file system is mounted; if a file of the log "
           "is missing, run `holdfast check`";
  }
  if (code == EFBIG) {
    return "raise the limit of the size of files (LimitFSIZE=, ulimit -f), and start the member "
           "again";
  }
  // A state machine may stop for any reason, so the advice about disks is given only for an I/O
  // error.
  if (error.cause == StoreError::Cause::kStateMachine && code != EIO)
    return "remove the cause that the state machine names, and start the member again";
  return advice_for(error.kind);
}

}  // namespace holdfast::real

#pragma once

// Writes and reads backups, and restores a new cluster from one.  A backup is a copy of the log in
// a single file (docs/operate/maintenance.md, Backups).

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "protocol/client/encoding/page_run.h"
#include "protocol/client/messages.h"
#include "protocol/model/replica_store.h"

#include "real/backup/record_file.h"
#include "real/config/config.h"
#include "real/member/data_directory.h"

namespace holdfast::real {

struct BackupHead {
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  std::string cluster_name;
  // The first and the last position that the backup covers, both inclusive.
  Position begin;
  Position end;
  // When the backup was taken, in Unix seconds.
  std::uint64_t taken = 0;
  // The log's retention settings, or nullopt if the backup does not record them.  They consist of
  // limits on age and size, and of *holds*.  A hold has a name and a position, and prevents the
  // automatic deletion of entries at or above that position.
  std::optional<Retention> retention{};
  Access access{};
  // The format of the log (MemberList::format).  BackupReader reports any older format as 4.
  std::uint32_t format = kFormat4;
  // The positions that earlier restores have left out.
  RestoreGaps gaps{};
  // True if this backup is a copy that was made for one restore, with roles that were chosen for
  // it.  The roles in any other backup could be out of date, so a restore does not trust them.
  bool has_checked_roles = false;

  bool operator==(const BackupHead&) const = default;
};

// Writes a backup.  The data goes to FILE.part, which finish() syncs and renames to FILE.
class BackupWriter {
 public:
  // Starts a backup in `file`, which must not exist yet.  The error text says what to do.
  static BackupResult<std::unique_ptr<BackupWriter>> create(const std::string& file,
                                                            const BackupHead& head);

  // Starts a backup on `stream` instead of in a file.  The writer does not close the stream.
  static BackupResult<std::unique_ptr<BackupWriter>> create(std::FILE* stream,
                                                            const BackupHead& head);
  // Removes the partial file unless finish() has completed it.
  ~BackupWriter();

  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  // Adds one entry.  Entries must be added in ascending order of position.
  BackupResult<void> add(const ReadEntry& entry);

  BackupResult<void> finish();

  std::uint64_t entries() const;

 private:
  explicit BackupWriter(std::unique_ptr<RecordFileWriter> out);

  BackupResult<void> end_run();

  std::unique_ptr<RecordFileWriter> out_;
  std::uint64_t entries_ = 0;
  // Entries are written in batches, called runs.  `run_` has the encoded entries that are not in
  // the file yet.  `run_writer_` encodes them, and is replaced for each run.
  std::string run_;
  std::optional<protocol_client::PageRunWriter> run_writer_;
};

// Reads a backup once, from start to end.  If the file is not an unmodified backup, the error names
// the file and the byte offset.
class BackupReader {
 public:
  static BackupResult<std::unique_ptr<BackupReader>> open(const std::string& file);

  ~BackupReader();

  BackupReader(const BackupReader&) = delete;
  BackupReader& operator=(const BackupReader&) = delete;

  const BackupHead& head() const { return head_; }

  // Returns the next entry, or nullopt when all entries have been read and the file's checksum is
  // correct.
  BackupResult<std::optional<ReadEntry>> next();

 private:
  explicit BackupReader(std::unique_ptr<RecordFileReader> in);

  BackupResult<void> take_head();
  BackupResult<std::optional<ReadEntry>> in_order(ReadEntry entry);

  std::unique_ptr<RecordFileReader> in_;
  BackupHead head_;
  std::optional<Position> last_;
  std::string run_;
  RunReader run_reader_{""};
};

// A progress callback, called with the position of each entry that is read.
using BackupProgress = std::function<void(const BackupHead&, Position)>;

struct BackupSurvey {
  BackupHead head;
  std::uint64_t entries = 0;
  // An id for a cluster that is restored from this backup now.  It consists of the present time,
  // and of a hash of that time and `digest`.  The time decides at which position the restored log
  // continues, and the hash ties the id to this backup.  So members that are restored under the
  // same id have the same log.  Each call of survey_backup() gives another id.
  std::uint64_t restored_cluster = 0;
  // True if the log holds the state of a service.
  bool is_of_service = false;
  // A hash of the backup's header and entries.
  std::uint64_t digest = 0;
};

// Returns the position at which the log goes on in the cluster with the id `cluster`, which is
// restored from the backup with this header.
Position resume_position(const BackupHead& head, std::uint64_t cluster);

// Returns a text for the operator of a restore, which says where the backup ends and at which
// position the restored log continues.
std::string resume_text(const BackupHead& head, std::uint64_t cluster);

// Reads and verifies the whole backup, calling `at` for each entry.  Errors are those of
// BackupReader.
BackupResult<BackupSurvey> survey_backup(
    const std::string& file, const std::function<void(const BackupHead&, Position)>& at = nullptr);

// Returns the retention limits and holds with which a cluster restored from this backup starts; see
// retention_after_restore() in protocol/server/restore/restore.h.
Retention restored_retention(const BackupHead& head);

// Returns `access` with roles that admit only `administrators`, whatever the members' files say.
Access admitting_only(Access access, std::set<std::string> administrators);

// Checks that `config` has a cluster id that belongs to this backup (BackupSurvey).  If not, fails
// with StoreError::Kind::kForeign and a text that suggests a suitable id.  Reads the whole backup
// and changes nothing.
StoreResult<void> check_restored_cluster(const std::string& file, const Config& config);
StoreResult<void> check_restored_cluster(const std::string& file,
                                         const Config& config,
                                         const BackupProgress& at);

// Fills the empty data directory of the member in `config` with the backup's entries, at their
// original positions.  If the backup has roles that were not chosen for this restore
// (BackupHead::has_checked_roles), the new cluster admits no client or, without TLS, has no roles.
// Fails with kForeign, and changes nothing, if the directory is not empty or
// check_restored_cluster() rejects the cluster id.  After any other error the directory must be
// removed.  Requires: config.self is set, and this member has never voted in the new cluster,
// because its Paxos promises would be forgotten.
StoreResult<void> restore(const std::string& file, const Config& config);

// Like the overload above, but calls `at` twice for each entry: when it is checked and when it is
// written.
StoreResult<void> restore(const std::string& file,
                          const Config& config,
                          const BackupProgress& at,
                          DataDirectory::Cleanup cleanup = DataDirectory::Cleanup::kByOperator);

}  // namespace holdfast::real

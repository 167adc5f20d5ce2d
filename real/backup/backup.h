#pragma once

// A copy of the log in one file, and the making of a new cluster from it
// (docs/operate/maintenance.md, Backups).

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/client/messages.h"
#include "protocol/model/replica_store.h"

#include "real/backup/record_file.h"
#include "real/config/config.h"

namespace holdfast::real {

struct BackupHead {
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  std::string cluster_name;
  // Both inclusive.
  Position begin;
  Position end;
  // Seconds since 1970.
  std::uint64_t taken = 0;
  // The limits and holds of the log; none: the backup does not say.
  std::optional<Retention> retention{};

  bool operator==(const BackupHead&) const = default;
};

// Writes FILE.part, which becomes FILE when it is whole and on the disk.
class BackupWriter {
 public:
  // The error says what to do; FILE must not exist.
  static BackupResult<std::unique_ptr<BackupWriter>> create(const std::string& file,
                                                            const BackupHead& head);

  // Writes to `stream` instead, which stays open.
  static BackupResult<std::unique_ptr<BackupWriter>> create(std::FILE* stream,
                                                            const BackupHead& head);
  // What was not finished is removed.
  ~BackupWriter();

  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  // In the order of positions.
  BackupResult<void> add(const ReadEntry& entry);

  BackupResult<void> finish();

  std::uint64_t entries() const;

 private:
  explicit BackupWriter(std::unique_ptr<RecordFileWriter> out);

  std::unique_ptr<RecordFileWriter> out_;
};

// Reads a backup once, from its beginning; what was not written by a BackupWriter, as it was, is an
// error that names the file and the place.
class BackupReader {
 public:
  static BackupResult<std::unique_ptr<BackupReader>> open(const std::string& file);

  ~BackupReader();

  BackupReader(const BackupReader&) = delete;
  BackupReader& operator=(const BackupReader&) = delete;

  const BackupHead& head() const { return head_; }

  // None: all were read, and the file is whole.
  BackupResult<std::optional<ReadEntry>> next();

 private:
  explicit BackupReader(std::unique_ptr<RecordFileReader> in);

  BackupResult<void> take_head();

  std::unique_ptr<RecordFileReader> in_;
  BackupHead head_;
  std::optional<Position> last_;
};

// Hears of each position that is read.
using BackupProgress = std::function<void(const BackupHead&, Position)>;

struct BackupSurvey {
  BackupHead head;
  std::uint64_t entries = 0;
  // The id of the cluster that the backup makes: of its entries and its range, so that members made
  // from different ones are never of one cluster.
  std::uint64_t restored_cluster = 0;
};

// Reads all of it, once; `at` hears of each position on the way.  The error is BackupReader's.
BackupResult<BackupSurvey> survey_backup(
    const std::string& file, const std::function<void(const BackupHead&, Position)>& at = nullptr);

// The limits and holds that a cluster restored from this backup begins with: those of the backup,
// and restored_hold() if there is an age limit.  Where that hold cannot be added, the age limit is
// left out instead.
Retention restored_retention(const BackupHead& head);

// Whether `config` is for a member of the cluster that this backup makes.  kForeign: config.cluster
// is not BackupSurvey::restored_cluster, and the text says which it is.  Reads all of it, and
// changes nothing.
StoreResult<void> check_restored_cluster(const std::string& file, const Config& config);
StoreResult<void> check_restored_cluster(const std::string& file,
                                         const Config& config,
                                         const BackupProgress& at);

// Makes the empty directory of the member that `config` is for hold what the backup does, at the
// same positions.  kForeign: the directory is not empty, or what check_restored_cluster() says;
// nothing was changed then.  After any other error the directory is to be removed.  Requires:
// config.self, and that this member never voted in that cluster: what it promised would be
// forgotten.
StoreResult<void> restore(const std::string& file, const Config& config);

// The same; `at` hears of each position twice, when it is checked and when it is written.
StoreResult<void> restore(const std::string& file, const Config& config, const BackupProgress& at);

}  // namespace holdfast::real

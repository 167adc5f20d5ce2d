#pragma once

// Writes and reads survivor files.  After a majority of members is lost, a survivor file holds
// everything that one surviving data directory knows of the log (see "A majority is lost" in
// docs/operate/disasters.md).

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/codec/codec.h"

#include "real/backup/record_file.h"
#include "storage/rescue.h"

namespace holdfast::real {

// Returns the founding members (those with which the log began) that the file `identity` of a data
// directory lists.  `digest` is the expected hash of that list.  Returns an empty vector if the
// file is missing or its list has another hash, which can happen on a machine that joined the
// cluster later.
std::vector<NodeId> founders_in(const std::string& identity_file, std::uint64_t digest);

class SurvivorWriter {
 public:
  // Starts writing `file`, which must not exist yet.  `taken` is the current time in Unix seconds.
  // The error text says what to do.
  static BackupResult<std::unique_ptr<SurvivorWriter>> create(const std::string& file,
                                                              const storage::Survivor& survivor,
                                                              std::uint64_t taken);

  // Adds one record.  Records must be added in ascending order of position.
  BackupResult<void> add(const Action& action);

  BackupResult<void> finish();

 private:
  explicit SurvivorWriter(std::unique_ptr<RecordFileWriter> out) : out_(std::move(out)) {}

  std::unique_ptr<RecordFileWriter> out_;
  Codec codec_;
};

class SurvivorFile final : public storage::SurvivorRecords {
 public:
  // Opens the file and first verifies all of it, so that no conclusion is drawn from a damaged
  // file.  The error names the file and the byte offset.
  static BackupResult<std::unique_ptr<SurvivorFile>> open(const std::string& file);

  // Describes the surviving directory.  Survivor::name is the name of this file.
  const storage::Survivor& survivor() const { return survivor_; }

  std::uint64_t taken() const { return taken_; }

  // Returns the next record.  Fails with kCorrupt if the file has changed since open().
  StoreResult<std::optional<Action>> next() override;

 private:
  SurvivorFile() = default;

  BackupResult<void> begin(const std::string& file);
  BackupResult<void> take_head();
  BackupResult<std::optional<Action>> take();
  BackupResult<Action> decode(const std::string& bytes);

  std::unique_ptr<RecordFileReader> in_;
  Codec codec_;
  storage::Survivor survivor_;
  std::uint64_t taken_ = 0;
  std::optional<Position> last_;
};

}  // namespace holdfast::real

#pragma once

// What the directory of a machine that survived knows of the log, as one file
// (docs/operate/maintenance.md, A majority is lost).

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/codec/codec.h"

#include "real/backup/record_file.h"
#include "storage/rescue.h"

namespace holdfast::real {

// Who founded the log, as `identity` in a member's directory says.  Empty: there is no such file,
// or it is about other founders than `digest` names, as that of a machine which joined may be.
std::vector<NodeId> founders_in(const std::string& identity_file, std::uint64_t digest);

class SurvivorWriter {
 public:
  // The error says what to do; FILE must not exist.  `taken`: seconds since 1970.
  static BackupResult<std::unique_ptr<SurvivorWriter>> create(const std::string& file,
                                                              const storage::Survivor& survivor,
                                                              std::uint64_t taken);

  // In the order of positions.
  BackupResult<void> add(const Action& action);

  BackupResult<void> finish();

 private:
  explicit SurvivorWriter(std::unique_ptr<RecordFileWriter> out) : out_(std::move(out)) {}

  std::unique_ptr<RecordFileWriter> out_;
  Codec codec_;
};

class SurvivorFile final : public storage::SurvivorRecords {
 public:
  // Reads all of it once, so that nothing is concluded from a damaged file.  The error names file
  // and place.
  static BackupResult<std::unique_ptr<SurvivorFile>> open(const std::string& file);

  // By the name of the file.
  const storage::Survivor& survivor() const { return survivor_; }

  std::uint64_t taken() const { return taken_; }

  // kCorrupt: the file has changed since open().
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

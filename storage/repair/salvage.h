#pragma once

// The salvage reader: reads what verifies in the files of a damaged store, and changes nothing.
//
// Leaving out a damaged block can expose an older vote for another value.  A mark, which declares
// all stored votes below some position learned (learned_mark.h), would then apply to the wrong
// vote.  So a vote counts as learned only if no damage can hide a later record of its position
// (docs/internals/proofs.md, 15).

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "storage/known_state.h"
#include "storage/record_check.h"
#include "storage/repair/sequence_spans.h"
#include "storage/repair/version_merge.h"
#include "storage/rescue.h"

namespace holdfast::storage {

class Salvage {
 public:
  // Reads all files once.  Fails if the directory cannot be listed, or if its file STATE cannot be
  // read.  `env` must outlive the result.
  static StoreResult<std::unique_ptr<Salvage>> open(leveldb::Env& env, const std::string& path);

  // Like open(), but reads only what a repair in place needs: the logs, the first damaged table
  // among `suspects`, the tables of a wrong size, and those that share keys with a damaged block.
  // Reads nothing without a state.  records() must not be called.
  static StoreResult<std::unique_ptr<Salvage>> open_near(leveldb::Env& env,
                                                         const std::string& path,
                                                         const std::vector<std::string>& suspects);

  // What the member knew when it stopped, or null.
  const KnownState* state() const { return state_file_ ? &state_file_->state : nullptr; }

  // The metadata of state(), or else the newest intact one, which may be out of date.
  const std::optional<Metadata>& metadata() const { return metadata_; }

  // Without state(), damage may hide a later truncation.
  const Begin& begin() const { return begin_; }

  // The highest position that is known to have had a record.
  std::optional<Position> end() const { return end_; }

  // The names of the damaged files, without their directory.
  const std::vector<std::string>& damaged_files() const { return damaged_files_; }

  const std::vector<SurveyedTable>& damaged_tables() const { return damaged_tables_; }

  // The keys that damaged parts of tables may hold, sorted by the first key.
  const std::vector<KeyRange>& hidden() const { return hidden_; }

  // Returns the keys of the intact records that a damaged block may have replaced, unless their
  // values are surely chosen.
  StoreResult<std::vector<std::string>> doubtful_keys() const;

  // True if there is a state, and the write-ahead logs have all that it says.
  bool has_whole_logs() const { return has_whole_logs_; }

  // The size of the tables that were read.
  std::uint64_t table_bytes() const { return table_bytes_; }

  // The number of places at which the device has refused to read (BadPlaces).
  std::size_t failed_reads() const { return failed_reads_; }

  // Reads the records from begin() on, in ascending order.  A record is `learned` only if its value
  // is surely chosen.  With state(), every record that was not learned is among them.  If a call
  // fails, all earlier results are void.  This object must outlive the result.
  std::unique_ptr<SurvivorRecords> records() const;

 private:
  class HiddenKeys;
  class Records;

  Salvage(leveldb::Env& env, std::string path) : env_(env), path_(std::move(path)) {}

  // Reads all tables if `suspects` is null.
  StoreResult<void> survey(const std::vector<std::string>* suspects);
  void survey_near(const Manifest& in_use, const std::vector<std::string>& suspects);
  std::optional<Manifest> read_manifest();
  void survey_table(std::uint64_t number, std::optional<std::uint64_t> size, const KeyRange& keys);
  void survey_logs(const std::vector<std::uint64_t>& numbers, std::uint64_t oldest);
  bool read_log(std::uint64_t number, const BatchReader::OnBatch& on_batch);
  Position survey_version(const KeyVersion& version);
  void take_state();

  leveldb::Env& env_;
  const std::string path_;
  Codec codec_;
  StoredRecord record_;
  std::optional<StateFile> state_file_;
  std::optional<Metadata> metadata_;
  std::uint64_t metadata_sequence_ = 0;
  Begin begin_;
  std::optional<Position> end_;
  std::vector<std::string> damaged_files_;
  std::size_t failed_reads_ = 0;
  std::uint64_t table_bytes_ = 0;
  bool has_whole_logs_ = false;

  std::vector<SurveyedTable> damaged_tables_;
  std::vector<SurveyedTable> tables_;
  VersionsByKey logs_;
  SequenceSpans spans_;
  std::vector<KeyRange> hidden_;
  // The highest mark that was written before any damage in the write-ahead logs.  It stays 0 unless
  // it is known which files are in use.
  Position firm_mark_;
};

}  // namespace holdfast::storage

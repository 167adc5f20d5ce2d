#pragma once

// The file format that backups (backup.h) and the files for recovery from the loss of a majority
// (survivor_file.h) share.  A file consists of a magic line that identifies the kind of file, a
// head record, further records, and a final checksum of everything before it (backup.proto).

#include <cstdint>
#include <cstdio>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace holdfast::backup {
class Record;
}

namespace holdfast::real {

class BackupSum;

template <typename T>
using BackupResult = tl::expected<T, std::string>;

// Writes a record file.  The data goes to FILE.part, which finish() syncs and renames to FILE.
class RecordFileWriter {
 public:
  // Starts writing `file`, which must not exist yet.  The error text says what to do.
  static BackupResult<std::unique_ptr<RecordFileWriter>> create(const std::string& file,
                                                                std::string_view magic,
                                                                const backup::Record& head);

  // Starts writing to `stream`, which the writer does not close.  Without a call of finish(), the
  // output lacks its checksum.
  static BackupResult<std::unique_ptr<RecordFileWriter>> create(std::FILE* stream,
                                                                std::string_view magic,
                                                                const backup::Record& head);
  // Removes the partial file unless finish() has completed it.
  ~RecordFileWriter();

  RecordFileWriter(const RecordFileWriter&) = delete;
  RecordFileWriter& operator=(const RecordFileWriter&) = delete;

  BackupResult<void> add(const backup::Record& record);

  BackupResult<void> finish();

  // Returns the number of records added so far, not counting the head.
  std::uint64_t records() const { return records_; }

 private:
  RecordFileWriter(std::string file, std::FILE* out);

  BackupResult<void> put(const std::string& bytes);

  bool is_stream() const { return file_.empty(); }

  std::string part() const { return is_stream() ? "the output" : file_ + ".part"; }

  // The name of the file, or empty when writing to a stream.
  std::string file_;
  std::FILE* out_;
  std::unique_ptr<BackupSum> sum_;
  std::uint64_t records_ = 0;
};

// Reads a record file once, from start to end.  If the file is not exactly what a RecordFileWriter
// wrote, the error names the file and the byte offset.
class RecordFileReader {
 public:
  // Opens `file` and checks that it begins with `magic`.  If it does not, the error says "not "
  // followed by `what`.  `other_magics`, of the same length, are accepted too.
  static BackupResult<std::unique_ptr<RecordFileReader>> open(
      const std::string& file,
      std::string_view magic,
      std::string_view what,
      std::initializer_list<std::string_view> other_magics = {});

  ~RecordFileReader();

  RecordFileReader(const RecordFileReader&) = delete;
  RecordFileReader& operator=(const RecordFileReader&) = delete;

  // Reads the head record.  Call it once, before next().
  BackupResult<void> take(backup::Record& record);

  // Reads the next record.  Returns false when all records have been read and the checksum is
  // correct.
  BackupResult<bool> next(backup::Record& record);

  tl::unexpected<std::string> damaged(const std::string& what) const;

 private:
  RecordFileReader(std::string file, std::FILE* in);

  std::string file_;
  std::FILE* in_;
  std::unique_ptr<BackupSum> sum_;
  std::uint64_t at_ = 0;
  std::uint64_t records_ = 0;
};

}  // namespace holdfast::real

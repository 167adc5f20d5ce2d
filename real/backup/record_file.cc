#include "real/backup/record_file.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/backup/backup.pb.h"
#include "real/backup/sum.h"
#include "real/disk/machine_files.h"
#include "real/wire/descriptor.h"
#include "real/wire/system_text.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;

// The size limit for one record of the file leaves room for the largest entry that a member accepts
// (64 MiB), and for the record's other fields.
constexpr std::uint64_t kRecordBytesMax = (64 << 20) + 4096;

// ParseFromString() would write to stderr if required fields are missing, so this function checks
// them separately.
bool parse(const std::string& bytes, backup::Record& record) {
  return record.ParsePartialFromString(bytes) && record.IsInitialized();
}

std::string sized(const backup::Record& record) {
  std::string out;
  {
    google::protobuf::io::StringOutputStream stream(&out);
    google::protobuf::io::CodedOutputStream coded(&stream);
    coded.WriteVarint32(static_cast<std::uint32_t>(record.ByteSizeLong()));
  }
  record.AppendToString(&out);
  return out;
}

// Opens FILE.part empty.  It stays locked until it is closed, so that a second command with the
// same output cannot write into it.  A command that was killed leaves no lock.
BackupResult<std::FILE*> open_part(const std::string& file) {
  const std::string part = file + ".part";
  std::error_code error;
  if (fs::exists(file, error)) return tl::unexpected(file + ": already exists; name a new file");
  Descriptor out = open_descriptor(part, O_WRONLY | O_CREAT);
  if (!out.is_open()) return tl::unexpected(part + ": cannot be created: " + system_text(errno));
  const bool is_locked = ::flock(out.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  // Getting the lock is not enough: another command with the same output could have renamed or
  // removed FILE.part after it was opened here, and then given up its lock.
  struct stat opened = {};
  const bool is_taken = is_locked || fs::exists(file, error) ||
                        (::fstat(out.get(), &opened) == 0 && opened.st_nlink == 0);
  if (!is_taken && ::ftruncate(out.get(), 0) == 0) {
    // A file left by an earlier command could have another mode, so the mode is set again.  An
    // error is ignored, because some file systems have no modes.
    maybe(::fchmod(out.get(), 0600) == 0);
    if (std::FILE* const stream = ::fdopen(out.get(), "wb")) {
      out.release();
      return stream;
    }
  }
  const int code = errno;
  return tl::unexpected(
      is_taken ? file + ": another command writes it; wait for that one, or name a new file"
               : part + ": cannot be created: " + system_text(code));
}

}  // namespace

// --- writing

RecordFileWriter::RecordFileWriter(std::string file, std::FILE* out)
    : file_(std::move(file)),
      out_(out),
      sum_(std::make_unique<BackupSum>()) {}

BackupResult<std::unique_ptr<RecordFileWriter>> RecordFileWriter::create(
    const std::string& file, std::string_view magic, const backup::Record& head) {
  if (file.empty()) return tl::unexpected<std::string>("the name of the file is empty");
  const auto out = open_part(file);
  if (!out) return tl::unexpected(out.error());
  std::unique_ptr<RecordFileWriter> writer(new RecordFileWriter(file, *out));
  if (auto put = writer->put(std::string(magic) + sized(head)); !put) {
    return tl::unexpected(put.error());
  }
  return writer;
}

BackupResult<std::unique_ptr<RecordFileWriter>> RecordFileWriter::create(
    std::FILE* stream, std::string_view magic, const backup::Record& head) {
  std::unique_ptr<RecordFileWriter> writer(new RecordFileWriter("", stream));
  if (auto put = writer->put(std::string(magic) + sized(head)); !put) {
    return tl::unexpected(put.error());
  }
  return writer;
}

RecordFileWriter::~RecordFileWriter() {
  if (out_ == nullptr || is_stream()) return;
  ::unlink(part().c_str());
  std::fclose(out_);
}

BackupResult<void> RecordFileWriter::put(const std::string& bytes) {
  sum_->add(bytes);
  if (std::fwrite(bytes.data(), 1, bytes.size(), out_) == bytes.size()) return {};
  return tl::unexpected(part() + ": cannot be written: " + system_text(errno));
}

BackupResult<void> RecordFileWriter::add(const backup::Record& record) {
  ++records_;
  return put(sized(record));
}

BackupResult<void> RecordFileWriter::finish() {
  backup::Record record;
  record.mutable_tail()->set_entries(records_);
  record.mutable_tail()->set_checksum(sum_->value());
  if (auto done = put(sized(record)); !done) return done;
  std::FILE* out = std::exchange(out_, nullptr);
  if (is_stream()) {
    if (std::fflush(out) == 0) return {};
    return tl::unexpected(part() + ": cannot be written: " + system_text(errno));
  }
  std::error_code error;
  if (std::fflush(out) != 0 || ::fsync(::fileno(out)) != 0) {
    error = {errno, std::generic_category()};
  }
  if (!error) fs::rename(part(), file_, error);
  if (error) ::unlink(part().c_str());
  if (std::fclose(out) != 0 && !error) error = {errno, std::generic_category()};
  const std::string folder = fs::absolute(file_).parent_path().string();
  if (!error) error = {machine_files().sync_directory(folder), std::generic_category()};
  if (!error) return {};
  return tl::unexpected(file_ + ": cannot be written: " + error.message());
}

// --- reading

RecordFileReader::RecordFileReader(std::string file, std::FILE* in)
    : file_(std::move(file)),
      in_(in),
      sum_(std::make_unique<BackupSum>()) {}

BackupResult<std::unique_ptr<RecordFileReader>> RecordFileReader::open(
    const std::string& file,
    std::string_view magic,
    std::string_view what,
    std::initializer_list<std::string_view> other_magics) {
  // /dev/stdin cannot be opened by name if the input is a socket, or another user's pipe.
  std::FILE* in = file == "/dev/stdin" && ::lseek(STDIN_FILENO, 0, SEEK_CUR) < 0
                      ? ::fdopen(::dup(STDIN_FILENO), "rb")
                      : std::fopen(file.c_str(), "rb");
  if (in == nullptr) return tl::unexpected(file + ": cannot be read: " + system_text(errno));
  std::unique_ptr<RecordFileReader> reader(new RecordFileReader(file, in));
  std::string found(magic.size(), '\0');
  if (std::fread(found.data(), 1, found.size(), in) != found.size() ||
      (found != magic && std::ranges::count(other_magics, found) == 0)) {
    return reader->damaged("not " + std::string(what));
  }
  reader->sum_->add(found);
  reader->at_ = found.size();
  return reader;
}

RecordFileReader::~RecordFileReader() {
  std::fclose(in_);
}

tl::unexpected<std::string> RecordFileReader::damaged(const std::string& what) const {
  // The functions that call this one cannot tell a read error from a file that ends too early.
  // After a read error, that error is therefore reported instead of their text `what`.
  if (std::ferror(in_) != 0)
    return tl::unexpected(file_ + ": cannot be read: " + system_text(errno));
  return tl::unexpected(file_ + ": at byte " + std::to_string(at_) + ": " + what);
}

// Reads one record, and adds its bytes to the checksum `sum_`.  The file's last record, the tail,
// is not added, because it holds the checksum of the bytes before it.
BackupResult<void> RecordFileReader::take(backup::Record& record) {
  std::string size_bytes;
  std::uint64_t size = 0;
  for (unsigned shift = 0;; shift += 7) {
    const int byte = std::fgetc(in_);
    if (byte == EOF) return damaged("the file is incomplete: it ends within a record");
    size_bytes.push_back(static_cast<char>(byte));
    size |= static_cast<std::uint64_t>(byte & 127) << shift;
    if ((byte & 128) == 0) break;
    if (shift >= 28) return damaged("invalid record size");
  }
  if (size > kRecordBytesMax) return damaged("invalid record size");
  std::string bytes(size, '\0');
  if (std::fread(bytes.data(), 1, size, in_) != size) {
    return damaged("the file is incomplete: it ends within a record");
  }
  at_ += size_bytes.size() + size;
  if (!parse(bytes, record)) return damaged("invalid record");
  if (record.has_tail()) return {};
  sum_->add(size_bytes);
  sum_->add(bytes);
  return {};
}

BackupResult<bool> RecordFileReader::next(backup::Record& record) {
  if (const auto taken = take(record); !taken) return tl::unexpected(taken.error());
  if (!record.has_tail()) {
    ++records_;
    return true;
  }
  if (record.tail().entries() != records_ || record.tail().checksum() != sum_->value()) {
    return damaged("the checksum is wrong: the file was changed after it was written");
  }
  if (std::fgetc(in_) != EOF) return damaged("there is data after the end");
  return false;
}

}  // namespace holdfast::real

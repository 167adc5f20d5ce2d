#include "real/backup/import_mesos.h"

#include <cerrno>
#include <filesystem>
#include <random>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/node.h"

#include "real/disk/machine_files.h"
#include "real/member/data_directory.h"
#include "real/wire/descriptor.h"
#include "storage/files/file_env.h"
#include "storage/inspect.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;
using Kind = StoreError::Kind;

tl::unexpected<StoreError> fail(Kind kind, std::string text) {
  return tl::unexpected(StoreError{kind, std::move(text)});
}

Kind kind_of(storage::Severity severity) {
  switch (severity) {
    case storage::Severity::kNote:
    case storage::Severity::kDamaged:
      return Kind::kCorrupt;
    case storage::Severity::kUnreadable:
      return Kind::kIo;
    case storage::Severity::kForeign:
      return Kind::kForeign;
    case storage::Severity::kLocked:
      break;
  }
  return Kind::kLocked;
}

StoreResult<void> check_source(const std::string& source) {
  storage::FileEnv files(machine_files());
  const auto found = storage::inspect(files, source, storage::posix_lock_probe);
  const storage::Severity worst = found.worst();
  for (const storage::Finding& finding : found.findings)
    if (finding.severity == worst && worst != storage::Severity::kNote) {
      return fail(kind_of(worst), source + ": " + finding.text);
    }
  if (!found.metadata && found.records.empty()) {
    return fail(Kind::kForeign, source + ": holds no log");
  }
  if (found.metadata && found.metadata->cluster != 0) {
    return fail(Kind::kForeign,
                source + ": belongs to a member of holdfast (cluster " +
                    std::to_string(found.metadata->cluster) + "), not to a replica of Mesos");
  }
  return {};
}

// Makes a copied file inaccessible to other users, and makes its contents durable.
std::error_code finish_copy(const std::string& path) {
  maybe(::chmod(path.c_str(), 0600) == 0);
  const Descriptor file = open_descriptor(path, O_RDONLY);
  const bool synced = file.is_open() && ::fsync(file.get()) == 0;
  return {synced ? 0 : errno, std::generic_category()};
}

// Copies all files except LevelDB's lock and info logs, which belong to the process that had the
// database open.
StoreResult<void> copy_files(const std::string& source, const std::string& target) {
  std::error_code error;
  // An error is ignored here, because copying the first file then fails and reports it.
  maybe(machine_files().make_directory(target) == 0);
  for (fs::directory_iterator at(source, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (name == "LOCK" || name == "LOG" || name == "LOG.old") continue;
    const std::string copy = target + "/" + name;
    if (fs::copy_file(at->path(), copy, error)) error = finish_copy(copy);
    // The loop ends at the first error, because the iterator's increment() would clear `error`.
    if (error) break;
  }
  if (!error) error = {machine_files().sync_directory(target), std::generic_category()};
  if (!error) return {};
  const bool full = error == std::errc::no_space_on_device;
  return tl::unexpected(
      StoreError{full ? Kind::kFull : Kind::kIo,
                 target + ": " + source + " cannot be copied there: " + error.message(),
                 error.value()});
}

// Gives the copied log the metadata of a new directory, and with it the newest format.  The status
// and the promise remain those of the replica.
StoreResult<void> adopt(const DataDirectory& directory, const Config& config) {
  const auto store = make_store(directory, config);
  const auto found = store->open();
  if (!found) return tl::unexpected(found.error());
  WriteBatch batch = initial_batch(config.member_options(), Position{}, std::random_device()());
  batch.metadata->status = found->metadata.status;
  batch.metadata->promised = found->metadata.promised;
  return store->write(batch);
}

}  // namespace

StoreResult<void> import_mesos(const std::string& source, const Config& config) {
  if (auto sound = check_source(source); !sound) return sound;
  const auto directory = DataDirectory::take(config);
  if (!directory) return tl::unexpected(directory.error());
  std::error_code error;
  if (fs::exists(directory->log_path(), error)) {
    return fail(
        Kind::kForeign,
        directory->path() + ": already holds a log; import into a directory that does not exist");
  }
  return directory->fill([&] {
    return copy_files(source, directory->log_path()).and_then([&] {
      return adopt(*directory, config);
    });
  });
}

}  // namespace holdfast::real

#include "storage/repair/replacement.h"

#include <cerrno>
#include <vector>

#include "storage/database.h"
#include "storage/files/directory_syncing_env.h"
#include "storage/files/file_env.h"

namespace holdfast::storage {

StoreResult<void> Replacement::result_of(int error) const {
  if (error == 0) return {};
  if (error == EXDEV || error == EBUSY) {
    return tl::unexpected(StoreError{
        StoreError::Kind::kForeign,
        path_ + ": is damaged, and a repair must rename this folder, which its file system cannot "
                "do: it is a mount point, or in a lower layer of an overlay. Copy the data "
                "directory to an ordinary file system, and start the member there"});
  }
  return tl::unexpected(
      store_error(status_of(error, new_), path_, "putting a rebuilt copy in its place"));
}

int Replacement::rename(const std::string& from, const std::string& to) {
  int error = files_.rename(from, to);
  if (error == 0) error = files_.sync_directory(parent_directory(to));
  return error == 0 ? files_.sync_directory(parent_directory(from)) : error;
}

int Replacement::remove(const std::string& directory) {
  if (!files_.exists(directory)) return 0;
  std::vector<std::string> names;
  int error = files_.list(directory, &names);
  for (const std::string& name : names) {
    if (error == 0 && name != kUsersFolder && name != "." && name != "..")
      error = files_.remove(directory + "/" + name);
  }
  if (error == 0) error = files_.remove_directory(directory);
  return error == 0 ? files_.sync_directory(parent_directory(directory)) : error;
}

// Finishes a replacement if the copy is complete, and otherwise removes the copy.  The copy is
// complete if `log.damaged` exists, because prepare() removes that directory before the copy
// begins.  Even a complete copy is dropped if a store exists at `path_`: a program that does not
// repair may have started between the two renames, made an empty store there, recovered and voted.
StoreResult<void> Replacement::resume() {
  if (!has_damaged()) return result_of(remove_new());
  // A process that was killed may have left a rename that is not durable yet.
  int error = files_.sync_directory(parent_directory(path_));
  if (error == 0 && files_.exists(new_))
    error = files_.exists(path_) ? remove_new() : rename(new_, path_);
  if (error == 0) error = finish_swaps();
  const std::string folder = std::string("/") + kUsersFolder;
  if (error == 0 && files_.exists(path_) && files_.exists(damaged_ + folder) &&
      !files_.exists(path_ + folder)) {
    error = rename(damaged_ + folder, path_ + folder);
  }
  return result_of(error);
}

// A table is missing beside its copy only between the two renames of swap_table().
int Replacement::finish_swaps() {
  std::vector<std::string> names;
  int error = files_.list(damaged_, &names);
  for (const std::string& name : names) {
    const auto file = parse_file_name(name);
    const std::string table = path_ + "/" + name;
    if (error == 0 && file && file->kind == FileKind::kTable && !files_.exists(table) &&
        files_.exists(new_table_of(table)))
      error = rename(new_table_of(table), table);
  }
  return error;
}

StoreResult<void> Replacement::swap_table(const std::string& table) {
  int error = has_damaged() ? 0 : files_.make_directory(damaged_);
  if (error == 0) error = files_.sync_directory(parent_directory(damaged_));
  if (error == 0) error = rename(table, damaged_ + table.substr(table.rfind('/')));
  return result_of(error == 0 ? rename(new_table_of(table), table) : error);
}

StoreResult<std::string> Replacement::prepare() {
  const int error = remove_new();
  return result_of(error != 0 ? error : remove_damaged()).map([this] { return new_; });
}

StoreResult<void> Replacement::commit() {
  return result_of(rename(path_, damaged_)).and_then([this] { return resume(); });
}

}  // namespace holdfast::storage

#pragma once

// The in-memory file system of one simulated machine.  It outlives the machine's processes.
//
// Written data is readable at once but becomes durable only later: a file's bytes when the file is
// synced, and a directory's entries when the directory is synced (see DirectoryModel).
// lose_power() discards data that is not durable, to the extent that a PowerLoss specifies.
//
// Paths are absolute.  Empty and "." components are ignored, and ".." is rejected.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/disk/disk_options.h"

namespace holdfast::sim {

enum class FileError : std::uint8_t {
  kNone,
  kNotFound,
  kExists,
  kNotDirectory,
  kIsDirectory,
  kNotEmpty,
  kInvalid,  // The path contains "..", or a directory would be renamed into itself.
};

int errno_of(FileError error);

// A file's contents as programs see them, and the information needed to undo unsynced changes.
struct File {
  // A write or a truncation.
  struct Change {
    std::uint64_t at = 0;
    // The number of bytes written.  0 means that the file was truncated to the size `at`.
    std::uint64_t written = 0;
    std::uint64_t size_before = 0;
    // The offset and length, within File::replaced, of the old bytes that this change replaced.
    std::size_t replaced_at = 0;
    std::size_t replaced = 0;
    // True if a sync of this change failed.  The kernel then treats the data as written, so later
    // syncs skip it.
    bool forgotten = false;
  };

  std::uint64_t size() const { return std::max(bytes.size(), length); }

  // Returns the number of bytes that the file takes on the disk.
  std::uint64_t space() const { return std::max(size(), reserved); }

  std::string bytes;
  // If `length` is greater than the size of `bytes`, the file ends with zeros that take no memory.
  std::uint64_t length = 0;
  std::uint64_t durable_length = 0;
  // Disk space is reserved for the file up to this offset, even if the file is shorter.
  std::uint64_t reserved = 0;
  std::uint64_t durable_reserved = 0;
  // On a journaled disk, syncing a file also commits earlier changes of directories.  These fields
  // say how far: each is the number of the latest such change at some moment.  `resized_at` is from
  // when the file was created or last given a size, `grown_at` from when a write last made it
  // longer, and `named_at` from when it last got or lost a name.
  std::uint64_t resized_at = 0;
  std::uint64_t grown_at = 0;
  std::uint64_t named_at = 0;
  // The changes that are not durable yet, oldest first.
  std::vector<Change> unsynced;
  std::string replaced;
  // The number of directory entries that refer to the file.
  std::uint32_t links = 1;
  // Code that uses the file system can store the file's mode and times here.  They are durable at
  // once.
  std::string attributes;
  // The offset of a sector that cannot be read until it is written.
  std::optional<std::uint64_t> bad_sector;
  // Linux reads whole folios of its page cache, so the bad sector spoils all of the aligned folio
  // that holds it.  This is the size of that folio.
  std::uint64_t bad_folio_bytes = 0;

  // Returns true if a read of the bytes from `from` up to `to` fails.
  bool has_bad_sector(std::uint64_t from, std::uint64_t to) const;
};

struct Directory;

// A directory entry.  Exactly one of the two pointers is set.
struct Entry {
  std::shared_ptr<File> file{};
  std::shared_ptr<Directory> directory{};

  bool operator==(const Entry&) const = default;
};

struct Directory {
  using Entries = std::map<std::string, Entry, std::less<>>;

  Entries entries;
  Entries durable;
  // See File::attributes.
  std::string attributes;
  // Like File::named_at, but a change of the directory's entries counts too.
  std::uint64_t changed_at = 0;
};

// A copy of all files, as programs see them.
struct FileSystemImage {
  std::vector<std::string> directories;
  std::map<std::string, std::string> files;
};

// Counts the files and directory changes that a power loss damaged.
struct LossReport {
  std::size_t files_hurt = 0;
  std::size_t changes_lost = 0;
};

class FileSystem {
 public:
  explicit FileSystem(DirectoryModel model);

  FileSystem(const FileSystem&) = delete;
  FileSystem& operator=(const FileSystem&) = delete;

  // Returns the file at `path`, or null if there is none.
  std::shared_ptr<File> find(std::string_view path) const;
  bool exists(std::string_view path) const;

  // Neither pointer of the result is set if `path` does not exist.
  Entry look_up(std::string_view path) const { return {find(path), directory_at(path)}; }

  // Returns a number that no earlier call has returned, for telling files apart.
  std::uint64_t new_number() { return ++numbers_; }

  // open() creates the file if it does not exist.  With `kTruncate`, it empties an existing file.
  enum class Existing : std::uint8_t { kTruncate, kKeep };
  FileError open(std::string_view path, Existing existing, std::shared_ptr<File>* file);

  FileError remove(std::string_view path);
  // Renames atomically, replacing any existing file at `to`.
  FileError rename(std::string_view from, std::string_view to);
  // Gives the file `from` a further name.
  FileError link(std::string_view from, std::string_view to);
  FileError make_directory(std::string_view path);
  FileError remove_directory(std::string_view path);
  // Stores the sorted names of the directory's entries, without their path, in `names`.
  FileError list(std::string_view path, std::vector<std::string>* names) const;

  // If `at` is beyond the end of the file, the gap is filled with zeros.
  void write(File& file, std::uint64_t at, std::string_view bytes);
  void truncate(File& file, std::uint64_t bytes);
  // Sets File::length.
  void set_length(File& file, std::uint64_t length);
  // Sets File::reserved.  A truncation gives that space back.
  void set_reserved(File& file, std::uint64_t bytes);
  // A write starts at offset `at` and is interrupted at offset `cut`.  Returns the offset up to
  // which the write takes effect.  The result can be less than `cut`, because existing bytes are
  // overwritten only in whole sectors.
  static std::uint64_t torn_end(const File& file, std::uint64_t at, std::uint64_t cut);
  // Like torn_end(), but on a journaled disk new bytes too are cut only at a sector boundary.
  std::uint64_t short_write_end(const File& file, std::uint64_t at, std::uint64_t cut) const;
  // This is fdatasync().  On a journaled disk it also commits the changes of directories up to the
  // file's creation or the last change of its size.
  void sync(File& file);
  // This is what fsync() does besides sync(): on a journaled disk it commits the changes of
  // directories up to the last change of the file's names.  An overwrite does not count as a
  // change, because Linux leaves the file's time alone if its coarse clock has not moved.
  void sync_names_of(const File& file);
  // Simulates a failed sync: no further data of the file becomes durable, and the data that is
  // unsynced now may never become durable.
  void fail_sync(File& file);
  FileError sync_directory(std::string_view path);
  void sync_everything();

  // Returns the space of all files that have a directory entry.
  std::uint64_t used_bytes() const { return used_bytes_; }

  // Simulates a power loss; everything that survives is durable afterwards.  `key` seeds the random
  // choices.  Requires: files that were opened earlier are not used again, except to close them.
  LossReport lose_power(const PowerLoss& loss, std::uint64_t key);

  // Simulates a power loss in which a prefix of each file's unsynced changes survives.  The prefix
  // is `units` units long, and the remaining changes are undone.  Each of these counts as one unit:
  // `unit_bytes` bytes of new data; one sector of overwritten data; one write that consists only of
  // zeros.  Returns true if any change was undone.
  bool keep_first(std::size_t units, std::size_t unit_bytes);

  // Durably removes all files and directories.
  void wipe();
  FileSystemImage snapshot() const;
  // Durably replaces all contents with `image`.  Has the same requirement as lose_power().
  void restore(const FileSystemImage& image);

  // Flips one bit, selected by `choice`, in one of the files whose path contains `pattern`.
  // Returns that file's path, or nullopt if those files contain no bytes.
  std::optional<std::string> flip_bit(std::string_view pattern, std::uint64_t choice);

  // Damages the file at `site`.  kBit flips one bit.  kBlock overwrites the surrounding 512 or 4096
  // bytes.  kSector makes the surrounding 512 bytes to 2 MiB unreadable, and 512 for the key 0.
  // kEnd cuts the file off there, or at the start of the block.  `key` seeds the random choices.
  // Requires: the file has the byte at `site`.
  enum class Damage : std::uint8_t { kBit, kBlock, kSector, kEnd };
  void damage(const DamageSite& site, Damage how, std::uint64_t key);
  void mend_sectors();

 private:
  // One atomic change of directory entries.  A creation has no `from`, and a removal has no `to`.
  struct Change {
    std::shared_ptr<Directory> from{};
    std::string from_name{};
    std::shared_ptr<Directory> to{};
    std::string to_name{};
    Entry entry{};
    // The changes of a file system are numbered from 1.
    std::uint64_t number = 0;
  };

  // A path split into its parent directory and its last component.
  struct Place {
    FileError error = FileError::kNone;
    std::shared_ptr<Directory> parent{};
    std::string_view name{};
  };

  Place locate(std::string_view path) const;
  const Entry* entry_at(std::string_view path) const;
  std::shared_ptr<Directory> directory_at(std::string_view path) const;
  void unlink(File& file);
  // Runs `change`, which may alter the file's space, and accounts for that.
  template <typename Resize>
  void resize(File& file, Resize change);
  void record(Change change);
  static void commit(const Change& change);
  void commit_up_to(std::uint64_t number);
  void forget_links();

  std::vector<bool> surviving_changes(UnsyncedEntries kind, std::uint64_t key) const;
  void adopt_durable(Directory& directory,
                     const std::string& path,
                     const PowerLoss& loss,
                     std::uint64_t key,
                     LossReport& report);

  DirectoryModel model_;
  std::shared_ptr<Directory> root_;
  // Changes that are not durable yet, oldest first.
  std::vector<Change> pending_;
  std::uint64_t last_change_ = 0;
  std::uint64_t used_bytes_ = 0;
  std::uint64_t numbers_ = 0;
};

}  // namespace holdfast::sim

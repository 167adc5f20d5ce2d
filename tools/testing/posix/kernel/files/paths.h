#pragma once

// Finds the file that a name stands for, and remembers what it has found.

#include <map>
#include <memory>
#include <string>

#include <tl/expected.hpp>

#include "tools/testing/posix/kernel/files/disk_file.h"
#include "tools/testing/posix/kernel/files/system_files.h"

namespace holdfast::posix {

// A name as a system call has it.
struct Name {
  const char* text = nullptr;
  int directory = AT_FDCWD;
  // Only AT_SYMLINK_NOFOLLOW and AT_EMPTY_PATH have an effect.
  int flags = 0;
};

class Paths {
 public:
  struct Place {
    // Absolute, and without symbolic links, "." and "..".
    std::string path;
    // Null if the last part of the name does not exist.
    std::shared_ptr<Inode> inode;
    // Null if the name does not end with the name of an entry, such as "/" or "a/..".
    std::shared_ptr<Inode> parent = {};
    bool ends_with_slash = false;
  };

  // The errors are negated errnos.
  using Found = tl::expected<std::shared_ptr<Inode>, long>;

  Paths(Threads& threads,
        Descriptors& descriptors,
        RemoteDisk& disk,
        RealFiles& real_files,
        Simulator& simulator);

  tl::expected<Place, long> resolve(const Name& name);

  // Like resolve(), but the file must exist.
  Found find(const Name& name);

  // Opens the device that `name` means, such as /dev/null.  Returns null if it means none.
  std::shared_ptr<Description> device(const Name& name);

  // Requires: `path` is as in Place.  The result is null if there is no such file.
  Found look_up(const std::string& path);

  // Takes the simulator's description of the file at `path`.
  std::shared_ptr<Inode> remember(const std::string& path, const Message& description);

  // Call these after a name on the disk has changed, to update the remembered paths.  `inode` is
  // null if the name was removed.
  void set(const std::string& path, std::shared_ptr<Inode> inode);
  void move(const std::string& from, const std::string& to);

  static std::string parent_of(const std::string& path);

 private:
  Found start_of(const Name& name);
  std::shared_ptr<Inode> look_up_real(const std::string& path);

  Threads& threads_;
  Descriptors& descriptors_;
  RemoteDisk& disk_;
  RealFiles& real_files_;
  const SystemFiles system_files_;
  // The paths that were looked up, with null for those that do not exist.
  std::map<std::string, std::shared_ptr<Inode>> inodes_;
  std::map<std::string, std::shared_ptr<Inode>> real_inodes_;
  // The files by their Attributes::number, so that all hard links of a file share one Inode.
  std::map<std::uint64_t, std::weak_ptr<Inode>> numbered_;
};

}  // namespace holdfast::posix

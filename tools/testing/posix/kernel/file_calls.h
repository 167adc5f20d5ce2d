#pragma once

// The calls about files and directories.  A machine's disk is empty at first, and has no links,
// owners, permissions or times.

#include <map>
#include <memory>
#include <string>

#include <tl/expected.hpp>

#include "tools/testing/posix/kernel/disk_file.h"
#include "tools/testing/posix/kernel/memory.h"

namespace holdfast::posix {

class FileCalls {
 public:
  FileCalls(Threads& threads, Memory& memory, Descriptors& descriptors, RemoteDisk& disk);

  long answer(const SystemCall& call);

  // Must see each call before Memory does.  Returns a result if the call would treat the mapping of
  // a file as anonymous memory.
  std::optional<long> on_memory_call(const SystemCall& call);

 private:
  // An absolute path without "." and "..", or a negated errno.
  using Path = tl::expected<std::string, long>;
  using Found = tl::expected<std::shared_ptr<Inode>, long>;

  long answer_about_path(const SystemCall& call);
  long answer_about_file(const SystemCall& call);
  Path path_of(const char* name, int directory = AT_FDCWD) const;
  Found look_up(const Path& path);
  long check(const Path& path, long result = 0);
  std::shared_ptr<Inode> remember(Inode inode);
  tl::expected<std::shared_ptr<DiskFile>, long> open_file(const Path& path, int flags);
  long open(const Path& path, int flags);
  long status(int directory, const char* name, struct stat* result, int flags);
  long make_directory(const Path& path);
  long remove(const Path& path, int flags);
  long rename(const Path& from, const Path& to, unsigned flags);
  long change_directory(const Path& path);
  long map(const SystemCall& call);

  Threads& threads_;
  Memory& memory_;
  Descriptors& descriptors_;
  RemoteDisk& disk_;
  // The paths that were looked up, with null for those that do not exist.
  std::map<std::string, std::shared_ptr<Inode>> inodes_;
  ino_t inodes_made_ = 0;
  std::shared_ptr<Inode> working_directory_;
  std::vector<std::shared_ptr<Inode>> mapped_;
};

}  // namespace holdfast::posix

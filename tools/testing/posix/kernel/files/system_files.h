#pragma once

// The files of /proc and /sys that runtimes read.  They describe a machine with two processors and
// 8 GiB of memory, and never depend on the real one.

#include <memory>
#include <string>

#include "tools/testing/posix/kernel/files/disk_file.h"

namespace holdfast::posix {

class SystemFiles {
 public:
  SystemFiles(Simulator& simulator, Threads& threads, RealFiles& real_files)
      : simulator_(simulator),
        threads_(threads),
        real_files_(real_files) {}

  // Returns null if there is no such file.  `path` must be absolute, without links, "." and "..".
  std::shared_ptr<Inode> look_up(const std::string& path) const;

 private:
  struct File {
    std::string text;
    mode_t mode = S_IFREG | 0444;
  };

  using Files = std::map<std::string, File>;

  const Files& of_machine() const;
  void add_process(Files& files, const Process& process) const;

  Simulator& simulator_;
  Threads& threads_;
  RealFiles& real_files_;
  // These never change.  They are made only once, because some servers read /proc all the time.
  mutable Files of_machine_;
};

}  // namespace holdfast::posix

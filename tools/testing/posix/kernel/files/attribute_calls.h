#pragma once

// The calls that read or change what is known about a file: its size, mode, owner and time.  A file
// has one time, that of its last change.  Modes are kept, but not enforced.

#include <sys/statfs.h>

#include "tools/testing/posix/kernel/files/paths.h"

namespace holdfast::posix {

class AttributeCalls {
 public:
  AttributeCalls(Threads& threads, Descriptors& descriptors, RemoteDisk& disk, Paths& paths)
      : threads_(threads),
        descriptors_(descriptors),
        disk_(disk),
        paths_(paths) {}

  long answer(const SystemCall& call);

 private:
  long answer_about_changes(const SystemCall& call);
  long status(const Name& name, struct stat* result);
  long extended_status(const Name& name, struct statx* result);
  long access(const Name& name, int wanted);
  long read_link(const Name& name, std::span<char> to);
  long describe_disk(const Name& name, struct statfs* result);
  long change(const Name& name, const std::function<long(Attributes&)>& edit);
  long set_mode(const Name& name, mode_t mode);
  long set_owner(const Name& name, int user, int group);
  long set_time(const Name& name, timespec time);

  Threads& threads_;
  Descriptors& descriptors_;
  RemoteDisk& disk_;
  Paths& paths_;
};

}  // namespace holdfast::posix

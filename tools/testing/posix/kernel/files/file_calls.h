#pragma once

// The calls about the contents of open files, also the asynchronous ones.

#include <deque>
#include <map>

#include <linux/aio_abi.h>

#include "tools/testing/posix/kernel/files/mappings.h"
#include "tools/testing/posix/kernel/files/paths.h"

namespace holdfast::posix {

class FileCalls {
 public:
  struct Parts {
    Threads& threads;
    Memory& memory;
    Descriptors& descriptors;
    RemoteDisk& disk;
    Paths& paths;
    RealFiles& real_files;
    Mappings& mappings;
  };

  explicit FileCalls(const Parts& parts) : parts_(parts) {}

  long answer(const SystemCall& call);

 private:
  using Completions = std::deque<io_event>;

  long answer_about_transfers(const SystemCall& call);
  long answer_about_queues(const SystemCall& call);
  long allocate(const SystemCall& call, DiskFile& file);
  long list(DiskFile& file, std::span<char> to);
  long sync_everything();
  long submit(Completions& done, const iocb& request);

  const Parts parts_;
  // The queues of io_setup(), by their processes and addresses.
  std::map<std::pair<int, long>, std::shared_ptr<Completions>> queues_;
};

}  // namespace holdfast::posix

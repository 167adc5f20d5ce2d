#pragma once

// The shared memory of System V: shmget(), shmat(), shmdt() and shmctl().  As on Linux, a segment
// outlasts its processes, and is lost when the machine boots.

#include <map>
#include <memory>

#include <sys/shm.h>

#include "tools/testing/posix/kernel/files/mappings.h"

namespace holdfast::posix {

class Segments {
 public:
  Segments(Threads& threads, Memory& memory, Mappings& mappings)
      : threads_(threads),
        memory_(memory),
        mappings_(mappings) {}

  long answer(const SystemCall& call);

 private:
  struct Segment;

  long get(key_t key, std::size_t bytes, int flags);
  long attach(int id, std::uintptr_t at, int flags);
  long detach(char* at);
  long control(int id, int command, shmid_ds* status);
  // Returns null if there is no such segment.
  std::shared_ptr<Segment> find(int id) const;

  Threads& threads_;
  Memory& memory_;
  Mappings& mappings_;
  // A segment is owned by its mappings and, until IPC_RMID, by `kept_`.  The index is its id.
  std::vector<std::weak_ptr<Segment>> all_;
  std::map<int, std::shared_ptr<Segment>> kept_;
};

}  // namespace holdfast::posix

#pragma once

// Waiting for several descriptors: poll, select and epoll, and the timers that they wait for.

#include <sys/epoll.h>

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

class Polling {
 public:
  Polling(Threads& threads, Descriptors& descriptors)
      : threads_(threads),
        descriptors_(descriptors) {}

  long answer(const SystemCall& call);

 private:
  long poll(pollfd* first, unsigned count, Duration timeout);
  long select(int count, const std::array<fd_set*, 3>& sets, timespec* timeout);
  long change_epoll(int descriptor, int operation, int watched, const epoll_event* event);
  long wait_at_epoll(int descriptor, epoll_event* results, int most, Duration timeout);

  Threads& threads_;
  Descriptors& descriptors_;
};

}  // namespace holdfast::posix

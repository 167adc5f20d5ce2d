#pragma once

// Delays the end of the process after one thread has crashed, so that a loop on another thread can
// still send its last replies.  The crashed thread waits in its signal handler, and then takes the
// signal as it would have without this class, so a core dump shows the crash.

#include <functional>
#include <string>

#include <pthread.h>

#include "protocol/link/loop.h"

namespace holdfast::real {

// Make it after the process's other handlers for crashes, and only one at a time.
class CrashWatch {
 public:
  // If `thread` crashes, `loop` calls `tell` with the name of the signal, or with "exit" after
  // exit().  `loop` must outlive this object.
  CrashWatch(protocol_link::Loop& loop,
             pthread_t thread,
             std::function<void(const std::string& signal)> tell);
  ~CrashWatch();

  CrashWatch(const CrashWatch&) = delete;
  CrashWatch& operator=(const CrashWatch&) = delete;

 private:
  void look();

  protocol_link::Loop& loop_;
  const std::function<void(const std::string&)> tell_;
  protocol_link::Timer timer_;
  bool has_told_ = false;
};

}  // namespace holdfast::real

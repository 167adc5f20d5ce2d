#include "real/config/no_thread.h"

#include <cstdio>
#include <exception>

#include "real/config/text_journal.h"

namespace holdfast::real {

ExitCode say_no_thread(const std::system_error& error, Journal& journal) {
  if (error.code() != std::errc::resource_unavailable_try_again)
    std::rethrow_exception(std::current_exception());
  journal.say(Level::kError,
              "cannot_start_thread",
              {{"why", "a thread cannot be started: " + error.code().message()},
               {"next",
                "raise the limit of processes and threads (ulimit -u, TasksMax= of the unit, "
                "pids.max of the container), or that of address space (ulimit -v)"}});
  return ExitCode::kNoThread;
}

ExitCode say_no_thread(const std::system_error& error) {
  TextJournal journal(stderr);
  return say_no_thread(error, journal);
}

}  // namespace holdfast::real

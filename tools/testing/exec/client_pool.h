#pragma once

// The processes of a client that stays alive between calls, on one simulated machine.  A process
// gets one line for a call, and answers with one line.  It never has two calls at a time.

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "tools/testing/posix/program.h"

namespace holdfast::exec {

// Writes a line of LineSource::kLauncher.  Call it only on a simulated machine.
void tell_simulator(std::string_view line);

class ClientPool {
 public:
  struct Options {
    // Command::limit is the time for one answer.
    testing::ProgramContext::Command command;
    int processes_max = 1;
    // A call waits this long for a free process.
    Duration patience;
  };

  struct Answer {
    Outcome outcome = Outcome::kUnknown;
    std::string output = {};
  };

  // The pool must live until the machine's process ends.
  ClientPool(testing::ProgramContext& context, Options options)
      : context_(context),
        options_(std::move(options)) {}

  // Gives `line` to a process.  The call fails if none is free, and is unknown if the process ends
  // or does not answer.  A line that is no answer fails the run.  Any thread may call this.
  Answer ask(const std::string& line);

 private:
  class Client;

  // Returns null if all processes are busy.
  std::shared_ptr<Client> take();

  testing::ProgramContext& context_;
  const Options options_;
  std::mutex mutex_;
  std::vector<std::shared_ptr<Client>> idle_;
  int busy_ = 0;
};

}  // namespace holdfast::exec

#pragma once

// The interface for running a user's state machine inside a member.  The same StateMachine class
// runs in production (<holdfast/member.h>), in the simulator and in the model checker
// (<holdfast/testing/simulation.h>).

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/node.h"
#include "protocol/own_files.h"

namespace holdfast {

// The base class of a user's state machine.  The object is created when the member's log is open,
// and destroyed when the process ends.  Its constructor must not wait.  All its code runs on one
// thread, and a fiber is interrupted only where it waits.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // The main fiber of the state machine.  It should restore any saved state and then follow the
  // log.
  virtual void run() = 0;

  // Runs in a fiber that starts when this member becomes the coordinator (the leader), and is
  // cancelled when the member stops being the coordinator.  When it starts, the member's log holds
  // all entries chosen earlier, but run() may not have applied them yet.
  virtual void lead() {}
};

// Gives a state machine access to the log, the scheduler and its files, for one process lifetime.
class Host {
 public:
  using Make = std::function<std::unique_ptr<StateMachine>(Host&)>;

  // Lets a test observe the state machine's calls of note() and moment().
  class Watcher {
   public:
    virtual ~Watcher() = default;
    virtual void on_note(std::string_view text) = 0;
    // Called on the fiber that called moment().  Does not return if the test crashes the machine at
    // that point.
    virtual void on_moment(std::string_view name) = 0;
  };

  // --- Functions for the state machine.

  Node& node() { return node_; }

  Log& log() { return node_.log(); }

  // The scheduler runs fibers, and provides the only clock that the state machine may read.
  Scheduler& scheduler() { return node_.scheduler(); }

  OwnFiles& files() { return files_; }

  // Adds a line of text to the trace of a test run, and to the diagram drawn from that trace.  Does
  // nothing in production.
  void note(std::string_view text) {
    if (watcher_ != nullptr) watcher_->on_note(text);
  }

  // Marks a named crash point: a test may crash the machine exactly here.  Does nothing in
  // production.  Call only from a fiber.
  void moment(std::string_view name) {
    if (watcher_ != nullptr) watcher_->on_moment(name);
  }

  // Stops the member with the given reason, in the same way as a storage failure does.  A test
  // reports this as a failure, unless the disk has failed.  If a system call has failed, pass its
  // errno (such as FileError::code), so that the operator gets advice for it.  Call only from a
  // fiber.
  [[noreturn]] void stop(std::string reason, int error_number = 0);

  // stop() puts these words before the reason.
  static constexpr std::string_view kStopPrefix = "the state machine stopped: ";

  // --- Functions for the code that runs a member.

  // `node`, `files` and `watcher` must outlive the Host.
  Host(Node& node, Files& files, std::string folder, Make make, Watcher* watcher = nullptr);

  // Unwinds all fibers of the node, which cannot be used afterwards.  Must not run while the node
  // is handling a frame, an alarm or any other event.
  ~Host();

  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // Call each of these from the callback of the same name in Node::Callbacks (node.h): when the log
  // is open, when this member has become the coordinator, and when it has stopped being the
  // coordinator.
  void ready();
  void elected();
  void lost();

  // Returns the state machine, or null before ready() was called.
  StateMachine* machine() const { return machine_.get(); }

 private:
  Node& node_;
  OwnFiles files_;
  const Make make_;
  Watcher* const watcher_;
  std::unique_ptr<StateMachine> machine_;
  std::optional<Fiber> leading_;
};

}  // namespace holdfast

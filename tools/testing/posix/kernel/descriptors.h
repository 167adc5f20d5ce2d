#pragma once

// The table of a process's descriptors, and the calls that work on every kind of them.

#include <cerrno>
#include <memory>
#include <span>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "tools/testing/posix/kernel/process_calls.h"

namespace holdfast::posix {

// An open file, socket or the like.  It is closed when no descriptor and no call uses it any more.
class Description {
 public:
  virtual ~Description() = default;

  // These return -EAGAIN if the caller has to wait for events().
  virtual long read(std::span<char>) { return -EINVAL; }

  virtual long write(std::string_view) { return -EINVAL; }

  // Returns the bytes that a stream has received, without taking them.
  virtual std::string_view unread() const { return {}; }

  // Returns the events of poll() that hold.
  virtual unsigned events() const { return POLLIN | POLLOUT; }

  // Returns a number that grows whenever a waiter for these events would be woken.
  virtual std::uint64_t wake_ups(unsigned /*events*/) const { return 0; }

  virtual mode_t type() const { return S_IFCHR; }

  // The access mode and status flags of open().
  int flags = O_RDWR;
  Duration read_timeout = Duration::max();
  Duration write_timeout = Duration::max();
};

class Descriptors {
 public:
  // Standard input is empty, and the two outputs go to the timeline.
  Descriptors(Simulator& simulator, Threads& threads, ProcessCalls& process);

  long answer(const SystemCall& call);

  // Returns the new descriptor.  Of `flags`, O_NONBLOCK and O_CLOEXEC count.
  long add(const std::shared_ptr<Description>& description, int flags, int least = 0);

  // Opens /dev/null or a source of random bytes.  Returns null for any other path.
  std::shared_ptr<Description> device(std::string_view path);

  // Returns null if the descriptor is not open, or is of another kind.
  template <typename Kind = Description>
  std::shared_ptr<Kind> find(int descriptor) const {
    if (descriptor < 0 || descriptor >= std::ssize(table_)) return nullptr;
    return std::dynamic_pointer_cast<Kind>(
        table_[static_cast<std::size_t>(descriptor)].description);
  }

  // Waits for POLLIN or POLLOUT.  Returns false if the description does not block, or at its
  // timeout.
  bool await(const Description& description, unsigned event);

 private:
  struct Slot {
    std::shared_ptr<Description> description;
    bool closes_on_exec = false;
  };

  // `flags` are those of recv() and send().
  long receive(int descriptor, std::span<const iovec> parts, int flags);
  long receive_some(Description& from, std::span<char> to, int flags);
  long send(int descriptor, std::span<const iovec> parts, int flags);
  long duplicate(int from, int to, int flags);
  long control(int descriptor, int command, Argument argument);
  long control_device(int descriptor, unsigned request, int* argument);

  Threads& threads_;
  ProcessCalls& process_;
  std::vector<Slot> table_;
};

std::string joined(std::span<const iovec> parts);

}  // namespace holdfast::posix

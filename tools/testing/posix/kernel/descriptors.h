#pragma once

// The running process's descriptors, and the calls that work on every kind of them.

#include <cerrno>
#include <memory>
#include <span>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "tools/testing/posix/kernel/machine_calls.h"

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

  // Returns the result of FIONREAD.
  virtual std::size_t unread_bytes() const { return unread().size(); }

  // A description whose data is more than a stream of bytes overrides these two, and not read() and
  // write().  They do all that recvmsg() and sendmsg() do, and so may wait.
  virtual long receive_message(msghdr&, int /*how*/) { return kNotModelled; }

  virtual long send_message(const msghdr&, int /*how*/) { return kNotModelled; }

  // Returns the events of poll() that hold.
  virtual unsigned events() const { return POLLIN | POLLOUT; }

  // Returns a number that grows whenever a waiter for these events would be woken.
  virtual std::uint64_t wake_ups(unsigned /*events*/) const { return 0; }

  virtual mode_t type() const { return S_IFCHR; }

  // Returns false if epoll refuses the description, because it is always ready.
  virtual bool can_wait() const { return type() != S_IFREG && type() != S_IFDIR; }

  // Returns the number of bytes that were written to a socket, and that its peer has not
  // acknowledged yet.
  virtual std::size_t unsent() const { return 0; }

  // Returns false if these buffers must not be used, and the call fails with EINVAL.
  virtual bool accepts(std::span<const iovec>) const { return true; }

  // Called when the running process closes a descriptor of this description.
  virtual void on_close() {}

  bool is_readable() const { return (flags & O_ACCMODE) != O_WRONLY && (flags & O_PATH) == 0; }

  bool is_writable() const { return (flags & O_ACCMODE) != O_RDONLY; }

  // The access mode and status flags of open().
  int flags = O_RDWR;
  // The process that gets SIGIO while `flags` has O_ASYNC.
  int owner = 0;
  Duration read_timeout = Duration::max();
  Duration write_timeout = Duration::max();
};

class Descriptors {
 public:
  Descriptors(Simulator& simulator, Threads& threads, MachineCalls& machine);

  // Returns the first three descriptors of a process.  Standard input is empty, and the two outputs
  // go to the timeline.  Standard output is also appended to `output`, unless that is null.
  std::vector<Process::Slot> standard(std::shared_ptr<std::string> output);

  // Prints the running process's last line of output, if that still lacks its newline.
  void flush_output();

  void close_all(bool only_those_that_close_on_exec);

  long answer(const SystemCall& call);

  // Returns a new descriptor for `description`, not below `least`.  Only O_NONBLOCK and O_CLOEXEC
  // in `flags` have an effect.
  long add(const std::shared_ptr<Description>& description, int flags, int least = 0);

  // Adds both descriptions, or neither.  Returns 0 or -EMFILE.
  long add_pair(const std::array<std::shared_ptr<Description>, 2>& ends, int flags, int* results);

  // Returns the descriptor that add() would take, or -EMFILE.
  int lowest_free(int least = 0) const;

  // Opens a device such as /dev/null.  Returns null for any other path, or if `path` is null.
  std::shared_ptr<Description> device(const char* path);

  // Returns null if the descriptor is not open, or is of another kind.
  template <typename Kind = Description>
  std::shared_ptr<Kind> find(int descriptor) const {
    if (descriptor < 0 || descriptor >= std::ssize(table())) return nullptr;
    return std::dynamic_pointer_cast<Kind>(
        table()[static_cast<std::size_t>(descriptor)].description);
  }

  // Waits for POLLIN or POLLOUT.  Returns false if the description does not block, or at its
  // timeout.
  bool await(const Description& description, unsigned event);

  // The same, but `event` only chooses the timeout, and the wait is for `is_ready`.
  bool await(const Description& description, unsigned event, const std::function<bool()>& is_ready);

  // Returns -EPIPE, and raises SIGPIPE unless these flags of send() forbid it.
  long break_pipe(int flags);

  // Returns the processes that are due a SIGIO, because one of their descriptions has had an event.
  std::vector<int> take_owners_to_signal();

 private:
  std::vector<Process::Slot>& table() const { return threads_.process().descriptors; }

  long answer_about_messages(const SystemCall& call);
  long close(int descriptor);
  long close_range(unsigned first, unsigned last, int flags);
  // `flags` are those of recv() and send().
  long receive(int descriptor, msghdr& message, int flags);
  long receive_bytes(Description& from, std::span<const iovec> parts, int flags);
  long receive_some(Description& from, std::span<char> to, int flags);
  long send(int descriptor, const msghdr& message, int flags);
  long transfer_many(const SystemCall& call);
  void set_status_flags(const std::shared_ptr<Description>& description, int mask, int flags);
  long duplicate(int from, int to, int flags);
  long control(const SystemCall& call);
  long control_device(const SystemCall& call);

  Simulator& simulator_;
  Threads& threads_;
  MachineCalls& machine_;
  // The descriptions with O_ASYNC, and their wake_ups() at the last SIGIO.
  std::vector<std::pair<std::weak_ptr<Description>, std::uint64_t>> signalling_;
};

std::string joined(std::span<const iovec> parts);

// Stores as much of a datagram as fits, sets `msg_flags`, and returns the result of recvmsg().
long store_datagram(const std::string& bytes, msghdr& message, int flags);

}  // namespace holdfast::posix

#pragma once

// Keeps many appends in flight, on one connection to the coordinator (the cluster's leader).
//
//   AppendStream stream(options, Duration::seconds(10));
//   stream.append("an entry", [](const auto& position) { ... });
//   while (stream.outstanding() > 0)
//     stream.wait(Instant::never());
//
// An AppendStream belongs to one thread.  Every append has a unique idempotency key (see "Keys" in
// docs/program/cpp.md).  If the connection breaks or the coordinator changes, the stream sends all
// outstanding appends again, and the log holds each entry once.  If the coordinator is overloaded,
// the stream retries with growing pauses.  It also retries an entry if the log was truncated past
// the stream's last acknowledgement while the entry was on its way.
//
// The log keeps the order of the calls.  Rarely, a coordinator dies in such a way that the log
// lacks an entry but has later ones; that entry then fails.  The stream notices this only among
// keys of one client with consecutive sequence numbers, such as the keys that it generates itself.
//
// A stream belongs to the process that gave it its first entry.  In the child of a later fork(),
// all its appends fail, because their keys and their results are the parent's.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/client/append_queue.h"

#include "real/client/client.h"
#include "real/client/client_socket.h"
#include "real/wire/os_random.h"

namespace holdfast::real {

class AppendStream {
 public:
  // A callback that receives the position of the entry, or an error.  After kUnknown the entry may
  // be in the log, or may still be added; after any other error it is not in the log.
  using Done = std::function<void(const ClientResult<Position>&)>;

  // `patience` is the timeout of each append: whole milliseconds, at least one.
  AppendStream(ClientOptions options, Duration patience);
  ~AppendStream();

  AppendStream(const AppendStream&) = delete;
  AppendStream& operator=(const AppendStream&) = delete;

  // Queues an entry; wait() and progress() send it.  They also call `done`, which may call
  // append().  The first overload generates the entry's idempotency key.  The second takes a `key`,
  // which must never have been used before.
  void append(std::string entry, Done done) { append(std::move(entry), {}, std::move(done)); }

  void append(std::string entry, IdempotencyKey key, Done done);

  // Like append(), for an entry whose outcome was unknown; see Client::append_again().
  void append_again(std::string entry,
                    IdempotencyKey key,
                    std::optional<Position> after,
                    Done done);

  // Like append(), for a command of a service; see Client::submit().  Requires: no outstanding
  // command has the same `key.client`, and the sequence numbers of each client rise.
  void submit(std::string command, IdempotencyKey key, AppendQueue::DoneCommand done);

  std::size_t outstanding() const { return queue_.outstanding(); }

  // Sends and receives until an append completes, or until the time `until` on the monotonic clock
  // (real/wire/monotonic.h).  If it has to connect, it may return up to
  // ClientOptions::connect_deadline later, or twice that if it has to ask a distant seed.  Without
  // an outstanding append it returns at once.
  void wait(Instant until);

  // For programs with their own event loop: wait until the poll events in events() occur on the
  // file descriptor handle(), or until the time wake_at(); then call progress().  The handle is -1
  // while there is no connection.  A new connection may have the same handle as the last one, so
  // register it with epoll again whenever connections() changes.
  int handle() const;

  std::uint64_t connections() const { return connections_; }

  short events() const;
  Instant wake_at() const;
  void progress();

 private:
  // Records this process as the stream's owner, unless it has one, so that is_inherited() can
  // recognise the child of a later fork().
  void claim();
  bool is_inherited() const;
  void connect();
  void transfer();
  void break_off(const std::string& why);
  // Closes the socket if `queue_`, which tracks the appends and their timeouts, has decided to drop
  // the connection.
  void follow_queue();

  // The process that has queued the first entry, or 0.
  int process_ = 0;
  OsRandom random_;
  AppendQueue queue_;
  std::unique_ptr<ClientSocket> socket_;
  // The number of connections opened so far, including the current one.
  std::uint64_t connections_ = 0;
  std::string out_;
  std::size_t out_sent_ = 0;
};

}  // namespace holdfast::real

#pragma once

// The port for a stream of frames between two programs: TCP or TLS in production, streams over the
// simulated network in the simulator.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "protocol/env/network.h"

#include "protocol/link/peer.h"

namespace holdfast::protocol_link {

// All calls, in both directions, are made on the loop's thread.
class Connection {
 public:
  struct Limits {
    // A longer frame that comes in closes the connection.
    std::size_t frame_bytes_max = 0;
    // Frames that wait to be sent, in bytes of memory.  One frame may always wait.
    std::size_t queue_bytes_max = 0;
    // What it sends leaves before what other connections send in the same turn of the loop.
    bool goes_first = false;
  };

  // None is called inside a call of this class, and none after close().
  struct Events {
    // dial() only.
    std::function<void()> connected;
    std::function<void(const Frame&)> frame;
    // Once, last: how it ended, for a log line.
    std::function<void(const std::string& why)> closed;
  };

  virtual ~Connection() = default;

  // Begins to read.  Once; dial() does it by itself.
  virtual void start(Events events) = 0;

  // False, and nothing happens, when the queue is full or the connection is closed.  What is sent
  // in one call of the loop leaves together afterwards.
  virtual bool send(Frame frame) = 0;

  // In memory, of frames that wait to be sent.
  virtual std::size_t queued_bytes() const = 0;

  // For the frames to come.
  virtual void set_limits(const Limits& limits) = 0;

  // While paused nothing more is read, and the sender finds its own queue full in the end.
  virtual void pause_reading() = 0;
  virtual void resume_reading() = 0;

  // What waits to be sent is dropped.
  virtual void close() = 0;

  // Sends what waits, reads nothing any more, and closes.  `closed` is not called.
  virtual void finish() = 0;

  // The other end: a numeric address and a port.
  virtual std::string remote() const = 0;
  // The same without the port: who is at the other end, however often it calls.
  virtual std::string remote_host() const = 0;

  // Known once a frame has come.
  virtual Peer peer() const { return {}; }
};

using ConnectionPtr = std::shared_ptr<Connection>;

}  // namespace holdfast::protocol_link

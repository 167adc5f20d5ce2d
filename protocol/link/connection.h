#pragma once

// The interface of a connection: a stream of frames (whole messages) between two programs.  It is
// implemented by TCP or TLS in production, and by streams over the simulated network in the
// simulator.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "protocol/env/network.h"

#include "protocol/link/peer.h"

namespace holdfast::protocol_link {

// All methods must be called on the event loop's thread, and all callbacks run on that thread.
class Connection {
 public:
  struct Limits {
    // Maximum size of an incoming frame.  A longer frame closes the connection.
    std::size_t frame_bytes_max = 0;
    // Maximum memory, in bytes, of the frames in the send queue.  An empty queue accepts one frame
    // of any size.
    std::size_t queue_bytes_max = 0;
    // If true, this connection's frames are written before those that other connections send in the
    // same iteration of the event loop.
    bool goes_first = false;
  };

  // Callbacks.  They never run from inside a method of this class, and never after close().
  struct Events {
    // Called when an outgoing connection (dial.h) is established.  Not called for accepted
    // connections.
    std::function<void()> connected;
    std::function<void(const Frame&)> frame;
    // Called once, as the last callback.  `why` describes how the connection ended, for a log line.
    std::function<void(const std::string& why)> closed;
    // Called when bytes have arrived that do not complete their frame.  May be left empty.
    std::function<void()> partial = {};
  };

  virtual ~Connection() = default;

  // Starts reading.  Call it once for an accepted connection; Dial starts outgoing connections
  // itself.
  virtual void start(Events events) = 0;

  // Queues `frame`.  Returns false and does nothing if the send queue is full or the connection is
  // closed.  Frames queued during one callback of the event loop are written together after it.
  virtual bool send(Frame frame) = 0;

  // Returns the memory used by the frames in the send queue.
  virtual std::size_t queued_bytes() const = 0;

  // Sets the limits that apply to future frames.
  virtual void set_limits(const Limits& limits) = 0;

  // While reading is paused, no more data is read, so the other side's send queue eventually fills
  // up.
  virtual void pause_reading() = 0;
  virtual void resume_reading() = 0;

  // Closes the connection at once and drops the frames in the send queue.
  virtual void close() = 0;

  // Stops reading, sends the queued frames and then closes the connection.  Events::closed is not
  // called.
  virtual void finish() = 0;

  // Returns the numeric address and the port of the other end.
  virtual std::string remote() const = 0;
  // Returns remote() without the port, so the result is the same for all connections from one host.
  virtual std::string remote_host() const = 0;

  // Returns the identity in the other end's certificate.  It is known once a frame has arrived.
  virtual Peer peer() const { return {}; }
};

using ConnectionPtr = std::shared_ptr<Connection>;

}  // namespace holdfast::protocol_link

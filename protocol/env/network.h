#pragma once

// The interface through which a member sends messages to the other members.

#include <memory>
#include <string>

#include "protocol/env/node_id.h"

namespace holdfast {

// The bytes of one message.  A frame is immutable and shared, so that a broadcast encodes its
// message only once.
using Frame = std::shared_ptr<const std::string>;

// Best-effort datagrams between the members of a cluster.
//
// A frame may be lost, delayed without bound, duplicated, reordered or corrupted.  It may have been
// sent by a process that ended long ago.  Frames arrive through Process::on_frame.  The network
// does not tell the receiver who sent a frame: the frame's own header names the sender, and the
// receiver checks that header.
class Network {
 public:
  virtual ~Network() = default;

  // Sends `frame` to the member `to`.  Never blocks and never reports a failure.  The frame leaves
  // when the node has finished handling the current event.  If `to` is unknown, the frame is lost.
  // `to` must not be the sender itself.
  virtual void send(NodeId to, Frame frame) = 0;
};

}  // namespace holdfast

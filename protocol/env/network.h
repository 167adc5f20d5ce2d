#pragma once

// The interface through which a member sends messages to the other members.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

namespace holdfast {

// The bytes of one message.  A frame is immutable and shared, so that a broadcast encodes its
// message only once.
using Frame = std::shared_ptr<const std::string>;

// What the sender of a frame knows about it, so that the network need not parse the frame.
struct FrameLabel {
  // The kind of message, for metrics; 0 if it is not known.
  std::uint8_t kind = 0;
  // True if the frame carries no entries, and should overtake those that do.
  bool is_urgent = false;
};

// What the network knows about its connections to another machine.  The values are hints for
// timeouts, and safety never depends on them.  The defaults say that nothing is known.
struct LinkView {
  // True if there is no connection to the machine.
  bool is_down = false;
  // True if the link is *paced*: the other end confirms the bytes that it receives
  // (protocol/link/pacer.h).  If false, none of the fields below is known, except perhaps
  // `round_trip`.
  bool is_paced = false;
  Duration round_trip;
  // How many unconfirmed bytes the sender allows in flight.  This adapts to the link's bandwidth.
  std::uint64_t window_bytes = 0;
  // The age of the oldest frame, except urgent ones, whose arrival has not been confirmed.
  Duration queued_for;
  // True during a long transfer, when many bytes are not confirmed yet.  `sent_ago` is then the
  // time since the last confirmation or, if there was none, since the transfer began.
  bool is_sending = false;
  Duration sent_ago;
  // `received_bytes` counts the bytes that have arrived.  `expected_bytes` is how many more the
  // other machine has queued for this one.  While that is above 0, `received_ago` is the time since
  // bytes last arrived.
  std::uint64_t received_bytes = 0;
  std::uint64_t expected_bytes = 0;
  Duration received_ago;
};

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

  // Like send(), for a sender that knows the frame's label.
  virtual void send_labelled(NodeId to, Frame frame, FrameLabel) { send(to, std::move(frame)); }

  // The node calls this once it has decoded an incoming frame, so that the network can count the
  // frame by its kind (FrameLabel::kind) without parsing it again.
  virtual void note_kind(std::uint8_t) {}

  // Returns what is known about the link to a member.  Call it only within a step.
  virtual LinkView view_of(NodeId) { return {}; }
};

}  // namespace holdfast

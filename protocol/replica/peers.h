#pragma once

// Peers sends a member's messages to the other members, and checks the frames that arrive from
// them.
//
// An incarnation numbers the data directories of a member: it is 0 at first, and rises when the
// member replaces a lost disk.  The member then *registers* the new number with the other members.
// A *boot* is one run of a member's process.  A *frame* is an encoded Envelope, which is a message
// with its header fields.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "protocol/env/process.h"
#include "protocol/env/state_hash.h"

#include "protocol/codec/codec.h"
#include "protocol/model/messages.h"
#include "protocol/replica/members.h"
#include "protocol/replica/options.h"

namespace holdfast {

// The sender of a request, to which the reply must be addressed.
struct Asker {
  NodeId node;
  // Identifies the boot of the process that sent the request.
  BootNonce boot;
  RequestId request;
};

// Wraps outgoing messages in envelopes, encodes and sends them, and decodes and checks incoming
// frames.  Messages from a member to itself never pass through this class.
class Peers {
 public:
  // `options`, `members` and `ports` must outlive this object.
  Peers(const NodeOptions& options, const Members& members, Ports ports);

  BootNonce boot() const { return boot_; }

  // Returns the position up to which this member knows the log to be chosen, with the ballot of the
  // coordinator that announced this.  The pair is sent in every envelope.
  const ChosenUpto& chosen() const { return chosen_; }

  // Replaces chosen() by `chosen` if that has a higher ballot, or the same ballot and a higher
  // position.
  void raise_chosen(const ChosenUpto& chosen);

  Incarnation incarnation() const { return incarnation_; }

  void set_incarnation(Incarnation incarnation) { incarnation_ = incarnation; }

  // Sets the function that returns Envelope::count.
  void take_count_from(std::function<std::optional<std::uint64_t>()> count) {
    count_ = std::move(count);
  }

  // Sets the incarnations that members have registered with this member.  They are sent in every
  // envelope.  To keep envelopes small, the incarnation of a removed member is left out if the
  // current member list already records that incarnation.  Call this again whenever the member list
  // changes.
  void set_known(const Incarnations& known);

  // Returns the highest incarnation of each member that this process has heard of from any source.
  const Incarnations& seen() const { return seen_; }

  // Returns true if a later incarnation of `member` than `incarnation` is known.
  bool outdated(NodeId member, Incarnation incarnation) const {
    return incarnation < seen_.of(member);
  }

  // Returns false if `answer` comes from an outdated incarnation and depends on the contents of
  // that incarnation's disk, as a vote does.
  bool counts(NodeId member, Incarnation incarnation, const Message& answer) const;

  // Sets a callback that runs when a member's incarnation in seen() rises, before accept() returns
  // the frame that reported the rise.
  void on_succession(std::function<void(NodeId member)> succeeded) {
    succeeded_ = std::move(succeeded);
  }

  void ask(NodeId to, RequestId request, Message message);

  // Sends `message` to all other members, or only to those for which `wanted` returns true.  The
  // message is encoded once.
  void broadcast(RequestId request, Message message);
  void broadcast(RequestId request, Message message, const std::function<bool(NodeId)>& wanted);

  // Like broadcast(), but gives the request back, so that its values need no copy.
  WriteRequest broadcast_write(RequestId request, WriteRequest write);

  // Sends a reply.  A large reply is dropped if the request was a resend and the first reply to it
  // may still be queued on the link.
  void answer(const Asker& asker, Message message);

  // Call when the sender of `envelope` has a different version of the member list.  If the sender's
  // list is older, this sends it the current list.  If the sender's list is newer, this asks for
  // that list.
  void settle_lists(const Envelope& envelope);

  // Decodes and checks a frame.  Returns nullopt, and reports the reason to the tracer, if the
  // frame is damaged, belongs to another log, does not come from another member, or replies to an
  // earlier boot of this member.  The same applies to a vote of an outdated incarnation, whose
  // sender is also told that it is outdated.  A RecoverReply (a member's status) from an outdated
  // incarnation is returned nevertheless, so the code that requested it must check counts().
  std::optional<Envelope> accept(const Frame& frame);

  // Notes that `member` votes in another log with the same ids (protocol/model/founding.h).  The
  // note lasts until that member sends a frame of this log.
  void note_another_log(NodeId member) { of_another_log_.insert(member); }

  bool has_quorum_of_another_log() const;

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Checks that `known` was given to set_known() after its last change, and that of the list.
  void check_known(const Incarnations& known) const;

 private:
  Envelope envelope(RequestId request, BootNonce echo, Message message) const;
  void broadcast(const Envelope& envelope);
  void send(NodeId to, const Envelope& envelope);
  bool is_queued(const Asker& asker, std::size_t digest);
  void see(const Incarnations& known);
  Incarnations untold(const Incarnations& known) const;
  void tell_outdated(NodeId member);
  void refuse_another_log(const Envelope& envelope);

  const NodeOptions& options_;
  const Members& members_;
  Ports ports_;
  Codec codec_;
  BootNonce boot_;
  Incarnation incarnation_;
  Incarnations known_;
  Incarnations seen_;
  // For each member, the highest incarnation from which this process has received a frame.
  Incarnations heard_from_;
  std::set<NodeId> of_another_log_;
  std::function<void(NodeId)> succeeded_;
  std::function<std::optional<std::uint64_t>()> count_;
  ChosenUpto chosen_;
  // When each large reply that may still be queued was sent, by receiver, request and digest.
  std::map<std::tuple<NodeId, BootNonce, RequestId, std::size_t>, Instant> large_replies_;
};

}  // namespace holdfast

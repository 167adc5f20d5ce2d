#pragma once

// Derives a member's timeouts and its window from what the network has measured
// (docs/internals/links.md).  On a network that measures nothing, all results are those of the
// settings.  Call the functions only within a step of the node.

#include <cstddef>

#include "protocol/env/network.h"

#include "protocol/paxos/proposer.h"

namespace holdfast {

class Links {
 public:
  // `wiring` must outlive this object.
  explicit Links(const Proposer::Wiring& wiring) : w_(wiring) {}

  LinkView to(NodeId member) const {
    return member == w_.options.self ? LinkView() : w_.ports.network.view_of(member);
  }

  LinkView on(ConnectionId line) const {
    return w_.ports.lines == nullptr ? LinkView() : w_.ports.lines->line_view(line);
  }

  // These three return true if a long transfer (outgoing, incoming, or either) is under way and has
  // made progress recently.  Comments elsewhere say that such a transfer *moves*.
  bool is_sending(const LinkView& link) const { return link.is_sending && link.sent_ago < stall(); }

  bool is_receiving(const LinkView& link) const {
    return link.expected_bytes > 0 && link.received_ago < stall();
  }

  bool is_moving(const LinkView& link) const { return is_sending(link) || is_receiving(link); }

  // Returns true if is_moving() holds for the link to any member.
  bool any_moves() const;

  // Returns true if at least one link is paced (LinkView::is_paced), and every link that is not
  // paced is down.
  bool all_are_paced() const;

  // Returns how long a request waits for its replies before it is first repeated.
  Duration resend_delay() const;

  // The limits on a coordinator's writes in flight.  The last write to enter the window is allowed
  // to take it above `bytes`.
  struct Window {
    std::size_t positions = 0;
    std::size_t bytes = 0;
  };

  static constexpr std::size_t kWindowBytesMin = 1 << 20;
  static constexpr std::size_t kWindowBytesMax = 32 << 20;

  Window window() const;

  // Returns for how many positions an election or a recovery runs Paxos at once.
  std::size_t fills() const;

  static constexpr std::size_t kFillsMax = 4096;

 private:
  // A transfer that has not moved for this long counts as stalled.
  Duration stall() const { return w_.options.write_deadline / 2; }

  const Proposer::Wiring& w_;
};

}  // namespace holdfast

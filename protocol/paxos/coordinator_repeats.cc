// This file has the functions with which a coordinator repeats the writes that members have not
// answered.

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/paxos/coordinator.h"

namespace holdfast {
namespace {

bool is_large(std::size_t window_bytes) {
  return window_bytes >= Links::kWindowBytesMin / 4;
}

}  // namespace

// Returns true if a long transfer is making progress to a member whose vote the oldest write in the
// window still needs.
bool Coordinator::is_front_moving() const {
  if (window_.empty()) return false;
  const Links links(w_);
  return std::ranges::any_of(w_.members.now().members, [&](NodeId id) {
    return window_.front().awaits(id) && links.is_sending(links.to(id));
  });
}

void Coordinator::resend_overdue(Instant now) {
  std::vector<std::size_t> due;
  for (std::size_t i = 0; i < window_.size(); ++i) {
    Slot& slot = window_[i];
    if (slot.chosen || slot.resend_at > now) continue;
    slot.resend = std::min(slot.resend * 2, w_.options.resend_max);
    slot.resend_at = now + slot.resend;
    due.push_back(i);
  }
  if (is_large(window_bytes_)) last_large_ = now;
  for (const NodeId id : w_.members.now().members)
    probe(id, now);
  if (due.empty()) return;
  w_.ports.tracer.reach(Point::kWriteResent);
  last_broadcast_ = now;
  for (const NodeId id : w_.members.now().members)
    if (id != w_.options.self) resend(id, due, now);
  // The local replica is asked last, because its reply may make this coordinator step down.
  resend(w_.options.self, due, now);
}

// Repeats to `member` the writes that it has not answered among the slots with the indexes `due`.
void Coordinator::resend(NodeId member, const std::vector<std::size_t>& due, Instant now) {
  std::vector<std::size_t> lacking;
  for (const std::size_t i : due)
    if (window_[i].awaits(member)) lacking.push_back(i);
  if (!lacking.empty() && may_resend(member, window_[lacking.back()], now))
    send_again(member, lacking);
}

// Sends the slots with the indexes `lacking`.  Consecutive positions go as one run.
void Coordinator::send_again(NodeId member, const std::vector<std::size_t>& lacking) {
  for (std::size_t first = 0, end = 0; first < lacking.size() && elected();) {
    for (end = std::max(end, first + 1); end < lacking.size(); ++end)
      if (lacking[end] != lacking[end - 1] + 1) break;
    WriteRequest request = run_of(lacking[first], lacking[end - 1] + 1);
    first += request.rest.size() + 1;
    if (member == w_.options.self) {
      w_.replica.on_write({member, w_.peers.boot(), request_}, request);
    } else {
      w_.peers.ask(member, request_, std::move(request));
    }
  }
}

// Returns false if the last copy of `slot` may still be queued on the link to `member`, or has only
// just arrived.  The longer a copy was queued, the more a needless repeat costs, and the longer the
// member gets to answer it.
bool Coordinator::may_resend(NodeId member, const Slot& slot, Instant now) {
  const LinkView link = Links(w_).to(member);
  if (!link.is_paced) return true;
  Repeats& repeats = repeats_[member];
  // The last copy may still be queued if the oldest frame on the link is at least as old.  The link
  // and the node read their clocks at different moments, so half that age is taken as enough.
  const Duration age = now - std::max(slot.sent_at, repeats.last);
  if (link.queued_for > Duration() && link.queued_for * 2 >= age) {
    const Duration more = std::min(link.queued_for * 2, w_.options.write_deadline / 2);
    repeats.not_before = now + more;
  }
  if (now < repeats.not_before) return false;
  // The pauses between resends of a large window grow fourfold, because a member whose disk has
  // stalled answers none of them, however many it gets.
  if (is_large(window_bytes_) && now - repeats.last < (repeats.last - slot.sent_at) * 3)
    return false;
  repeats.last = now;
  // An open probe() is abandoned, because its answer says nothing about the copy that is sent now.
  w_.requests.close(repeats.probe);
  return true;
}

// Returns the indexes of the open slots that were first sent by `sent_by`, and that `member` has
// not answered.
std::vector<std::size_t> Coordinator::unanswered_by(NodeId member, Instant sent_by) const {
  std::vector<std::size_t> lacking;
  for (std::size_t i = 0; i < window_.size() - unsent_ && window_[i].sent_at <= sent_by; ++i)
    if (!window_[i].chosen && window_[i].awaits(member)) lacking.push_back(i);
  return lacking;
}

// Finds out whether `member` has dropped overdue writes of a large window, or is only waiting for
// its disk, by asking for its status.  An overloaded member drops that request, as it drops writes.
// Any other member answers it only after all the writes that it has taken.  So the writes that are
// still unanswered when the reply arrives were dropped.
void Coordinator::probe(NodeId member, Instant now) {
  if (window_.empty() || !window_.front().has_been_due() || window_.front().sent_at > last_large_)
    return;
  const LinkView link = Links(w_).to(member);
  if (!link.is_paced) return;
  // The status request can overtake writes that are still queued on the link, so its reply says
  // something only about the writes that were sent before those.
  const Instant sent_by = now + link.queued_for * -2;
  Repeats& repeats = repeats_[member];
  if (repeats.last > sent_by || unanswered_by(member, sent_by).empty()) return;
  if (!w_.requests.is_open(repeats.probe)) {
    repeats.probe = w_.requests.open(
        [this, member, sent_by](const ReplySender&, Message&) { on_probe_reply(member, sent_by); },
        [](NodeId) {},
        [] {});
  }
  w_.peers.ask(member, repeats.probe, RecoverRequest{});
}

void Coordinator::on_probe_reply(NodeId member, Instant sent_by) {
  Repeats& repeats = repeats_[member];
  w_.requests.close(repeats.probe);
  const std::vector<std::size_t> dropped = unanswered_by(member, sent_by);
  if (dropped.empty()) return;
  repeats.last = w_.scheduler.now();
  send_again(member, dropped);
}

}  // namespace holdfast

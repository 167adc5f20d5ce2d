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

// Returns true if bytes move to a member whose vote the oldest write needs.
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
  if (due.empty()) return;
  w_.ports.tracer.reach(Point::kWriteResent);
  last_broadcast_ = now;
  for (const NodeId id : w_.members.now().members)
    if (id != w_.options.self) resend(id, due, now);
  // The local replica is asked last, because its reply may make this coordinator step down.
  resend(w_.options.self, due, now);
}

// Repeats to `member` the writes that it has not answered among the slots with the indexes `due`.
// Consecutive positions go as one run.
void Coordinator::resend(NodeId member, const std::vector<std::size_t>& due, Instant now) {
  std::vector<std::size_t> lacking;
  for (const std::size_t i : due)
    if (window_[i].awaits(member)) lacking.push_back(i);
  if (lacking.empty() || !may_resend(member, window_[lacking.back()], now)) return;
  // The pause after a large repeat holds back all writes to this member.  So such a repeat has each
  // write that has ever been due, or else other writes could use up its turns until its deadline.
  if (Links(w_).to(member).is_paced && is_large(window_bytes_)) {
    lacking.clear();
    for (std::size_t i = 0; i < window_.size(); ++i) {
      const Slot& slot = window_[i];
      const bool has_been_due = slot.resend_at > slot.sent_at + slot.resend;
      if (has_been_due && !slot.chosen && slot.awaits(member)) lacking.push_back(i);
    }
  }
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
  // The link and the node read their clocks at different moments, so half the age counts as equal.
  const Duration age = now - std::max(slot.sent_at, repeats.last);
  if (link.queued_for > Duration() && link.queued_for * 2 >= age) {
    const Duration more = std::min(link.queued_for * 2, w_.options.write_deadline / 2);
    repeats.not_before = now + more;
  }
  if (now < repeats.not_before) return false;
  // A member whose disk stalls answers no copy, so the pauses between large copies grow fourfold.
  if (is_large(window_bytes_) && now - repeats.last < (repeats.last - slot.sent_at) * 3)
    return false;
  repeats.last = now;
  return true;
}

}  // namespace holdfast

#include "protocol/recovery/witness.h"

#include <algorithm>

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"

namespace holdfast {
namespace {

// Questions within `witness_deadline`, at least.
constexpr std::int64_t kQuestions = 8;
// Marks a question that another one prompted.  It prompts none itself: where questions overtake
// answers, two members would never stop asking each other.
constexpr RequestId kInReturn{1};

}  // namespace

bool Witness::begin() {
  const Metadata& metadata = w_.replica.image().metadata();
  remembered_ = metadata.watermarks;
  if (!is_on() || metadata.status == Status::kEmpty || !w_.replica.has_membership()) return false;
  for (const NodeId id : w_.members.now().members)
    if (id != w_.options.self) awaited_.insert(id);
  return !awaited_.empty();
}

void Witness::ask() {
  const Instant deadline = w_.scheduler.now() + w_.options.witness_deadline;
  const Duration pause = std::min(w_.options.resend_min, w_.options.witness_deadline / kQuestions);
  const StackNote note(w_.scheduler, "witnesses", [&](StateHash& hash) { hash.add(deadline); });
  while (!awaited_.empty() && w_.scheduler.now() < deadline) {
    w_.peers.broadcast(
        RequestId{}, RecallRequest{}, [this](NodeId id) { return awaited_.contains(id); });
    const NotedWait wait(w_.scheduler, "for what they remember");
    maybe(answered_.wait_until(std::min(deadline, w_.scheduler.now() + pause)));
  }
  if (!awaited_.empty()) w_.ports.tracer.reach(Point::kWitnessMissing);
  awaited_.clear();
  if (!objection_) return;
  const auto& [member, known] = *objection_;
  if (w_.replica.image().metadata().status != Status::kRecovering) {
    w_.ports.tracer.reach(Point::kOlderCopy);
    w_.ports.tracer.record(
        EventKind::kOlderCopy,
        {member.value, known.incarnation.value, known.promised.value, known.end.value});
  }
  w_.replica.disown();
}

// At once after a quiet time, so that the last few votes before a snapshot is put back are known.
void Witness::announce() {
  while (true) {
    while (!w_.replica.watermark() || *w_.replica.watermark() == announced_) {
      w_.scheduler.rest("announced");
      w_.replica.watermark_rose().wait();
    }
    announced_ = *w_.replica.watermark();
    w_.peers.broadcast(RequestId{}, WatermarkNotice{announced_});
    w_.scheduler.rest("between announcements");
    w_.scheduler.sleep_for(w_.options.chosen_interval);
  }
}

// Votes tell nothing: an ACCEPT may confirm a position that is learned in memory only.
bool Witness::hear(const Envelope& envelope) {
  if (const auto* notice = std::get_if<WatermarkNotice>(&envelope.body)) {
    remember(envelope.sender, notice->watermark);
    w_.replica.keep_watermarks(remembered_);
    return true;
  }
  if (const auto* reply = std::get_if<RecallReply>(&envelope.body)) {
    if (envelope.echo != BootNonce{}) on_reply(envelope.sender, *reply);
    return true;
  }
  if (!std::holds_alternative<RecallRequest>(envelope.body)) return false;
  on_request({envelope.sender, envelope.boot, envelope.request});
  return true;
}

void Witness::remember(NodeId member, const Watermark& watermark) {
  remembered_.try_emplace(member, watermark).first->second.raise(watermark);
}

void Witness::on_request(const Asker& asker) {
  const auto known = remembered_.find(asker.node);
  w_.peers.answer(
      asker, RecallReply{known == remembered_.end() ? std::nullopt : std::optional(known->second)});
  // It has just started: it may have missed this member's question, and forgotten what it was told.
  if (awaited_.contains(asker.node) && asker.request != kInReturn) {
    w_.peers.ask(asker.node, kInReturn, RecallRequest{});
  }
  if (announced_ != Watermark{}) w_.peers.ask(asker.node, RequestId{}, WatermarkNotice{announced_});
}

void Witness::on_reply(NodeId member, const RecallReply& reply) {
  if (awaited_.erase(member) == 0) return;
  if (reply.watermark) {
    const Watermark& known = *reply.watermark;
    // Only voters announce one, so a directory that does not vote yet has not come as far.
    const auto& own = w_.replica.watermark();
    const bool shows_less =
        own ? own->is_below(known) : w_.replica.image().metadata().incarnation <= known.incarnation;
    if (shows_less) {
      objection_.emplace(member, known);
      awaited_.clear();
    }
  }
  if (awaited_.empty()) answered_.notify_all();
}

}  // namespace holdfast

#include "protocol/recovery/witness.h"

#include <algorithm>

#include "protocol/env/check.h"

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"

namespace holdfast {
namespace {

// At its start a member asks the others what they remember of its data directory.  It asks one that
// does not answer at least this many times within the time limit `witness_deadline`.
constexpr std::int64_t kQuestions = 8;
// A recall asks another member what it remembers of the sender's data directory.  A recall with
// this request id was prompted by another recall, and prompts no further one.  Otherwise two
// members whose requests overtake their replies would ask each other forever.
constexpr RequestId kInReturn{1};
// A log soon grows by this many positions.
constexpr std::uint64_t kShortTail = 256;

}  // namespace

bool Witness::begin() {
  const Metadata& metadata = w_.replica.image().metadata();
  remembered_ = metadata.watermarks;
  marks_ = metadata.marks;
  on_members_changed();
  if (!is_on() || metadata.status == Status::kEmpty || !w_.replica.has_membership()) return false;
  if (continues_previous_boot()) {
    w_.ports.tracer.reach(Point::kBootContinued);
    return true;
  }
  for (const NodeId id : w_.members.now().members)
    if (id != w_.options.self) awaited_.insert(id);
  return !awaited_.empty();
}

// A voter's directory lists this boot last, with the count that the boot has found.
bool Witness::continues_previous_boot() const {
  const std::optional<PreviousBoot>& previous = w_.options.previous_boot;
  const Lineage own = w_.replica.lineage();
  if (!previous || !w_.replica.count() || own.boots.size() < 2) return false;
  const VoterMark found{own.life, (own.boots.end() - 2)->nonce, own.boots.back().opened_at};
  return found.life == previous->mark.life && found.boot == previous->mark.boot &&
         found.count >= previous->mark.count &&
         !w_.replica.watermark().value_or(Watermark{}).is_below(previous->watermark);
}

std::optional<PreviousBoot> Witness::as_previous_boot() const {
  const std::optional<Lineage> lineage = w_.replica.durable_lineage();
  if (!lineage || !w_.replica.watermark() || !awaited_.empty() || objection_) return std::nullopt;
  return PreviousBoot{lineage->mark(), *w_.replica.watermark()};
}

void Witness::ask() {
  if (w_.replica.count()) {
    w_.scheduler.rest("boot not durable");
    w_.replica.wait_until_durable();
  }
  const Instant deadline = w_.scheduler.now() + w_.options.witness_deadline;
  const Duration pause = std::min(w_.options.resend_min, w_.options.witness_deadline / kQuestions);
  const StackNote note(w_.scheduler, "witnesses", [&](StateHash& hash) { hash.add(deadline); });
  while (!awaited_.empty() && w_.scheduler.now() < deadline) {
    for (const NodeId id : awaited_)
      recall(id, RequestId{});
    const NotedWait wait(w_.scheduler, "for what they remember");
    maybe(answered_.wait_until(std::min(deadline, w_.scheduler.now() + pause)));
  }
  if (!awaited_.empty()) w_.ports.tracer.reach(Point::kWitnessMissing);
  awaited_.clear();
  objection_ ? disown() : repeat_votes();
}

void Witness::disown() {
  const auto [member, known] = *std::exchange(objection_, std::nullopt);
  returned_.clear();
  if (!w_.replica.has_membership()) return;
  if (w_.replica.image().metadata().status != Status::kRecovering) {
    w_.ports.tracer.reach(Point::kOlderCopy);
    w_.ports.tracer.record(
        EventKind::kOlderCopy,
        {member.value, known.incarnation.value, known.promised.value, known.end.value});
  }
  w_.replica.disown();
}

// Broadcasts this member's watermark (its highest durable promise and position) whenever that
// rises.  After a quiet period this happens at once, so that the other members know even the last
// few votes if this member's disk is then replaced by an older copy.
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

// A watermark states the highest promise and position on a member's disk.  It is taken only from a
// WatermarkNotice and never inferred from a vote, because an ACCEPT may confirm a position that the
// sender has only in memory.
bool Witness::hear(const Envelope& envelope) {
  if (envelope.count && is_marked(envelope)) {
    VoterMark& known = marks_.at(envelope.sender);
    known.life = std::max(known.life, envelope.incarnation);
    known.count = std::max(known.count, *envelope.count);
  }
  if (const auto* notice = std::get_if<WatermarkNotice>(&envelope.body)) {
    if (!is_checked(envelope)) ask_for_boot(envelope.sender);
    // A deposed coordinator may have a long tail that was never chosen.  Its later votes do not
    // raise its watermark, so announce() would not repeat a notice that was lost.  Only the member
    // with the higher end answers, so two members never answer each other.
    const Position reached = std::max(notice->watermark.end, w_.peers.chosen().upto);
    if (w_.replica.watermark() && announced_.end > reached + kShortTail) {
      const auto is_sender = [&](NodeId id) { return id == envelope.sender; };
      w_.peers.broadcast(RequestId{}, WatermarkNotice{announced_}, is_sender);
    }
    // The notice of what the sender has on disk is ignored until this member has accepted the
    // sender's process as the current one (is_marked()).  A second process on a copied directory
    // could otherwise make the original look old.
    if (w_.options.keeps_marks && !is_marked(envelope)) return true;
    remember(envelope.sender, notice->watermark);
    w_.replica.keep_witnessed(remembered_, marks_);
    return true;
  }
  if (const auto* reply = std::get_if<RecallReply>(&envelope.body)) {
    if (envelope.echo != BootNonce{}) on_reply(envelope, *reply);
    return true;
  }
  const auto* request = std::get_if<RecallRequest>(&envelope.body);
  if (request != nullptr) on_request(envelope, *request);
  return request != nullptr;
}

void Witness::remember(NodeId member, const Watermark& watermark) {
  remembered_.try_emplace(member, watermark).first->second.raise(watermark);
}

// --- marks: the latest known state of each other voter's data directory

std::optional<VoterMark> Witness::mark_of(NodeId member) const {
  const auto known = marks_.find(member);
  return known == marks_.end() ? std::nullopt : std::optional(known->second);
}

// Members compare what they remember of each other's data directories (marks) only if both have the
// same member list.  Under different lists no vote counts anyway, and one id may mean different
// members.
bool Witness::shares_marks(const Envelope& envelope) const {
  return w_.options.keeps_marks && envelope.version == w_.members.version();
}

bool Witness::is_marked(const Envelope& envelope) const {
  return mark_of(envelope.sender).value_or(VoterMark{}).boot == envelope.boot;
}

bool Witness::is_checked(const Envelope& envelope) const {
  if (!envelope.count || !shares_marks(envelope)) return true;
  return is_marked(envelope) && (!w_.replica.count() || marked_by_.contains(envelope.sender));
}

bool Witness::admits(const Envelope& envelope, const Frame& frame) {
  if (is_checked(envelope)) return true;
  if (!frame) return false;
  w_.ports.tracer.reach(Point::kBootUnchecked);
  // The frame is held until its sender is checked.  That is safe, because the network could delay
  // it too.  The last frame of each kind is kept, so that another kind of message cannot displace a
  // write or a vote, whose loss would cost a timeout or a fetch.
  std::vector<Held>& held = held_[envelope.sender];
  std::erase_if(held, [&](const Held& each) { return each.kind == envelope.body.index(); });
  held.push_back({frame, envelope.body.index()});
  ask_for_boot(envelope.sender);
  return false;
}

// Sends `member` a recall, to check its present boot, but at most once in a short pause: a link
// that was stalled delivers thousands of frames at once, and one recall serves them all.  The pause
// is shorter than `resend_min`, so each request that `member` resends prompts another recall.
void Witness::ask_for_boot(NodeId member) {
  const Instant now = w_.scheduler.now();
  Instant& until = boot_asked_until_[member];
  if (now < until) return;
  until = now + w_.options.resend_min / 4;
  w_.ports.tracer.reach(Point::kBootAsked);
  recall(member, RequestId{});
}

std::vector<Witness::Held> Witness::take_held(const Envelope& envelope) {
  if (!held_.contains(envelope.sender) || !is_checked(envelope)) return {};
  return std::move(held_.extract(envelope.sender).mapped());
}

bool Witness::mark(NodeId member, const Lineage& lineage) {
  const auto known = mark_of(member);
  if (known && !lineage.descends_from(*known)) {
    w_.ports.tracer.reach(Point::kBootRefused);
    return false;
  }
  if (!known || known->boot != lineage.mark().boot) marks_[member] = lineage.mark();
  w_.replica.keep_witnessed(remembered_, marks_);
  return true;
}

void Witness::adopt(const VoterMarks& marks) {
  for (const auto& [member, theirs] : marks) {
    if (member == w_.options.self || !w_.members.contains(member)) continue;
    VoterMark& own = marks_[member];
    if (std::pair(own.life, own.count) < std::pair(theirs.life, theirs.count)) own = theirs;
    w_.replica.keep_witnessed(remembered_, marks_);
  }
}

void Witness::on_members_changed() {
  const auto has_left = [this](const auto& each) { return !w_.members.contains(each.first); };
  std::erase_if(marks_, has_left);
  std::erase_if(held_, has_left);
  std::erase_if(continuations_, has_left);
  std::erase_if(boot_asked_until_, has_left);
}

void Witness::check_self(NodeId witness, const std::optional<VoterMark>& known) {
  const bool votes = w_.replica.image().metadata().status == Status::kVoting;
  if (votes && known && !w_.replica.lineage().descends_from(*known))
    object(witness, {.incarnation = known->life});
}

void Witness::object(NodeId witness, const Watermark& known) {
  if (!objection_) objection_.emplace(witness, known);
  awaited_.clear();
  answered_.notify_all();
}

// --- recalls: requests for what another member remembers of this member's data directory

void Witness::recall(NodeId member, RequestId request, Position from) {
  w_.peers.ask(member, request, RecallRequest{mark_of(member), from});
}

// Tells the sender what this member remembers of the sender's data directory.  The reply also lists
// this member's votes under the sender's ballots, because no message reports the sender's votes for
// its own proposals.  They are listed only after this member has accepted the sender's process as
// the current one (is_marked()), so that no earlier process can add a vote.
void Witness::answer(const Envelope& envelope, Position from) {
  constexpr std::size_t kVoteBytes = 128;
  RecallReply reply{.watermark = {}, .mark = mark_of(envelope.sender)};
  if (remembered_.contains(envelope.sender)) reply.watermark = remembered_.at(envelope.sender);
  reply.lineage = w_.replica.durable_lineage();
  const auto is_its_vote = [&](const Action& record) {
    const std::uint64_t round = record.performed.value >> Ballot::kRoundShift;
    return !record.learned && round != 0 &&
           record.performed == Ballot::of(round, envelope.incarnation.value, envelope.sender);
  };
  if (shares_marks(envelope) && is_marked(envelope)) {
    const LogImage& image = w_.replica.image();
    std::size_t bytes = 0;
    for (Action& record : image.in_memory(from, std::max(from, image.voting_end()))) {
      if (!is_its_vote(record)) continue;
      bytes += record.value->size() + kVoteBytes;
      if (bytes > w_.options.fetch_bytes_max && !reply.votes.empty()) {
        reply.next = record.position;
        break;
      }
      reply.votes.push_back(std::move(record));
    }
  }
  w_.peers.answer({envelope.sender, envelope.boot, envelope.request}, std::move(reply));
}

void Witness::on_request(const Envelope& envelope, const RecallRequest& request) {
  const NodeId member = envelope.sender;
  check_self(member, request.mark);
  answer(envelope, request.from);
  // The sender has just started, so it may have missed this member's own RecallRequest.  This
  // member therefore asks again.
  if ((awaited_.contains(member) || !is_checked(envelope)) && envelope.request != kInReturn)
    recall(member, kInReturn);
}

// A process is accepted as the current one of its member (marked) only from a reply, because a
// reply comes from the member's address.  A request could come from a copy that runs elsewhere.
void Witness::on_reply(const Envelope& envelope, const RecallReply& reply) {
  const NodeId member = envelope.sender;
  if (reply.watermark && awaited_.contains(member)) {
    const Watermark& known = *reply.watermark;
    // `known` is what this member once announced to have on disk, which only voters do.  So a data
    // directory that does not vote is an older copy, unless its incarnation (disk generation) is
    // above the one in `known`.
    const auto& own = w_.replica.watermark();
    const bool shows_less =
        own ? own->is_below(known) : w_.replica.image().metadata().incarnation <= known.incarnation;
    if (shows_less) object(member, known);
  }
  check_self(member, reply.mark);
  if (objection_) return;
  if (shares_marks(envelope)) {
    // The other member waits to hear that this member has checked and accepted (marked) its present
    // process, so this member answers at once.
    if (reply.lineage && !is_marked(envelope) && mark(member, *reply.lineage)) answer(envelope, {});
    if (reply.mark && reply.mark->boot == w_.peers.boot()) take_votes(member, reply);
    if (w_.replica.count() && !marked_by_.contains(member)) return;
  }
  if (awaited_.erase(member) != 0 && awaited_.empty()) answered_.notify_all();
}

void Witness::take_votes(NodeId witness, const RecallReply& reply) {
  if (marked_by_.contains(witness)) return;
  for (const Action& vote : reply.votes)
    returned_.try_emplace({vote.position, vote.performed}, *vote.value);
  if (awaited_.empty()) repeat_votes();
  if (reply.next) return ask_for_more(witness, *reply.next);
  marked_by_.insert(witness);
  continuations_.erase(witness);
}

// If every reply caused a request, each repeated recall would fetch all votes again, and duplicated
// frames would multiply with every reply.  So a reply that brings nothing new causes a request only
// if the last request may have been lost.
void Witness::ask_for_more(NodeId witness, Position from) {
  const Instant now = w_.scheduler.now();
  Continuation& last = continuations_[witness];
  if (from <= last.from && now < last.until) return;
  last = {from, now + w_.options.resend_min};
  recall(witness, kInReturn, from);
}

// Casts again the votes for this member's own proposals, which an older copy of its data directory
// would lack.  `returned_` has the other members' votes for those proposals.  Each one for a
// position that is still missing goes to the local acceptor as a write request.
void Witness::repeat_votes() {
  HOLDFAST_REQUIRE(awaited_.empty(), awaited_.size());
  for (const auto& [key, value] : std::exchange(returned_, {})) {
    const auto [position, ballot] = key;
    if (!w_.replica.image().missing(position)) continue;
    w_.ports.tracer.reach(Point::kVoteReturned);
    w_.replica.on_write({w_.options.self, w_.peers.boot(), RequestId{}}, {ballot, position, value});
  }
}

void Witness::check_state() const {
  const std::optional<Watermark>& own = w_.replica.watermark();
  HOLDFAST_CHECK(!own || *own == announced_ ||
                 !w_.replica.watermark_rose().has_waiter_without_timer());
  for (const auto& [member, frames] : held_)
    HOLDFAST_CHECK(!frames.empty(), member);
}

}  // namespace holdfast

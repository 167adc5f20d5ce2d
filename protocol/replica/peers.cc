#include "protocol/replica/peers.h"

#include <algorithm>
#include <utility>

#include "protocol/env/hash.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/model/points.h"

namespace holdfast {
namespace {

// All writes of a term share one request id, and so do recalls.  Returns the position that tells
// their replies apart.
Position subject_of(const Message& reply) {
  if (const auto* const write = std::get_if<WriteReply>(&reply)) return write->position;
  const auto* const recall = std::get_if<RecallReply>(&reply);
  return recall == nullptr || recall->votes.empty() ? Position{} : recall->votes.front().position;
}

// Returns true if `message` is valid only while its sender keeps the same disk, as a vote or a
// promise is.  Other replies, such as learned values and IGNORED, stay true if the disk is lost.
bool depends_on_senders_disk(const Message& message) {
  if (const auto* promise = std::get_if<PromiseReply>(&message)) {
    return promise->answer != Answer::kIgnored;
  }
  if (const auto* write = std::get_if<WriteReply>(&message)) {
    return write->answer != Answer::kIgnored;
  }
  const auto* recover = std::get_if<RecoverReply>(&message);
  return recover != nullptr && recover->status == Status::kVoting;
}

// Returns true if `envelope` is a notice whose sender takes a member for a voter, although `seen`
// has a higher incarnation of it.  Without heartbeats, notices are all that an idle coordinator
// sends.  Once it has been told, its next ones tell that voter.
bool is_notice_of_outdated_voter(const Envelope& envelope,
                                 const Members& members,
                                 const Incarnations& seen) {
  const auto is_outdated_voter = [&](const Incarnations::Entry& entry) {
    return entry.voted != Incarnation{} && entry.registered < seen.of(entry.member) &&
           members.contains(entry.member);
  };
  return std::holds_alternative<ChosenNotice>(envelope.body) &&
         envelope.version == members.version() &&
         std::ranges::any_of(envelope.known.list(), is_outdated_voter);
}

}  // namespace

Peers::Peers(const NodeOptions& options, const Members& members, Ports ports)
    : options_(options),
      members_(members),
      ports_(ports) {
  boot_ = BootNonce{ports_.random.draw(RandomStream::kBootNonce) | 1};
}

void Peers::raise_chosen(const ChosenUpto& chosen) {
  if (chosen > chosen_) chosen_ = chosen;
}

Incarnations Peers::untold(const Incarnations& known) const {
  // Every message carries `known_`, the incarnations (disk generations) of the members.  Removed
  // members would lengthen it forever, so an incarnation that the member list already records is
  // left out.  A receiver with the same list knows it, and a receiver with another list ignores the
  // message's votes anyway.
  const MemberListPtr& list = members_.list();
  Incarnations rest;
  for (const Incarnations::Entry& entry : known.list()) {
    const bool is_told = list && !members_.contains(entry.member) &&
                         std::ranges::count(list->known.list(), entry) != 0;
    if (!is_told) rest.raise(entry);
  }
  return rest;
}

void Peers::set_known(const Incarnations& known) {
  known_ = untold(known);
  see(known);
}

void Peers::check_known(const Incarnations& known) const {
  const Incarnations fresh = untold(known);
  HOLDFAST_CHECK(std::ranges::equal(known_.list(), fresh.list()), members_.version());
}

void Peers::see(const Incarnations& known) {
  for (const Incarnations::Entry& entry : known.list()) {
    const bool succeeded = seen_.of(entry.member) < entry.registered;
    seen_.raise(entry);
    if (succeeded && succeeded_) succeeded_(entry.member);
  }
}

bool Peers::counts(NodeId member, Incarnation incarnation, const Message& answer) const {
  return !outdated(member, incarnation) || !depends_on_senders_disk(answer);
}

Envelope Peers::envelope(RequestId request, BootNonce echo, Message message) const {
  return Envelope{.cluster = options_.cluster,
                  .log = options_.log,
                  .config = members_.founders(),
                  .sender = options_.self,
                  .incarnation = incarnation_,
                  .boot = boot_,
                  .echo = echo,
                  .request = request,
                  .chosen = chosen_,
                  .known = known_,
                  .version = members_.version(),
                  .body = std::move(message),
                  .count = count_ ? count_() : std::nullopt,
                  .founding = members_.founding()};
}

void Peers::send(NodeId to, const Envelope& envelope) {
  ports_.network.send_labelled(to, codec_.encode(envelope), label_of(envelope.body));
}

void Peers::ask(NodeId to, RequestId request, Message message) {
  HOLDFAST_REQUIRE(to != options_.self);
  send(to, envelope(request, BootNonce{}, std::move(message)));
}

void Peers::broadcast(RequestId request, Message message) {
  Envelope sent = envelope(request, BootNonce{}, std::move(message));
  // A coordinator's notices pass on what it has been told (tell_outdated).
  if (std::holds_alternative<ChosenNotice>(sent.body)) sent.known = untold(seen_);
  broadcast(sent);
}

WriteRequest Peers::broadcast_write(RequestId request, WriteRequest write) {
  Envelope sent = envelope(request, BootNonce{}, std::move(write));
  broadcast(sent);
  return std::get<WriteRequest>(std::move(sent.body));
}

void Peers::broadcast(const Envelope& envelope) {
  const Frame frame = codec_.encode(envelope);
  const FrameLabel label = label_of(envelope.body);
  for (const NodeId id : members_.now().members) {
    if (id != options_.self) ports_.network.send_labelled(id, frame, label);
  }
}

void Peers::broadcast(RequestId request,
                      Message message,
                      const std::function<bool(NodeId)>& wanted) {
  Frame frame;
  for (const NodeId id : members_.now().members) {
    if (id == options_.self || !wanted(id)) continue;
    if (!frame) frame = codec_.encode(envelope(request, BootNonce{}, message));
    ports_.network.send_labelled(id, frame, label_of(message));
  }
}

void Peers::answer(const Asker& asker, Message message) {
  HOLDFAST_REQUIRE(asker.node != options_.self);
  const FrameLabel label = label_of(message);
  const Position subject = subject_of(message);
  Frame frame = codec_.encode(envelope(asker.request, asker.boot, std::move(message)));
  constexpr std::size_t kLargeBytes = 16 << 10;
  const bool is_large = frame->size() > lowered(Limit::kLargeReply, kLargeBytes);
  if (is_large && is_queued(asker, mix(subject.value, frame->size()))) return;
  ports_.network.send_labelled(asker.node, std::move(frame), label);
}

// Returns true if a reply with this digest of its position and size may still be on the link for
// this request.  Otherwise notes that such a reply is sent now.
bool Peers::is_queued(const Asker& asker, std::size_t digest) {
  const LinkView link = ports_.network.view_of(asker.node);
  const Instant now = ports_.clock.now();
  // A reply has left the link once it is older than the oldest frame that is still queued.  The
  // link and the node read their clocks at different moments, so it must be twice as old to be
  // sure.
  std::erase_if(large_replies_, [&](const auto& reply) {
    return std::get<NodeId>(reply.first) == asker.node &&
           (!link.is_paced || now - reply.second > link.queued_for * 2);
  });
  return link.is_paced &&
         !large_replies_.try_emplace({asker.node, asker.boot, asker.request, digest}, now).second;
}

std::optional<Envelope> Peers::accept(const Frame& frame) {
  auto decoded = codec_.decode(*frame);
  if (!decoded) {
    ports_.tracer.reach(Point::kFrameCorrupt);
    return std::nullopt;
  }
  const Envelope& envelope = *decoded;
  ports_.network.note_kind(label_of(envelope.body).kind);
  if (envelope.cluster != options_.cluster || envelope.log != options_.log ||
      !members_.may_be_of(envelope.config) || envelope.sender == options_.self) {
    ports_.tracer.reach(Point::kFrameForeign);
    return std::nullopt;
  }
  if (members_.founding().contradicts(envelope.founding)) {
    refuse_another_log(envelope);
    return std::nullopt;
  }
  of_another_log_.erase(envelope.sender);
  if (!members_.contains(envelope.sender)) {
    if (envelope.version == members_.version()) {
      ports_.tracer.reach(Point::kFrameForeign);
      return std::nullopt;
    }
    // The sender may be a member under another version of the list.  Until both sides have the same
    // list, the frame is used only to find out which list is newer.
    decoded->chosen = {};
    decoded->known = {};
    decoded->body = ChosenNotice{};
    return std::move(*decoded);
  }
  if (envelope.echo != BootNonce{} && envelope.echo != boot_) {
    ports_.tracer.reach(Point::kStaleAnswer);
    return std::nullopt;
  }
  see(envelope.known);
  heard_from_.raise(envelope.sender, envelope.incarnation);
  const bool is_discarded = !counts(envelope.sender, envelope.incarnation, envelope.body);
  if (is_discarded) ports_.tracer.reach(Point::kFormerIncarnation);
  // This member replies that the sender's id has a newer incarnation (disk generation), unless that
  // incarnation has already sent a message.  In that case this message is merely late.  In an idle
  // cluster a voter sends only replies to heartbeats, and must not wait for its next vote to be
  // told.
  const bool must_renumber =
      (is_discarded || std::holds_alternative<HeartbeatReply>(envelope.body)) &&
      outdated(envelope.sender, heard_from_.of(envelope.sender));
  if (must_renumber || is_notice_of_outdated_voter(envelope, members_, seen_))
    tell_outdated(envelope.sender);
  if (is_discarded && !std::holds_alternative<RecoverReply>(envelope.body)) return std::nullopt;
  return std::move(*decoded);
}

// Answers a message from another log that uses the same member ids.  The answer, a ChosenNotice,
// carries the random numbers that identify this member's log, and so shows that the logs differ.  A
// notice is not answered, because two members would otherwise exchange notices forever.
void Peers::refuse_another_log(const Envelope& envelope) {
  ports_.tracer.reach(Point::kFrameForeign);
  if (!members_.contains(envelope.sender)) return;
  // The sender is noted as a member of another log only if it votes, which `envelope.count` shows.
  // A sender with an empty data directory proves nothing, because it adopts the identity of the
  // first log that it hears of.
  if (envelope.count) note_another_log(envelope.sender);
  if (!std::holds_alternative<ChosenNotice>(envelope.body))
    ask(envelope.sender, RequestId{}, ChosenNotice{});
}

bool Peers::has_quorum_of_another_log() const {
  const auto is_member = [this](NodeId id) { return members_.contains(id); };
  return members_.quorum().reached(
      static_cast<std::size_t>(std::ranges::count_if(of_another_log_, is_member)));
}

void Peers::settle_lists(const Envelope& envelope) {
  HOLDFAST_REQUIRE(envelope.version != members_.version(), envelope.version);
  Envelope notice = this->envelope(RequestId{}, BootNonce{}, ChosenNotice{});
  if (envelope.version < members_.version()) {
    ports_.tracer.reach(Point::kListTold);
    notice.list = members_.list();
  } else {
    ports_.tracer.reach(Point::kListAskedFor);
  }
  send(envelope.sender, notice);
}

// Tells `member` that a higher incarnation (disk generation) exists for a voter, which may
// otherwise go on voting without ever hearing of that.  The notice never counts as a reply, so it
// may carry `seen_`: the incarnations that this member has only heard of, and may not have stored.
void Peers::tell_outdated(NodeId member) {
  HOLDFAST_REQUIRE(member != options_.self, member);
  Envelope notice = envelope(RequestId{}, BootNonce{}, ChosenNotice{});
  notice.known = seen_;
  send(member, notice);
}

}  // namespace holdfast

#include "protocol/codec/print.h"

#include <algorithm>
#include <type_traits>
#include <variant>

#include "protocol/model/access_codec.h"
#include "protocol/model/run.h"

namespace holdfast::codec {

namespace {

void print_append(const Value& value, log::Append& out) {
  HOLDFAST_REQUIRE(value.bytes != nullptr);
  out.set_bytes(*value.bytes);
  if (value.checksum) out.set_checksum(*value.checksum);
  if (value.key.client != 0) out.set_client(value.key.client);
  if (value.key.sequence != 0) out.set_sequence(value.key.sequence);
  if (!value.stamp) return;
  out.set_time_ms(value.stamp.time_ms);
  out.set_total_bytes(value.stamp.total_bytes);
  if (value.stamp.is_unsure()) out.set_unsure_from(value.stamp.unsure_from.value);
}

// `Holder` is any Protocol Buffers message that has the field `known`.
template <typename Holder>
void print_known(const Incarnations& known, Holder& out) {
  for (const auto& [member, registered, voted] : known.list()) {
    HOLDFAST_REQUIRE(registered != Incarnation{}, member);
    log::Known& entry = *out.add_known();
    entry.set_member(member.value);
    entry.set_incarnation(registered.value);
    if (voted != registered) entry.set_voted(voted.value);
  }
}

void print_mark(const VoterMark& mark, log::VoterMark& out) {
  if (mark.life.value != 0) out.set_life(mark.life.value);
  out.set_boot(mark.boot.value);
  out.set_count(mark.count);
}

template <typename Holder>
void print_marks(const VoterMarks& marks, Holder& out) {
  for (const auto& [member, mark] : marks) {
    log::VoterMark& printed = *out.add_marks();
    printed.set_member(member.value);
    print_mark(mark, printed);
  }
}

template <typename Holder>
void print_boots(const std::vector<Lineage::Boot>& boots, Holder& out) {
  for (const Lineage::Boot& boot : boots) {
    log::Boot& printed = *out.add_boots();
    printed.set_nonce(boot.nonce.value);
    printed.set_opened_at(boot.opened_at);
  }
}

void print_lineage(const Lineage& lineage, wire::Lineage& out) {
  if (lineage.life.value != 0) out.set_life(lineage.life.value);
  out.set_count(lineage.count);
  print_boots(lineage.boots, out);
}

void print_member(const ListedMember& member, log::Member& out) {
  out.set_id(member.id.value);
  if (member.first_life.value != 0) out.set_first_life(member.first_life.value);
  if (member.directory.value != 0) out.set_directory(member.directory.value);
  if (!member.address.empty()) out.set_address(member.address);
  if (!member.client_address.empty()) out.set_client_address(member.client_address);
  if (!member.http_address.empty()) out.set_http_address(member.http_address);
  if (!member.grpc_address.empty()) out.set_grpc_address(member.grpc_address);
}

void print_list(const MemberList& list, log::MemberList& out) {
  HOLDFAST_REQUIRE(list.version > 0 && !list.members.empty(), list.version);
  out.set_version(list.version);
  out.set_founders(list.founders);
  for (const ListedMember& member : list.members)
    print_member(member, *out.add_member());
  for (const ListedMember& member : list.goal)
    print_member(member, *out.add_goal());
  print_known(list.known, out);
  if (list.format != kUnstatedFormat) out.set_format(list.format);
  if (list.access != Access()) out.set_access(encode_access(list.access));
  for (const std::uint64_t number : list.gaps.numbers())
    out.add_gaps(number);
  if (list.retention_changes == 0) return;
  log::Retention& retention = *out.mutable_retention();
  retention.set_changes(list.retention_changes);
  if (list.retention.age_ms != 0) retention.set_age_ms(list.retention.age_ms);
  if (list.retention.bytes != 0) retention.set_bytes(list.retention.bytes);
  for (const Retention::Hold& hold : list.retention.holds) {
    log::Hold& added = *retention.add_hold();
    added.set_name(hold.name);
    added.set_from(hold.from.value);
  }
}

// `Slot` is a message with the fields type, nop, append and truncate.
template <typename Slot>
void print_value(const Value& value, Slot& out) {
  switch (value.type) {
    case ValueType::kNop: {
      out.set_type(log::Action::NOP);
      HOLDFAST_REQUIRE(value.tombstone || !value.begin_at);
      log::Nop& nop = *out.mutable_nop();
      if (value.tombstone) nop.set_tombstone(true);
      if (value.begin_at) nop.set_begin_at(value.begin_at->value);
      if (value.list) print_list(*value.list, *nop.mutable_list());
      return;
    }
    case ValueType::kAppend:
      out.set_type(log::Action::APPEND);
      print_append(value, *out.mutable_append());
      return;
    case ValueType::kTruncate:
      HOLDFAST_REQUIRE(value.to <= Position::max(), value.to);
      out.set_type(log::Action::TRUNCATE);
      out.mutable_truncate()->set_to(value.to.value);
      return;
  }
  HOLDFAST_UNREACHABLE("value type");
}

void print_begin(const Begin& begin, wire::Begin& out) {
  out.set_position(begin.position.value);
  if (begin.made_at) out.set_made_at(begin.made_at->value);
}

bool says_something(const Begin& begin) {
  return begin.position.value != 0 || begin.made_at.has_value();
}

static_assert(static_cast<int>(Answer::kAccept) == wire::ACCEPT);
static_assert(static_cast<int>(Answer::kReject) == wire::REJECT);
static_assert(static_cast<int>(Answer::kIgnored) == wire::IGNORED);
static_assert(static_cast<int>(Answer::kTruncated) == wire::TRUNCATED);

wire::Answer wire_answer(Answer answer) {
  return static_cast<wire::Answer>(answer);
}

void print_body(const PromiseRequest& m, wire::Envelope& envelope) {
  HOLDFAST_REQUIRE(!m.position || !m.settles, m.ballot);
  wire::PromiseRequest& out = *envelope.mutable_promise_request();
  out.set_ballot(m.ballot.value);
  if (m.position) out.set_position(m.position->value);
  if (m.settles) out.set_settles(m.settles->value);
  if (m.whole) out.set_whole(true);
  if (m.format != kUnstatedFormat) out.set_format(m.format);
}

void print_body(const PromiseReply& m, wire::Envelope& envelope) {
  if (m.action) {
    HOLDFAST_REQUIRE(m.answer == Answer::kAccept && m.action->value, m.answer);
    HOLDFAST_REQUIRE(m.position == m.action->position, m.action->position);
    HOLDFAST_REQUIRE(m.action->learned || m.action->performed <= m.action->promised,
                     m.action->position,
                     m.action->performed,
                     m.action->promised);
  }
  wire::PromiseReply& out = *envelope.mutable_promise_reply();
  out.set_answer(wire_answer(m.answer));
  out.set_ballot(m.ballot.value);
  if (m.position) out.set_position(m.position->value);
  if (m.end.value != 0) out.set_end(m.end.value);
  if (m.action) print(*m.action, *out.mutable_action());
  if (says_something(m.begin)) print_begin(m.begin, *out.mutable_begin());
}

void print_body(const WriteRequest& m, wire::Envelope& envelope) {
  HOLDFAST_REQUIRE(m.count() <= WriteRequest::kPositionsMax, m.count());
  HOLDFAST_REQUIRE(m.count() - 1 <= Position::max().value - m.position.value, m.position);
  HOLDFAST_REQUIRE(!m.encoded || m.rest.empty(), m.position);
  wire::WriteRequest& out = *envelope.mutable_write_request();
  out.set_ballot(m.ballot.value);
  out.set_position(m.position.value);
  const auto is_append = [](const Value& value) { return value.type == ValueType::kAppend; };
  if (is_append(m.value) && std::ranges::all_of(m.rest, is_append)) {
    out.set_type(log::Action::APPEND);
    if (m.encoded) return out.set_run(m.encoded->bytes);
    RunWriter run(*out.mutable_run());
    run.add(RunEntry::of(m.position, m.value));
    for (std::size_t i = 0; i < m.rest.size(); ++i)
      run.add(RunEntry::of(m.position + (i + 1), m.rest[i]));
    return;
  }
  print_value(m.value, out);
  for (const Value& value : m.rest)
    print_value(value, *out.add_rest());
}

void print_body(const WriteReply& m, wire::Envelope& envelope) {
  if (m.learned) {
    HOLDFAST_REQUIRE(m.answer == Answer::kAccept && m.learned->learned, m.answer);
    HOLDFAST_REQUIRE(m.position == m.learned->position, m.position, m.learned->position);
  }
  const bool shared = m.answer == Answer::kIgnored || (m.answer == Answer::kAccept && !m.learned);
  HOLDFAST_REQUIRE(m.more == 0 || shared, m.more, m.answer);
  wire::WriteReply& out = *envelope.mutable_write_reply();
  out.set_answer(wire_answer(m.answer));
  out.set_ballot(m.ballot.value);
  out.set_position(m.position.value);
  if (m.learned) print(*m.learned, *out.mutable_learned());
  if (m.more != 0) out.set_more(m.more);
  if (says_something(m.begin)) print_begin(m.begin, *out.mutable_begin());
}

void print_body(const Learned& m, wire::Envelope& envelope) {
  HOLDFAST_REQUIRE(m.action.learned, m.action.position);
  print(m.action, *envelope.mutable_learned()->mutable_action());
}

void print_body(const FetchRequest& m, wire::Envelope& envelope) {
  wire::FetchRequest& out = *envelope.mutable_fetch_request();
  out.set_from(m.from.value);
  out.set_to(m.to.value);
  if (m.bytes_max != 0) out.set_bytes_max(m.bytes_max);
  if (m.is_abridged) out.set_abridged(true);
}

void print_fetched(const FetchReply& m, wire::FetchReply& out) {
  if (!m.actions.empty()) {
    HOLDFAST_REQUIRE(m.from <= m.actions.front().position, m.from, m.actions.front().position);
    HOLDFAST_REQUIRE(m.actions.back().position <= m.upto, m.actions.back().position, m.upto);
  }
  out.set_from(m.from.value);
  out.set_count(m.upto < m.from ? 0 : m.upto.value - m.from.value + 1);
  std::vector<const Action*> run;
  for (auto action = m.actions.begin(); action != m.actions.end(); ++action) {
    run.push_back(&*action);
    if (action + 1 != m.actions.end() && continues_run(*action, action[1])) continue;
    run.size() == 1 ? print(*action, *out.add_actions()) : print(run, *out.add_runs());
    run.clear();
  }
  if (says_something(m.begin)) print_begin(m.begin, *out.mutable_begin());
}

void print_body(const FetchReply& m, wire::Envelope& envelope) {
  print_fetched(m, *envelope.mutable_fetch_reply());
}

void print_body(const RecoverRequest& m, wire::Envelope& envelope) {
  wire::RecoverRequest& out = *envelope.mutable_recover_request();
  HOLDFAST_REQUIRE(m.registering.has_value() || !m.about_to_vote);
  HOLDFAST_REQUIRE(m.registering != Incarnation{});
  if (m.registering) out.set_registering(m.registering->value);
  if (m.about_to_vote) out.set_about_to_vote(true);
}

static_assert(static_cast<int>(Status::kVoting) == log::Metadata::VOTING);
static_assert(static_cast<int>(Status::kRecovering) == log::Metadata::RECOVERING);
static_assert(static_cast<int>(Status::kStarting) == log::Metadata::STARTING);
static_assert(static_cast<int>(Status::kEmpty) == log::Metadata::EMPTY);

void print_body(const RecoverReply& m, wire::Envelope& envelope) {
  wire::RecoverReply& out = *envelope.mutable_recover_reply();
  print_marks(m.marks, out);
  out.set_status(static_cast<log::Metadata::Status>(m.status));
  if (says_something(m.begin)) print_begin(m.begin, *out.mutable_begin());
  if (m.end.value != 0) out.set_end(m.end.value);
  if (m.promised.value != 0) out.set_promised(m.promised.value);
}

void print_body(const ChosenNotice&, wire::Envelope& envelope) {
  envelope.mutable_chosen_notice();
}

void print_body(const Heartbeat& m, wire::Envelope& envelope) {
  wire::Heartbeat& out = *envelope.mutable_heartbeat();
  out.set_ballot(m.ballot.value);
  if (m.elected) out.set_elected(true);
}

void print_body(const HeartbeatReply& m, wire::Envelope& envelope) {
  wire::HeartbeatReply& out = *envelope.mutable_heartbeat_reply();
  if (m.promised.value != 0) out.set_promised(m.promised.value);
  if (m.ready) out.set_ready(true);
}

void print_body(const CanvassRequest&, wire::Envelope& envelope) {
  envelope.mutable_canvass_request();
}

void print_body(const CanvassReply& m, wire::Envelope& envelope) {
  wire::CanvassReply& out = *envelope.mutable_canvass_reply();
  if (m.supports) out.set_supports(true);
  if (m.promised.value != 0) out.set_promised(m.promised.value);
  if (m.coordinator.value != 0) out.set_coordinator(m.coordinator.value);
  if (m.ballot.value != 0) out.set_ballot(m.ballot.value);
}

void print_body(const HandOver& m, wire::Envelope& envelope) {
  envelope.mutable_hand_over()->set_ballot(m.ballot.value);
}

void print_body(const CloseRequest& m, wire::Envelope& envelope) {
  envelope.mutable_close_request()->set_upto(m.upto.value);
}

void print_watermark(const Watermark& watermark, log::Watermark& out) {
  if (watermark.incarnation.value != 0) out.set_incarnation(watermark.incarnation.value);
  if (watermark.promised.value != 0) out.set_promised(watermark.promised.value);
  if (watermark.end.value != 0) out.set_end(watermark.end.value);
}

void print_body(const WatermarkNotice& m, wire::Envelope& envelope) {
  print_watermark(m.watermark, *envelope.mutable_watermark_notice());
}

void print_body(const RecallRequest& m, wire::Envelope& envelope) {
  wire::RecallRequest& out = *envelope.mutable_recall_request();
  if (m.mark) print_mark(*m.mark, *out.mutable_mark());
  if (m.from.value != 0) out.set_from(m.from.value);
}

void print_body(const RecallReply& m, wire::Envelope& envelope) {
  wire::RecallReply& out = *envelope.mutable_recall_reply();
  if (m.watermark) print_watermark(*m.watermark, *out.mutable_watermark());
  if (m.mark) print_mark(*m.mark, *out.mutable_mark());
  if (m.lineage) print_lineage(*m.lineage, *out.mutable_lineage());
  for (const Action& vote : m.votes)
    print(vote, *out.add_votes());
  if (m.next) out.set_next(m.next->value);
}

// --- messages to and from machines without a vote

void print_body(const FeedRequest& m, wire::LineMessage& message) {
  wire::FeedRequest& out = *message.mutable_feed_request();
  out.set_directory(m.directory.value);
  out.set_from(m.from.value);
  if (m.bytes_max != 0) out.set_bytes_max(m.bytes_max);
  if (m.last_resort) out.set_last_resort(true);
  if (m.without_entries) out.set_without_entries(true);
  if (m.known_hash != 0) out.set_known_hash(m.known_hash);
  if (!m.address.empty()) out.set_address(m.address);
  if (!m.client_address.empty()) out.set_client_address(m.client_address);
  if (!m.http_address.empty()) out.set_http_address(m.http_address);
}

void print_body(const FeedReply& m, wire::LineMessage& message) {
  wire::FeedReply& out = *message.mutable_feed_reply();
  for (const DirectoryId listener : m.path)
    out.add_path(listener.value);
  if (m.age != Duration()) out.set_age_ns(static_cast<std::uint64_t>(m.age.ns()));
  for (const std::string& address : m.others)
    out.add_others(address);
  if (m.refusal == FeedRefusal::kNone) return print_fetched(m.learned, *out.mutable_learned());
  out.set_refusal(static_cast<std::uint32_t>(m.refusal));
}

void print_body(const StandingRequest& m, wire::LineMessage& message) {
  wire::StandingRequest& out = *message.mutable_standing_request();
  if (m.id.value != 0) out.set_id(m.id.value);
}

void print_body(const StandingReply& m, wire::LineMessage& message) {
  wire::StandingReply& out = *message.mutable_standing_reply();
  out.set_status(static_cast<log::Metadata::Status>(m.status));
  if (m.id.value != 0) out.set_id(m.id.value);
  if (m.directory.value != 0) out.set_directory(m.directory.value);
  if (m.missing.value != 0) out.set_missing(m.missing.value);
  if (!m.client_address.empty()) out.set_client_address(m.client_address);
  if (!m.http_address.empty()) out.set_http_address(m.http_address);
  if (!m.grpc_address.empty()) out.set_grpc_address(m.grpc_address);
  if (m.lineage) print_lineage(*m.lineage, *out.mutable_lineage());
}

void print_body(const BarrierRequest&, wire::LineMessage& message) {
  message.mutable_barrier_request();
}

void print_body(const BarrierReply& m, wire::LineMessage& message) {
  wire::BarrierReply& out = *message.mutable_barrier_reply();
  if (m.is_known) out.set_known(true);
  if (m.upto) out.set_upto(m.upto->value);
}

}  // namespace

void print(const Action& action, log::Action& out) {
  HOLDFAST_REQUIRE(!out.has_position());
  HOLDFAST_REQUIRE(action.position <= Position::max(), action.position);
  HOLDFAST_REQUIRE(action.value.has_value() || !action.learned, action.position);
  HOLDFAST_REQUIRE(action.value.has_value() || action.performed == Ballot{}, action.position);
  out.set_position(action.position.value);
  out.set_promised(action.promised.value);
  if (!action.value) return;
  out.set_performed(action.performed.value);
  if (action.learned) out.set_learned(true);
  print_value(*action.value, out);
}

void print(const Metadata& metadata, log::Metadata& out) {
  HOLDFAST_REQUIRE(!out.has_status());
  HOLDFAST_REQUIRE(metadata.settled.upto <= Position::max(), metadata.settled.upto);
  out.set_status(static_cast<log::Metadata::Status>(metadata.status));
  out.set_promised(metadata.promised.value);
  if (metadata.cluster != 0) out.set_cluster(metadata.cluster);
  if (metadata.log != 0) out.set_log(metadata.log);
  if (metadata.config != 0) out.set_config(metadata.config);
  if (metadata.member.value != 0) out.set_member(metadata.member.value);
  if (metadata.incarnation.value != 0) out.set_incarnation(metadata.incarnation.value);
  print_known(metadata.known, out);
  if (metadata.rounds_reserved != 0) out.set_rounds_reserved(metadata.rounds_reserved);
  if (metadata.settled.ballot.value != 0) out.set_settled_ballot(metadata.settled.ballot.value);
  if (metadata.settled.upto.value != 0) out.set_settled_upto(metadata.settled.upto.value);
  if (metadata.list) print_list(*metadata.list, *out.mutable_list());
  if (metadata.directory.value != 0) out.set_directory(metadata.directory.value);
  for (const std::string& upstream : metadata.upstreams)
    out.add_upstreams(upstream);
  for (const auto& [member, watermark] : metadata.watermarks) {
    log::Watermark& printed = *out.add_watermarks();
    printed.set_member(member.value);
    print_watermark(watermark, printed);
  }
  if (metadata.confirmed_format != kUnstatedFormat)
    out.set_confirmed_format(metadata.confirmed_format);
  if (metadata.count != 0) out.set_count(metadata.count);
  print_boots(metadata.boots, out);
  print_marks(metadata.marks, out);
  if (!metadata.founding.empty()) out.set_founding(metadata.founding.bytes());
  if (metadata.founder_number != 0) out.set_founder_number(metadata.founder_number);
  for (const Interval& lost : metadata.lost.list()) {
    out.add_lost(lost.first.value);
    out.add_lost(lost.last.value);
  }
}

void print(const Envelope& envelope, wire::Envelope& out) {
  HOLDFAST_REQUIRE(!out.has_sender());
  HOLDFAST_REQUIRE(envelope.chosen.upto <= Position::max(), envelope.chosen.upto);
  out.set_cluster(envelope.cluster);
  out.set_log(envelope.log);
  out.set_config(envelope.config);
  out.set_sender(envelope.sender.value);
  if (envelope.incarnation.value != 0) out.set_incarnation(envelope.incarnation.value);
  out.set_boot(envelope.boot.value);
  if (envelope.echo.value != 0) out.set_echo(envelope.echo.value);
  if (envelope.request.value != 0) out.set_request(envelope.request.value);
  if (envelope.chosen.ballot.value != 0) out.set_chosen_ballot(envelope.chosen.ballot.value);
  if (envelope.chosen.upto.value != 0) out.set_chosen_upto(envelope.chosen.upto.value);
  if (!envelope.founding.empty()) out.set_founding(envelope.founding.bytes());
  print_known(envelope.known, out);
  if (envelope.version != 0) out.set_version(envelope.version);
  if (envelope.count) out.set_count(*envelope.count);
  if (envelope.list) print_list(*envelope.list, *out.mutable_list());
  std::visit([&](const auto& body) { print_body(body, out); }, envelope.body);
}

void print(const LineMessage& message, wire::LineMessage& out) {
  HOLDFAST_REQUIRE(!out.has_cluster());
  out.set_cluster(message.cluster);
  out.set_log(message.log);
  if (message.founders != 0) out.set_founders(message.founders);
  if (!message.founding.empty()) out.set_founding(message.founding.bytes());
  if (message.chosen.ballot.value != 0) out.set_chosen_ballot(message.chosen.ballot.value);
  if (message.chosen.upto.value != 0) out.set_chosen_upto(message.chosen.upto.value);
  if (message.version != 0) out.set_version(message.version);
  if (message.list) print_list(*message.list, *out.mutable_list());
  std::visit([&](const auto& body) { print_body(body, out); }, message.body);
}

}  // namespace holdfast::codec

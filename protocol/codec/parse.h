#pragma once

// Converts Protocol Buffers messages into holdfast's structs, and refuses any message that it does
// not fully understand.

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/codec/codec.h"
#include "protocol/codec/log.pb.h"
#include "protocol/codec/wire.pb.h"

namespace holdfast::codec {

// What the parser does with the payload of an append.
enum class Payloads : std::uint8_t {
  kTake,  // Move the payload out of the Protocol Buffers message.
  kDrop,  // Return an empty payload instead.
};

// Where the input comes from.  This determines how strictly an Action (a replica's promise and
// accepted value for one log position) is checked.
enum class Origin : std::uint8_t {
  kMember,  // A network frame, which holdfast wrote.
  // A stored record.  The Apache Mesos log may have written it, and in that log's records the
  // accepted ballot may exceed the promised ballot.
  kDisk,
};

// Every parse function returns false at the first error, and take_text() then returns the error
// message.  No message is built when parsing succeeds.
class Parser {
 public:
  explicit Parser(Payloads payloads, Origin origin) : payloads_(payloads), origin_(origin) {}

  bool record(log::Record& in, Record& out, RecordMark& mark);
  // On entry, `positions` says which actions to append to `out`.  On return, it holds the range of
  // positions of the whole run.
  bool run_record(const log::Record& in,
                  Interval& positions,
                  std::vector<Action>& out,
                  RecordMark& mark);
  bool note(const log::Note& in, StoreNote& out);
  bool summary(const log::Summary& in, StoreSummary& out);
  bool envelope(wire::Envelope& in, Envelope& out);
  bool line(wire::LineMessage& in, LineMessage& out);

  std::string take_text() { return std::move(text_); }

 private:
  using KnownField = google::protobuf::RepeatedPtrField<log::Known>;
  using MarksField = google::protobuf::RepeatedPtrField<log::VoterMark>;
  using BootsField = google::protobuf::RepeatedPtrField<log::Boot>;

  bool fail(std::string_view where, std::string_view field, std::string_view why);
  bool number_fail(std::string_view where, std::string_view field, std::uint64_t value);

  // Fails if `in` has unknown fields, because a field from a newer release would be lost when the
  // record is written again.
  template <typename M>
  bool understood(const M& in, std::string_view where) {
    return in.unknown_fields().empty() ||
           fail(where, "", "holds a field or an enumerator that this release does not know");
  }

  bool present(bool has, std::string_view where, std::string_view field) {
    return has || fail(where, field, "is missing");
  }

  bool position(std::uint64_t in, std::string_view where, std::string_view field, Position& out) {
    out.value = in;
    return out <= Position::max() || number_fail(where, field, in);
  }

  bool member(std::uint32_t in, std::string_view where, std::string_view field, NodeId& out);
  bool incarnation(std::uint32_t in,
                   std::string_view where,
                   std::string_view field,
                   Incarnation& out);
  bool begin(const wire::Begin& in, std::string_view where, Begin& out);
  bool action(log::Action& in, std::string_view where, Action& out);
  bool learned_action(log::Action& in, std::string_view where, Action& out);
  bool run(const log::Run& in, Interval& positions, std::vector<Action>& out);
  bool intervals(const google::protobuf::RepeatedField<std::uint64_t>& in,
                 std::string_view where,
                 IntervalSet& out);
  bool key_spans(const log::Summary& in, StoreSummary& out);
  bool metadata(const log::Metadata& in, Metadata& out);
  bool mark(const log::Record& in, const Action& action, RecordMark& out);
  bool known(const KnownField& in, std::string_view where, Incarnations& out);
  bool listed(const log::Member& in, std::string_view where, ListedMember& out);
  bool retention(const log::Retention& in, std::string_view where, MemberList& out);
  bool list(const log::MemberList& in, std::string_view where, MemberListPtr& out);
  bool append(log::Append& in, std::string_view where, Value& out);
  bool nop(const log::Nop& in, std::string_view where, Value& out);

  template <typename Slot>
  bool value(Slot& in, std::string_view where, Value& out);
  bool tombstone_fits(Position at, const Value& value, std::string_view where);

  bool head(const wire::Envelope& in, Envelope& out);
  bool body(wire::Envelope& in, Envelope& out);
  bool promise_request(const wire::PromiseRequest& in, PromiseRequest& out);
  bool promise_reply(wire::PromiseReply& in, PromiseReply& out);
  bool write_request(wire::WriteRequest& in, WriteRequest& out);
  bool write_run(const wire::WriteRequest& in, WriteRequest& out);
  bool rest(google::protobuf::RepeatedPtrField<wire::Written>& in, WriteRequest& out);
  bool write_reply(wire::WriteReply& in, WriteReply& out);
  bool fetch_request(const wire::FetchRequest& in, FetchRequest& out);
  bool fetch_reply(wire::FetchReply& in, FetchReply& out);
  bool recover_request(const wire::RecoverRequest& in, RecoverRequest& out);
  bool recover_reply(const wire::RecoverReply& in, RecoverReply& out);
  bool elector_body(const wire::Envelope& in, Envelope& out);
  bool heartbeat(const wire::Heartbeat& in, Heartbeat& out);
  bool heartbeat_reply(const wire::HeartbeatReply& in, HeartbeatReply& out);
  bool canvass_reply(const wire::CanvassReply& in, CanvassReply& out);
  bool hand_over(const wire::HandOver& in, HandOver& out);
  bool witness_body(wire::Envelope& in, Envelope& out);
  bool recall_request(const wire::RecallRequest& in, RecallRequest& out);
  bool recall_reply(wire::RecallReply& in, RecallReply& out);
  bool format(std::uint32_t in, std::string_view where, std::uint32_t& out);
  bool voter_mark(const log::VoterMark& in, std::string_view where, VoterMark& out);
  bool voter_marks(const MarksField& in, std::string_view where, VoterMarks& out);
  bool boots(const BootsField& in, std::string_view where, std::vector<Lineage::Boot>& out);
  bool founding(std::string_view in, std::string_view where, Founding& out);
  bool lineage(const wire::Lineage& in, std::string_view where, Lineage& out);
  bool watermark(const log::Watermark& in, std::string_view where, Watermark& out);
  bool watermarks(const log::Metadata& in, Watermarks& out);
  bool line_body(wire::LineMessage& in, LineMessage& out);
  bool feed_request(const wire::FeedRequest& in, FeedRequest& out);
  bool feed_reply(wire::FeedReply& in, FeedReply& out);
  bool standing_request(const wire::StandingRequest& in, StandingRequest& out);
  bool barrier_reply(const wire::BarrierReply& in, BarrierReply& out);
  bool standing_reply(const wire::StandingReply& in, StandingReply& out);

  Payloads payloads_;
  Origin origin_;
  std::string text_;
};

template <typename Slot>
bool Parser::value(Slot& in, std::string_view where, Value& out) {
  const int carried = in.has_nop() + in.has_append() + in.has_truncate();
  switch (in.type()) {
    case log::Action::NOP:
      if (carried != 1 || !in.has_nop()) break;
      out.type = ValueType::kNop;
      return nop(in.nop(), where, out);
    case log::Action::APPEND:
      if (carried != 1 || !in.has_append()) break;
      out.type = ValueType::kAppend;
      return append(*in.mutable_append(), where, out);
    case log::Action::TRUNCATE:
      if (carried != 1 || !in.has_truncate()) break;
      out.type = ValueType::kTruncate;
      return understood(in.truncate(), where) &&
             present(in.truncate().has_to(), where, "truncate.to") &&
             position(in.truncate().to(), where, "truncate.to", out.to);
  }
  return fail(where, "type", "does not match the value that follows");
}

}  // namespace holdfast::codec

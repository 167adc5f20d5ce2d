// This file parses stored records, and the actions that both records and messages carry.

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/env/hash.h"

#include "protocol/codec/parse.h"
#include "protocol/model/access_codec.h"

namespace holdfast::codec {

bool Parser::fail(std::string_view where, std::string_view field, std::string_view why) {
  text_ = where;
  if (!field.empty()) text_.append(".").append(field);
  text_.append(" ").append(why);
  return false;
}

bool Parser::number_fail(std::string_view where, std::string_view field, std::uint64_t value) {
  return fail(where, field, "is " + std::to_string(value) + ", which is out of range");
}

bool Parser::member(std::uint32_t in, std::string_view where, std::string_view field, NodeId& out) {
  if (in < 1 || in > 255) return number_fail(where, field, in);
  out.value = static_cast<std::uint8_t>(in);
  return true;
}

bool Parser::incarnation(std::uint32_t in,
                         std::string_view where,
                         std::string_view field,
                         Incarnation& out) {
  if (in > 0xffff) return number_fail(where, field, in);
  out.value = static_cast<std::uint16_t>(in);
  return true;
}

bool Parser::nop(const log::Nop& in, std::string_view where, Value& out) {
  if (!understood(in, where)) return false;
  out.tombstone = in.tombstone();
  if (in.has_list()) {
    if (out.tombstone) return fail(where, "nop.list", "does not belong to tombstones");
    if (!list(in.list(), where, out.list)) return false;
  }
  if (!in.has_begin_at()) return true;
  if (!out.tombstone) return fail(where, "nop.begin_at", "belongs to tombstones only");
  return position(in.begin_at(), where, "nop.begin_at", out.begin_at.emplace());
}

bool Parser::append(log::Append& in, std::string_view where, Value& out) {
  if (!understood(in, where) || !present(in.has_bytes(), where, "append.bytes")) return false;
  out.key = {in.client(), in.sequence()};
  out.stamp = {in.time_ms(), in.total_bytes()};
  if (!position(in.unsure_from(), where, "append.unsure_from", out.stamp.unsure_from)) return false;
  if (!out.stamp && (in.has_time_ms() || in.has_total_bytes() || in.has_unsure_from())) {
    return fail(where, "append.time_ms", "is 0 or missing in a stamp");
  }
  if (in.has_checksum()) out.checksum = in.checksum();
  // The payload's checksum is verified only for stored records.  A frame has a checksum of its own,
  // and readers verify the payload end to end.
  if (origin_ == Origin::kDisk && out.checksum && hash_bytes(in.bytes()) != *out.checksum) {
    return fail(where, "append.bytes", "does not match its checksum");
  }
  switch (payloads_) {
    case Payloads::kTake:
      out.bytes = std::make_shared<const std::string>(std::move(*in.mutable_bytes()));
      return true;
    case Payloads::kDrop: {
      static const Payload nothing = std::make_shared<const std::string>();
      out.bytes = nothing;
      return true;
    }
  }
  HOLDFAST_UNREACHABLE("payloads");
}

bool Parser::tombstone_fits(Position at, const Value& value, std::string_view where) {
  // A tombstone marks the last truncated position.  It cannot be at the largest position, because
  // the log begins at the next position, and the TRUNCATE that caused it lies above it.
  return !value.tombstone || at < Position::max() ||
         fail(where, "nop.tombstone", "stands at the largest position");
}

bool Parser::action(log::Action& in, std::string_view where, Action& out) {
  if (!understood(in, where) || !present(in.has_position(), where, "position") ||
      !present(in.has_promised(), where, "promised") ||
      !position(in.position(), where, "position", out.position)) {
    return false;
  }
  out.promised = {in.promised()};
  out.learned = in.learned();
  if (!in.has_performed()) {
    if (out.learned) return fail(where, "learned", "is set, but there is no value");
    return !(in.has_type() || in.has_nop() || in.has_append() || in.has_truncate()) ||
           fail(where, "performed", "is missing, but there is a value");
  }
  out.performed = {in.performed()};
  if (!present(in.has_type(), where, "type") || !value(in, where, out.value.emplace()) ||
      !tombstone_fits(out.position, *out.value, where)) {
    return false;
  }
  if (out.learned || out.performed <= out.promised) return true;
  if (origin_ == Origin::kMember) return fail(where, "performed", "is above promised");
  // Mesos does not raise `promised` when it accepts a write.  Raising it here is safe, because a
  // higher promise only makes the acceptor refuse more.
  out.promised = out.performed;
  return true;
}

bool Parser::learned_action(log::Action& in, std::string_view where, Action& out) {
  return action(in, where, out) && (out.learned || fail(where, "learned", "is not set"));
}

bool Parser::known(const KnownField& in, std::string_view where, Incarnations& out) {
  NodeId before{0};
  for (const log::Known& entry : in) {
    Incarnations::Entry read;
    if (!understood(entry, where) || !present(entry.has_member(), where, "known.member") ||
        !present(entry.has_incarnation(), where, "known.incarnation") ||
        !member(entry.member(), where, "known.member", read.member) ||
        !incarnation(entry.incarnation(), where, "known.incarnation", read.registered)) {
      return false;
    }
    if (read.member <= before) return fail(where, "known", "is not ascending by member");
    if (read.registered == Incarnation{}) return fail(where, "known.incarnation", "is 0");
    // `registered` is the member's highest known incarnation (disk generation), and `voted` the
    // highest that may have voted.  Older releases stored only one number, which stands for both.
    read.voted = read.registered;
    if (entry.has_voted() && !incarnation(entry.voted(), where, "known.voted", read.voted)) {
      return false;
    }
    if (read.voted > read.registered) return fail(where, "known.voted", "is above incarnation");
    before = read.member;
    out.raise(read);
  }
  return true;
}

bool Parser::listed(const log::Member& in, std::string_view where, ListedMember& out) {
  if (!understood(in, where) || !present(in.has_id(), where, "list.id") ||
      !incarnation(in.first_life(), where, "list.first_life", out.first_life)) {
    return false;
  }
  out.directory = {in.directory()};
  out.address = in.address();
  out.client_address = in.client_address();
  out.http_address = in.http_address();
  out.grpc_address = in.grpc_address();
  return in.id() == 0 || member(in.id(), where, "list.id", out.id);
}

bool Parser::retention(const log::Retention& in, std::string_view where, MemberList& out) {
  if (!understood(in, where)) return false;
  if (in.changes() == 0 || in.changes() >= out.version) {
    return fail(where, "retention.changes", "is 0, or not below the list's version");
  }
  out.retention_changes = in.changes();
  out.retention = {.age_ms = in.age_ms(), .bytes = in.bytes()};
  std::vector<Retention::Hold>& holds = out.retention.holds;
  for (const log::Hold& hold : in.hold()) {
    Position from;
    if (!understood(hold, where) || !present(hold.has_from(), where, "hold.from") ||
        !position(hold.from(), where, "hold.from", from)) {
      return false;
    }
    if (hold.name().empty() || hold.name().size() > Retention::kNameBytesMax ||
        holds.size() == Retention::kHoldsMax ||
        (!holds.empty() && hold.name() <= holds.back().name)) {
      return fail(where, "retention.hold", "has a wrong name, or there are too many");
    }
    holds.push_back({hold.name(), from});
  }
  return true;
}

bool Parser::list(const log::MemberList& in, std::string_view where, MemberListPtr& out) {
  MemberList read{.version = in.version(), .founders = in.founders(), .format = kUnstatedFormat};
  if (!understood(in, where) || !known(in.known(), where, read.known)) return false;
  if (read.version == 0) return fail(where, "list.version", "is 0 or missing");
  if (in.member_size() < 1 || in.member_size() > 255 || in.goal_size() > 255) {
    return fail(where, "list", "has no members, or more than 255");
  }
  NodeId before{0};
  for (const log::Member& member : in.member()) {
    if (!listed(member, where, read.members.emplace_back())) return false;
    if (read.members.back().id <= before) return fail(where, "list", "is not ascending by id");
    before = read.members.back().id;
  }
  for (const log::Member& member : in.goal())
    if (!listed(member, where, read.goal.emplace_back())) return false;
  if (in.has_retention() && !retention(in.retention(), where, read)) return false;
  if (in.has_format() && !format(in.format(), where, read.format)) return false;
  auto access = decode_access(in.access());
  if (!access) return fail(where, "list.access", "is not understood");
  read.access = std::move(*access);
  auto gaps = RestoreGaps::of_numbers({in.gaps().data(), in.gaps().data() + in.gaps_size()});
  if (!gaps) return fail(where, "list.gaps", "are not ascending ranges");
  read.gaps = std::move(*gaps);
  out = MemberListPtr(std::move(read));
  return true;
}

bool Parser::watermark(const log::Watermark& in, std::string_view where, Watermark& out) {
  out.promised = {in.promised()};
  return understood(in, where) &&
         incarnation(in.incarnation(), where, "watermark.incarnation", out.incarnation) &&
         position(in.end(), where, "watermark.end", out.end);
}

bool Parser::watermarks(const log::Metadata& in, Watermarks& out) {
  for (const log::Watermark& each : in.watermarks()) {
    NodeId id;
    if (!member(each.member(), "metadata", "watermark.member", id)) return false;
    if (!watermark(each, "metadata", out[id])) return false;
  }
  return true;
}

bool Parser::format(std::uint32_t in, std::string_view where, std::uint32_t& out) {
  out = in;
  return (kUnstatedFormat < in && in <= kNewestFormat) || number_fail(where, "format", in);
}

bool Parser::voter_mark(const log::VoterMark& in, std::string_view where, VoterMark& out) {
  out.boot = {in.boot()};
  out.count = in.count();
  return understood(in, where) && present(in.has_boot(), where, "mark.boot") &&
         present(in.has_count(), where, "mark.count") &&
         incarnation(in.life(), where, "mark.life", out.life);
}

bool Parser::voter_marks(const MarksField& in, std::string_view where, VoterMarks& out) {
  return std::ranges::all_of(in, [&](const log::VoterMark& each) {
    NodeId id;
    return member(each.member(), where, "mark.member", id) && voter_mark(each, where, out[id]);
  });
}

bool Parser::boots(const BootsField& in, std::string_view where, std::vector<Lineage::Boot>& out) {
  for (const log::Boot& boot : in) {
    if (out.size() == Lineage::kBootsMax) return fail(where, "boots", "has too many entries");
    if (!understood(boot, where) || !present(boot.has_nonce(), where, "boot.nonce") ||
        !present(boot.has_opened_at(), where, "boot.opened_at")) {
      return false;
    }
    out.push_back({{boot.nonce()}, boot.opened_at()});
  }
  return true;
}

bool Parser::founding(std::string_view in, std::string_view where, Founding& out) {
  auto parsed = Founding::of_bytes(in);
  if (!parsed) return fail(where, "founding", "is malformed");
  out = std::move(*parsed);
  return true;
}

bool Parser::metadata(const log::Metadata& in, Metadata& out) {
  if (!understood(in, "metadata") || !present(in.has_status(), "metadata", "status") ||
      !present(in.has_promised(), "metadata", "promised")) {
    return false;
  }
  out.status = static_cast<Status>(in.status());
  out.promised = {in.promised()};
  out.cluster = in.cluster();
  out.log = in.log();
  out.config = in.config();
  out.rounds_reserved = in.rounds_reserved();
  out.directory = {in.directory()};
  out.upstreams = {in.upstreams().begin(), in.upstreams().end()};
  if (in.has_list() && !list(in.list(), "metadata", out.list)) return false;
  if (!watermarks(in, out.watermarks)) return false;
  if (in.has_confirmed_format() && !format(in.confirmed_format(), "metadata", out.confirmed_format))
    return false;
  out.count = in.count();
  if (!boots(in.boots(), "metadata", out.boots) || !voter_marks(in.marks(), "metadata", out.marks))
    return false;
  if (!founding(in.founding(), "metadata", out.founding)) return false;
  out.founder_number = in.founder_number();
  if (!intervals(in.lost(), "metadata.lost", out.lost)) return false;
  out.settled.ballot = {in.settled_ballot()};
  if (!position(in.settled_upto(), "metadata", "settled_upto", out.settled.upto)) return false;
  if (in.has_member() && !member(in.member(), "metadata", "member", out.member)) return false;
  return incarnation(in.incarnation(), "metadata", "incarnation", out.incarnation) &&
         known(in.known(), "metadata", out.known);
}

bool Parser::mark(const log::Record& in, const Action& action, RecordMark& out) {
  out.learned_below.value = in.learned_below();
  out.alone = in.alone();
  out.count = in.count();
  if (in.learned_below() > action.position.value + 1) {
    return number_fail("record", "learned_below", in.learned_below());
  }
  return !out.alone || !action.learned || fail("record", "alone", "is set, but it is learned");
}

bool Parser::record(log::Record& in, Record& out, RecordMark& mark) {
  if (!understood(in, "record") || !present(in.has_type(), "record", "type")) return false;
  const int carried = in.has_promise() + in.has_action() + in.has_metadata() + in.has_run();
  if (!in.has_action() && (in.has_learned_below() || in.has_alone())) {
    return fail("record", in.has_alone() ? "alone" : "learned_below", "belongs to actions only");
  }
  if (!in.has_action() && in.has_count()) return fail("record", "count", "belongs to actions only");
  switch (in.type()) {
    case log::Record::PROMISE:
      if (carried != 1 || !in.has_promise()) break;
      out.emplace<LegacyPromise>().promised = {in.promise().proposal()};
      return understood(in.promise(), "promise") &&
             present(in.promise().has_proposal(), "promise", "proposal");
    case log::Record::ACTION:
      if (carried != 1 || !in.has_action()) break;
      return action(*in.mutable_action(), "action", out.emplace<Action>()) &&
             this->mark(in, std::get<Action>(out), mark);
    case log::Record::METADATA:
      if (carried != 1 || !in.has_metadata()) break;
      return metadata(in.metadata(), out.emplace<Metadata>());
    case log::Record::RUN:
      break;
  }
  return fail("record", "type", "does not match the part that follows");
}

}  // namespace holdfast::codec

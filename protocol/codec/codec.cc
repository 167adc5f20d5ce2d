#include "protocol/codec/codec.h"

#include <array>
#include <bit>
#include <cstring>
#include <limits>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "protocol/codec/parse.h"
#include "protocol/codec/print.h"

namespace holdfast {

namespace {

constexpr std::size_t kChecksumBytes = 8;
// Protocol Buffers uses int for sizes, which limits the size of a message.
constexpr std::size_t kMessageMax = std::numeric_limits<int>::max();

void store_checksum(std::uint64_t sum, char* at) {
  static_assert(std::endian::native == std::endian::little);
  std::memcpy(at, &sum, kChecksumBytes);
}

std::uint64_t load_checksum(const char* at) {
  std::uint64_t sum = 0;
  std::memcpy(&sum, at, kChecksumBytes);
  return sum;
}

template <typename M>
bool parse_message(M& message, std::string_view bytes) {
  HOLDFAST_REQUIRE(bytes.size() <= kMessageMax, bytes.size());
  message.Clear();
  return message.ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

template <typename M>
void serialize(const M& message, std::string& out, std::size_t reserved) {
  const std::size_t size = message.ByteSizeLong();
  HOLDFAST_REQUIRE(size <= kMessageMax, size);
  out.resize(reserved + size);
  std::uint8_t* const begin = reinterpret_cast<std::uint8_t*>(out.data()) + reserved;
  const std::uint8_t* const end = message.SerializeWithCachedSizesToArray(begin);
  HOLDFAST_CHECK(end == begin + size, size);
}

tl::unexpected<CodecError> refuse(std::string text) {
  return tl::unexpected(CodecError{std::move(text)});
}

template <typename Message, typename Scratch>
Frame frame_of(const Message& message, Scratch& scratch) {
  scratch.Clear();
  codec::print(message, scratch);
  auto frame = std::make_shared<std::string>();
  serialize(scratch, *frame, kChecksumBytes);
  store_checksum(hash_bytes(std::string_view(*frame).substr(kChecksumBytes)), frame->data());
  return frame;
}

template <typename Message, typename Scratch>
tl::expected<Message, CodecError> read_frame(std::string_view frame,
                                             Scratch& scratch,
                                             bool (codec::Parser::*parse)(Scratch&, Message&)) {
  if (frame.size() < kChecksumBytes) return refuse("frame is shorter than its checksum");
  if (frame.size() > kMessageMax) return refuse("frame is larger than 2 GiB");
  const std::string_view rest = frame.substr(kChecksumBytes);
  if (hash_bytes(rest) != load_checksum(frame.data())) {
    return refuse("frame does not match its checksum");
  }
  if (!parse_message(scratch, rest)) return refuse("frame is not a Protocol Buffers message");
  codec::Parser parser(codec::Payloads::kTake, codec::Origin::kMember);
  tl::expected<Message, CodecError> out;
  if (!(parser.*parse)(scratch, *out)) return refuse(parser.take_text());
  return out;
}

// A field's size is a varint padded to this length, so that it can be filled in afterwards.
constexpr std::size_t kSizeBytes = 4;

// Appends the tag of a length-delimited field, and room for its size.  Returns the offset at which
// the field's contents begin.
std::size_t begin_field(unsigned number, std::string& out) {
  unsigned tag = number << 3 | 2;
  for (; tag >= 0x80; tag >>= 7)
    out += static_cast<char>(tag | 0x80);
  return out.append(1, static_cast<char>(tag)).append(kSizeBytes, '\0').size();
}

void end_field(std::size_t begin, std::string& out) {
  std::size_t size = out.size() - begin;
  for (std::size_t at = begin - kSizeBytes; at < begin; ++at, size >>= 7)
    out[at] = static_cast<char>((size & 0x7f) | (at + 1 < begin ? 0x80 : 0));
  HOLDFAST_REQUIRE(size == 0, out.size());
}

void print_record_mark(const RecordMark& mark, log::Record& record) {
  if (mark.learned_below > Position{0}) record.set_learned_below(mark.learned_below.value);
  if (mark.alone) record.set_alone(true);
  if (mark.count != 0) record.set_count(mark.count);
}

template <typename Stored, typename M>
tl::expected<Stored, CodecError> read_stored(std::string_view bytes,
                                             bool (codec::Parser::*parse)(const M&, Stored&)) {
  M message;
  if (bytes.size() > kMessageMax || !parse_message(message, bytes) || !message.IsInitialized())
    return refuse("record is not a complete Protocol Buffers message");
  codec::Parser parser(codec::Payloads::kDrop, codec::Origin::kDisk);
  Stored out;
  if (!(parser.*parse)(message, out)) return refuse(parser.take_text());
  return out;
}

bool carries_entries(const Message& message) {
  if (const auto* const reply = std::get_if<WriteReply>(&message))
    return reply->learned.has_value();
  if (const auto* const reply = std::get_if<PromiseReply>(&message))
    return reply->action.has_value();
  if (const auto* const reply = std::get_if<FetchReply>(&message)) return !reply->actions.empty();
  if (const auto* const reply = std::get_if<RecallReply>(&message)) return !reply->votes.empty();
  return std::holds_alternative<WriteRequest>(message) || std::holds_alternative<Learned>(message);
}

}  // namespace

FrameLabel label_of(const Message& message) {
  using E = wire::Envelope;
  // The kinds are in the order of the alternatives of Message.
  constexpr auto kKinds = std::to_array<std::uint8_t>({
      E::kPromiseRequestFieldNumber, E::kPromiseReplyFieldNumber,    E::kWriteRequestFieldNumber,
      E::kWriteReplyFieldNumber,     E::kLearnedFieldNumber,         E::kFetchRequestFieldNumber,
      E::kFetchReplyFieldNumber,     E::kRecoverRequestFieldNumber,  E::kRecoverReplyFieldNumber,
      E::kChosenNoticeFieldNumber,   E::kHeartbeatFieldNumber,       E::kHeartbeatReplyFieldNumber,
      E::kCanvassRequestFieldNumber, E::kCanvassReplyFieldNumber,    E::kHandOverFieldNumber,
      E::kCloseRequestFieldNumber,   E::kWatermarkNoticeFieldNumber, E::kRecallRequestFieldNumber,
      E::kRecallReplyFieldNumber,
  });
  static_assert(kKinds.size() == std::variant_size_v<Message>);
  return {.kind = kKinds[message.index()], .is_urgent = !carries_entries(message)};
}

struct Codec::Scratch {
  log::Record record;
  wire::Envelope envelope;
  wire::LineMessage line;

  tl::expected<Record, CodecError> parse_record(std::string_view bytes,
                                                codec::Payloads payloads,
                                                RecordMark* mark) {
    if (bytes.size() > kMessageMax) return refuse("record is larger than 2 GiB");
    if (!parse_message(record, bytes)) return refuse("record is not a Protocol Buffers message");
    codec::Parser parser(payloads, codec::Origin::kDisk);
    Record out;
    RecordMark read;
    if (!parser.record(record, out, read)) return refuse(parser.take_text());
    if (mark != nullptr) *mark = read;
    return out;
  }
};

Codec::Codec() : scratch_(std::make_unique<Scratch>()) {}

Codec::~Codec() = default;

Frame Codec::encode(const Envelope& envelope) {
  HOLDFAST_REQUIRE(envelope.sender.value != 0);
  return frame_of(envelope, scratch_->envelope);
}

Frame Codec::encode(const LineMessage& message) {
  return frame_of(message, scratch_->line);
}

tl::expected<Envelope, CodecError> Codec::decode(std::string_view frame) {
  return read_frame<Envelope>(frame, scratch_->envelope, &codec::Parser::envelope);
}

tl::expected<LineMessage, CodecError> Codec::decode_line(std::string_view frame) {
  return read_frame<LineMessage>(frame, scratch_->line, &codec::Parser::line);
}

void Codec::encode_record(const Action& action, std::string& out, const RecordMark& mark) {
  HOLDFAST_REQUIRE(mark.learned_below <= action.position.next(), action.position);
  HOLDFAST_REQUIRE(!mark.alone || !action.learned, action.position);
  log::Record& record = scratch_->record;
  record.Clear();
  record.set_type(log::Record::ACTION);
  codec::print(action, *record.mutable_action());
  print_record_mark(mark, record);
  serialize(record, out, 0);
}

void Codec::encode_record(const Metadata& metadata, std::string& out) {
  log::Record& record = scratch_->record;
  record.Clear();
  record.set_type(log::Record::METADATA);
  codec::print(metadata, *record.mutable_metadata());
  serialize(record, out, 0);
}

tl::expected<Record, CodecError> Codec::decode_record(std::string_view bytes, RecordMark* mark) {
  return scratch_->parse_record(bytes, codec::Payloads::kTake, mark);
}

tl::expected<Record, CodecError> Codec::outline_record(std::string_view bytes, RecordMark* mark) {
  return scratch_->parse_record(bytes, codec::Payloads::kDrop, mark);
}

void Codec::encode_run(std::span<const RecordRun* const> runs,
                       std::string& out,
                       const RecordMark& mark) {
  HOLDFAST_REQUIRE(!runs.empty() && mark.learned_below <= runs.back()->last().next());
  log::Record& record = scratch_->record;
  record.Clear();
  record.set_type(log::Record::RUN);
  codec::print_ballots(runs.front()->first, *record.mutable_run());
  print_record_mark(mark, record);
  serialize(record, out, 0);
  // To avoid a copy, the entries are written directly into `out` as a second field `run`, which a
  // parser merges with the first.
  const std::size_t run = begin_field(log::Record::kRunFieldNumber, out);
  const std::size_t entries = begin_field(log::Run::kEntriesFieldNumber, out);
  RunWriter writer(out);
  for (const RecordRun* const each : runs)
    each->write_to(writer);
  end_field(entries, out);
  end_field(run, out);
}

// Returns true if the record is a run, which packs several entries.  The record's type is
// serialized first, so two bytes are enough to tell.
bool Codec::is_run(std::string_view record) {
  return record.size() >= 2 && record[0] == 0x08 && record[1] == log::Record::RUN;
}

tl::expected<Interval, CodecError> Codec::decode_run(std::string_view record,
                                                     const RunPart& wanted,
                                                     std::vector<Action>& out,
                                                     RecordMark& mark) {
  if (record.size() > kMessageMax || !parse_message(scratch_->record, record))
    return refuse("record is not a Protocol Buffers message");
  codec::Parser parser(wanted.has_payloads ? codec::Payloads::kTake : codec::Payloads::kDrop,
                       codec::Origin::kDisk);
  Interval positions = wanted.positions;
  if (!parser.run_record(scratch_->record, positions, out, mark)) return refuse(parser.take_text());
  return positions;
}

void Codec::encode_record(const StoreNote& note, std::string& out) {
  log::Note message;
  codec::print(note, message);
  serialize(message, out, 0);
}

void Codec::encode_record(const StoreSummary& summary, std::string& out) {
  log::Summary message;
  codec::print(summary, message);
  serialize(message, out, 0);
}

tl::expected<StoreNote, CodecError> Codec::decode_note(std::string_view bytes) {
  return read_stored(bytes, &codec::Parser::note);
}

tl::expected<StoreSummary, CodecError> Codec::decode_summary(std::string_view bytes) {
  return read_stored(bytes, &codec::Parser::summary);
}

}  // namespace holdfast

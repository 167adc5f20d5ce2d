#pragma once

// Codec converts messages and stored records to bytes and back; no other code does so.  The format
// is Protocol Buffers: log.proto is the schema of the Apache Mesos replicated log plus holdfast's
// own fields, and wire.proto defines the messages.
//
// A decoder returns an error with a reason for any input that it does not understand.  It never
// guesses and never aborts.

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include <tl/expected.hpp>

#include "protocol/env/network.h"

#include "protocol/model/messages.h"
#include "protocol/model/metadata.h"
#include "protocol/model/non_voter_messages.h"
#include "protocol/model/store_notes.h"

namespace holdfast {

struct CodecError {
  std::string text;
};

// A PROMISE record of Mesos before 0.17.  It says that the replica was voting and had promised the
// ballot `promised`.
struct LegacyPromise {
  Ballot promised;
};

using Record = std::variant<Metadata, Action, LegacyPromise>;

// Extra fields in the stored record of an action (docs/internals/storage.md).  An action is a
// replica's state for one log position: its promise and its accepted value.  When an accepted value
// turns out to be chosen, its record is not written again.  Instead, a record at a higher position
// says that the lower records are *learned*, that is, known to be chosen.
struct RecordMark {
  // All records at positions below `learned_below` hold learned values, except those with `alone`
  // set.  `learned_below` is at most the position of this record's action plus one.
  Position learned_below{};
  // If true, this record's action is not learned, whatever the `learned_below` of other records
  // says.
  bool alone = false;
  // The highest record of a batch carries the directory's count of synced batches here
  // (WriteBatch::count).  In all other records this is 0.
  std::uint64_t count = 0;

  bool operator==(const RecordMark&) const = default;
};

// Selects what Codec::decode_run() returns of a *run*, which is one stored record that packs
// several consecutive appends.
struct RunPart {
  Interval positions{{}, Position::max()};
  bool has_payloads = true;
};

// Returns the label of the frame that carries `message`.  Its kind is the number of the message's
// field in the Envelope of wire.proto.
FrameLabel label_of(const Message& message);

// A Codec reuses its internal buffers between calls, so only one thread may use it.
class Codec {
 public:
  Codec();
  ~Codec();

  // Returns a frame that consists of an 8-byte checksum (XXH3-64, little endian) of the serialized
  // envelope (a message with its header), followed by that envelope.
  Frame encode(const Envelope& envelope);

  // Verifies the checksum, then decodes the envelope.  Payloads are copied out of `frame`.
  tl::expected<Envelope, CodecError> decode(std::string_view frame);

  // These two encode and decode, in the same way, the messages exchanged with machines that have no
  // vote.
  Frame encode(const LineMessage& message);
  tl::expected<LineMessage, CodecError> decode_line(std::string_view frame);

  // These two encode a record as the value of a LevelDB entry.  The contents of `out` are replaced,
  // and its capacity is reused.
  void encode_record(const Action& action, std::string& out, const RecordMark& mark = {});
  void encode_record(const Metadata& metadata, std::string& out);

  // Decodes a record, and verifies the checksum of an append's payload if there is one.  In a
  // record that Mesos wrote, the accepted ballot (`performed`) may exceed the promised ballot.  The
  // promise is then raised to the accepted ballot, which is always safe.  If `mark` is not null and
  // the record is an action, `*mark` receives the record's RecordMark.
  tl::expected<Record, CodecError> decode_record(std::string_view bytes,
                                                 RecordMark* mark = nullptr);

  // Like decode_record(), with the same verification, but returns every append with an empty
  // payload.  For scans that only need to know which records exist.
  tl::expected<Record, CodecError> outline_record(std::string_view bytes,
                                                  RecordMark* mark = nullptr);

  // Encodes several positions as one record.  Requires: the runs follow each other without a gap,
  // and may_share_run() is true for their first records.
  void encode_run(std::span<const RecordRun* const> runs, std::string& out, const RecordMark& mark);

  // Returns true if `record` is a run.  A run needs decode_run(), because decode_record() refuses
  // it.
  static bool is_run(std::string_view record);

  // Appends the actions that `wanted` selects to `out`, and verifies their checksums.  Returns the
  // range of positions of the whole run.
  tl::expected<Interval, CodecError> decode_run(std::string_view record,
                                                const RunPart& wanted,
                                                std::vector<Action>& out,
                                                RecordMark& mark);

  static void encode_record(const StoreNote& note, std::string& out);
  static void encode_record(const StoreSummary& summary, std::string& out);
  static tl::expected<StoreNote, CodecError> decode_note(std::string_view bytes);
  static tl::expected<StoreSummary, CodecError> decode_summary(std::string_view bytes);

 private:
  struct Scratch;
  std::unique_ptr<Scratch> scratch_;
};

}  // namespace holdfast

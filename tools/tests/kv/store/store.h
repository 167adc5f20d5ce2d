#pragma once

// A replicated key-value store on StateMachine, with which the tests try holdfast::testing.
//
// The state is a function of the log.  Every member applies the entries in order, so each is a hot
// standby that serves reads; the coordinator (the leader) appends the writes.  There are two kinds
// of snapshot:
//
//   save()      writes a local file, which only makes the next start faster;
//   compact()   appends a snapshot to the log and then truncates the entries that it covers, so a
//               member that has lost its disk or is far behind can recover from the log alone.
//
// The lines that test `bug_` insert deliberate bugs for the simulator to find.

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <holdfast/log.h>

namespace kv {

using holdfast::IdempotencyKey;
using holdfast::Outcome;
using holdfast::Position;

enum class Bug : std::uint8_t {
  kNone,
  kAppliedTwice,        // a restart reapplies entries that the snapshot file already covers
  kReadWithoutBarrier,  // a read returns this member's possibly stale value
  kTruncationIgnored,   // a member that has missed truncated entries skips them
  kSavedInPlace,        // the snapshot file is overwritten in place, piece by piece
  kRenamedBeforeSync,   // the snapshot file is renamed before its contents are durable
  kServesTooEarly,      // a read does not wait until the committed entries are applied
  kTruncatesFirst,      // the log is truncated before the snapshot is in it
  kTruncatesTooFar,     // the truncation removes one position that is not in the snapshot
  kSnapshotWithoutIds,  // a snapshot forgets which writes were applied
  kAcknowledgesEarly,   // a write is acknowledged before its append has completed
  kLaterWritesDropped,  // only the first write of each client is applied
  kOldWriteRepeated,    // only a repetition of a client's latest write is recognized
};

inline constexpr std::array<std::pair<Bug, std::string_view>, 12> kBugs = {{
    {Bug::kAppliedTwice, "applied_twice"},
    {Bug::kReadWithoutBarrier, "read_without_barrier"},
    {Bug::kTruncationIgnored, "truncation_ignored"},
    {Bug::kSavedInPlace, "saved_in_place"},
    {Bug::kRenamedBeforeSync, "renamed_before_sync"},
    {Bug::kServesTooEarly, "serves_too_early"},
    {Bug::kTruncatesFirst, "truncates_first"},
    {Bug::kTruncatesTooFar, "truncates_too_far"},
    {Bug::kSnapshotWithoutIds, "snapshot_without_ids"},
    {Bug::kAcknowledgesEarly, "acknowledges_early"},
    {Bug::kLaterWritesDropped, "later_writes_dropped"},
    {Bug::kOldWriteRepeated, "old_write_repeated"},
}};

// Entries and snapshots are sequences of fields.  A number is encoded like "12 ", and a string as
// its length followed by its bytes, like "3 abc".
inline std::string field(std::uint64_t number) {
  return std::to_string(number) + ' ';
}

inline std::string field(std::string_view text) {
  return field(text.size()).append(text);
}

// Parses fields from the front of `rest`.  After a malformed field, `ok` is false.
struct Fields {
  std::string_view rest;
  bool ok = true;

  std::uint64_t number() {
    std::uint64_t value = 0;
    const char* const end = rest.data() + rest.size();
    const auto [after, error] = std::from_chars(rest.data(), end, value);
    ok = ok && error == std::errc() && after != end && *after == ' ';
    rest = ok ? std::string_view(after + 1, end) : std::string_view();
    return value;
  }

  std::string text() {
    const std::uint64_t size = number();
    ok = ok && size <= rest.size();
    const std::string_view value = rest.substr(0, size);
    rest.remove_prefix(value.size());
    return std::string(value);
  }
};

// Call put(), append(), get(), save() and compact() on fibers of the member's scheduler; any number
// of calls may run at once.
class Store final : public holdfast::StateMachine {
 public:
  explicit Store(holdfast::Host& host, Bug bug = Bug::kNone)
      : host_(host),
        bug_(bug),
        follower_(host.node()),
        advanced_(host.scheduler()) {}

  // Call put() and append() on the coordinator.  A client must number its writes in ascending order
  // and have only one in flight at a time.  A write that is repeated with the same `id`, at any
  // time and on any member, takes effect only once.
  Outcome put(std::string_view key, std::string_view value, IdempotencyKey id) {
    return write(kPut, key, value, id);
  }

  Outcome append(std::string_view key, std::string_view value, IdempotencyKey id) {
    return write(kAppend, key, value, id);
  }

  // A linearizable read, which works on any member.  A missing key has the value "".  Returns
  // nullopt if the read could not be completed; try again, or ask another member.
  std::optional<std::string> get(const std::string& key) {
    if (bug_ == Bug::kReadWithoutBarrier) return value_of(key);
    const auto end = host_.log().reader().barrier(kPatience);
    if (!end) return std::nullopt;
    if (bug_ == Bug::kServesTooEarly) return value_of(key);
    const holdfast::Instant deadline = host_.scheduler().now() + kPatience;
    if (!advanced_.await_until(deadline, [&] { return has_applied(*end); })) return std::nullopt;
    return value_of(key);
  }

  // Writes a snapshot to a local file, on any member.  After a failure the file holds either the
  // old snapshot or the new one.
  Outcome save() {
    if (saving_) return Outcome::kFailed;
    const ScopedFlag saving(saving_);
    const std::string bytes = snapshot();
    if (!write_file(field(holdfast::hash_bytes(bytes)), bytes)) return Outcome::kUnknown;
    host_.moment("saved");
    return Outcome::kOk;
  }

  // Appends a snapshot to the log and truncates the entries that it covers.  Call it on the
  // coordinator.  If it is interrupted at any point, the log still has everything that a member
  // needs.
  Outcome compact() {
    if (!leads()) return Outcome::kFailed;
    holdfast::Log::Writer writer = host_.log().current_writer();
    // Copy the position and the snapshot before the first wait, because other writes continue while
    // this fiber waits.
    const Position covered = applied_;
    const std::string bytes = snapshot();
    if (bug_ == Bug::kTruncatesFirst) writer.truncate(covered);
    // Append the snapshot in pieces, because the size of an entry is limited.
    for (std::size_t offset = 0; offset < bytes.size();) {
      const std::string head =
          field(kPiece) + field(covered.value) + field(bytes.size()) + field(offset);
      const std::size_t limit = std::max(host_.node().options().entry_bytes_max, head.size() + 1);
      const std::string piece = bytes.substr(offset, limit - head.size());
      host_.moment("before_snapshot_piece");
      const holdfast::WriteResult written = writer.append(payload(head + piece));
      if (!written.ok()) return written.outcome;
      offset += piece.size();
    }
    host_.moment("before_truncation");
    if (bug_ == Bug::kTruncatesTooFar) return writer.truncate(covered.next()).outcome;
    return writer.truncate(covered).outcome;
  }

  void run() override {
    load_file();
    while (true) {
      follow(follower_.next());
      advanced_.notify_all();
    }
  }

  // Runs when this member becomes the coordinator.  The store accepts writes only after it has
  // applied all entries of earlier coordinators.  From then on its state is current, which matters
  // for snapshots and for any write that depends on the state.
  void lead() override {
    has_taken_over_ = false;
    const std::optional<Position> inherited = host_.log().reader().learned();
    advanced_.await([&] { return has_applied(inherited); });
    has_taken_over_ = true;
    host_.moment("took_over");
  }

  // Returns true if this member accepts writes.
  bool leads() const { return has_taken_over_ && host_.node().coordinating(); }

  // Returns the first position that the store has not applied.
  Position applied() const { return applied_; }

  // Returns the state as text, such as "a=x b=y; ids 7.1 8.3".  It is equal on all members that
  // have applied the same entries.
  std::string state() const {
    std::string text;
    for (const auto& [key, value] : values_)
      text += (text.empty() ? "" : " ") + key + '=' + value;
    text += "; ids";
    for (const auto& [client, sequence] : sequences_)
      text += ' ' + std::to_string(client) + '.' + std::to_string(sequence);
    return text;
  }

  // Returns all state that affects future behaviour, so that the model checker can compare states.
  std::string digest() const {
    std::string text = field(snapshot()) + field(follower_.position().value) +
                       field(has_taken_over_) + field(saving_);
    if (!gap_) return text;
    text += field(gap_->begin.value) + field(gap_->search_end.value);
    for (const auto& [covered, bytes] : gap_->snapshots)
      text += field(covered.value) + field(bytes);
    return text;
  }

 private:
  // The kinds of entries.  The kind is the first field of each entry, and kPiece is a piece of a
  // snapshot.
  static constexpr std::uint64_t kPut = 1, kAppend = 2, kPiece = 3;
  static constexpr std::string_view kFile = "snapshot";
  static constexpr holdfast::Duration kPatience = holdfast::Duration::seconds(5);

  // The state of a search for a snapshot in the log, which begins when entries that this member
  // needs have been truncated.
  struct Gap {
    // `begin` is the log's current first position.  `search_end` is the last position to search: a
    // complete snapshot must have been found by then.
    Position begin;
    Position search_end;
    // The bytes collected so far of each snapshot, keyed by the first position that the snapshot
    // does not cover.
    std::map<Position, std::string> snapshots = {};
  };

  // Sets a flag for the duration of a scope, and clears it even if the fiber is cancelled.
  struct ScopedFlag {
    explicit ScopedFlag(bool& raised) : flag(raised) { flag = true; }

    ~ScopedFlag() { flag = false; }

    bool& flag;
  };

  static holdfast::Payload payload(std::string bytes) {
    return std::make_shared<const std::string>(std::move(bytes));
  }

  bool has_applied(std::optional<Position> last) const { return !last || applied_ > *last; }

  std::string value_of(const std::string& key) const {
    const auto found = values_.find(key);
    return found == values_.end() ? "" : found->second;
  }

  // Appends a write to the log.  It need not wait until the write is applied, because every read
  // waits for that.
  Outcome write(std::uint64_t kind,
                std::string_view key,
                std::string_view value,
                IdempotencyKey id) {
    if (!leads()) return Outcome::kFailed;
    const auto send = [this, id, bytes = payload((field(kind) + field(key)).append(value))] {
      const holdfast::WriteResult written = host_.log().current_writer().append(bytes, id);
      // The log has had this write, and has truncated it since.
      return written.failure == holdfast::Failure::kTooOld ? Outcome::kOk : written.outcome;
    };
    if (bug_ == Bug::kAcknowledgesEarly) return host_.scheduler().spawn(send), Outcome::kOk;
    const Outcome outcome = send();
    host_.moment("before_answer");
    return outcome;
  }

  // Processes one batch from the log.  It never waits, so no other fiber sees a partly applied
  // batch.
  void follow(const holdfast::Follower::Batch& batch) {
    if (batch.kind == holdfast::Follower::Kind::kTruncated) {
      follower_.seek(batch.next);
      if (bug_ == Bug::kTruncationIgnored) return;
      gap_ = Gap{batch.next, batch.truncated_at.value_or(Position::max())};
    } else if (gap_) {
      search(batch);
    } else {
      for (const holdfast::Entry& entry : batch.entries)
        apply(entry);
      applied_ = batch.next;
    }
  }

  void apply(const holdfast::Entry& entry) {
    Fields fields{*entry.bytes};
    const std::uint64_t kind = fields.number();
    if (kind == kPiece) return;
    const std::string key = fields.text();
    if (!fields.ok || (kind != kPut && kind != kAppend)) {
      host_.stop("the entry at position " + std::to_string(entry.position.value) +
                 " is not one of this store; run the program that wrote it");
    }
    // The log recognizes a repeated write by its id only while the log still has the original
    // entry, so the state must keep the ids too.
    if (entry.key != IdempotencyKey{}) {
      const auto [last, is_new] = sequences_.try_emplace(entry.key.client, entry.key.sequence);
      bool is_known = entry.key.sequence <= last->second;
      if (bug_ == Bug::kLaterWritesDropped) is_known = true;
      if (bug_ == Bug::kOldWriteRepeated) is_known = entry.key.sequence == last->second;
      if (!is_new && is_known) return;
      last->second = entry.key.sequence;
    }
    if (kind == kPut) values_[key].clear();
    values_[key] += fields.rest;
  }

  // Collects the snapshot pieces in `batch`.  Snapshots that cover the same positions are
  // identical, so their pieces may be mixed.
  void search(const holdfast::Follower::Batch& batch) {
    for (const holdfast::Entry& entry : batch.entries) {
      Fields fields{*entry.bytes};
      if (fields.number() != kPiece) continue;
      const Position covered{fields.number()};
      const std::uint64_t size = fields.number();
      const std::uint64_t offset = fields.number();
      if (!fields.ok || covered < gap_->begin) continue;
      std::string& bytes = gap_->snapshots[covered];
      if (offset <= bytes.size()) bytes.replace(offset, fields.rest.size(), fields.rest);
      // restore() moves the reader of the log back to the first position that the snapshot does not
      // cover, so that the writes appended between the pieces are applied too.
      if (bytes.size() == size && restore(bytes)) return gap_.reset();
    }
    if (batch.next <= gap_->search_end) return;
    host_.stop("the log was truncated to position " + std::to_string(gap_->begin.value) +
               ", and has no snapshot that reaches so far; copy a saved one from another member");
  }

  std::string snapshot() const {
    std::string bytes = field(applied_.value) + field(values_.size());
    for (const auto& [key, value] : values_)
      bytes += field(key) + field(value);
    for (const auto& [client, sequence] : sequences_)
      bytes += field(client) + field(sequence);
    return bytes;
  }

  // Replaces the state with the snapshot `bytes`.  Returns false and changes nothing if the
  // snapshot is malformed.
  bool restore(std::string_view bytes) {
    Fields fields{bytes};
    const Position covered{fields.number()};
    std::map<std::string, std::string> values;
    for (std::uint64_t count = fields.number(); count > 0 && fields.ok; --count) {
      const std::string key = fields.text();
      values[key] = fields.text();
    }
    std::map<std::uint64_t, std::uint64_t> sequences;
    while (!fields.rest.empty()) {
      const std::uint64_t client = fields.number();
      sequences[client] = fields.number();
    }
    if (!fields.ok) return false;
    values_ = std::move(values);
    if (bug_ != Bug::kSnapshotWithoutIds) sequences_ = std::move(sequences);
    applied_ = covered;
    follower_.seek(covered);
    host_.note("restored a snapshot of all before position " + std::to_string(covered.value));
    return true;
  }

  holdfast::FileResult<> write_file(const std::string& checksum, const std::string& bytes) {
    holdfast::OwnFiles& files = host_.files();
    if (bug_ == Bug::kSavedInPlace) {
      return files.write(kFile, checksum)
          .and_then([&] { return files.sync_folder(); })
          .and_then([&] { return host_.moment("half_saved"), files.append(kFile, bytes); })
          .and_then([&] { return files.sync(kFile); });
    }
    if (bug_ == Bug::kRenamedBeforeSync) {
      return files.write("draft", checksum + bytes)
          .and_then([&] { return files.rename("draft", kFile); })
          .and_then([&] { return files.sync_folder(); })
          .and_then([&] { return host_.moment("renamed"), files.sync(kFile); });
    }
    return files.replace(kFile, checksum + bytes);
  }

  void load_file() {
    const auto file = host_.files().read(kFile);
    if (!file) host_.stop(file.error().text);
    if (!*file) return;
    Fields fields{**file};
    const std::uint64_t checksum = fields.number();
    if (checksum != holdfast::hash_bytes(fields.rest) || !restore(fields.rest))
      host_.stop("the file 'snapshot' is damaged; remove it, and the state comes from the log");
    if (bug_ == Bug::kAppliedTwice) sequences_.clear(), follower_.seek(applied_ = Position{});
    advanced_.notify_all();
  }

  holdfast::Host& host_;
  const Bug bug_;

  // The next three fields are the replicated state, which is exactly what a snapshot holds.
  Position applied_;
  std::map<std::string, std::string> values_;
  // The sequence number of each client's last write.  If your clients are short-lived, expire these
  // entries based on the log position.
  std::map<std::uint64_t, std::uint64_t> sequences_;

  holdfast::Follower follower_;
  std::optional<Gap> gap_;
  // Notified when applied_ has changed.
  holdfast::Event advanced_;
  bool has_taken_over_ = false;
  bool saving_ = false;
};

}  // namespace kv

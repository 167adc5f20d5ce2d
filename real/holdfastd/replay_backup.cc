#include "real/holdfastd/replay_backup.h"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>

#include "protocol/service/answer_digests.h"
#include "protocol/service/service_state.h"

#include "real/backup/backup.h"

namespace holdfast::tools {
namespace {

using protocol_service::ServiceRecord;
using protocol_service::Spool;
using Kind = ServiceRecord::Kind;
using Skips = std::vector<protocol_service::CommandSkip>;

std::string position_text(Position position) {
  return "position " + std::to_string(position.value);
}

// Reads the backup once for each snapshot that it needs, and once more for the commands after it.
class BackupReplay {
 public:
  BackupReplay(const std::string& file, const ServiceType& type, const Skips& skips, std::FILE* out)
      : file_(file),
        info_(type.info),
        has_info_(type.has_info),
        skips_(skips),
        out_(out),
        state_(type, {}) {}

  tl::expected<Replayed, ReplayFailure> replay_all() {
    value_of(state_.reset());
    while (!failure_ && !read_once()) {
    }
    if (!failure_ && is_searching_)
      fail("has no commands or snapshot of a version that this program supports");
    if (failure_) return tl::unexpected(std::move(*failure_));
    return Replayed{commands_, compared_};
  }

 private:
  // Returns false if the entries from `from_` on must be read again.
  bool read_once() {
    auto reader = real::BackupReader::open(file_);
    if (!reader) return damaged(reader.error());
    is_searching_ |= from_ < (*reader)->head().begin;
    while (!failure_) {
      const auto entry = (*reader)->next();
      if (!entry) return damaged(entry.error());
      if (!*entry) break;
      if ((*entry)->position >= from_ && !take(**entry)) return false;
    }
    return true;
  }

  bool take(const real::ReadEntry& entry) {
    const ServiceRecord record = protocol_service::decode_service_record(*entry.bytes);
    const Position origin = record.origin.value_or(entry.position);
    if (record.kind == Kind::kUnreadable) fail("has an unknown entry at " + position_text(origin));
    if (record.version != 0) take_identity(record);
    if (record.is_first) is_searching_ = false;
    const bool is_command = record.kind == Kind::kCommand || record.kind == Kind::kTick;
    is_searching_ |= (is_command || record.kind == Kind::kMark) && context_.version < info_.oldest;
    // The state after a command that --skip names cannot be computed, so the replay looks for the
    // next snapshot and continues from there.
    is_searching_ |=
        is_command &&
        std::ranges::count(skips_, origin, &protocol_service::CommandSkip::position) != 0;
    if (record.kind == Kind::kMark) {
      mark_ = entry.position;
      at_mark_ = answers_.pass_mark(origin);
      digested_at_mark_ = digested_;
      pieces_ = Spool();
      if (!is_searching_ && mark_ != from_) at_mark_.state = value_of(state_.save(nullptr));
    }
    if (record.kind == Kind::kPiece && is_searching_) pieces_.add(record.bytes);
    if (record.kind == Kind::kEnd && record.mark == at_mark_.at) return take_end(record);
    if (is_searching_ || failure_) return true;
    if (is_command || record.kind == Kind::kIdentity || record.kind == Kind::kResume)
      answers_.add_position(origin);
    if (record.kind == Kind::kResume) context_.resumed_ms = entry.time_ms;
    state_.enter(context_);
    if (is_command)
      apply({origin, entry.bytes, value_of(state_.apply(record, origin, entry.time_ms))});
    if (record.kind == Kind::kCheck) {
      // A check is an entry at which the machines compare digests of their answers.  It holds the
      // digests as of the previous check, so it confirms only the answers up to that one.
      const protocol_service::ServiceVote own = answers_.check();
      if (record.mark != Position{} && record.mark == own.at && record.history == own.history)
        confirm(digested_at_check_);
      digested_at_check_ = digested_;
      if (const auto range = answers_.pass_check(record, origin, false)) differ("answers", *range);
    }
    return true;
  }

  void take_identity(const ServiceRecord& record) {
    if (record.bytes != info_.name)
      fail("belongs to the service " + protocol_service::quoted_bytes(record.bytes));
    if (record.version > info_.newest)
      fail("has version " + std::to_string(record.version) + ", which this program lacks");
    context_.version = std::max(context_.version, record.version);
    has_identity_ = true;
  }

  void apply(protocol_service::GivenAnswer given) {
    if (failure_) return;
    ++commands_;
    std::fputs(given.line().c_str(), out_);
    if (!has_identity_) return;
    const std::uint64_t hash = given.hash();
    answers_.add_answer(std::move(given), hash);
    ++digested_;
  }

  // Counts the first `digested` answers as compared, except those that were counted already or that
  // were passed over when a snapshot was restored.
  void confirm(std::uint64_t digested) {
    if (digested > settled_) compared_ += digested - std::exchange(settled_, digested);
  }

  bool take_end(const ServiceRecord& end) {
    if (is_searching_) return !restore(end);
    if (end.history != at_mark_.history) {
      is_searching_ = true;
      from_ = mark_;
      return false;
    }
    if (mark_ == from_ || end.version == 0) return true;
    confirm(digested_at_mark_);
    const Interval range = answers_.unagreed_upto(at_mark_.at);
    if (end.answers != at_mark_.answers) differ("answers", range);
    if (end.state != 0 && end.state != at_mark_.state) differ("values in save()", range);
    answers_.adopt(end, at_mark_);
    return true;
  }

  bool restore(const ServiceRecord& end) {
    const std::uint32_t version = std::max(end.version, 1u);
    if (version < info_.oldest || failure_ ||
        pieces_.sum() != protocol_service::PieceSum{end.size, end.checksum})
      return false;
    state_.enter(context_ = {version, end.resumed_ms});
    protocol_service::SpoolSource source(pieces_);
    value_of(state_.restore(source));
    if (has_info_ && end.state != 0 && !failure_ && value_of(state_.save(nullptr)) != end.state)
      fail("after restore(), save() writes other values than the snapshot at " +
           position_text(end.mark) + " has");
    answers_.restore(end);
    settled_ = digested_;
    has_identity_ = end.version != 0;
    is_searching_ = false;
    from_ = mark_;
    return true;
  }

  template <typename T>
  T value_of(protocol_service::StateResult<T> result) {
    if (!result) fail(result.error().text);
    if constexpr (!std::is_void_v<T>) return std::move(result).value_or(T());
  }

  void differ(const std::string& what, Interval range) {
    fail("this program gives other " + what + " than the log records, first between " +
         position_text(range.first) + " and " + position_text(range.last) +
         "; compare its output with that of the program that wrote the log");
  }

  void fail(const std::string& text) {
    if (!failure_) failure_ = {file_ + ": " + text};
  }

  bool damaged(const std::string& text) {
    failure_ = {text, real::ExitCode::kDamaged};
    return true;
  }

  const std::string& file_;
  const ServiceInfo info_;
  const bool has_info_;
  const Skips& skips_;
  std::FILE* const out_;
  protocol_service::ServiceState state_;
  protocol_service::ServiceContext context_;
  protocol_service::Answers answers_;
  bool has_identity_ = false;
  // True while the state is unknown, so that only a snapshot is of use.
  bool is_searching_ = false;
  Position from_;
  // A snapshot in the log is a mark, followed by pieces and an end.  These fields hold the position
  // of the last mark, this replay's digests at that mark, and the pieces read since.
  Position mark_;
  protocol_service::ServiceVote at_mark_;
  Spool pieces_;
  std::uint64_t commands_ = 0;
  std::uint64_t compared_ = 0;
  // `digested_` counts the answers that have gone into the digests.  The next two fields are its
  // values at the last check and at the last mark.  `settled_` counts those of the answers that
  // have been compared, or were passed over when a snapshot was restored.
  std::uint64_t digested_ = 0;
  std::uint64_t digested_at_check_ = 0;
  std::uint64_t digested_at_mark_ = 0;
  std::uint64_t settled_ = 0;
  std::optional<ReplayFailure> failure_;
};

}  // namespace

std::string Replayed::text() const {
  const std::string applied = std::to_string(commands) + " commands are applied; ";
  if (compared == 0) {
    return applied +
           "no answer was compared, so this says nothing about the program; let clients submit "
           "commands, wait a few seconds until the log has recorded their answers, and make "
           "another backup before the next snapshot";
  }
  return applied + std::to_string(compared) + " answers agree with the log, and " +
         std::to_string(commands - compared) +
         " are unchecked, because the backup lacks their record";
}

tl::expected<Replayed, ReplayFailure> replay_backup(const std::string& file,
                                                    const ServiceType& type,
                                                    const Skips& skips,
                                                    std::FILE* out) {
  return BackupReplay(file, type, skips, out).replay_all();
}

}  // namespace holdfast::tools

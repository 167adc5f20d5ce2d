#include "real/backup/backup_copy.h"

#include <algorithm>
#include <utility>

#include "protocol/service/records.h"

namespace holdfast::real {
namespace {

using protocol_service::ServiceRecord;

// Finds the first position up to which a service's log holds enough to rebuild the service's state.
// That is the log's first entry if it was never truncated, and otherwise the end of its first
// complete snapshot.
class FirstState {
 public:
  explicit FirstState(Position begin) : begin_(begin) {}

  void add(const ReadEntry& entry) {
    if (found_) return;
    const ServiceRecord record = protocol_service::decode_service_record(*entry.bytes);
    if (record.kind >= ServiceRecord::Kind::kForeign) return;
    if (record.kind == ServiceRecord::Kind::kMark) mark_ = entry.position;
    const bool ends_snapshot = record.kind == ServiceRecord::Kind::kEnd && mark_ == record.mark;
    if (begin_ == Position{} || record.is_first || ends_snapshot) found_ = entry.position;
  }

  std::optional<Position> found() const { return found_; }

 private:
  const Position begin_;
  Position mark_ = Position::max();  // of the latest snapshot; max() before the first
  std::optional<Position> found_;
};

}  // namespace

BackupResult<BackupCut> find_cut(const std::string& file, const BackupLimit& limit) {
  const auto reader = BackupReader::open(file);
  if (!reader) return tl::unexpected(reader.error());
  const BackupHead& head = (*reader)->head();
  BackupCut cut{.end = std::min(head.end, limit.to.value_or(head.end))};
  FirstState state(head.begin);
  while (true) {
    auto next = (*reader)->next();
    if (!next) return tl::unexpected(next.error());
    if (!*next) break;
    ReadEntry& entry = **next;
    state.add(entry);
    if (!cut.next && limit.until_ms && entry.time_ms >= *limit.until_ms)
      cut.end = entry.position.previous();
    if (entry.position <= cut.end) {
      cut.last = std::move(entry);
    } else if (cut.left_out++ == 0) {
      cut.next = std::move(entry);
    }
  }
  cut.end_min = state.found();
  return cut;
}

BackupResult<void> copy_backup(const std::string& file,
                               const std::string& copy,
                               const BackupChanges& changes) {
  const auto reader = BackupReader::open(file);
  if (!reader) return tl::unexpected(reader.error());
  const auto survey = survey_backup(file);
  if (!survey) return tl::unexpected(survey.error());
  BackupHead head = survey->head;
  head.end = changes.end.value_or(head.end);
  if (const auto gap = head.gaps.around(head.end)) head.end = gap->first.previous();
  head.gaps = head.gaps.below(head.end);
  if (changes.retention) head.retention = changes.retention;
  if (head.retention) {
    for (Retention::Hold& hold : head.retention->holds)
      hold.from = std::min(hold.from, head.end.next());
  }
  head.access = changes.access.value_or(head.access);
  head.has_checked_roles = changes.access.has_value();
  const auto writer = BackupWriter::create(copy, head);
  if (!writer) return tl::unexpected(writer.error());
  while (true) {
    auto next = (*reader)->next();
    if (!next) return tl::unexpected(next.error());
    if (!*next) return (*writer)->finish();
    ReadEntry& entry = **next;
    // The entries beyond the end of the copy are still read, because the checksum of the backup
    // comes only at the end of its file.
    if (entry.position > head.end) continue;
    if (auto added = (*writer)->add(entry); !added) return added;
  }
}

}  // namespace holdfast::real

#include "real/backup/backup.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>
#include <vector>

#include "protocol/model/access_codec.h"
#include "protocol/server/restore/restore.h"
#include "protocol/server/wanted_retention.h"
#include "protocol/service/records.h"

#include "real/backup/backup.pb.h"
#include "real/backup/record_file.h"
#include "real/backup/sum.h"
#include "real/member/data_directory.h"
#include "real/member/service_mark.h"

namespace holdfast::real {
namespace {

constexpr std::string_view kMagic = "holdfast backup 2\n";
// A backup of a log with gaps (positions that a restore has skipped) begins with this line.
// Release 0.4.0 does not know the line, and so refuses the backup instead of filling the gaps
// position by position.
constexpr std::string_view kMagicWithGaps = "holdfast backup 3\n";
// Backups that begin with this line can be read, but are never written.  They have one record for
// each entry, instead of one for each run (batch) of entries.
constexpr std::string_view kMagicWithoutRuns = "holdfast backup 1\n";
constexpr std::size_t kRunBytes = 128 << 10;
// The id of a restored cluster has the time of the restore in its lowest kTickBits bits, and a hash
// of that time and of the backup in the kHashBits bits above them.
constexpr unsigned kTickBits = 39;
constexpr unsigned kHashBits = 24;
// A restored log continues above the end of its backup, so an end above this position would leave
// too few positions for new entries.
constexpr Position kEndMax{(std::uint64_t{1} << 63) - 1};

// Returns true if a replicated service wrote the entry `bytes`.  A log whose first entry is of that
// kind counts as the log of a service.
bool is_service_entry(const std::string& bytes) {
  using Kind = protocol_service::ServiceRecord::Kind;
  return protocol_service::decode_service_record(bytes).kind < Kind::kForeign;
}

std::uint64_t ticks_in(std::uint64_t cluster) {
  return cluster % (std::uint64_t{1} << kTickBits);
}

std::uint64_t cluster_of(std::uint64_t digest, std::uint64_t ticks) {
  BackupSum sum;
  sum.add(digest);
  sum.add(ticks);
  return sum.value() >> (64 - kHashBits) << kTickBits | ticks;
}

std::uint64_t ticks_now() {
  using Ticks = std::chrono::duration<std::uint64_t, std::ratio<1, kRestoreTicksPerSecond>>;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return ticks_in(std::chrono::duration_cast<Ticks>(now).count());
}

// Finds the gaps (positions that a restore has skipped) in a backup that does not list them, such
// as one that `holdfast backup` of release 0.4.0 took of a restored log.  A gap shows as a long
// jump between two entries, and always ends just below a multiple of kPositionsPerRestoreTick.
class GapFinder {
 public:
  explicit GapFinder(const BackupHead& head)
      : gaps_(head.gaps),
        searches_(head.format >= kFormat5 && gaps_.empty() && head.end >= RestoreGaps::kSlotMin),
        last_(head.begin) {}

  // Call it for the position of each entry, and then for the end.
  void pass(Position position) {
    const Position resume{position.value - position.value % kPositionsPerRestoreTick};
    if (searches_ && resume > last_ + kPositionsPerRestoreTick)
      gaps_.add({last_.next(), resume.previous()});
    last_ = position;
  }

  const RestoreGaps& gaps() const { return gaps_; }

 private:
  RestoreGaps gaps_;
  const bool searches_;
  Position last_;
};

ReadEntry entry_of_old_record(backup::Entry& entry) {
  return {{entry.position()},
          std::make_shared<const std::string>(std::move(*entry.mutable_entry())),
          {.client = entry.key_client(), .sequence = entry.key_sequence()},
          entry.time_ms(),
          entry.is_time_unsure()};
}

std::string_view magic_of(const BackupHead& head) {
  return head.gaps.empty() ? kMagic : kMagicWithGaps;
}

}  // namespace

// --- writing

BackupWriter::BackupWriter(std::unique_ptr<RecordFileWriter> out) : out_(std::move(out)) {
  run_writer_.emplace(run_);
}

BackupWriter::~BackupWriter() = default;

namespace {

backup::Record record_of(const BackupHead& head) {
  backup::Record record;
  backup::Head& written = *record.mutable_head();
  written.set_cluster(head.cluster);
  written.set_log(head.log);
  written.set_cluster_name(head.cluster_name);
  written.set_begin(head.begin.value);
  written.set_end(head.end.value);
  written.set_taken(head.taken);
  if (head.access != Access()) written.set_access(encode_access(head.access));
  if (head.has_checked_roles) written.set_has_checked_roles(true);
  written.set_format(head.format);
  for (const std::uint64_t number : head.gaps.numbers())
    written.add_gaps(number);
  if (!head.retention) return record;
  backup::Retention& retention = *written.mutable_retention();
  retention.set_age_ms(head.retention->age_ms);
  retention.set_bytes(head.retention->bytes);
  for (const Retention::Hold& hold : head.retention->holds) {
    backup::Retention::Hold& added = *retention.add_hold();
    added.set_name(hold.name);
    added.set_from(hold.from.value);
  }
  return record;
}

// Converts the stored retention, and checks it by the rules of `holdfast retention`.  The error
// says which rule is broken.
BackupResult<Retention> retention_of(const backup::Retention& stored) {
  using Purpose = RetentionRequest::Purpose;
  Retention retention;
  auto wrong = apply({.purpose = Purpose::kSet, .age_ms = stored.age_ms(), .bytes = stored.bytes()},
                     retention);
  for (const backup::Retention::Hold& hold : stored.hold()) {
    if (wrong) break;
    const Position from{std::min(hold.from(), Position::max().value)};
    wrong = apply({.purpose = Purpose::kHold, .hold = {hold.name(), from}}, retention);
  }
  if (wrong) return tl::unexpected(wrong->text);
  return retention;
}

}  // namespace

BackupResult<std::unique_ptr<BackupWriter>> BackupWriter::create(const std::string& file,
                                                                 const BackupHead& head) {
  auto out = RecordFileWriter::create(file, magic_of(head), record_of(head));
  if (!out) return tl::unexpected(out.error());
  return std::unique_ptr<BackupWriter>(new BackupWriter(std::move(*out)));
}

BackupResult<std::unique_ptr<BackupWriter>> BackupWriter::create(std::FILE* stream,
                                                                 const BackupHead& head) {
  auto out = RecordFileWriter::create(stream, magic_of(head), record_of(head));
  if (!out) return tl::unexpected(out.error());
  return std::unique_ptr<BackupWriter>(new BackupWriter(std::move(*out)));
}

BackupResult<void> BackupWriter::end_run() {
  if (run_.empty()) return {};
  backup::Record record;
  record.mutable_run()->swap(run_);
  auto added = out_->add(record);
  record.mutable_run()->swap(run_);
  run_.clear();
  run_writer_.emplace(run_);
  return added;
}

BackupResult<void> BackupWriter::add(const ReadEntry& entry) {
  ++entries_;
  auto ended = run_.size() + entry.bytes->size() > kRunBytes ? end_run() : BackupResult<void>();
  run_writer_->add(entry);
  return ended;
}

BackupResult<void> BackupWriter::finish() {
  return end_run().and_then([this] { return out_->finish(); });
}

std::uint64_t BackupWriter::entries() const {
  return entries_;
}

// --- reading

BackupReader::BackupReader(std::unique_ptr<RecordFileReader> in) : in_(std::move(in)) {}

BackupReader::~BackupReader() = default;

BackupResult<std::unique_ptr<BackupReader>> BackupReader::open(const std::string& file) {
  auto in = RecordFileReader::open(file,
                                   kMagic,
                                   "a backup of a log (`holdfast backup` makes them)",
                                   {kMagicWithGaps, kMagicWithoutRuns});
  if (!in) return tl::unexpected(in.error());
  std::unique_ptr<BackupReader> reader(new BackupReader(std::move(*in)));
  if (const auto taken = reader->take_head(); !taken) return tl::unexpected(taken.error());
  return reader;
}

BackupResult<void> BackupReader::take_head() {
  backup::Record record;
  if (const auto taken = in_->take(record); !taken) return tl::unexpected(taken.error());
  if (!record.has_head()) return in_->damaged("the header is missing");
  const backup::Head& head = record.head();
  if (head.begin() > head.end() || head.end() > kEndMax.value) {
    return in_->damaged("the header has an invalid range");
  }
  head_ = {.cluster = head.cluster(),
           .log = head.log(),
           .cluster_name = head.cluster_name(),
           .begin = Position{head.begin()},
           .end = Position{head.end()},
           .taken = head.taken()};
  auto access = decode_access(head.access());
  if (!access) return in_->damaged("the header has invalid roles");
  head_.access = std::move(*access);
  head_.has_checked_roles = head.has_checked_roles();
  head_.format = std::clamp(head.format(), kFormat4, kNewestFormat);
  auto gaps = RestoreGaps::of_numbers({head.gaps().data(), head.gaps().data() + head.gaps_size()});
  if (!gaps || gaps->around(head_.begin) || gaps->around(head_.end))
    return in_->damaged("the header has invalid gaps");
  head_.gaps = std::move(*gaps);
  if (!head.has_retention()) return {};
  auto retention = retention_of(head.retention());
  if (!retention) return in_->damaged("the header has an invalid retention: " + retention.error());
  head_.retention = std::move(*retention);
  return {};
}

BackupResult<std::optional<ReadEntry>> BackupReader::in_order(ReadEntry entry) {
  if (entry.position < head_.begin || entry.position > head_.end || entry.position <= last_ ||
      head_.gaps.around(entry.position))
    return in_->damaged("a position is out of order or out of range");
  last_ = entry.position;
  return entry;
}

BackupResult<std::optional<ReadEntry>> BackupReader::next() {
  while (true) {
    if (const RunEntry* const entry = run_reader_.next()) return in_order(read_entry_of(*entry));
    if (!run_reader_.is_complete()) return in_->damaged("a run of entries is malformed");
    backup::Record record;
    const auto is_there = in_->next(record);
    if (!is_there) return tl::unexpected(is_there.error());
    if (!*is_there) return std::nullopt;
    if (record.has_run()) {
      run_ = std::move(*record.mutable_run());
      run_reader_ = RunReader(run_);
      continue;
    }
    if (!record.has_entry()) return in_->damaged("the record is neither an entry nor the end");
    return in_order(entry_of_old_record(*record.mutable_entry()));
  }
}

// --- restoring

BackupResult<BackupSurvey> survey_backup(
    const std::string& file, const std::function<void(const BackupHead&, Position)>& at) {
  auto reader = BackupReader::open(file);
  if (!reader) return tl::unexpected(reader.error());
  BackupSum sum;
  const BackupHead& head = (*reader)->head();
  for (const std::uint64_t number :
       {head.cluster, head.log, head.begin.value, head.end.value, head.taken})
    sum.add(number);
  for (const auto& [key, name] : head.access.revoked)
    sum.add(key);
  if (head.has_checked_roles) sum.add(encode_access(head.access));
  for (const std::uint64_t number : head.gaps.numbers())
    sum.add(number);
  GapFinder finder(head);
  bool is_of_service = false;
  for (std::uint64_t entries = 0;; ++entries) {
    const auto entry = (*reader)->next();
    if (!entry) return tl::unexpected(entry.error());
    finder.pass(*entry ? (*entry)->position : head.end);
    if (!*entry) {
      BackupSurvey survey{
          head, entries, cluster_of(sum.value(), ticks_now()), is_of_service, sum.value()};
      survey.head.gaps = finder.gaps();
      return survey;
    }
    const ReadEntry& one = **entry;
    for (const std::uint64_t number :
         {one.position.value, one.key.client, one.key.sequence, one.bytes->size()})
      sum.add(number);
    sum.add(*one.bytes);
    if (entries == 0) is_of_service = is_service_entry(*one.bytes);
    if (at) at(head, one.position);
  }
}

Position resume_position(const BackupHead& head, std::uint64_t cluster) {
  return protocol_server::resume_position(head.end, head.taken, ticks_in(cluster));
}

std::string resume_text(const BackupHead& head, std::uint64_t cluster) {
  return "The backup ends at position " + std::to_string(head.end.value) +
         ", and the log goes on at position " +
         std::to_string(resume_position(head, cluster).value) + ".";
}

Retention restored_retention(const BackupHead& head) {
  return retention_after_restore({head.begin, head.end, head.retention});
}

Access admitting_only(Access access, std::set<std::string> administrators) {
  access.roles = {{"administer", std::move(administrators)}};
  access.authors.try_emplace("first roles");
  return access;
}

namespace {

// Returns the roles and revocations with which the restored cluster begins.  The backup's roles are
// used only if they were chosen for this restore, because a client could have lost a role since the
// backup was taken.  Otherwise no client is admitted or, without TLS, the roles are dropped.
Access restored_access(const BackupHead& head, const Config& config) {
  if (head.has_checked_roles || head.access.roles.empty()) return head.access;
  return config.tls ? admitting_only(head.access, {}) : Access{.revoked = head.access.revoked};
}

tl::unexpected<StoreError> failed(StoreError::Kind kind, std::string text) {
  return tl::unexpected(StoreError{kind, std::move(text)});
}

StoreResult<BackupHead> head_of_fitting(const std::string& file,
                                        const Config& config,
                                        const BackupProgress& at) {
  const auto survey = survey_backup(file, at);
  if (!survey) return failed(StoreError::Kind::kCorrupt, survey.error());
  if (config.cluster == cluster_of(survey->digest, ticks_in(config.cluster))) return survey->head;
  return failed(StoreError::Kind::kForeign,
                config.file +
                    ": cluster.id: write id = " + std::to_string(survey->restored_cluster) +
                    " here and in the files of all other machines and clients; it is a new id for "
                    "a cluster from this backup, and keeps out the members of all other clusters");
}

StoreResult<void> fill_store(BackupReader& reader,
                             const BackupHead& head,
                             const Config& config,
                             ReplicaStore& store,
                             const BackupProgress& at) {
  BackupRestorer restorer(
      store,
      {head.begin, head.end, head.retention, restored_access(head, config), head.format, head.gaps},
      resume_position(head, config.cluster));
  for (bool is_first = true;; is_first = false) {
    const auto entry = reader.next();
    if (!entry) return failed(StoreError::Kind::kCorrupt, entry.error());
    if (!*entry) return restorer.finish(config.node, std::random_device()());
    if (is_first && is_service_entry(*(*entry)->bytes))
      mark_as_service(config.self->data_directory);
    if (auto added = restorer.add(**entry); !added) return added;
    if (at) at(head, (*entry)->position);
  }
}

}  // namespace

StoreResult<void> check_restored_cluster(const std::string& file, const Config& config) {
  return check_restored_cluster(file, config, nullptr);
}

StoreResult<void> check_restored_cluster(const std::string& file,
                                         const Config& config,
                                         const BackupProgress& at) {
  return head_of_fitting(file, config, at).map([](const BackupHead&) {});
}

StoreResult<void> restore(const std::string& file, const Config& config) {
  return restore(file, config, nullptr);
}

StoreResult<void> restore(const std::string& file,
                          const Config& config,
                          const BackupProgress& at,
                          DataDirectory::Cleanup cleanup) {
  const auto head = head_of_fitting(file, config, at);
  if (!head) return tl::unexpected(head.error());
  auto reader = BackupReader::open(file);
  if (!reader) return failed(StoreError::Kind::kCorrupt, reader.error());
  // The members in the configuration are the founders of the new cluster, regardless of the
  // founders of the old one.
  Config founder = config;
  founder.node.membership = config.listed_ids();
  founder.node.newcomer = false;
  if (!founder.node.membership.founders().contains(config.self->id))
    return failed(StoreError::Kind::kForeign, config.file + ": [[members]] lacks this machine");
  const auto directory = DataDirectory::take(founder);
  if (!directory) return tl::unexpected(directory.error());
  const auto store = open_unused(
      *directory, founder, "already holds a log; restore into a directory that does not exist");
  if (!store) return tl::unexpected(store.error());
  return directory->fill([&] { return fill_store(**reader, *head, founder, **store, at); },
                         cleanup);
}

}  // namespace holdfast::real

#include "storage/repair/repairing_store.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "protocol/env/at_scope_end.h"
#include "protocol/env/check.h"

#include "storage/damage_note.h"
#include "storage/repair/crashed_state.h"
#include "storage/repair/salvage.h"
#include "storage/repair/table_repair.h"

namespace holdfast::storage {
namespace {

constexpr std::uint64_t kDayMs = 86'400'000;
// If the reads fail at more places than this, the device as a whole does not work, and the files
// may be intact.
constexpr std::size_t kBadPlacesMax = 16;
// A repair in place costs so little that a disk may have this many times as many of them.
constexpr std::size_t kTableRepairsPerCopy = 8;

bool shows_damage(const StoreResult<Restored>& opened) {
  return !opened &&
         (opened.error().kind == StoreError::Kind::kCorrupt || is_device_error(opened.error()));
}

// Makes reads come from the device, and not from a cache, while it exists.
auto bypass_cache(const LevelDbOptions& options) {
  if (options.bypass_cache) options.bypass_cache(true);
  return AtScopeEnd([&options] {
    if (options.bypass_cache) options.bypass_cache(false);
  });
}

// Returns `error` with a new text.
tl::unexpected<StoreError> not_rebuilt(StoreError error,
                                       const std::string& finding,
                                       const std::string& why) {
  error.text = finding + "; it is not repaired, because " + why;
  return tl::unexpected(std::move(error));
}

}  // namespace

RepairingStore::RepairingStore(Files& files,
                               std::string path,
                               LevelDbOptions options,
                               const DurableOptions& durable,
                               const RepairOptions& repair)
    : files_(files),
      path_(std::move(path)),
      options_(std::move(options)),
      durable_(durable),
      repair_(repair),
      env_(files, durable),
      counted_env_(env_.get(), [this](std::size_t bytes) { bytes_read_ += bytes; }),
      replacement_(files, path_) {
  options_.on_read = [this](std::size_t bytes) { bytes_read_ += bytes; };
}

RepairingStore::~RepairingStore() {
  if (store_ != nullptr) store_->close();
}

bool RepairingStore::close(const std::optional<StoreError>& failure) {
  if (store_ == nullptr) return false;
  const bool was_open = std::exchange(is_open_, false);
  const bool is_damage = failure && (failure->kind == StoreError::Kind::kCorrupt ||
                                     (repair_.rebuilds && is_device_error(*failure)));
  if (was_open && is_damage)
    maybe(note_damage(env_.get(), path_, failure->text, store_->recent_tables()));
  const bool lacks_files = was_open && !store_->look_at_files(Look::kThorough);
  const bool is_noted = was_open && noted_damage(env_.get(), path_);
  // A write-ahead log may be damaged or gone while LevelDB still has its records in memory.
  // Writing them into a table saves them.
  if (is_noted || is_damage || lacks_files) maybe(store_->flush().has_value());
  store_->close();
  return is_noted;
}

StoreResult<Restored> RepairingStore::open_store() {
  store_.reset();
  store_ = make_leveldb_store(files_, path_, options_, durable_);
  auto restored = store_->open();
  if (!restored) store_->close();
  return restored;
}

StoreResult<Restored> RepairingStore::open() {
  HOLDFAST_REQUIRE(!is_open_);
  if (auto resumed = replacement_.resume(); !resumed) return tl::unexpected(resumed.error());
  findings_ = read_findings(env_.get(), path_);
  auto restored = open_or_repair();
  {
    const std::lock_guard lock(mutex_);
    progress_.reset();
  }
  if (!restored) return restored;
  is_open_ = true;
  if (!opening_.finding.empty()) note_finding(path_);
  if (const auto& rebuilt = opening_.rebuilt; rebuilt && rebuilt->tables.empty())
    options_.reach(rebuilt->keeps_state ? Point::kRebuilt : Point::kRebuiltWithoutState);
  correct_times();
  is_repairing_ = replacement_.has_damaged();
  end_repair_if_due(restored->metadata);
  return restored;
}

StoreResult<Restored> RepairingStore::open_or_repair() {
  const std::optional<std::string> noted = noted_damage(env_.get(), path_);
  if (!noted) return repair_and_open(open_store());
  begin_repair(noted->empty() ? path_ + ": the member has found damage earlier" : *noted);
  // If no table is to blame, the opening checks the whole directory, which may have healed.
  const auto repaired = repair_near(noted_suspects(env_.get(), path_),
                                    {StoreError::Kind::kCorrupt, opening_.finding});
  if (!repaired) return tl::unexpected(repaired.error());
  return repair_and_open(open_store());
}

// Tries the cheapest repair first.  One in place may leave other damage, which the next round
// finds.
StoreResult<Restored> RepairingStore::repair_and_open(StoreResult<Restored> opened) {
  constexpr int kRounds = 3;
  for (int round = 0; round < kRounds && shows_damage(opened); ++round) {
    if (opening_.rebuilt && opening_.rebuilt->tables.empty()) break;
    const StoreError damage = opened.error();
    if (opening_.finding.empty()) {
      opening_.is_new = true;
      begin_repair(damage.text);
    }
    if (!repair_.rebuilds) break;
    const auto repaired = round == 0 ? repair_near(store_->recent_tables(), damage) : false;
    if (!repaired) return tl::unexpected(repaired.error());
    if (auto done = *repaired ? StoreResult<void>() : repair_all(damage); !done)
      return tl::unexpected(done.error());
    opened = open_store();
  }
  return opened;
}

// The slowest repair reads the tables three times: to check, to survey and to copy them.
void RepairingStore::begin_repair(std::string finding) {
  opening_.finding = std::move(finding);
  std::vector<std::string> names;
  std::uint64_t bytes = 0;
  maybe(files_.list(path_, &names) == 0);
  for (const std::string& name : names) {
    const auto file = parse_file_name(name);
    std::uint64_t size = 0;
    if (file && file->kind == FileKind::kTable && files_.size(path_ + "/" + name, &size) == 0)
      bytes += size;
  }
  const std::lock_guard lock(mutex_);
  progress_ = {.found_ms = wall_ms(), .finding = opening_.finding};
  bytes_read_ = 0;
  bytes_to_read_ = 1 + bytes * (opening_.is_new ? 2 : 3);
}

std::optional<RepairingStore::Progress> RepairingStore::progress() const {
  const std::lock_guard lock(mutex_);
  std::optional<Progress> now = progress_;
  const std::uint64_t percent = std::min<std::uint64_t>(bytes_read_ * 100 / bytes_to_read_, 99);
  if (now) now->percent = static_cast<unsigned>(percent);
  return now;
}

void RepairingStore::note_finding(const std::string& directory) {
  if (!std::exchange(has_noted_finding_, true)) findings_.push_back({wall_ms(), opening_.finding});
  maybe(write_findings(env_.get(), directory, findings_).ok());
}

// Corrects the findings of damage that a wrong clock has dated in the future.  They would otherwise
// count as recent until that date.
void RepairingStore::correct_times() {
  const std::uint64_t now = wall_ms();
  if (std::ranges::none_of(findings_, [now](const auto& each) { return each.at_ms > now; })) return;
  for (PastFinding& finding : findings_)
    finding.at_ms = std::min(finding.at_ms, now);
  maybe(write_findings(env_.get(), path_, findings_).ok());
}

StoreResult<void> RepairingStore::refuse_failing_device(std::size_t findings_max,
                                                        StoreError::Cause cause) const {
  const std::uint64_t now = wall_ms();
  const auto recent =
      std::ranges::count_if(findings_,
                            [now](const PastFinding& finding) {
                              return std::max(now, finding.at_ms) - std::min(now, finding.at_ms) <
                                     kDayMs;
                            }) -
      (has_noted_finding_ ? 1 : 0);
  if (static_cast<std::size_t>(recent) < findings_max) return {};
  return not_rebuilt({StoreError::Kind::kCorrupt, "", 0, cause},
                     opening_.finding,
                     "this is finding " + std::to_string(recent + 1) +
                         " within a day: replace the disk, or start once with --repair");
}

// Returns false if the damage is not among `suspects`, or needs a whole copy.
StoreResult<bool> RepairingStore::repair_near(const std::vector<std::string>& suspects,
                                              const StoreError& damage) {
  HOLDFAST_REQUIRE(!is_open_);
  if (!repair_.rebuilds) return false;
  const std::size_t copies = std::min(repair_.findings_max, SIZE_MAX / kTableRepairsPerCopy);
  if (auto sound = refuse_failing_device(copies * kTableRepairsPerCopy, damage.cause); !sound)
    return tl::unexpected(sound.error());
  const auto uncached = bypass_cache(options_);
  // The errors of these two come again in repair_all(), unless the store opens after all.
  if (save_crashed_state(env_.get(), path_).value_or(false)) options_.reach(Point::kCrashedState);
  const auto salvage = Salvage::open_near(env_.get(), path_, suspects);
  if (!salvage) return false;
  const auto repaired = repair_tables(**salvage, damage);
  return repaired || !is_device_error(repaired.error()) ? repaired : false;
}

StoreResult<bool> RepairingStore::repair_tables(const Salvage& salvage, const StoreError& damage) {
  auto planned = plan_table_repair(env_.get(), path_, salvage, options_);
  if (!planned || !*planned) return planned.map([](const auto&) { return false; });
  TableRepair& repair = **planned;
  auto done = refuse_loss(salvage, repair.result, damage).and_then([&] {
    return write_table_repair(env_.get(), path_, repair, options_.database);
  });
  if (!done && done.error().kind == StoreError::Kind::kFull)
    return not_rebuilt(
        damage, opening_.finding, "the disk has no room for one more table: free some space");
  for (const auto& [table, bytes] : repair.tables)
    if (done) done = replacement_.swap_table(table);
  if (!done) return tl::unexpected(done.error());
  options_.reach(Point::kTableRepaired);
  note_finding(path_);
  // A start that does not see a clean stop begins a round of the scrub, which finds further damage.
  maybe(env_.get().RemoveFile(path_ + "/" + kDamageName).ok());
  if (const auto& earlier = opening_.rebuilt) {
    std::vector<std::string>& tables = repair.result.tables;
    tables.insert(tables.begin(), earlier->tables.begin(), earlier->tables.end());
  }
  opening_.rebuilt = std::move(repair.result);
  return true;
}

StoreResult<void> RepairingStore::repair_all(const StoreError& damage) {
  HOLDFAST_REQUIRE(repair_.rebuilds && !is_open_);
  const auto uncached = bypass_cache(options_);
  const auto salvage = save_crashed_state(env_.get(), path_).and_then([this](bool) {
    return Salvage::open(counted_env_, path_);
  });
  if (!salvage) return tl::unexpected(salvage.error());
  if (const auto repaired = repair_tables(**salvage, damage); !repaired || *repaired)
    return repaired.map([](bool) {});
  auto rebuilt = copy(**salvage, damage);
  if (rebuilt) return replacement_.commit().map([&] { opening_.rebuilt = std::move(*rebuilt); });
  maybe(replacement_.remove_new() == 0);
  if (rebuilt.error().kind != StoreError::Kind::kFull) return tl::unexpected(rebuilt.error());
  return not_rebuilt(damage,
                     opening_.finding,
                     "the disk has no room for a second copy of the log: free some space");
}

StoreResult<Rebuilt> RepairingStore::copy(const Salvage& salvage, const StoreError& damage) {
  const auto to =
      refuse_failing_device(repair_.findings_max, damage.cause)
          .and_then([&] {
            return refuse_loss(salvage, {.keeps_state = salvage.state() != nullptr}, damage);
          })
          .and_then([this] { return replacement_.prepare(); });
  if (!to) return tl::unexpected(to.error());
  if (repair_.free_bytes && repair_.free_bytes() < salvage.table_bytes())
    return tl::unexpected(StoreError{StoreError::Kind::kFull, ""});
  const auto records = salvage.records();
  LevelDbOptions uncounted = options_;
  uncounted.on_read = {};
  const auto target = make_leveldb_store(files_, *to, uncounted, durable_);
  auto rebuilt = target->open().and_then([&](const Restored&) {
    return rebuild({salvage.state(), salvage.metadata(), salvage.begin(), *records}, *target);
  });
  if (!rebuilt) return rebuilt;
  // The copy is flushed into tables now, while the original still exists.  Otherwise its first
  // opening would do that, and could run out of space when there is no way back.
  if (auto flushed = target->flush(); !flushed) return tl::unexpected(flushed.error());
  target->close();
  note_finding(*to);
  return refuse_loss(salvage, *rebuilt, damage).map([&] { return std::move(*rebuilt); });
}

StoreResult<void> RepairingStore::refuse_loss(const Salvage& salvage,
                                              const Rebuilt& rebuilt,
                                              const StoreError& damage) const {
  // A temporary error of the device must not make the member give up its vote, because the same
  // error may strike several members at once.
  const bool has_failed = salvage.failed_reads() > 0 || damage.kind == StoreError::Kind::kIo;
  if (rebuilt.keeps_state ? salvage.failed_reads() > kBadPlacesMax : has_failed) {
    return not_rebuilt({StoreError::Kind::kIo, "", damage.error_number, damage.cause},
                       damage.text,
                       "the device refuses to read the files");
  }
  const std::optional<Metadata>& left = salvage.metadata();
  const bool has_list = left && left->list;
  const std::size_t members = has_list ? left->list->members.size() : repair_.members;
  const bool is_member = !left || left->status == Status::kVoting;
  const std::size_t needed = !rebuilt.keeps_state ? 3 : !rebuilt.lost.empty() ? 2 : 1;
  if (!is_member || members == 0 || members >= needed) return {};
  options_.reach(Point::kRepairRefused);
  StoreError refusal = damage;
  // A wrong summary is a bug, which the size of the cluster must not hide.
  if (refusal.cause == StoreError::Cause::kNone) refusal.cause = StoreError::Cause::kTooFewMembers;
  return not_rebuilt(std::move(refusal),
                     opening_.finding,
                     "that needs a cluster of " + std::to_string(needed) +
                         " members: save the entries with `holdfast rescue read --damaged`");
}

void RepairingStore::end_repair_if_due(const Metadata& metadata) {
  if (!is_repairing_ || !is_repaired(metadata)) return;
  is_repairing_ = false;
  options_.reach(Point::kRepairEnded);
  remove_damaged();
}

// Removes the damaged original of a rebuilt store.  After an error that may be temporary, the next
// write tries again.
void RepairingStore::remove_damaged() {
  HOLDFAST_REQUIRE(!is_repairing_);
  const int error = replacement_.remove_damaged();
  is_removal_due_ = error == EIO || error == ENOSPC || error == EMFILE || error == ENFILE;
}

StoreResult<void> RepairingStore::write(const WriteBatch& batch) {
  HOLDFAST_REQUIRE(store_ != nullptr);
  auto written = store_->write(batch);
  if (written && is_removal_due_) remove_damaged();
  if (written && batch.metadata) end_repair_if_due(*batch.metadata);
  return written;
}

StoreResult<std::vector<Action>> RepairingStore::read(Position from,
                                                      Position to,
                                                      std::size_t bytes_max) {
  return store_->read(from, to, bytes_max);
}

StoreResult<std::size_t> RepairingStore::erase_below(Position bound, std::size_t records_max) {
  return store_->erase_below(bound, records_max);
}

StoreResult<bool> RepairingStore::free_below(Position bound,
                                             std::size_t records_max,
                                             std::size_t bytes_max) {
  return store_->free_below(bound, records_max, bytes_max);
}

StoreResult<Scrubbed> RepairingStore::scrub(Position end, std::size_t bytes_max) {
  return store_->scrub(end, bytes_max);
}

void RepairingStore::check_state() const {
  if (is_open_) store_->check_state();
  HOLDFAST_CHECK(!is_removal_due_ || !is_repairing_);
  HOLDFAST_CHECK(!is_open_ || !progress());
}

}  // namespace holdfast::storage

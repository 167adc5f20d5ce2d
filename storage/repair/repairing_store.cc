#include "storage/repair/repairing_store.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "protocol/env/check.h"

#include "storage/damage_note.h"
#include "storage/repair/salvage.h"

namespace holdfast::storage {
namespace {

constexpr std::uint64_t kDayMs = 86'400'000;
// A bad sector spoils one or two reads.  If many more fail, the device as a whole does not work,
// and the files may be intact.
constexpr std::size_t kFailedReadsMax = 100;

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
      replacement_(files, path_) {}

RepairingStore::~RepairingStore() {
  if (store_ != nullptr) store_->close();
}

bool RepairingStore::close(const std::optional<StoreError>& failure) {
  if (store_ == nullptr) return false;
  const bool was_open = std::exchange(is_open_, false);
  const bool is_damage = failure && (failure->kind == StoreError::Kind::kCorrupt ||
                                     (repair_.rebuilds && is_device_error(*failure)));
  if (was_open && is_damage) maybe(note_damage(env_.get(), path_, failure->text));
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
  auto restored = open_or_rebuild();
  if (!restored) return restored;
  is_open_ = true;
  if (const auto& rebuilt = opening_.rebuilt)
    options_.reach(rebuilt->keeps_state ? Point::kRebuilt : Point::kRebuiltWithoutState);
  correct_times();
  is_repairing_ = replacement_.has_damaged();
  end_repair_if_due(restored->metadata);
  return restored;
}

StoreResult<Restored> RepairingStore::open_or_rebuild() {
  const std::optional<std::string> noted = noted_damage(env_.get(), path_);
  if (noted) {
    opening_.finding = noted->empty() ? path_ + ": the member has found damage earlier" : *noted;
    if (auto sound = refuse_failing_device(); !sound) return tl::unexpected(sound.error());
  }
  auto restored = open_store();
  if (restored && noted) {
    findings_.push_back({wall_ms(), opening_.finding});
    maybe(write_findings(env_.get(), path_, findings_).ok());
  }
  if (restored) return restored;
  const StoreError& error = restored.error();
  if (error.kind != StoreError::Kind::kCorrupt && !is_device_error(error)) return restored;
  if (!noted) opening_ = {.finding = error.text, .is_new = true};
  if (!repair_.rebuilds) return restored;
  return refuse_failing_device(error.cause)
      .and_then([&] { return rebuild_store(error); })
      .and_then([this] { return open_store(); });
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

StoreResult<void> RepairingStore::refuse_failing_device(StoreError::Cause cause) const {
  const std::uint64_t now = wall_ms();
  const auto recent = std::ranges::count_if(findings_, [now](const PastFinding& finding) {
    return std::max(now, finding.at_ms) - std::min(now, finding.at_ms) < kDayMs;
  });
  if (!repair_.rebuilds || static_cast<std::size_t>(recent) < repair_.findings_max) return {};
  return not_rebuilt({StoreError::Kind::kCorrupt, "", 0, cause},
                     opening_.finding,
                     "this is finding " + std::to_string(recent + 1) +
                         " within a day: replace the disk, or start once with --repair");
}

StoreResult<void> RepairingStore::rebuild_store(const StoreError& damage) {
  HOLDFAST_REQUIRE(repair_.rebuilds && !is_open_);
  if (options_.bypass_cache) options_.bypass_cache(true);
  auto rebuilt = salvage_and_copy(damage);
  if (options_.bypass_cache) options_.bypass_cache(false);
  if (rebuilt) return replacement_.commit().map([&] { opening_.rebuilt = std::move(*rebuilt); });
  maybe(replacement_.remove_new() == 0);
  if (rebuilt.error().kind != StoreError::Kind::kFull) return tl::unexpected(rebuilt.error());
  return not_rebuilt(damage,
                     opening_.finding,
                     "the disk has no room for a second copy of the log: free some space");
}

StoreResult<Rebuilt> RepairingStore::salvage_and_copy(const StoreError& damage) {
  const auto opened = Salvage::open(env_.get(), path_);
  if (!opened) return tl::unexpected(opened.error());
  const Salvage& salvage = **opened;
  const Rebuilt at_best{.keeps_state = salvage.state() != nullptr};
  return refuse_loss(salvage, at_best, damage)
      .and_then([this] { return replacement_.prepare(); })
      .and_then([&](const std::string& to) { return copy(salvage, to); })
      .and_then([&](const Rebuilt& made) {
        return refuse_loss(salvage, made, damage).map([&] { return made; });
      });
}

StoreResult<Rebuilt> RepairingStore::copy(const Salvage& salvage, const std::string& to) {
  HOLDFAST_REQUIRE(to != path_, to);
  const auto records = salvage.records();
  const auto target = make_leveldb_store(files_, to, options_, durable_);
  auto rebuilt = target->open().and_then([&](const Restored&) {
    return rebuild({salvage.state(), salvage.metadata(), salvage.begin(), *records}, *target);
  });
  if (!rebuilt) return rebuilt;
  // The copy is flushed into tables now, while the original still exists.  Otherwise its first
  // opening would do that, and could run out of space when there is no way back.
  if (auto flushed = target->flush(); !flushed) return tl::unexpected(flushed.error());
  target->close();
  findings_.push_back({wall_ms(), opening_.finding});
  const leveldb::Status status = write_findings(env_.get(), to, findings_);
  if (!status.ok()) return tl::unexpected(store_error(status, to, "writing the findings"));
  return rebuilt;
}

StoreResult<void> RepairingStore::refuse_loss(const Salvage& salvage,
                                              const Rebuilt& rebuilt,
                                              const StoreError& damage) const {
  // A temporary error of the device must not make the member give up its vote, because the same
  // error may strike several members at once.
  const bool has_failed = salvage.failed_reads() > 0 || damage.kind == StoreError::Kind::kIo;
  if (rebuilt.keeps_state ? salvage.failed_reads() > kFailedReadsMax : has_failed) {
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
}

}  // namespace holdfast::storage

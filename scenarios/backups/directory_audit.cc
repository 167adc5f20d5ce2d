#include "scenarios/backups/directory_audit.h"

#include "protocol/env/hash.h"

#include "sim/disk/sim_files.h"
#include "storage/durable_store.h"

namespace holdfast::scenarios {
namespace {

constexpr std::size_t kScrubBytes = 2 << 10;

// Returns false if the round finds damage.
bool scrub_all(ReplicaStore& store, Position end) {
  while (true) {
    const auto scrubbed = store.scrub(end, kScrubBytes);
    if (!scrubbed || !scrubbed->is_in_round) return scrubbed.has_value();
  }
}

std::string audit(ReplicaStore& store,
                  sim::FileSystem& files,
                  sim::SimFiles& port,
                  std::uint64_t key) {
  const auto restored = store.open();
  if (!restored) return restored.error().text;
  if (!restored->end) return "";
  const Position bound = garbage_bound(restored->begin);
  const auto read_all = [&] { return store.read({}, Position::max(), SIZE_MAX); };
  const auto intact =
      store.erase_below(bound, SIZE_MAX).and_then([&](std::size_t) { return read_all(); });
  if (!intact) return intact.error().text;
  IntervalSet learned;
  for (const Action& action : *intact) {
    if (action.position < bound)
      return "position " + std::to_string(action.position.value) + " is deleted, but can be read";
    if (action.learned && action.position >= restored->begin.position) learned.add(action.position);
  }
  if (learned != restored->learned) return "a start and a read disagree on the learned positions";
  port.drain();
  if (!files.flip_bit(".ldb", key)) return "";
  const bool scrubs = mix(key, 1) % 2 == 0;
  if (scrubs && !scrub_all(store, *restored->end)) return "";
  const auto damaged = read_all();
  if (!damaged) return scrubs ? "a scrub misses damage: " + damaged.error().text : "";
  return *damaged == *intact
             ? ""
             : "after a bit of a table is flipped, a read returns other records, and no error";
}

}  // namespace

std::string audit_directory(const sim::FileSystemImage& files,
                            const std::string& directory,
                            std::uint64_t key) {
  sim::FileSystem copy(sim::DirectoryModel::kStrictPosix);
  copy.restore(files);
  sim::DiskFaultCounts no_faults;
  sim::SimFiles port(copy, 0, no_faults);
  const sim::RunningFiles running(port);
  const auto store = storage::make_durable_store(
      port, directory, {.database = {}, .verifies_at_start = true}, {.log_zeros = 0});
  std::string wrong = audit(*store, copy, port, key);
  port.drain();
  return wrong;
}

}  // namespace holdfast::scenarios

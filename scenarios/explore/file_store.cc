#include "scenarios/explore/file_store.h"

#include <algorithm>

#include <fmt/format.h>

namespace holdfast::scenarios {
FileStore::FileStore(const explore::Image& image, KeptFiles& kept)
    : kept_(kept),
      model_(image),
      machine_(Machine::ExecutionOptions{}) {
  const auto found = kept_.files.find(image);
  if (found == kept_.files.end()) {
    machine_.prepare(image);
  } else {
    machine_.files().restore(found->second);
  }
}

void FileStore::refuse_next(bool done) {
  model_.refuse_next(done);
}

void FileStore::expect(bool same, const char* asked) const {
  if (same || !kept_.problem.empty()) return;
  kept_.problem =
      fmt::format("{}: LevelDB's contents differ from the checker's model of the disk", asked);
}

// Simulates a power failure that loses all unsynced data, and returns the disk contents that
// remain.  The model checker's abstract disk may also undo deletions, and so has several outcomes.
// LevelDB's deletions are synced, so only one of those outcomes occurs here.
std::vector<explore::Image> FileStore::survivors() const {
  std::vector<explore::Image> all = model_.survivors();
  machine_.port().die();
  machine_.close();
  machine_.files().lose_power(
      {.data = sim::UnsyncedData::kLost, .entries = sim::UnsyncedEntries::kLost}, 0);
  sim::FileSystemImage files = machine_.files().snapshot();
  machine_.port().begin_life();
  ++kept_.reopened;
  const auto found = machine_.contents();
  machine_.close();
  const auto image = std::ranges::find_if(all, [&](const explore::Image& each) {
    return found && DiskImage::of(each).bytes_as_opened() == found->bytes_as_opened();
  });
  expect(image != all.end(), "opened after a power loss");
  if (image != all.end()) kept_.files.insert_or_assign(*image, std::move(files));
  return all;
}

StoreResult<Restored> FileStore::open() {
  const auto wanted = model_.open();
  auto restored = machine_.open();
  expect(restored && wanted && restored->metadata == wanted->metadata &&
             restored->begin == wanted->begin && restored->end == wanted->end &&
             restored->first == wanted->first && restored->learned == wanted->learned &&
             restored->unlearned == wanted->unlearned && restored->keys == wanted->keys,
         "open");
  return restored;
}

StoreResult<void> FileStore::write(const WriteBatch& batch) {
  // The model checker's abstract disk, `model_`, decides whether the write fails.  LevelDB gets the
  // write too, unless it failed without changing that disk.
  const explore::Image before = model_.disk().bytes();
  auto wanted = model_.write(batch);
  if (!wanted && model_.disk().bytes() == before) return wanted;
  const auto written =
      machine_.apply({.kind = StoreChange::Kind::kWrite, .image = {}, .batch = batch, .bound = {}});
  expect(written.has_value(), "write");
  return wanted ? written : wanted;
}

StoreResult<std::vector<Action>> FileStore::read(Position from,
                                                 Position to,
                                                 std::size_t bytes_max) {
  const auto wanted = model_.read(from, to, bytes_max);
  auto records = machine_.read(from, to, bytes_max);
  expect(records && wanted && *records == *wanted, "read");
  return records;
}

StoreResult<std::size_t> FileStore::erase_below(Position bound, std::size_t records_max) {
  const explore::Image before = model_.disk().bytes();
  auto wanted = model_.erase_below(bound, records_max);
  if (!wanted && model_.disk().bytes() == before) return wanted;
  const auto erased = machine_.erase_below(bound, records_max);
  // The counts differ, because LevelDB also has summaries and notes, and one record for a whole
  // run. A member only asks whether records are left.  survivors() compares the contents.
  expect(erased && (!wanted || (*erased < records_max) == (*wanted < records_max)), "erase_below");
  return wanted ? erased : wanted;
}

}  // namespace holdfast::scenarios

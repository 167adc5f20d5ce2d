// Computes the contents of a FileSystem after a power loss.

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "sim/disk/change_order.h"
#include "sim/disk/file_system.h"

namespace holdfast::sim {
namespace {

// Each kind of random decision has its own number, so that draws with one key are independent.
enum class Draw : std::uint64_t {
  kCut = 1,
  kTruncation,
  kLength,
  kForgotten,
  kSector,
  kChange,
  kPart,
  kHole,
  kMoment,
  kPages,
  kSize
};

// The size of a page of the kernel's cache, and of a block of the file system.
constexpr std::uint64_t kBlockBytes = 8 * kSectorBytes;

std::uint64_t draw(std::uint64_t key, Draw stream) {
  return mix(key, static_cast<std::uint64_t>(stream));
}

bool coin(std::uint64_t key, Draw stream) {
  return (draw(key, stream) & 1) != 0;
}

// Returns a number in [0, max].  The two ends are more likely than in a uniform draw.
std::size_t draw_cut(std::size_t max, std::uint64_t key) {
  const std::uint64_t random = draw(key, Draw::kCut);
  switch (random % 4) {
    case 0:
      return 0;
    case 1:
      return max;
    default:
      return (random >> 2) % (max + 1);
  }
}

// A change of a file that take_back() has undone, and that redo() can apply again.
struct Undone {
  std::uint64_t at = 0;
  // If `written` is empty, the change is a truncation.
  std::string written;
};

bool is_cut(const Undone& change) {
  return change.written.empty();
}

// Undoes, at random, about half of the writes whose sync has failed (the "forgotten" ones).  The
// kernel may have dropped such a page from its cache, and read the old page from the disk again.
void drop_forgotten(File& file, std::uint64_t key) {
  for (const File::Change& change : file.unsynced) {
    if (!change.forgotten || change.written == 0 || !coin(mix(key, change.at), Draw::kForgotten)) {
      continue;
    }
    if (change.at >= file.bytes.size()) continue;
    std::string before = file.replaced.substr(change.replaced_at, change.replaced);
    before.resize(change.written);
    const std::uint64_t left = file.bytes.size() - change.at;
    file.bytes.replace(change.at, std::min(change.written, left), before, 0, left);
  }
}

// Undoes all changes that are not durable, and returns them, oldest first.
std::vector<Undone> take_back(File& file) {
  std::vector<Undone> undone;
  for (std::size_t i = file.unsynced.size(); i-- > 0;) {
    const File::Change& change = file.unsynced[i];
    if (change.forgotten) continue;
    // A write may lie wholly beyond the end of the file, because a later truncation whose sync has
    // failed is not undone.  Such a write is left out of the result.
    if (change.written == 0) undone.push_back({.at = change.at, .written = {}});
    if (change.written > 0 && change.at < file.bytes.size())
      undone.push_back({.at = change.at, .written = file.bytes.substr(change.at, change.written)});
    file.bytes.resize(change.size_before);
    if (change.replaced == 0) continue;
    file.bytes.replace(
        change.at, change.replaced, file.replaced, change.replaced_at, change.replaced);
  }
  std::reverse(undone.begin(), undone.end());
  return undone;
}

// Applies the change again.  If it is a write, only its first `bytes` bytes are applied.
void redo(File& file, const Undone& change, std::uint64_t bytes) {
  if (is_cut(change)) {
    file.bytes.resize(change.at);
    return;
  }
  if (bytes == 0) return;
  file.bytes.resize(std::max(file.bytes.size(), change.at + bytes));
  file.bytes.replace(change.at, bytes, change.written, 0, bytes);
}

void redo(File& file, const Undone& change) {
  redo(file, change, change.written.size());
}

// Applies a random number of the oldest changes again, and perhaps a part of the next write.
void redo_some(File& file, const std::vector<Undone>& undone, bool sectors, std::uint64_t key) {
  const std::size_t whole = draw_cut(undone.size(), key);
  for (std::size_t i = 0; i < whole; ++i)
    redo(file, undone[i]);
  if (whole == undone.size() || is_cut(undone[whole])) return;
  const Undone& torn = undone[whole];
  const std::uint64_t size = torn.written.size();
  const std::uint64_t choice = draw(key, Draw::kPart);
  if (!sectors) {
    const std::uint64_t cut = torn.at + draw_cut(size, choice);
    redo(file, torn, FileSystem::torn_end(file, torn.at, cut) - torn.at);
    return;
  }
  const std::uint64_t first = torn.at / kSectorBytes;
  const std::uint64_t count = (torn.at + size + kSectorBytes - 1) / kSectorBytes - first;
  const std::uint64_t written = draw_cut(count, choice);
  const std::uint64_t end = std::max((first + written) * kSectorBytes, torn.at);
  redo(file, torn, std::min(end - torn.at, size));
}

// Returns the index of the first truncation that does not survive, or the number of changes.
std::size_t draw_lost_truncation(const std::vector<Undone>& undone, std::uint64_t key) {
  std::vector<std::size_t> cuts;
  for (std::size_t i = 0; i < undone.size(); ++i)
    if (is_cut(undone[i])) cuts.push_back(i);
  if (cuts.empty() || !coin(key, Draw::kTruncation)) return undone.size();
  return cuts[(draw(key, Draw::kTruncation) >> 1) % cuts.size()];
}

// Returns the sizes, in ascending order, that the disk may have recorded for a file of `size` bytes
// since the last truncation among `changes`.  A long write reaches the disk block by block.
std::vector<std::uint64_t> possible_sizes(std::uint64_t size, std::span<const Undone> changes) {
  std::vector<std::uint64_t> sizes{size};
  for (const Undone& change : changes) {
    if (is_cut(change)) sizes = {change.at};
    const std::uint64_t end = change.at + change.written.size();
    while (sizes.back() < end)
      sizes.push_back(std::min(end, (sizes.back() / kBlockBytes + 1) * kBlockBytes));
  }
  return sizes;
}

// For each sector that the changes touch, says how many of them were made before the sector last
// reached the disk.
using Moments = std::map<std::uint64_t, std::size_t>;

// Returns the offset at which the bytes end that the change touches.  For a truncation that is the
// end of a block, because it writes zeros into the rest of the block.
std::uint64_t end_of(const Undone& change) {
  return is_cut(change) ? (change.at + kBlockBytes - 1) / kBlockBytes * kBlockBytes
                        : change.at + change.written.size();
}

Moments draw_moments(const std::vector<Undone>& undone, UnsyncedData kind, std::uint64_t key) {
  Moments moments;
  for (const Undone& change : undone)
    for (std::uint64_t at = change.at / kSectorBytes; at * kSectorBytes < end_of(change); ++at)
      moments[at] = 0;
  if (kind == UnsyncedData::kStretched) {
    std::size_t kept = draw_cut(moments.size(), key);
    for (auto at = moments.begin(); kept > 0; --kept, ++at)
      at->second = undone.size();
    return moments;
  }
  // Many devices write whole blocks, so in a quarter of the cases a block's sectors share one fate.
  const std::uint64_t together = draw(key, Draw::kPages) % 4 == 0 ? kBlockBytes / kSectorBytes : 1;
  for (auto& [sector, moment] : moments) {
    const std::uint64_t own_key = mix(key, sector / together);
    if (coin(own_key, Draw::kSector)) continue;
    const std::uint64_t random = draw(own_key, Draw::kMoment);
    moment = random % 2 == 0 ? undone.size() : 1 + (random >> 1) % undone.size();
  }
  return moments;
}

// Applies the changes again sector by sector.  The sectors and the size of a file reach the disk
// independently of each other.
void redo_sectors(File& file,
                  const std::vector<Undone>& undone,
                  UnsyncedData kind,
                  std::uint64_t key) {
  const std::size_t lost = draw_lost_truncation(undone, key);
  const auto sizes = possible_sizes(file.bytes.size(), std::span(undone).first(lost));
  const Moments moments = draw_moments(undone, kind, key);
  // Once a truncation is lost, so are later writes beyond this offset: they went to new blocks,
  // which the file on the disk never got.
  std::uint64_t reach = UINT64_MAX;
  for (std::size_t i = 0; i < undone.size(); ++i) {
    const Undone& change = undone[i];
    if (is_cut(change) && i < lost) {
      redo(file, change);
      continue;
    }
    if (is_cut(change)) reach = std::min(reach, end_of(change));
    const std::uint64_t end = std::min(reach, end_of(change));
    for (std::uint64_t at = change.at, next = 0; at < end; at = next) {
      next = std::min(end, (at / kSectorBytes + 1) * kSectorBytes);
      if (i >= moments.at(at / kSectorBytes)) continue;
      const std::string part = is_cut(change) ? std::string(next - at, '\0')
                                              : change.written.substr(at - change.at, next - at);
      redo(file, {.at = at, .written = part});
    }
  }
  std::uint64_t size = sizes.back();
  if (kind == UnsyncedData::kSectors && coin(key, Draw::kLength)) {
    const std::uint64_t random = draw(key, Draw::kSize);
    size =
        random % 2 == 0 ? std::min(size, file.bytes.size()) : sizes[(random >> 1) % sizes.size()];
  }
  file.bytes.resize(size);
}

// Returns true for a file that keeps its old or its new contents as a whole, whichever sectors a
// power loss destroys.
bool is_one_overwritten_sector(const File& file) {
  return file.bytes.size() <= kSectorBytes &&
         std::ranges::all_of(file.unsynced, [&](const File::Change& change) {
           return change.written == file.bytes.size() && change.size_before == file.bytes.size();
         });
}

// Reduces the file to the contents that survive a power loss, where `kind` says what happens to
// unsynced data.  Returns true if the contents changed.  For the kinds that destroy single sectors,
// a file that is just one overwritten sector does not count.
bool settle(File& file, UnsyncedData kind, std::uint64_t key) {
  if (file.unsynced.empty()) return false;
  const bool takes_sectors = kind == UnsyncedData::kSectors || kind == UnsyncedData::kStretched;
  const bool counts = !takes_sectors || !is_one_overwritten_sector(file);
  const std::string before = file.bytes;
  drop_forgotten(file, key);
  const std::vector<Undone> undone = take_back(file);
  switch (kind) {
    case UnsyncedData::kLost:
      break;
    case UnsyncedData::kPrefix:
    case UnsyncedData::kTorn:
      redo_some(file, undone, kind == UnsyncedData::kTorn, key);
      break;
    case UnsyncedData::kSectors:
    case UnsyncedData::kStretched:
      redo_sectors(file, undone, kind, key);
      break;
  }
  file.unsynced.clear();
  file.replaced.clear();
  return counts && file.bytes != before;
}

// Keeps the first `units` units of the file's unsynced changes, and undoes the rest.  A unit is
// `unit_bytes` of new data, one overwritten sector, or one write of only zeros.  Returns true if
// any change was undone.
bool keep_first(File& file, std::size_t units, std::size_t unit_bytes) {
  for (const Undone& change : take_back(file)) {
    const bool at_once = change.written.find_first_not_of('\0') == std::string::npos;
    const std::size_t unit = change.at < file.bytes.size() ? kSectorBytes : unit_bytes;
    const std::size_t size = at_once ? 1 : (change.written.size() + unit - 1) / unit;
    if (units < size) {
      if (!at_once) redo(file, change, units * unit);
      file.unsynced.clear();
      return true;
    }
    units -= size;
    redo(file, change);
  }
  file.unsynced.clear();
  return false;
}

bool keep_first(const Directory& directory, std::size_t units, std::size_t unit_bytes) {
  bool more = false;
  for (const auto& [name, entry] : directory.entries) {
    more = (entry.file ? keep_first(*entry.file, units, unit_bytes)
                       : keep_first(*entry.directory, units, unit_bytes)) ||
           more;
  }
  return more;
}

}  // namespace

std::vector<bool> FileSystem::surviving_changes(UnsyncedEntries kind, std::uint64_t key) const {
  std::vector<bool> survives(pending_.size(), kind == UnsyncedEntries::kKept);
  if (kind == UnsyncedEntries::kLost || kind == UnsyncedEntries::kKept) return survives;
  if (kind == UnsyncedEntries::kPrefix || model_ == DirectoryModel::kJournaled) {
    const std::size_t kept = draw_cut(pending_.size(), draw(key, Draw::kChange));
    std::fill_n(survives.begin(), kept, true);
    return survives;
  }
  // The draws are keyed by file names instead of by the index in the list, so that they stay the
  // same when another fault is removed from the run.
  std::map<std::uint64_t, std::uint64_t> seen;
  for (std::size_t i = 0; i < pending_.size(); ++i) {
    const Change& change = pending_[i];
    const std::uint64_t name = mix(hash_bytes(change.from_name), hash_bytes(change.to_name));
    const std::uint64_t occurrence = seen[name]++;
    survives[i] = coin(mix(mix(key, name), occurrence), Draw::kChange);
  }
  for (std::size_t i = pending_.size(); i-- > 0;) {
    for (std::size_t earlier = 0; survives[i] && earlier < i; ++earlier)
      if (cannot_survive_without(pending_[i], pending_[earlier])) survives[earlier] = true;
  }
  return survives;
}

void FileSystem::adopt_durable(Directory& directory,
                               const std::string& path,
                               const PowerLoss& loss,
                               std::uint64_t key,
                               LossReport& report) {
  directory.entries = directory.durable;
  for (const auto& [name, entry] : directory.entries) {
    const std::string child = path + '/' + name;
    if (entry.directory) {
      adopt_durable(*entry.directory, child, loss, key, report);
      continue;
    }
    File& file = *entry.file;
    if (file.links++ > 0) continue;
    const std::uint64_t own_key = mix(key, hash_bytes(child));
    const std::uint64_t synced = file.unsynced.empty() ? 0 : file.unsynced.front().size_before;
    const bool tears = model_ == DirectoryModel::kJournaled && loss.data == UnsyncedData::kPrefix;
    if (settle(file, tears ? UnsyncedData::kTorn : loss.data, own_key)) ++report.files_hurt;
    // If a truncation has survived, it has also removed the zeros at the file's end (File::length),
    // so the old length must not come back.
    const bool keeps_length = file.bytes.size() < synced ||
                              (loss.data != UnsyncedData::kLost && coin(own_key, Draw::kHole));
    file.length = file.durable_length = keeps_length ? file.length : file.durable_length;
    file.reserved = file.durable_reserved = keeps_length ? file.reserved : file.durable_reserved;
    used_bytes_ += file.space();
  }
}

bool FileSystem::keep_first(std::size_t units, std::size_t unit_bytes) {
  return sim::keep_first(*root_, units, unit_bytes);
}

LossReport FileSystem::lose_power(const PowerLoss& loss, std::uint64_t key) {
  LossReport report;
  forget_links();
  const std::vector<bool> survives = surviving_changes(loss.entries, key);
  for (std::size_t i = 0; i < pending_.size(); ++i) {
    if (survives[i]) {
      commit(pending_[i]);
    } else {
      ++report.changes_lost;
    }
  }
  // Lost directories may hold pointers to each other, which would leak unless they are cleared.
  for (const Change& change : pending_)
    if (change.to) change.to->entries.clear();
  pending_.clear();
  adopt_durable(*root_, "", loss, key, report);
  return report;
}

}  // namespace holdfast::sim

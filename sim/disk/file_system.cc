#include "sim/disk/file_system.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "sim/disk/change_order.h"

namespace holdfast::sim {
namespace {

// Removes the first component from `path` and returns it.  The result is empty at the path's end.
std::string_view next_component(std::string_view& path) {
  while (true) {
    while (!path.empty() && path.front() == '/')
      path.remove_prefix(1);
    const std::string_view component = path.substr(0, path.find('/'));
    path.remove_prefix(component.size());
    if (component != ".") return component;
  }
}

bool contains(const Directory& directory, const Directory* wanted) {
  if (&directory == wanted) return true;
  return std::any_of(
      directory.entries.begin(), directory.entries.end(), [wanted](const auto& named) {
        return named.second.directory && contains(*named.second.directory, wanted);
      });
}

template <typename Visit>
void for_each_file(const Directory& directory, const std::string& path, const Visit& visit) {
  for (const auto& [name, entry] : directory.entries) {
    const std::string child = path + '/' + name;
    if (entry.file) {
      visit(child, *entry.file);
    } else {
      for_each_file(*entry.directory, child, visit);
    }
  }
}

void list_directories(const Directory& directory,
                      const std::string& path,
                      std::vector<std::string>& out) {
  for (const auto& [name, entry] : directory.entries) {
    if (!entry.directory) continue;
    const std::string child = path + '/' + name;
    out.push_back(child);
    list_directories(*entry.directory, child, out);
  }
}

// At a sync, removes all changes from `file.unsynced` except the "forgotten" writes, which are
// not durable because an earlier sync of them has failed.  The file's size and its truncations are
// durable from now on, so undoing such a write must not touch them.
void keep_forgotten_writes(File& file) {
  std::vector<File::Change> kept;
  std::string replaced;
  std::uint64_t end = file.bytes.size();
  for (std::size_t i = file.unsynced.size(); i-- > 0;) {
    const File::Change& change = file.unsynced[i];
    if (change.written == 0) end = std::min(end, change.at);
    if (!change.forgotten || change.at >= end) continue;
    const std::uint64_t written = std::min(change.written, end - change.at);
    kept.push_back({.at = change.at,
                    .written = written,
                    .size_before = file.bytes.size(),
                    .replaced_at = replaced.size(),
                    .replaced = written,
                    .forgotten = true});
    replaced.append(file.replaced, change.replaced_at, change.replaced);
    replaced.resize(kept.back().replaced_at + written);
  }
  file.unsynced.assign(kept.rbegin(), kept.rend());
  file.replaced = replaced;
}

// Returns the file's size without the writes since its last sync or truncation.
std::uint64_t size_before_appends(const File& file) {
  std::uint64_t size = file.bytes.size();
  for (std::size_t i = file.unsynced.size(); i-- > 0 && file.unsynced[i].written > 0;)
    size = file.unsynced[i].size_before;
  return std::max(size, file.length);
}

}  // namespace

int errno_of(FileError error) {
  switch (error) {
    case FileError::kNone:
      return 0;
    case FileError::kNotFound:
      return ENOENT;
    case FileError::kExists:
      return EEXIST;
    case FileError::kNotDirectory:
      return ENOTDIR;
    case FileError::kIsDirectory:
      return EISDIR;
    case FileError::kNotEmpty:
      return ENOTEMPTY;
    case FileError::kInvalid:
      return EINVAL;
  }
  HOLDFAST_UNREACHABLE("a file error without an errno");
}

FileSystem::FileSystem(DirectoryModel model)
    : model_(model),
      root_(std::make_shared<Directory>()) {}

FileSystem::Place FileSystem::locate(std::string_view path) const {
  Place place{.parent = root_};
  place.name = next_component(path);
  while (true) {
    if (place.name == "..") return {.error = FileError::kInvalid};
    const std::string_view next = next_component(path);
    if (next.empty()) return place;
    const auto found = place.parent->entries.find(place.name);
    if (found == place.parent->entries.end()) return {.error = FileError::kNotFound};
    if (!found->second.directory) return {.error = FileError::kNotDirectory};
    place.parent = found->second.directory;
    place.name = next;
  }
}

const Entry* FileSystem::entry_at(std::string_view path) const {
  const Place place = locate(path);
  if (place.error != FileError::kNone) return nullptr;
  const auto found = place.parent->entries.find(place.name);
  return found == place.parent->entries.end() ? nullptr : &found->second;
}

std::shared_ptr<Directory> FileSystem::directory_at(std::string_view path) const {
  const Place place = locate(path);
  if (place.error == FileError::kNone && place.name.empty()) return root_;
  const Entry* entry = entry_at(path);
  return entry == nullptr ? nullptr : entry->directory;
}

std::shared_ptr<File> FileSystem::find(std::string_view path) const {
  const Entry* entry = entry_at(path);
  return entry == nullptr ? nullptr : entry->file;
}

bool FileSystem::exists(std::string_view path) const {
  return entry_at(path) != nullptr || directory_at(path) != nullptr;
}

FileError FileSystem::open(std::string_view path, Existing existing, std::shared_ptr<File>* file) {
  const Place place = locate(path);
  if (place.error != FileError::kNone) return place.error;
  if (place.name.empty()) return FileError::kIsDirectory;
  const auto found = place.parent->entries.find(place.name);
  if (found != place.parent->entries.end()) {
    if (!found->second.file) return FileError::kIsDirectory;
    *file = found->second.file;
    if (existing == Existing::kTruncate) truncate(**file, 0);
    return FileError::kNone;
  }
  *file = std::make_shared<File>();
  const Entry entry{.file = *file};
  place.parent->entries.emplace(place.name, entry);
  record({.to = place.parent, .to_name = std::string(place.name), .entry = entry});
  (*file)->resized_at = last_change_;
  return FileError::kNone;
}

void FileSystem::unlink(File& file) {
  HOLDFAST_CHECK(file.links > 0 && used_bytes_ >= file.space(), used_bytes_);
  if (--file.links == 0) used_bytes_ -= file.space();
}

FileError FileSystem::link(std::string_view from, std::string_view to) {
  const Entry entry{.file = find(from)};
  const Place place = locate(to);
  if (!entry.file) return FileError::kNotFound;
  if (place.error != FileError::kNone) return place.error;
  if (place.name.empty() || !place.parent->entries.emplace(place.name, entry).second)
    return FileError::kExists;
  ++entry.file->links;
  record({.to = place.parent, .to_name = std::string(place.name), .entry = entry});
  return FileError::kNone;
}

FileError FileSystem::remove(std::string_view path) {
  const Place place = locate(path);
  if (place.error != FileError::kNone) return place.error;
  const auto found = place.parent->entries.find(place.name);
  if (found == place.parent->entries.end()) return FileError::kNotFound;
  if (!found->second.file) return FileError::kIsDirectory;
  unlink(*found->second.file);
  Change change{.from = place.parent, .from_name = found->first, .entry = found->second};
  place.parent->entries.erase(found);
  record(std::move(change));
  return FileError::kNone;
}

FileError FileSystem::rename(std::string_view from, std::string_view to) {
  const Place source = locate(from);
  const Place target = locate(to);
  if (source.error != FileError::kNone) return source.error;
  if (target.error != FileError::kNone) return target.error;
  const auto moved = source.parent->entries.find(source.name);
  if (moved == source.parent->entries.end()) return FileError::kNotFound;
  if (source.parent == target.parent && source.name == target.name) return FileError::kNone;
  if (target.name.empty()) return FileError::kExists;
  const Entry entry = moved->second;
  if (entry.directory && contains(*entry.directory, target.parent.get())) {
    return FileError::kInvalid;
  }
  const auto replaced = target.parent->entries.find(target.name);
  if (replaced != target.parent->entries.end()) {
    if (replaced->second.directory || entry.directory) return FileError::kExists;
    unlink(*replaced->second.file);
  }
  Change change{.from = source.parent,
                .from_name = moved->first,
                .to = target.parent,
                .to_name = std::string(target.name),
                .entry = entry};
  source.parent->entries.erase(moved);
  target.parent->entries.insert_or_assign(change.to_name, entry);
  record(std::move(change));
  return FileError::kNone;
}

FileError FileSystem::make_directory(std::string_view path) {
  const Place place = locate(path);
  if (place.error != FileError::kNone) return place.error;
  if (place.name.empty() || place.parent->entries.contains(place.name)) return FileError::kExists;
  const Entry entry{.directory = std::make_shared<Directory>()};
  place.parent->entries.emplace(place.name, entry);
  record({.to = place.parent, .to_name = std::string(place.name), .entry = entry});
  return FileError::kNone;
}

FileError FileSystem::remove_directory(std::string_view path) {
  const Place place = locate(path);
  if (place.error != FileError::kNone) return place.error;
  if (place.name.empty()) return FileError::kInvalid;
  const auto found = place.parent->entries.find(place.name);
  if (found == place.parent->entries.end()) return FileError::kNotFound;
  if (!found->second.directory) return FileError::kNotDirectory;
  if (!found->second.directory->entries.empty()) return FileError::kNotEmpty;
  Change change{.from = place.parent, .from_name = found->first, .entry = found->second};
  place.parent->entries.erase(found);
  record(std::move(change));
  return FileError::kNone;
}

FileError FileSystem::list(std::string_view path, std::vector<std::string>* names) const {
  const std::shared_ptr<Directory> directory = directory_at(path);
  if (!directory) return exists(path) ? FileError::kNotDirectory : FileError::kNotFound;
  names->clear();
  for (const auto& [name, entry] : directory->entries)
    names->push_back(name);
  return FileError::kNone;
}

template <typename Resize>
void FileSystem::resize(File& file, Resize change) {
  const std::uint64_t space = file.space();
  change();
  if (file.links > 0) used_bytes_ += file.space() - space;
}

void FileSystem::set_length(File& file, std::uint64_t length) {
  if (length > file.size()) file.resized_at = last_change_;
  resize(file, [&] { file.length = length; });
}

void FileSystem::set_reserved(File& file, std::uint64_t bytes) {
  resize(file, [&] { file.reserved = bytes; });
}

void FileSystem::write(File& file, std::uint64_t at, std::string_view bytes) {
  if (bytes.empty()) return;
  const std::uint64_t size = file.bytes.size();
  const std::uint64_t end = at + bytes.size();
  if (file.bad_sector && *file.bad_sector < end && at < *file.bad_sector + kSectorBytes)
    file.bad_sector.reset();
  // An overlapping write whose sync has failed gets another chance to become durable: the kernel
  // still has the page in its cache, and writes it again together with the new bytes.
  for (File::Change& change : file.unsynced) {
    if (change.at < end && at < change.at + change.written) change.forgotten = false;
  }
  const std::size_t replaced = at < size ? std::min(end, size) - at : 0;
  file.unsynced.push_back({.at = at,
                           .written = bytes.size(),
                           .size_before = size,
                           .replaced_at = file.replaced.size(),
                           .replaced = replaced});
  if (replaced > 0) file.replaced.append(file.bytes, at, replaced);
  if (end > file.size()) file.grown_at = last_change_;
  if (end > size) resize(file, [&] { file.bytes.resize(end); });
  file.bytes.replace(at, bytes.size(), bytes);
}

void FileSystem::truncate(File& file, std::uint64_t bytes) {
  // ext4 records the size of an append only when it writes the data out.  So if a truncation only
  // removes unsynced appends, the next sync() may find no change of size to commit.
  if (bytes < file.size()) file.grown_at = 0;
  if (bytes < size_before_appends(file)) file.resized_at = last_change_;
  set_reserved(file, std::min(file.reserved, bytes));
  set_length(file, std::min(file.length, bytes));
  const std::uint64_t size = file.bytes.size();
  if (bytes >= size) return;
  file.unsynced.push_back({.at = bytes,
                           .size_before = size,
                           .replaced_at = file.replaced.size(),
                           .replaced = size - bytes});
  file.replaced.append(file.bytes, bytes);
  resize(file, [&] { file.bytes.resize(bytes); });
}

std::uint64_t FileSystem::torn_end(const File& file, std::uint64_t at, std::uint64_t cut) {
  return cut < file.size() ? std::max(at, cut / kSectorBytes * kSectorBytes) : cut;
}

std::uint64_t FileSystem::short_write_end(const File& file,
                                          std::uint64_t at,
                                          std::uint64_t cut) const {
  if (model_ == DirectoryModel::kJournaled) cut = std::max(at, cut / kSectorBytes * kSectorBytes);
  return torn_end(file, at, cut);
}

void FileSystem::sync(File& file) {
  keep_forgotten_writes(file);
  file.durable_length = file.length;
  file.durable_reserved = file.reserved;
  if (model_ == DirectoryModel::kJournaled) commit_up_to(std::max(file.resized_at, file.grown_at));
}

void FileSystem::sync_names_of(const File& file) {
  if (model_ == DirectoryModel::kJournaled) commit_up_to(file.named_at);
}

void FileSystem::fail_sync(File& file) {
  for (File::Change& change : file.unsynced)
    change.forgotten = true;
}

FileError FileSystem::sync_directory(std::string_view path) {
  const std::shared_ptr<Directory> directory = directory_at(path);
  if (!directory) return exists(path) ? FileError::kNotDirectory : FileError::kNotFound;
  if (model_ == DirectoryModel::kJournaled) {
    // Only the changes up to this directory's last one become durable.  Recent versions of Linux
    // commit all changes here, but older ones do not.
    commit_up_to(directory->changed_at);
    return FileError::kNone;
  }
  // A rename also changes another directory.  Earlier changes of the same file or name become
  // durable together with the rename, because they would undo it if they were committed later.
  const auto needs = [](const Change& later, const Change& earlier) {
    const auto has = [&](const std::shared_ptr<Directory>& parent, const std::string& name) {
      return parent && ((later.from == parent && later.from_name == name) ||
                        (later.to == parent && later.to_name == name));
    };
    return cannot_survive_without(later, earlier) || has(earlier.from, earlier.from_name) ||
           has(earlier.to, earlier.to_name);
  };
  std::vector<Change> synced;
  std::vector<Change> left;
  for (std::size_t i = pending_.size(); i-- > 0;) {
    Change& change = pending_[i];
    const bool is_synced =
        change.from == directory || change.to == directory ||
        std::ranges::any_of(synced, [&](const Change& later) { return needs(later, change); });
    (is_synced ? synced : left).push_back(std::move(change));
  }
  std::for_each(synced.rbegin(), synced.rend(), commit);
  pending_.assign(left.rbegin(), left.rend());
  return FileError::kNone;
}

void FileSystem::sync_everything() {
  for_each_file(*root_, "", [this](const std::string&, File& file) { sync(file); });
  commit_up_to(last_change_);
}

void FileSystem::forget_links() {
  for_each_file(*root_, "", [](const std::string&, File& file) { file.links = 0; });
  used_bytes_ = 0;
}

void FileSystem::record(Change change) {
  change.number = ++last_change_;
  if (change.entry.file) change.entry.file->named_at = change.number;
  for (Directory* changed : {change.from.get(), change.to.get(), change.entry.directory.get()})
    if (changed != nullptr) changed->changed_at = change.number;
  pending_.push_back(std::move(change));
}

void FileSystem::commit(const Change& change) {
  if (change.from) {
    const auto found = change.from->durable.find(change.from_name);
    // The old name is removed only if it still refers to this entry, because another file may have
    // durably taken the name in the meantime.
    if (found != change.from->durable.end() && found->second == change.entry) {
      change.from->durable.erase(found);
    }
  }
  if (change.to) change.to->durable.insert_or_assign(change.to_name, change.entry);
}

void FileSystem::commit_up_to(std::uint64_t number) {
  const auto end = std::ranges::upper_bound(pending_, number, {}, &Change::number);
  std::for_each(pending_.begin(), end, commit);
  pending_.erase(pending_.begin(), end);
}

void FileSystem::wipe() {
  root_->entries.clear();
  root_->durable.clear();
  pending_.clear();
  used_bytes_ = 0;
}

FileSystemImage FileSystem::snapshot() const {
  FileSystemImage image;
  list_directories(*root_, "", image.directories);
  for_each_file(*root_, "", [&image](const std::string& path, const File& file) {
    image.files.emplace(path, file.bytes);
  });
  return image;
}

void FileSystem::restore(const FileSystemImage& image) {
  wipe();
  for (const std::string& path : image.directories) {
    HOLDFAST_CHECK(make_directory(path) == FileError::kNone, path);
  }
  for (const auto& [path, bytes] : image.files) {
    std::shared_ptr<File> file;
    HOLDFAST_CHECK(open(path, Existing::kTruncate, &file) == FileError::kNone, path);
    write(*file, 0, bytes);
    sync(*file);
  }
  commit_up_to(last_change_);
}

bool File::has_bad_sector(std::uint64_t from, std::uint64_t to) const {
  if (!bad_sector || *bad_sector >= size()) return false;
  const std::uint64_t first = *bad_sector / bad_folio_bytes * bad_folio_bytes;
  return first < to && from < std::min<std::uint64_t>(first + bad_folio_bytes, size());
}

void FileSystem::damage(const DamageSite& site, Damage how, std::uint64_t key) {
  File& file = *find(site.path);
  sync(file);
  const std::uint64_t block = key % 2 == 0 ? kSectorBytes : 8 * kSectorBytes;
  const std::uint64_t first = site.at / block * block;
  switch (how) {
    case Damage::kBit:
      file.bytes.at(site.at) = static_cast<char>(file.bytes.at(site.at) ^ 1 << key % 8);
      return;
    case Damage::kBlock:
      for (std::uint64_t at = first; at < std::min(first + block, file.bytes.size()); ++at)
        file.bytes[at] = static_cast<char>(key % 3 == 0 ? 0 : mix(key, at));
      return;
    case Damage::kSector:
      file.bad_sector = site.at / kSectorBytes * kSectorBytes;
      // Most folios have at most 4 KiB, because a larger one spoils all of a small simulated file.
      file.bad_folio_bytes = std::uint64_t{kSectorBytes} << (key % 32 <= 12 ? key % 32 : key % 4);
      return;
    case Damage::kEnd:
      truncate(file, key % 3 == 0 ? first : site.at);
      return sync(file);
  }
}

void FileSystem::mend_sectors() {
  for_each_file(*root_, "", [](const std::string&, File& file) { file.bad_sector.reset(); });
}

std::optional<std::string> FileSystem::flip_bit(std::string_view pattern, std::uint64_t choice) {
  std::uint64_t bits = 0;
  const auto count = [&](const std::string& path, const File& file) {
    if (path.find(pattern) != std::string::npos) bits += file.bytes.size() * 8;
  };
  for_each_file(*root_, "", count);
  if (bits == 0) return std::nullopt;
  std::uint64_t target = choice % bits;
  std::optional<std::string> flipped;
  const auto flip = [&](const std::string& path, File& file) {
    if (flipped || path.find(pattern) == std::string::npos) return;
    const std::uint64_t here = file.bytes.size() * 8;
    if (target < here) {
      file.bytes[target / 8] = static_cast<char>(file.bytes[target / 8] ^ (1 << (target % 8)));
      flipped = path;
    } else {
      target -= here;
    }
  };
  for_each_file(*root_, "", flip);
  return flipped;
}

}  // namespace holdfast::sim

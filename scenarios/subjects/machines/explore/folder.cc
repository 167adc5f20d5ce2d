#include "scenarios/subjects/machines/explore/folder.h"

#include <algorithm>
#include <utility>

#include "scenarios/subjects/machines/explore/packing.h"

namespace holdfast::testing::checker {
namespace {

template <typename T>
void add_once(std::vector<T>& all, T one) {
  if (std::ranges::find(all, one) == all.end()) all.push_back(std::move(one));
}

}  // namespace

// Files are numbered in the order in which they are first named, so that equal folders have equal
// bytes whatever their histories.
std::string Folder::bytes() const {
  std::string bytes;
  if (!exists()) return bytes;
  std::vector<File> named;
  const auto pack_file = [&](File file) {
    add_once(named, file);
    pack(bytes, static_cast<std::uint64_t>(std::ranges::find(named, file) - named.begin()));
  };
  pack(bytes, static_cast<std::uint64_t>(being_));
  pack(bytes, synced_.size());
  for (const auto& [name, file] : synced_) {
    pack(bytes, name);
    pack_file(file);
  }
  pack(bytes, changes_.size());
  for (const Change& change : changes_) {
    pack(bytes, change.from);
    pack(bytes, change.to);
    pack_file(change.file);
  }
  pack(bytes, named.size());
  for (const File file : named) {
    pack(bytes, files_[file].size());
    for (const std::string& contents : files_[file])
      pack(bytes, contents);
  }
  return bytes;
}

Folder Folder::of(std::string_view bytes) {
  Folder folder;
  if (bytes.empty()) return folder;
  Unpacker in(bytes);
  folder.being_ = static_cast<Existence>(in.number());
  for (std::uint64_t left = in.number(); left > 0; --left) {
    std::string name = in.text();
    folder.synced_.emplace(std::move(name), in.number());
  }
  folder.names_ = folder.synced_;
  for (std::uint64_t left = in.number(); left > 0; --left)
    folder.change({.from = in.text(), .to = in.text(), .file = in.number()});
  folder.files_.resize(in.number());
  for (std::vector<std::string>& file : folder.files_) {
    for (std::uint64_t left = in.number(); left > 0; --left)
      file.push_back(in.text());
  }
  return folder;
}

void Folder::sync_parent() {
  if (exists()) being_ = Existence::kSynced;
}

std::optional<Folder::File> Folder::find(const std::string& name) const {
  const auto found = names_.find(name);
  return found == names_.end() ? std::nullopt : std::optional(found->second);
}

void Folder::Change::apply(Names& names) const {
  const auto old = names.find(from);
  if (old != names.end() && old->second == file) names.erase(old);
  if (!to.empty()) names[to] = file;
}

void Folder::change(Change change) {
  change.apply(names_);
  changes_.push_back(std::move(change));
}

Folder::File Folder::create(const std::string& name) {
  files_.emplace_back(1);
  change({.from = {}, .to = name, .file = files_.size() - 1});
  return files_.size() - 1;
}

void Folder::rename(const std::string& from, const std::string& to) {
  if (from != to) change({.from = from, .to = to, .file = names_.at(from)});
}

void Folder::remove(const std::string& name) {
  change({.from = name, .to = {}, .file = names_.at(name)});
}

void Folder::sync_names() {
  synced_ = names_;
  changes_.clear();
}

void Folder::may_hold(File file, std::string contents) {
  std::erase(files_[file], contents);
  files_[file].push_back(std::move(contents));
}

void Folder::append(File file, std::string_view bytes, std::size_t tears) {
  const std::string before = contents(file);
  for (std::size_t cut = 1; cut <= tears + 1; ++cut)
    may_hold(file, before + std::string(bytes.substr(0, bytes.size() * cut / (tears + 1))));
}

void Folder::shorten(File file, std::size_t size) {
  may_hold(file, contents(file).substr(0, size));
}

void Folder::sync(File file) {
  files_[file].erase(files_[file].begin(), files_[file].end() - 1);
}

// Adds to `all` the states in which a crash can leave the files `names`: one for each combination
// of their synced and unsynced contents, beginning with the newest.
void Folder::add_survivors(const Names& names,
                           std::size_t most,
                           std::vector<std::string>& all) const {
  for (std::size_t choice = 0; all.size() <= most; ++choice) {
    Folder left;
    left.being_ = Existence::kSynced;
    std::size_t rest = choice;
    for (const auto& [name, file] : names) {
      const std::vector<std::string>& possible = files_[file];
      left.synced_.emplace(name, left.files_.size());
      left.files_.emplace_back(1, possible[possible.size() - 1 - rest % possible.size()]);
      rest /= possible.size();
    }
    if (rest > 0) return;
    add_once(all, left.bytes());
  }
}

std::vector<std::string> Folder::survivors(std::size_t most) const {
  if (!exists()) return {std::string()};
  std::vector<std::string> all;
  add_survivors(names_, most, all);
  add_survivors(synced_, most, all);
  std::vector<Names> possible{synced_};
  for (const Change& change : changes_) {
    for (std::size_t i = possible.size(); i-- > 0 && all.size() <= most;) {
      Names names = possible[i];
      change.apply(names);
      add_survivors(names, most, all);
      add_once(possible, std::move(names));
    }
  }
  if (being_ == Existence::kUnsynced) all.emplace_back();
  return all;
}

}  // namespace holdfast::testing::checker

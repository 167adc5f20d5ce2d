// Compares FileSystem with a plain model, over random sequences of operations and power losses.

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "protocol/env/hash.h"

#include "sim/disk/file_system.h"

namespace holdfast::sim {
namespace {

// Models a file's bytes, and the contents that a power loss may leave.
class ModelFile {
 public:
  explicit ModelFile(const std::string& durable = "") {
    write(0, durable);
    sync();
  }

  const std::string& bytes() const { return bytes_; }

  void write(std::size_t at, const std::string& data) {
    if (data.empty()) return;
    bytes_.resize(std::max(bytes_.size(), at + data.size()));
    bytes_.replace(at, data.size(), data);
    places_.resize(std::max(places_.size(), bytes_.size()));
    for (std::size_t i = at; i < at + data.size(); ++i) {
      places_[i].values.set(static_cast<unsigned char>(bytes_[i]));
      places_[i].state = State::kWritten;
    }
  }

  void truncate(std::size_t size) {
    bytes_.resize(std::min(bytes_.size(), size));
    size_min_ = std::min(size_min_, size);
    for (std::size_t i = size; i < places_.size(); ++i)
      places_[i] = {places_[i].values.set(0), State::kPlain};
  }

  void sync() {
    size_min_ = bytes_.size();
    places_.resize(bytes_.size());
    for (std::size_t i = 0; i < places_.size(); ++i) {
      if (places_[i].state == State::kFailed) continue;
      places_[i] = {Values().set(static_cast<unsigned char>(bytes_[i])), State::kPlain};
    }
  }

  void fail_sync() {
    for (Byte& place : places_)
      if (place.state == State::kWritten) place.state = State::kFailed;
  }

  bool may_become(const std::string& left) const {
    if (left.size() < size_min_ || left.size() > places_.size()) return false;
    for (std::size_t i = 0; i < left.size(); ++i)
      if (!places_[i].values.test(static_cast<unsigned char>(left[i]))) return false;
    return true;
  }

 private:
  using Values = std::bitset<256>;
  // Once a byte's sync has failed, no later sync makes it durable, unless it is written again.
  enum class State : std::uint8_t { kPlain, kWritten, kFailed };

  struct Byte {
    Values values = Values().set(0);
    State state = State::kPlain;
  };

  std::string bytes_;
  std::vector<Byte> places_;
  std::size_t size_min_ = 0;
};

// Applies each operation both to a FileSystem and to the model.
class ModelledFileSystem {
 public:
  explicit ModelledFileSystem(DirectoryModel model) : files_(model) {}

  // Each number stands for one operation with its arguments, so that any list of them is valid.
  void step(std::uint64_t number) {
    key_ = number;
    const std::size_t kind = below(20);
    if (kind < 9) change_names(kind);
    if (kind >= 9 && kind < 19) change_file(kind - 9);
    if (kind == 19) lose_power();
    compare();
  }

  void lose_power() {
    const PowerLoss loss{static_cast<UnsyncedData>(below(5)),
                         static_cast<UnsyncedEntries>(below(4))};
    RC_LOG() << "the power fails\n";
    if (below(5) == 0) files_.keep_first(below(4), 100);
    files_.lose_power(loss, key_);
    if (loss.entries == UnsyncedEntries::kKept) unsynced_.clear();
    const Names left = names_in_listing();
    const auto is_uncertain = [&](const auto& name) { return !is_durable(name.first); };
    Names durable = names_;
    Names found = left;
    std::erase_if(durable, is_uncertain);
    std::erase_if(found, is_uncertain);
    RC_ASSERT(found == durable);
    for (const auto& [path, file] : left) {
      if (!file) continue;
      RC_ASSERT(std::ranges::count(left, file, &Names::value_type::second) == 1);
      RC_ASSERT(contents_.at(file).may_become(file->bytes));
      contents_.at(file) = ModelFile(file->bytes);
    }
    names_ = left;
    unsynced_.clear();
  }

 private:
  // Maps each path to its file, or to null for a directory.  The root has the empty path.
  using Names = std::map<std::string, std::shared_ptr<File>>;

  static std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

  static bool is_within(const std::string& path, const std::string& top) {
    return path == top || path.starts_with(top + '/');
  }

  std::size_t below(std::size_t bound) { return (key_ = mix(key_, 1)) % bound; }

  // Returns a random path for which `wanted` is true, or the root if there is none.
  template <typename Wanted>
  std::string any_path(Wanted wanted) {
    std::vector<std::string> paths;
    for (const auto& [path, file] : names_)
      if (wanted(path, file != nullptr)) paths.push_back(path);
    return paths.empty() ? "" : paths[below(paths.size())];
  }

  std::string any_directory() {
    return any_path([](const std::string&, bool is_file) { return !is_file; });
  }

  bool is_durable(const std::string& path) const {
    return std::ranges::none_of(unsynced_, [&](const auto& top) { return is_within(path, top); });
  }

  bool is_directory(const std::string& path) const {
    return names_.contains(path) && !names_.at(path);
  }

  void change_names(std::size_t kind) {
    const std::string directory = any_directory();
    const std::string name = directory + '/' + "abc"[below(3)];
    const std::string old = any_path([](const std::string& path, bool) { return !path.empty(); });
    if (kind < 2) return create(name);
    if (kind < 4) return make_directory(name);
    if (kind < 6) return old.empty() ? void() : rename(old, name);
    if (kind < 7) return old.empty() ? void() : remove(old);
    RC_LOG() << "sync " << directory << "/\n";
    RC_ASSERT(files_.sync_directory(directory) == FileError::kNone);
    std::erase_if(unsynced_, [&](const std::string& path) { return parent_of(path) == directory; });
  }

  void create(const std::string& path) {
    RC_LOG() << "open " << path << '\n';
    std::shared_ptr<File> file;
    const bool is_open = files_.open(path, FileSystem::Existing::kKeep, &file) == FileError::kNone;
    RC_ASSERT(is_open != is_directory(path));
    if (!names_.emplace(path, file).second) return;
    contents_.emplace(file, ModelFile());
    unsynced_.insert(path);
  }

  void make_directory(const std::string& path) {
    RC_LOG() << "make " << path << "/\n";
    const bool is_new = names_.emplace(path, nullptr).second;
    RC_ASSERT((files_.make_directory(path) == FileError::kNone) == is_new);
    if (is_new) unsynced_.insert(path);
  }

  void rename(const std::string& from, const std::string& to) {
    RC_LOG() << "rename " << from << " to " << to << '\n';
    const bool has_room = !names_.contains(to) || (!is_directory(from) && !is_directory(to));
    const bool moves = has_room && !is_within(to, from);
    RC_ASSERT((files_.rename(from, to) == FileError::kNone) == (moves || from == to));
    if (!moves) return;
    for (const auto& [path, file] : Names(names_)) {
      if (!is_within(path, from)) continue;
      names_.erase(path);
      names_[to + path.substr(from.size())] = file;
    }
    for (const std::string& path : std::set(unsynced_))
      if (is_within(path, from)) unsynced_.insert(to + path.substr(from.size()));
    unsynced_.insert({from, to});
  }

  void remove(const std::string& path) {
    RC_LOG() << "remove " << path << '\n';
    const bool is_empty = std::ranges::none_of(
        names_, [&](const auto& name) { return name.first.starts_with(path + '/'); });
    const FileError error =
        is_directory(path) ? files_.remove_directory(path) : files_.remove(path);
    RC_ASSERT((error == FileError::kNone) == is_empty);
    if (!is_empty) return;
    names_.erase(path);
    unsynced_.insert(path);
  }

  void change_file(std::size_t kind) {
    const std::string path = any_path([](const std::string&, bool is_file) { return is_file; });
    if (path.empty()) return;
    File& file = *names_.at(path);
    ModelFile& content = contents_.at(names_.at(path));
    // The offset may lie beyond the end of the file, so that writes that leave a hole are tested
    // too.
    const std::size_t at = below(3) == 0 ? file.bytes.size() : below(3 * kSectorBytes);
    if (kind < 5) {
      const std::string data(1 + below(2 * kSectorBytes), static_cast<char>('a' + below(26)));
      RC_LOG() << "write " << data.size() << " bytes at " << at << " of " << path << '\n';
      files_.write(file, at, data);
      content.write(at, data);
    } else if (kind < 7) {
      RC_LOG() << "truncate " << path << " to " << at << '\n';
      files_.truncate(file, at);
      content.truncate(at);
    } else if (kind < 9) {
      RC_LOG() << "sync " << path << '\n';
      files_.sync(file);
      content.sync();
    } else {
      RC_LOG() << "a sync of " << path << " fails\n";
      files_.fail_sync(file);
      content.fail_sync();
    }
  }

  // Lists all paths through snapshot(), so that this function is tested too.  The simulator relies
  // on it for failure reports and for copies of disks.
  Names names_in_listing() const {
    const FileSystemImage image = files_.snapshot();
    Names names{{"", nullptr}};
    for (const std::string& path : image.directories)
      RC_ASSERT(names.contains(parent_of(path)) && names.emplace(path, nullptr).second);
    for (const auto& [path, bytes] : image.files) {
      names[path] = files_.find(path);
      RC_ASSERT(names[path] != nullptr);
      RC_ASSERT(names[path]->bytes == bytes);
    }
    return names;
  }

  void compare() const {
    RC_ASSERT(names_in_listing() == names_);
    std::uint64_t used = 0;
    for (const auto& [path, file] : names_) {
      if (!file) continue;
      RC_ASSERT(file->bytes == contents_.at(file).bytes());
      used += file->bytes.size();
    }
    RC_ASSERT(files_.used_bytes() == used);
  }

  FileSystem files_;
  std::uint64_t key_ = 0;
  Names names_{{"", nullptr}};
  std::map<std::shared_ptr<File>, ModelFile> contents_;
  // The names that have changed since the last sync of their directory.
  std::set<std::string> unsynced_;
};

RC_GTEST_PROP(FileSystemModel, KeepsWhatIsSyncedAndInventsNothing, ()) {
  // A smaller number is no simpler operation, so a failure shrinks only by leaving steps out.
  const auto step = rc::gen::noShrink(rc::gen::resize(100, rc::gen::arbitrary<std::uint64_t>()));
  const auto numbers = *rc::gen::scale(3, rc::gen::container<std::vector<std::uint64_t>>(step));
  for (const DirectoryModel model : {DirectoryModel::kStrictPosix, DirectoryModel::kJournaled}) {
    ModelledFileSystem files(model);
    for (const std::uint64_t number : numbers)
      files.step(number);
    files.lose_power();
  }
}

}  // namespace
}  // namespace holdfast::sim

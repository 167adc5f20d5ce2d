#pragma once

// The folder of a state machine as a value: what it holds, and what a loss of power may leave.
//
// A file may be left as it was at its last sync or after any change since, or with one write cut
// short.  Of the names that were made, changed or removed since the folder's last sync, any subset
// of changes may be left; a rename happens whole or not at all.  The folder itself may be gone
// until its parent is synced.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::scenarios::guest {

class Folder {
 public:
  // Stays the same when the file's name changes.
  using File = std::size_t;
  using Names = std::map<std::string, File>;

  // Equal for folders that hold the same and may lose the same.  Empty: there is no folder.
  std::string bytes() const;

  // Requires: bytes() made them.
  static Folder of(std::string_view bytes);

  bool exists() const { return being_ != Being::kAbsent; }

  void make() { being_ = Being::kUnsynced; }

  void sync_parent();

  const Names& names() const { return names_; }

  std::optional<File> find(const std::string& name) const;

  const std::string& contents(File file) const { return files_[file].back(); }

  // Require that the folder exists, and that the name is new or is there, as they need it.
  File create(const std::string& name);
  void rename(const std::string& from, const std::string& to);
  void remove(const std::string& name);
  void sync_names();

  // The write may be cut at so many places, evenly spread.
  void append(File file, std::string_view bytes, std::size_t tears);
  void shorten(File file, std::size_t size);
  void sync(File file);

  // The bytes() of all that may be left, each once; first the one that has lost nothing.  Stops
  // when it has more than `most`.
  std::vector<std::string> survivors(std::size_t most) const;

 private:
  enum class Being : std::uint8_t { kAbsent, kUnsynced, kSynced };

  // `from` is empty for a new file, `to` for one that is removed.
  struct Change {
    std::string from;
    std::string to;
    File file = 0;

    void apply(Names& names) const;
  };

  void change(Change change);
  void may_hold(File file, std::string contents);
  void add_survivors(const Names& names, std::size_t most, std::vector<std::string>& all) const;

  Being being_ = Being::kAbsent;
  Names synced_;
  std::vector<Change> changes_;
  // The synced ones with all changes.
  Names names_;
  // What each may be left with; the last is what it holds.
  std::vector<std::vector<std::string>> files_;
};

}  // namespace holdfast::scenarios::guest

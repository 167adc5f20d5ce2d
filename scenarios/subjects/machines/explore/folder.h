#pragma once

// The model checker's model of the folder in which a user's state machine keeps its files.  It
// holds the current contents, and computes every state that a power failure could leave.
//
// A power failure may leave a file as it was at its last sync, as it was after any later change, or
// with one write cut short.  Any subset of the creations, renames and removals since the folder's
// last sync may survive, and a rename is atomic.  The folder itself may be lost until its parent is
// synced.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::testing::checker {

class Folder {
 public:
  // Identifies a file, and stays the same when the file is renamed.
  using File = std::size_t;
  using Names = std::map<std::string, File>;

  // Serialises the folder.  Two folders give equal bytes if they have the same contents and the
  // same unsynced changes.  A folder that does not exist gives an empty string.
  std::string bytes() const;

  // Deserialises a folder.  Requires: `bytes` was returned by bytes().
  static Folder of(std::string_view bytes);

  bool exists() const { return being_ != Existence::kAbsent; }

  void make() { being_ = Existence::kUnsynced; }

  void sync_parent();

  const Names& names() const { return names_; }

  std::optional<File> find(const std::string& name) const;

  const std::string& contents(File file) const { return files_[file].back(); }

  // These functions require that the folder exists.  create() requires a name that is not in use,
  // and rename() and remove() require an existing file.
  File create(const std::string& name);
  void rename(const std::string& from, const std::string& to);
  void remove(const std::string& name);
  void sync_names();

  // Appends `bytes` to the file.  A power failure may cut this write short at any of `tears` evenly
  // spaced offsets.
  void append(File file, std::string_view bytes, std::size_t tears);
  void shorten(File file, std::size_t size);
  void sync(File file);

  // Returns the bytes() of every distinct folder that a power failure could leave, starting with
  // the one in which nothing is lost.  Stops as soon as it has found more than `most`.
  std::vector<std::string> survivors(std::size_t most) const;

 private:
  enum class Existence : std::uint8_t { kAbsent, kUnsynced, kSynced };

  // An unsynced creation, rename or removal.  `from` is empty for a creation, and `to` for a
  // removal.
  struct Change {
    std::string from;
    std::string to;
    File file = 0;

    void apply(Names& names) const;
  };

  void change(Change change);
  void may_hold(File file, std::string contents);
  void add_survivors(const Names& names, std::size_t most, std::vector<std::string>& all) const;

  Existence being_ = Existence::kAbsent;
  Names synced_;
  std::vector<Change> changes_;
  // The current names: `synced_` with all of `changes_` applied.
  Names names_;
  // For each file, all contents that a power failure could leave.  The last one is the current
  // content.
  std::vector<std::vector<std::string>> files_;
};

}  // namespace holdfast::testing::checker

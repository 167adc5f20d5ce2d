#pragma once

// Implements the file system interface (Files) on one modelled Folder, for a user's state machine
// under the model checker.  Operations that the model does not support are refused and reported:
// other folders, locks, background work, writes anywhere but at the end of a file, and using a file
// outside the disk job that opened it.  A disk job is a function with file operations that the
// state machine submits for asynchronous execution.

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/files.h"
#include "protocol/env/state_hash.h"

#include "scenarios/subjects/machines/explore/folder.h"

namespace holdfast::testing::checker {

class FolderPort final : public Files {
 public:
  static constexpr std::string_view kParent = "/member";
  static constexpr std::string_view kPath = "/member/state";

  // `tears` is the number of offsets at which a write may be cut short; see Folder::append().
  FolderPort(Folder folder, std::size_t tears)
      : folder_(std::move(folder)),
        bytes_(folder_.bytes()),
        tears_(tears) {}

  // The effects of one disk job.
  struct Done {
    // A hash of all results that the job received from its file operations.
    StateHash answers;
    // For each change that the job made: a description such as "syncs 'snapshot'", and the state of
    // the folder after the change.
    std::vector<std::string> deeds;
    std::vector<Folder> stages;
  };

  Done run(const std::function<void()>& job);

  const Folder& folder() const { return folder_; }

  // Makes the next change fail with EIO.  If `done` is true, the change takes effect nevertheless.
  void fail_next(bool done) { failing_ = done; }

  bool has_failed() const { return has_failed_; }

  // Describes the first unsupported operation of the user's state machine, as a phrase that can
  // follow the words "the machine" in a report.  Empty if there was none.
  const std::string& unmodelled() const { return unmodelled_; }

  // Hashes all state that affects future behaviour.  Call this only while no job is running.
  void add_state(StateHash& hash) const;

  int open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) override;
  int lock(const std::string& path, std::unique_ptr<HeldLock>* held) override;
  bool exists(const std::string& path) override;
  int size(const std::string& path, std::uint64_t* bytes) override;
  int remove(const std::string& path) override;
  int rename(const std::string& from, const std::string& to) override;
  int make_directory(const std::string& path) override;
  int remove_directory(const std::string& path) override;
  int list(const std::string& path, std::vector<std::string>* names) override;
  int sync_directory(const std::string& path) override;
  void schedule(void (*work)(void*), void* argument) override;
  void pause(Duration time) override;

 private:
  class Handle;

  // Records an unsupported operation, and returns the errno with which it fails.
  int refuse(const std::string& what);
  int answer(int error, std::string_view data = {});
  int change(std::string deed, const std::function<void()>& make);
  // Returns the file name in `path`.  If `path` does not name a file in the folder, records an
  // unsupported operation and returns an empty string.
  std::string name_of(const std::string& path);

  Folder folder_;
  // The result of folder_.bytes() after the last job.
  std::string bytes_;
  const std::size_t tears_;
  std::optional<bool> failing_;
  bool has_failed_ = false;
  std::string unmodelled_;
  // The effects of the running job so far.  Absent while no job is running.
  std::optional<Done> done_;
  std::size_t handles_ = 0;
};

}  // namespace holdfast::testing::checker

#pragma once

// The port Files over one Folder.  What the model does not have is refused and reported: other
// folders, locks, background work, writes anywhere but at the end of a file, and files that are
// used outside the job that opened them.

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/files.h"
#include "protocol/env/state_hash.h"

#include "tools/testing/machines/explore/folder.h"

namespace holdfast::scenarios::guest {

class FolderPort final : public Files {
 public:
  static constexpr std::string_view kParent = "/member";
  static constexpr std::string_view kPath = "/member/state";

  // `tears` is for Folder::append().
  FolderPort(Folder folder, std::size_t tears)
      : folder_(std::move(folder)),
        bytes_(folder_.bytes()),
        tears_(tears) {}

  // What one job of the disk did.
  struct Done {
    // Names all that it was told.
    StateHash answers;
    // Of each change: "syncs 'snapshot'", and the folder after it.
    std::vector<std::string> deeds;
    std::vector<Folder> stages;
  };

  Done run(const std::function<void()>& job);

  const Folder& folder() const { return folder_; }

  // The next change fails with EIO; `done`: it has happened all the same.
  void fail_next(bool done) { failing_ = done; }

  bool has_failed() const { return has_failed_; }

  // The first thing that was refused, as in "the machine ...", or nothing.
  const std::string& unmodelled() const { return unmodelled_; }

  // Between jobs.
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

  // Returns the errno for it.
  int refuse(const std::string& what);
  int answer(int error, std::string_view data = {});
  int change(std::string deed, const std::function<void()>& make);
  // Empty, and refused: the path is no file in the folder.
  std::string name_of(const std::string& path);

  Folder folder_;
  // Of the folder after the last job.
  std::string bytes_;
  const std::size_t tears_;
  std::optional<bool> failing_;
  bool has_failed_ = false;
  std::string unmodelled_;
  // None: no job runs.
  std::optional<Done> done_;
  std::size_t handles_ = 0;
};

}  // namespace holdfast::scenarios::guest

#pragma once

// Seeded sequences of file operations, and what they do to the simulator's model of ext4.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/disk/file_system.h"

namespace holdfast::ext4 {

// Files are numbered in the order of their creation, and stay open until the power fails.
using FileNumber = int;
inline constexpr FileNumber kNoFile = -1;

struct Step {
  enum class Kind : std::uint8_t {
    kCreate,           // path
    kMakeDirectory,    // path
    kRename,           // path, to
    kLink,             // path, to
    kRemove,           // path
    kRemoveDirectory,  // path
    kWrite,            // file, at, bytes
    kTruncate,         // file, at
    kFsync,            // file
    kFdatasync,        // file
    kFsyncDirectory,   // path
    kFdatasyncDirectory,
    kSyncEverything,
    // Linux may do these two at any time, so the model is not told of them.
    kWriteBack,  // file; the page at `at` goes to the device
    kCommit,     // The journal is committed.
  };

  Kind kind = Kind::kCreate;
  std::string path = {};
  std::string to = {};
  FileNumber file = kNoFile;
  std::uint64_t at = 0;
  std::string bytes = {};
};

inline constexpr std::uint64_t kPageBytes = 4096;

// Returns a sequence in which each step succeeds.
std::vector<Step> draw_steps(std::uint64_t seed);
std::string text_of(const Step& step);

// Maps each path to its file, or to kNoFile for a directory.
using Names = std::map<std::string, FileNumber>;

struct DiskState {
  Names names;
  // The contents of the files that have a name.
  std::map<FileNumber, std::string> contents;

  bool operator==(const DiskState&) const = default;
};

class ModelDisk {
 public:
  // Requires: each step is possible.
  explicit ModelDisk(const std::vector<Step>& steps = {});

  // Returns false, and changes nothing, if the step is not possible.
  bool apply(const Step& step);

  void lose_power(const sim::PowerLoss& loss, std::uint64_t key) { disk_.lose_power(loss, key); }

  DiskState state() const;

  const std::vector<std::shared_ptr<sim::File>>& files() const { return files_; }

 private:
  sim::FileError change_names(const Step& step);

  sim::FileSystem disk_{sim::DirectoryModel::kJournaled};
  std::vector<std::shared_ptr<sim::File>> files_;
};

}  // namespace holdfast::ext4

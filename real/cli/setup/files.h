#pragma once

// Writes configurations, certificates and keys so that a failure loses nothing.

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "real/config/exit_code.h"
#include "real/wire/descriptor.h"

namespace holdfast::tools {

struct SetupError {
  // The text says what is wrong, and what to do.  It is empty if that has been printed already.
  std::string text;
  real::ExitCode code = real::ExitCode::kUsage;
};

template <typename T>
using SetupResult = tl::expected<T, SetupError>;

// An error with the exit code for bad usage.
tl::unexpected<SetupError> bad_usage(std::string text);

// An error with the exit code for a refusal.
tl::unexpected<SetupError> refusal(std::string text);

struct File {
  std::filesystem::path path;
  std::string text;
  // If true, only the file's owner may read it.
  bool is_secret = false;
};

// Keeps other commands from changing a folder, where the file system has locks.
class FolderLock {
 public:
  enum Manner { kWait, kTry };

  FolderLock(const std::filesystem::path& folder, Manner manner);
  FolderLock(const FolderLock&) = delete;
  FolderLock& operator=(const FolderLock&) = delete;

  // Returns true if kTry has found that another command has the lock.
  bool is_busy() const { return is_busy_; }

 private:
  const real::Descriptor file_;
  const bool is_busy_;
};

// Reads a configuration or a PEM file.
SetupResult<std::string> read_setup_file(const std::filesystem::path& path);

// The error for a file or a folder whose reading has failed with the errno `code`.
SetupError unreadable(const std::filesystem::path& path, int code);

// Returns nullopt only if the file does not exist.  A file that cannot be read is an error.
SetupResult<std::optional<std::string>> read_optional_file(const std::filesystem::path& path);

// Creates `folder` with these files, whose paths are relative to it.  Fails with kForeign if the
// folder exists.  The folder appears only when it is complete.
SetupResult<void> create_folder(const std::filesystem::path& folder,
                                const std::vector<File>& files);

// Writes files durably, in their order.  Those that exist keep their owners and permissions, except
// that others lose theirs to a secret one.  All new texts are on the disk before the first file is
// replaced, and each file is always either the old or the new one.
SetupResult<void> replace_files(const std::vector<File>& files);

// Removes files durably, in their order, if they exist.
SetupResult<void> remove_files(const std::vector<std::filesystem::path>& paths);

}  // namespace holdfast::tools

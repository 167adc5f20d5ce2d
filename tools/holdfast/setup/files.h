#pragma once

// Writes configurations, certificates and keys so that a failure loses nothing.

#include <filesystem>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "real/config/exit_code.h"

namespace holdfast::tools {

struct SetupError {
  // The text says what is wrong, and what to do.
  std::string text;
  real::ExitCode code = real::ExitCode::kUsage;
};

template <typename T>
using SetupResult = tl::expected<T, SetupError>;

// An error with the exit code for bad usage.
tl::unexpected<SetupError> bad_usage(std::string text);

struct File {
  std::filesystem::path path;
  std::string text;
  // If true, only the file's owner may read it.
  bool is_secret = false;
};

// Reads a configuration or a PEM file.
SetupResult<std::string> read_setup_file(const std::filesystem::path& path);

// Creates `folder` with these files, whose paths are relative to it.  Fails with kForeign if the
// folder exists.  After any other error nothing is left of it.
SetupResult<void> create_folder(const std::filesystem::path& folder,
                                const std::vector<File>& files);

// Replaces existing files, and keeps their owners and permissions.  All new texts are on the disk
// before the first file is replaced, and each file is always either the old or the new one.
SetupResult<void> replace_files(const std::vector<File>& files);

}  // namespace holdfast::tools

#pragma once

// Gives a user's state machine files in a folder of its own.  Each call runs as one job on the
// member's Disk (protocol/env/disk.h): the calling fiber waits, while the rest of the member keeps
// running.
//
// The files behave as on Linux.  A file's contents survive a power loss once the file is synced,
// and its name survives once the folder is synced.  Until then, a power loss may leave the file
// with old contents, empty or cut short.  If the disk is lost, all files are lost.  replace() does
// the writes and syncs in the order that is safe against crashes.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/disk.h"
#include "protocol/env/files.h"

#include "protocol/fiber/event.h"

namespace holdfast {

// The error of a file operation.  An operation that fails may have had part of its effect.
struct FileError {
  // An errno value.
  int code = 0;
  // A message that names the action, the file and the cause.
  std::string text;
};

template <typename T = void>
using FileResult = tl::expected<T, FileError>;

// Call the functions only from a fiber.  File names must not contain a slash.
class OwnFiles {
 public:
  // `scheduler`, `disk` and `files` must outlive this object.  The folder is created together with
  // the first file.
  OwnFiles(Scheduler& scheduler, Disk& disk, Files& files, std::string folder);

  // Returns the file's contents, or nullopt if the file does not exist.
  FileResult<std::optional<std::string>> read(std::string_view name);

  // write() and append() create the file if it does not exist.  write() discards the old contents.
  FileResult<> write(std::string_view name, std::string bytes);
  FileResult<> append(std::string_view name, std::string bytes);

  FileResult<> sync(std::string_view name);
  // If a file named `to` exists, it is replaced.
  FileResult<> rename(std::string_view from, std::string_view to);
  // Also succeeds if the file does not exist.
  FileResult<> remove(std::string_view name);
  FileResult<> sync_folder();

  // Returns the names of the files in the folder, sorted.
  FileResult<std::vector<std::string>> list();

  // Replaces the file's contents atomically: after a crash the file has either the complete old or
  // the complete new contents.  The new contents are durable when the call succeeds.  Uses the
  // temporary file NAME.new, so only one fiber at a time may replace a given file.
  FileResult<> replace(std::string_view name, std::string bytes);

  // run() executes any other blocking work as a Job, which returns an errno value or 0.  In
  // production the job runs on another thread and continues even if the calling fiber is cancelled,
  // so the job must own all data that it touches.
  using Job = std::function<int(Files& files, const std::string& folder)>;
  FileResult<> run(std::string_view action, Job job);

 private:
  std::string path_of(std::string_view name) const;

  Disk& disk_;
  Files& files_;
  const std::string folder_;
  // Signals that a job has finished.  Shared with the jobs, because a job may finish after this
  // object is destroyed.
  const std::shared_ptr<Event> ended_;
};

}  // namespace holdfast

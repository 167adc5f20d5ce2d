#pragma once

// Saves the progress of a stopped search of the model checker in a file, from which a later search
// continues.  The file contains:
//
//   holdfast-exploration 1
//   {"core": ..., "configuration": ..., ...}   the parameters of the search, and its statistics
//   16 bytes for each closed state             a state is closed if all its successors are explored
//   8 bytes                                    a checksum of the closed states
//
// Each state is a 128-bit hash, so 100 million states take 1.6 GB.  In the JSON line, "core" is the
// hash of the source code under test.

#include <cstdint>
#include <memory>
#include <string>

#include <tl/expected.hpp>

#include "sim/explore/search.h"

#include "tools/holdfast-sim/explore/watch.h"

namespace holdfast::tools {

struct ExplorationFile {
  // A JSON object with all parameters that a later search must share to resume this one.
  std::string what;
  // The real time that earlier searches have spent, and the number of those searches.
  std::int64_t real_ns = 0;
  std::uint64_t sessions = 0;
  explore::Closed closed;
};

// Replaces the file atomically.  Returns an error message, or an empty string on success.
std::string write_exploration(const std::string& path,
                              const ExplorationFile& file,
                              const explore::ForEachClosed& for_each);

// Reads the closed states from a file, one at a time.
class ExplorationReader {
 public:
  // Opens the file, after checking all of its contents and that its parameters equal `what`.  An
  // error message names the file and says what is wrong with it.
  static tl::expected<std::unique_ptr<ExplorationReader>, std::string> open(
      const std::string& path, const std::string& what);

  virtual ~ExplorationReader() = default;

  virtual const ExplorationFile& file() const = 0;
  virtual bool next(explore::Fingerprint& state) = 0;
};

// Implements `--resume` for one search: loads the progress of an earlier search if there is any,
// and saves the progress if this search is stopped.
class Resumed {
 public:
  // If `path` is empty, nothing is loaded or saved.  `subject` is the result of subject_json() in
  // report.h: the parameters of the search.
  Resumed(std::string path, std::string subject);

  // Returns the error from reading or writing the file, or an empty string if there was none.
  const std::string& problem() const { return problem_; }

  // Sets up `limits` so that the search loads and saves its progress.  This object and `watch` must
  // outlive the search.
  void attach(explore::Limits& limits, const ExploreWatch& watch);

  std::int64_t real_ns_before() const { return reader_ ? reader_->file().real_ns : 0; }

  std::uint64_t sessions() const { return reader_ ? reader_->file().sessions + 1 : 1; }

  // Returns the last line of the search's report, which says what happened to the progress file.
  // May return an empty string.
  std::string last_line(explore::Ending ending) const;

 private:
  std::string path_;
  ExplorationFile file_;
  std::unique_ptr<ExplorationReader> reader_;
  explore::Resumption resumption_;
  std::string problem_;
  bool kept_ = false;
};

}  // namespace holdfast::tools

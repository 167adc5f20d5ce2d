#pragma once

// Judges what clients see while restores replace their cluster (scenarios/restores).  The other
// judges know only one cluster, so the run calls this one directly.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/model/types.h"

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kHeirs{
    .name = "heirs",
    .statement =
        "once a restored cluster has answered a client of the old one, the old one acknowledges "
        "no new write; no position has two entries; no reader misses an entry or a loss; undoing "
        "a restore loses nothing",
    .reference = "docs/internals/proofs.md, 19",
};

// Each function that returns a text returns the violation that the call reveals, or "".  A later
// cluster has a higher id.
class HeirsJudge {
 public:
  using Log = std::map<Position, std::string>;

  struct Write {
    // The cluster that the client's file names, and the one that the client named after the call.
    std::uint64_t file = 0;
    std::uint64_t cluster = 0;
    Instant began;
    Position position;
    std::string bytes;
  };

  // A restore has written the directories of `cluster`, whose log goes on at `resume`.
  void staged(std::uint64_t cluster, Position resume) { resumes_[resume] = cluster; }

  // The restore of `backup` is final, so the older clusters' other entries are lost.
  void committed(std::uint64_t cluster, Log backup) { backups_[cluster] = std::move(backup); }

  // `cluster` has answered a client whose file names the cluster `file`.
  void answered(std::uint64_t file, std::uint64_t cluster, Instant now);

  std::string acknowledged(const Write& write, Instant now);
  std::string read(Position position, const std::string& bytes);

  // `positions` are those of a stream's appends, in the order of the calls; unset after an error.
  static std::string check_stream(std::span<const std::optional<Position>> positions);

  // `log` is the whole log of the last cluster.
  std::string check_writes(const Log& log) const;
  // `seen` is what a reader has got, without the entries that it was told are lost.
  static std::string check_reader(const Log& seen, const Log& log);

 private:
  bool is_dropped(const Write& write) const;

  std::map<Position, std::uint64_t> resumes_;
  std::map<std::uint64_t, Log> backups_;
  // For each file's id, when each other cluster first answered a client with that file.
  std::map<std::uint64_t, std::map<std::uint64_t, Instant>> first_answers_;
  std::vector<Write> writes_;
  Log entries_;
};

}  // namespace holdfast::properties

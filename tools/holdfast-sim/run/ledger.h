#pragma once

// The ledger is a Markdown file in which the command `soak` records which seeds it has played
// (simulated), and with what result.  The records are kept per source hash, which is the hash of
// the sources that determine a simulated run.  In this header, `core` is the source hash.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/run/summary.h"

namespace holdfast::tools {

// One row of the ledger.  Normally it covers the seeds `first` to `first` + `seeds` - 1.  If the
// seeds were selected to reach rare code (guide.h), the row instead covers a series of groups that
// starts at `first`.  There are `seeds` groups, each has `among` consecutive seeds, and one seed of
// each group was played.
struct SoakRange {
  // The date in UTC, such as "2026-11-22".
  std::string date;
  std::uint64_t core = 0;
  std::string scenario;
  std::string profile;
  std::uint64_t first = 0;
  std::uint64_t seeds = 0;
  std::uint64_t events = 0;
  // Simulated time, in whole seconds.
  std::uint64_t simulated_s = 0;
  // Either "passed", or the kinds of failures and their seeds.
  std::string result;
  std::uint64_t among = 1;

  bool operator==(const SoakRange&) const = default;
};

// The sum of the ranges that have the same source hash, scenario (simulated setup) and profile
// (limits on simultaneous faults).  Ranges with different source hashes are never added together.
struct SoakTotal {
  std::uint64_t ranges = 0;
  std::uint64_t seeds = 0;
  std::uint64_t events = 0;
  std::uint64_t simulated_s = 0;
  std::uint64_t ranges_failed = 0;
};

class Ledger {
 public:
  // Parses the contents of a ledger file.  Empty text gives a new ledger.  An error message names
  // the line and says what to do.
  static tl::expected<Ledger, std::string> parse(std::string_view text);

  std::string format() const;

  // Adds a range, and adds the counts of its injected faults to the table for its source hash.
  void add(const SoakRange& range, const Counts& faults);

  const std::vector<SoakRange>& ranges() const { return ranges_; }

  // Returns the counts of injected faults for a source hash, or null if the ledger has none.
  const Counts* faults(std::uint64_t core) const;

  SoakTotal total(const SoakRange& like) const;

  // Looks at the ranges with the same source hash, scenario and profile as `like`, and returns the
  // seed after the last one that they cover.  If there is no such range, returns
  // first_seed_of(like.core).
  std::uint64_t next_seed(const SoakRange& like) const;

  // Returns the first seed for a source hash.  Each source hash gets a block of a billion seeds, so
  // that different builds play different seeds.
  static std::uint64_t first_seed_of(std::uint64_t core);

 private:
  // The hand-written text above the first table of the file.
  std::string preface_;
  std::vector<SoakRange> ranges_;
  std::map<std::uint64_t, Counts> faults_;
};

// Formats a total, for example as "3 ranges, 1,200 seeds, ...".
std::string to_string(const SoakTotal& total);

}  // namespace holdfast::tools

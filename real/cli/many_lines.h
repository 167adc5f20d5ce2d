#pragma once

// Implements `holdfast append --in-flight`, which appends lines without waiting for the results of
// earlier lines.

#include <cstddef>
#include <optional>
#include <string>

#include "real/cli/call.h"
#include "real/cli/input/line_reader.h"
#include "real/cli/output.h"

namespace holdfast::tools {

// The idempotency keys of the input lines, as the flags --key and --after determine them.  Lines
// count from 0.
struct LineKeys {
  static constexpr int kInFlightMax = 1024;

  IdempotencyKey first;
  // True if the user has given --key, so that an earlier command could have sent the same keys.
  bool is_given = false;
  std::optional<Position> after{};

  IdempotencyKey key_of(std::size_t line) const { return {first.client, first.sequence + line}; }

  // --after applies only to the first lines, because the invocation that printed that flag cannot
  // have sent later ones.
  bool may_be_repeat(std::size_t line) const { return is_given && (!after || line < kInFlightMax); }

  // Call this after an error with Failed::is_too_old, which means that the cluster has forgotten
  // old keys.  Prints the flags with which the user can write the line, if it was never written.
  void advise_on_old(std::size_t line, const real::Failed& failed) const;

  // Returns the flags --key and --after with which a later command can resume at `line`.
  std::string flags_from(std::size_t line, std::optional<Position> below) const;
};

struct ManyLines {
  std::size_t in_flight = 1;
  LineKeys keys;
};

// Appends all lines of `reader`, and prints their positions in the order of the lines.  Returns the
// exit code.  The caller must report any LineReader::problem().
int append_many_lines(const Call& call, LineReader& reader, const ManyLines& lines, Output& output);

}  // namespace holdfast::tools

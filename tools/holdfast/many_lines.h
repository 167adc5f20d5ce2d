#pragma once

// Implements `holdfast append --in-flight`, which appends lines without waiting for the results of
// earlier lines.

#include <cstddef>

#include "tools/holdfast/call.h"
#include "tools/holdfast/input/line_reader.h"
#include "tools/holdfast/output.h"

namespace holdfast::tools {

struct ManyLines {
  std::size_t in_flight = 1;
  // The idempotency key of the first line.  The following lines get the next sequence numbers.
  IdempotencyKey key;
};

// Appends all lines of `reader`, and prints their positions in the order of the lines.  Returns the
// exit code.  The caller must report any LineReader::problem().
int append_many_lines(const Call& call, LineReader& reader, const ManyLines& lines, Output& output);

}  // namespace holdfast::tools

#pragma once

// `holdfast append --in-flight`: lines are appended without waiting for the ones before them.

#include <cstddef>

#include "tools/holdfast/call.h"
#include "tools/holdfast/input/line_reader.h"
#include "tools/holdfast/output.h"

namespace holdfast::tools {

struct ManyLines {
  std::size_t in_flight = 1;
  // Of the first line; the others have the next sequence numbers.
  IdempotencyKey key;
};

// Prints the positions in the order of the lines.  Returns the exit code; a problem of `reader` is
// the caller's to report.
int append_many_lines(const Call& call, LineReader& reader, const ManyLines& lines, Output& output);

}  // namespace holdfast::tools

#pragma once

// Reads the lines of JSON that programs write for the test: the calls of a client that chooses its
// own (docs/test/server-clients.md), and assertions (docs/test/server-checks.md).

#include <memory>
#include <string>
#include <string_view>

#include "tools/testing/exec/server_test.h"

namespace holdfast::exec {

// The arguments must outlive the result.
std::unique_ptr<posix::LineReader> make_line_reader(const ServerTest& test,
                                                    posix::Findings& findings);

// The `input` and `output` of such a call are JSON.  This returns them in the form of the built-in
// checks: `7` becomes "<7>", `["a",8]` becomes "<a><8>", and `null` becomes empty.
std::string marked_values(std::string_view json);

}  // namespace holdfast::exec

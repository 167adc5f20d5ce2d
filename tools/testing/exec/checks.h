#pragma once

// The checks of a test of servers.  Each sees only its own calls, in the form that it expects.

#include <string>
#include <vector>

#include "tools/testing/exec/server_test.h"

namespace holdfast::exec {

// Returns what stands for {input} in a write: the key and the call's number, such as "a_12_".
std::string input_of(const testing::Call& call);

// Returns what the history keeps of the output of a successful call from the plan.  Unless the test
// has a check command, that is only the values that a read has seen.
std::string kept_output(const ServerTest& test, const testing::Call& call, std::string output);

// `test` must outlive the result.
std::vector<testing::Check> checks_of(const ServerTest& test);

}  // namespace holdfast::exec

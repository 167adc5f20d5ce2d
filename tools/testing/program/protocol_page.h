#pragma once

#include <string>

#include <tl/expected.hpp>

#include "tools/testing/protocols/case_file.h"

namespace holdfast::tools {

// The page of a run or a schedule of a user's protocol.  `account` has its story; `replay` is the
// line that plays it again.  An error says why it cannot be shown.
tl::expected<std::string, std::string> page_of(const testing::own::Case& played,
                                               const testing::own::RunSummary& account,
                                               std::string replay);

// What a client could lose; empty if the judge does not say.
std::string impact_of(const testing::Protocol& protocol, const testing::own::Violation& violation);

int exit_code_of(const testing::own::Violation& violation);

}  // namespace holdfast::tools

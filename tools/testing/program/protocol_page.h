#pragma once

#include <string>

#include <tl/expected.hpp>

#include "tools/testing/protocols/case_file.h"

namespace holdfast::tools {

// The page of a run or a schedule of a user's protocol.  `account` has its story; `replay` is the
// line that plays it again.  An error says why it cannot be shown.
tl::expected<std::string, std::string> page_of(const testing::own::Case& played,
                                               const testing::own::Account& account,
                                               std::string replay);

// What a client could lose; empty if the judge does not say.
std::string stake_of(const testing::Protocol& protocol, const testing::own::Breach& breach);

int exit_code_of(const testing::own::Breach& breach);

}  // namespace holdfast::tools
